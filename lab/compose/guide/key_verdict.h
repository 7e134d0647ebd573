/* The verdict of the guide's table on one key. A key gets the first of these that applies:
 *
 *     ✗  two replicas hold different values, although both have delivered the other's write, or both have
 *        discarded it, or one has discarded it after it delivered another command with that number
 *     …  they differ, and one has discarded the other's write; it may still deliver a later copy
 *     …  a replica lacks a write; total order allows that
 *     ?  the log does not show that all replicas hold the same value
 *     ✓  it does
 *
 * A stored value, such as a counter, also depends on earlier writes. If two replicas have not delivered the
 * same ones, they get … in place of ✗. watched_replica.h defines these terms. */
#ifndef ORDEM_KEY_VERDICT_H
#define ORDEM_KEY_VERDICT_H

#include "lab/compose/guide/watched_replica.h"

/* The replicas to compare. The table compares those that run. */
struct compared {
    const struct watched_replica *items[REPLICAS_MAX];
    size_t count;
};

/* How the values of two replicas compare; the worst comes first. In the first three cases they differ,
 * although each replica has settled the other's write, if the other holds one. */
enum agreement {
    AGREEMENT_BROKEN,    /* both have delivered the other's write, or the discards look final */
    AGREEMENT_SUSPENDED, /* only one has discarded it, and may still deliver a later copy */
    AGREEMENT_UNEVEN,    /* a stored value depends on an earlier write that only one has delivered */
    AGREEMENT_OPEN,      /* a replica has not settled it, or the log does not show a value */
    AGREEMENT_HOLDS      /* the values are equal */
};

/* The result for all pairs of replicas. */
struct comparison {
    enum agreement worst;
    const struct logged_write *discarded; /* of a pair with AGREEMENT_SUSPENDED, or nullptr */
    struct pair {
        size_t one, other;                           /* indexes in `struct compared` */
    } broken[REPLICAS_MAX * (REPLICAS_MAX - 1) / 2]; /* those with AGREEMENT_BROKEN */
    size_t broken_count;
};

/* The worst comes first. */
enum key_state { KEY_DIVERGED, KEY_DISCARDED, KEY_BEHIND, KEY_UNEVEN, KEY_UNCLEAR, KEY_AGREED };

struct key_verdict {
    enum key_state state;
    const struct logged_write
        *write; /* KEY_DISCARDED: the discarded one; KEY_BEHIND: the newest that is lacking */
};

/* The writes of one key that the replicas hold, or have in their latest steps. A write may occur twice. */
struct writes {
    const struct logged_write *items[REPLICAS_MAX * (STEPS_KEPT + 1)];
    size_t count;
};

struct writes writes_of_key(const struct compared *replicas, size_t key);

struct comparison replicas_compare(const struct compared *replicas, size_t key);

struct key_verdict key_verdict_of(const struct compared *replicas, size_t key);

#endif
