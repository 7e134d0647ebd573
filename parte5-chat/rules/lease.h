/* Leadership by a lease; see lease.c. The functions are those of bully.h, in the same order. */
#ifndef ORDEM_LEASE_H
#define ORDEM_LEASE_H

#include "parte5-chat/rules/coordination.h"

struct lease_options {
    unsigned self;      /* this server's number */
    uint64_t lease_ms;  /* how long one renewal lasts, by the leader's own clock */
    uint64_t drift_ppm; /* the largest drift of any clock, in millionths */
};

/* The pending operation on the volume. */
enum lease_question { LEASE_NOTHING, LEASE_READ, LEASE_SWAP };

struct lease {
    struct lease_options options;
    bool leading;
    uint64_t valid_until_ms; /* the end of this server's lease, while it leads */

    enum lease_question asked;
    uint64_t asked_ms;  /* the start of the last operation */
    struct lock wanted; /* the content that the last LEASE_SWAP tried to write */

    bool seen; /* `lock` has been read */
    struct lock lock;
    uint64_t seen_ms; /* when this server first read the current content of `lock` */
};

void lease_init(struct lease *lease, const struct lease_options *options, uint64_t now_ms);

/* Handles a message and appends the resulting actions to `out`. */
void lease_hear(struct lease *lease, const struct coordination_message *message, uint64_t now_ms,
                struct coordinations *out);

/* `now_ms` comes from a monotonic clock that also runs while the machine is suspended (CLOCK_BOOTTIME). */
void lease_tick(struct lease *lease, uint64_t now_ms, struct coordinations *out);

/* Returns true if this server may accept a write now. */
bool lease_may_serve(const struct lease *lease, uint64_t now_ms);

/* Steps down, because this server is about to stop. */
void lease_leave(struct lease *lease, uint64_t now_ms, struct coordinations *out);

/* The volume's check: returns true if it accepts a write with `epoch`. `*highest` is the highest epoch so
 * far. */
bool lease_admits(int64_t *highest, int64_t epoch);

#endif
