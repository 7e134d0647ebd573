#include "course/engine/base/table.h"

#include "common/memory.h"

#include <assert.h>
#include <stdlib.h>

#define FIRST_CAPACITY 256 /* a power of two, as are all capacities */

/* The entry that has the key, or else the free one where it belongs. */
static struct table_entry *find(const struct table *table, uint64_t key)
{
    size_t mask = table->capacity - 1;
    size_t at = key & mask;

    while (table->entries[at].value != nullptr && table->entries[at].key != key) {
        at = (at + 1) & mask;
    }
    return &table->entries[at];
}

static void grow(struct table *table)
{
    struct table old = *table;

    table->capacity = old.capacity > 0 ? 2 * old.capacity : FIRST_CAPACITY;
    table->entries = memory_new_zeroed(table->capacity, sizeof *table->entries);
    for (size_t i = 0; i < old.capacity; i++) {
        if (old.entries[i].value != nullptr) {
            *find(table, old.entries[i].key) = old.entries[i];
        }
    }
    free(old.entries);
}

void *table_get(const struct table *table, uint64_t key)
{
    return table->capacity > 0 ? find(table, key)->value : nullptr;
}

void table_put(struct table *table, uint64_t key, void *value)
{
    if (3 * table->count >= 2 * table->capacity) {
        grow(table);
    }
    struct table_entry *entry = find(table, key);
    assert(entry->value == nullptr && value != nullptr);
    *entry = (struct table_entry){key, value};
    table->count++;
}

void table_free(struct table *table)
{
    for (size_t i = 0; i < table->capacity; i++) {
        free(table->entries[i].value);
    }
    free(table->entries);
    *table = (struct table){};
}
