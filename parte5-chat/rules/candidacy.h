/* Decides which server may lead, with COORDINATION=bully; see candidacy.c. */
#ifndef ORDEM_CANDIDACY_H
#define ORDEM_CANDIDACY_H

#include "parte5-chat/rules/bully.h"
#include "parte5-chat/rules/fitness.h"
#include "parte5-chat/rules/replication.h"

/* The caller initialises the two rules, and keeps `is_disabled` up to date. */
struct candidacy {
    struct fitness fitness;
    struct bully bully;
    struct replication *replication; /* not owned */
    bool is_disabled; /* its disk has failed, its machine has lost its address, or it holds another chat */
    bool defers;      /* it is recovering, and leaves the election to the others */
};

enum candidacy_stage {
    CANDIDACY_WITHDRAWN, /* it sends no heartbeats, and takes no part in elections */
    CANDIDACY_ELIGIBLE,  /* another server leads, or an election is due */
    CANDIDACY_ELECTED,   /* it takes over, or waits for servers that it needs */
    CANDIDACY_LEADING,   /* it accepts writes */
};

enum candidacy_stage candidacy_stage(const struct candidacy *candidacy, uint64_t now_ms);

/* Judges the links, and runs the election. The caller sets `in_touch` and `with_broker` in `links`. */
void candidacy_tick(struct candidacy *candidacy, struct fitness_links links, uint64_t now_ms,
                    struct coordinations *out);

void candidacy_hear(struct candidacy *candidacy, const struct coordination_message *message, uint64_t now_ms,
                    struct coordinations *out);

#endif
