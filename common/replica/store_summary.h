/* Describes the sender's store in a recovery note. */
#ifndef ORDEM_STORE_SUMMARY_H
#define ORDEM_STORE_SUMMARY_H

#include <stdint.h>

#define SUMMARY_UNKNOWN (-1)

/* Distinguishes stores that have the same epoch and last number. `digest` may be SUMMARY_UNKNOWN. */
struct store_summary {
    int64_t skipped; /* Parte 3: how many commands the store lacks */
    int64_t digest;  /* a checksum: over the skipped gaps in Parte 3, and over the updates' ids in Parte 4 */
};

/* Adds a hash to a digest. The result has 48 bits, so that every JSON reader keeps it exact. */
static inline int64_t summary_add(int64_t digest, uint64_t hash)
{
    return (int64_t)(((uint64_t)digest + hash) % (UINT64_C(1) << 48));
}

/* Records a gap of `count` commands. `hash` stands for their numbers. */
static inline void summary_skip(struct store_summary *summary, int64_t count, uint64_t hash)
{
    summary->skipped += count;
    summary->digest = summary_add(summary->digest, hash);
}

/* Orders all stores by their gaps. So nodes that have skipped different commands end with the same store. */
static inline bool summary_is_better(struct store_summary first, struct store_summary second)
{
    if (first.skipped == second.skipped) {
        return first.digest < second.digest;
    }
    return first.skipped < second.skipped;
}

#endif
