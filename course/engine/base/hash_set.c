#include "course/engine/base/hash_set.h"

#include "common/memory.h"

#include <stdlib.h>

#define FIRST_CAPACITY 1024 /* a power of two, as are all capacities */

/* The entry that has the hash, or else the free one where it belongs. */
static uint64_t *find(const struct hash_set *set, uint64_t hash)
{
    size_t mask = set->capacity - 1;
    size_t at = hash & mask;

    while (set->entries[at] != 0 && set->entries[at] != hash) {
        at = (at + 1) & mask;
    }
    return &set->entries[at];
}

static void grow(struct hash_set *set)
{
    struct hash_set old = *set;

    set->capacity = old.capacity > 0 ? 2 * old.capacity : FIRST_CAPACITY;
    set->entries = memory_new_zeroed(set->capacity, sizeof *set->entries);
    for (size_t i = 0; i < old.capacity; i++) {
        if (old.entries[i] != 0) {
            *find(set, old.entries[i]) = old.entries[i];
        }
    }
    free(old.entries);
}

bool hash_set_add(struct hash_set *set, uint64_t hash)
{
    uint64_t stored = hash != 0 ? hash : 1;

    if (3 * set->count >= 2 * set->capacity) {
        grow(set);
    }
    uint64_t *entry = find(set, stored);
    bool is_new = *entry == 0;
    *entry = stored;
    set->count += is_new;
    return is_new;
}

void hash_set_free(struct hash_set *set)
{
    free(set->entries);
    *set = (struct hash_set){};
}
