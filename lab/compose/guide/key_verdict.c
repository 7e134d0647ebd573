#include "lab/compose/guide/key_verdict.h"

#include <sys/param.h>

struct writes writes_of_key(const struct compared *replicas, size_t key)
{
    struct writes writes = {};

    for (size_t r = 0; r < replicas->count; r++) {
        const struct steps *latest = &replicas->items[r]->steps[key];
        const struct logged_write *held = watched_held_write(replicas->items[r], key);
        for (size_t i = 0; i < latest->count; i++) {
            writes.items[writes.count++] = &latest->items[i].write;
        }
        if (held != nullptr) {
            writes.items[writes.count++] = held;
        }
    }
    return writes;
}

/* True if a later write has replaced the value at each replica. A replica may then lack this one without
 * being behind: the network may have lost it, or the rule may have ignored it. */
static bool is_overwritten(const struct compared *replicas, size_t key, const struct logged_write *write)
{
    for (size_t r = 0; r < replicas->count; r++) {
        const struct held_value *value = &replicas->items[r]->store.values[key];
        if (value->state != VALUE_KNOWN || value->base_rank <= write->rank) {
            return false;
        }
    }
    return true;
}

static const struct logged_write *find_lacking_write(const struct compared *replicas, size_t key)
{
    const struct writes writes = writes_of_key(replicas, key);
    const struct logged_write *newest = nullptr;

    for (size_t i = 0; i < writes.count; i++) {
        const struct logged_write *write = writes.items[i];
        bool is_lacking = false;
        for (size_t r = 0; r < replicas->count; r++) {
            is_lacking |= watched_lacks(replicas->items[r], key, write);
        }
        if (is_lacking && !is_overwritten(replicas, key, write) && (!newest || write->rank > newest->rank)) {
            newest = write;
        }
    }
    return newest;
}

/* If commands set other keys, a value may depend on the writes of all keys. */
static enum agreement compare_all_writes(const struct watched_replica *one,
                                         const struct watched_replica *other)
{
    if (one->origin != ORIGIN_START || other->origin != ORIGIN_START) {
        return AGREEMENT_OPEN;
    }
    return one->delivered.digest == other->delivered.digest ? AGREEMENT_BROKEN : AGREEMENT_UNEVEN;
}

/* For two replicas with different values, each of which has delivered the other's latest write. */
static enum agreement compare_earlier_writes(const struct watched_replica *replica,
                                             const struct watched_replica *other_replica, size_t key)
{
    const struct held_value *one = &replica->store.values[key];
    const struct held_value *other = &other_replica->store.values[key];

    if (!one->is_stored && !other->is_stored) {
        return AGREEMENT_BROKEN;
    }
    if (replica->sets_other_keys || other_replica->sets_other_keys) {
        return compare_all_writes(replica, other_replica);
    }
    if (one->base_rank > 0 && one->since_base.digest == other->since_base.digest) {
        return AGREEMENT_BROKEN;
    }
    if (!one->shows_all || !other->shows_all) {
        return AGREEMENT_OPEN;
    }
    return one->all.digest == other->all.digest ? AGREEMENT_BROKEN : AGREEMENT_UNEVEN;
}

static enum agreement compare_two(const struct watched_replica *one, const struct watched_replica *other,
                                  size_t key)
{
    const char *value_here = watched_value(one, key);
    const char *value_there = watched_value(other, key);
    const struct logged_write *here = watched_held_write(one, key);
    const struct logged_write *there = watched_held_write(other, key);

    if (value_here == nullptr || value_there == nullptr) {
        return AGREEMENT_OPEN;
    }
    if (strcmp(value_here, value_there) == 0) {
        return AGREEMENT_HOLDS;
    }
    if ((there != nullptr && !watched_has_settled(one, key, there)) ||
        (here != nullptr && !watched_has_settled(other, key, here))) {
        return AGREEMENT_OPEN;
    }
    bool one_discarded = there != nullptr && watched_has_discarded(one, key, there);
    bool other_discarded = here != nullptr && watched_has_discarded(other, key, here);
    if (!one_discarded && !other_discarded) {
        return compare_earlier_writes(one, other, key);
    }
    if (one_discarded && other_discarded) {
        return AGREEMENT_BROKEN;
    }
    bool is_final =
        one_discarded ? watched_has_filled_position(one, there) : watched_has_filled_position(other, here);
    return is_final ? AGREEMENT_BROKEN : AGREEMENT_SUSPENDED;
}

/* For two replicas of which one has discarded the other's write. */
static const struct logged_write *find_discarded_write(const struct watched_replica *one,
                                                       const struct watched_replica *other, size_t key)
{
    const struct logged_write *there = watched_held_write(other, key);

    return there != nullptr && watched_has_discarded(one, key, there) ? there : watched_held_write(one, key);
}

struct comparison replicas_compare(const struct compared *replicas, size_t key)
{
    struct comparison comparison = {.worst = AGREEMENT_HOLDS};

    for (size_t one = 0; one < replicas->count; one++) {
        for (size_t other = 0; other < one; other++) {
            enum agreement agreement = compare_two(replicas->items[one], replicas->items[other], key);
            if (agreement == AGREEMENT_BROKEN) {
                comparison.broken[comparison.broken_count++] = (struct pair){one, other};
            } else if (agreement == AGREEMENT_SUSPENDED) {
                comparison.discarded =
                    find_discarded_write(replicas->items[one], replicas->items[other], key);
            }
            comparison.worst = MIN(comparison.worst, agreement);
        }
    }
    return comparison;
}

struct key_verdict key_verdict_of(const struct compared *replicas, size_t key)
{
    const struct comparison comparison = replicas_compare(replicas, key);
    const struct logged_write *lacking = find_lacking_write(replicas, key);

    if (comparison.worst == AGREEMENT_BROKEN) {
        return (struct key_verdict){KEY_DIVERGED};
    }
    if (comparison.worst == AGREEMENT_SUSPENDED) {
        return (struct key_verdict){KEY_DISCARDED, comparison.discarded};
    }
    if (lacking != nullptr) {
        return (struct key_verdict){KEY_BEHIND, lacking};
    }
    if (comparison.worst == AGREEMENT_UNEVEN) {
        return (struct key_verdict){KEY_UNEVEN};
    }
    return (struct key_verdict){comparison.worst == AGREEMENT_HOLDS ? KEY_AGREED : KEY_UNCLEAR};
}
