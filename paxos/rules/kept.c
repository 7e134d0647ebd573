#include "paxos/rules/kept.h"

#include "common/memory.h"

#include <stdlib.h>

static struct proposal *slot_of(const struct kept *kept, uint64_t instance)
{
    return &kept->items[instance & (kept->capacity - 1)];
}

static size_t cost_of(const struct proposal *proposal)
{
    size_t commas = proposal->value != NULL ? proposal->value->count : 0;

    return proposal->ballot.round > 0 ? KEPT_OVERHEAD + value_bytes(proposal->value) + commas : 0;
}

struct proposal *kept_find(const struct kept *kept, uint64_t instance)
{
    if (instance <= kept->forgotten || instance > kept_last(kept)) {
        return NULL;
    }
    struct proposal *proposal = slot_of(kept, instance);
    return proposal->ballot.round > 0 ? proposal : NULL;
}

static void grow(struct kept *kept, size_t count)
{
    const struct kept old = *kept;

    kept->items = memory_grow(NULL, &kept->capacity, count, sizeof *kept->items);
    for (uint64_t i = old.forgotten + 1; i <= kept_last(&old); i++) {
        *slot_of(kept, i) = *slot_of(&old, i);
    }
    free(old.items);
}

struct proposal *kept_reserve(struct kept *kept, uint64_t instance)
{
    if (instance <= kept->forgotten || instance - kept->forgotten > PAXOS_KEPT_MAX) {
        return NULL;
    }
    if (instance - kept->forgotten > kept->capacity) {
        grow(kept, (size_t)(instance - kept->forgotten));
    }
    for (; kept_last(kept) < instance; kept->count++) {
        *slot_of(kept, kept_last(kept) + 1) = (struct proposal){0};
    }
    return slot_of(kept, instance);
}

bool kept_put(struct kept *kept, uint64_t instance, struct ballot ballot, struct value *value)
{
    struct proposal *proposal = kept_reserve(kept, instance);

    if (proposal == NULL) {
        return false;
    }
    struct proposal old = *proposal;
    *proposal = (struct proposal){instance, ballot, value_keep(value)};
    kept->bytes += cost_of(proposal) - cost_of(&old);
    value_release(old.value);
    return true;
}

void kept_forget(struct kept *kept, uint64_t instance)
{
    for (; kept->count > 0 && kept->forgotten < instance; kept->count--) {
        const struct proposal *proposal = slot_of(kept, ++kept->forgotten);
        kept->bytes -= cost_of(proposal);
        value_release(proposal->value);
    }
    kept->forgotten = instance > kept->forgotten ? instance : kept->forgotten;
}

uint64_t kept_last(const struct kept *kept)
{
    return kept->forgotten + kept->count;
}

void kept_free(struct kept *kept)
{
    kept_forget(kept, kept_last(kept));
    free(kept->items);
    *kept = (struct kept){0};
}
