/* Election of the primary; see bully.c. The functions are those of lease.h, in the same order. */
#ifndef ORDEM_BULLY_H
#define ORDEM_BULLY_H

#include "parte5-chat/rules/coordination.h"

struct bully_options {
    unsigned self;       /* this server's number */
    uint64_t servers;    /* the set of all servers, including this one */
    uint64_t timeout_ms; /* after this silence the reference server or a leader counts as dead */
    uint64_t answer_ms;  /* the time-out of an election; less than timeout_ms */
    int64_t epoch;       /* the highest epoch on disk, or 0 */
};

struct bully {
    struct bully_options options;
    bool leading;
    int64_t epoch; /* the highest epoch that this server knows */
    uint64_t last_tick_ms;

    uint64_t alive;   /* the reference server's last list, and any server that has deposed this one since */
    uint64_t swapped; /* of that list; see stronger_servers */
    uint64_t reference_quiet_ms;

    unsigned coordinator; /* the last announced leader, or NO_SERVER */
    uint64_t coordinator_quiet_ms;

    bool electing, answered; /* an election is running; a stronger server has answered */
    uint64_t electing_ms;
};

void bully_init(struct bully *bully, const struct bully_options *options, uint64_t now_ms);

/* Handles a message and appends the resulting actions to `out`. */
void bully_hear(struct bully *bully, const struct coordination_message *message, uint64_t now_ms,
                struct coordinations *out);

/* `now_ms` comes from a monotonic clock. */
void bully_tick(struct bully *bully, uint64_t now_ms, struct coordinations *out);

/* Returns true if this server may accept a write now. */
bool bully_may_serve(const struct bully *bully, uint64_t now_ms);

/* Steps down, because this server is about to stop. */
void bully_leave(struct bully *bully, uint64_t now_ms, struct coordinations *out);

#endif
