#include "paxos/rules/membership.h"

#include "common/base/random.h"
#include "common/invariant.h"

#include <string.h>

#define NAME_BITS 53 /* JSON readers represent integers of this many bits exactly */

struct membership membership_of(uint32_t generation, const uint32_t *identities, uint32_t count)
{
    struct membership members = {.generation = generation, .count = count};
    uint64_t hash = random_mix(generation, count);

    INVARIANT(count <= PAXOS_MEMBERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        members.identities[i] = identities[i];
        hash = random_mix(hash, identities[i]);
    }
    members.name = hash >> (64 - NAME_BITS) | 1; /* 0 stands for no list */
    return members;
}

bool membership_equal(const struct membership *a, const struct membership *b)
{
    return a->generation == b->generation && a->count == b->count &&
           memcmp(a->identities, b->identities, a->count * sizeof *a->identities) == 0;
}

bool membership_has(const struct membership *members, uint32_t number, uint32_t identity)
{
    return number >= 1 && number <= members->count && members->identities[number - 1] == identity;
}
