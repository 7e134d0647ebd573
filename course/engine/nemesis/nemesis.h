/* The nemesis chooses the steps and the faults of a run. It knows no algorithm, only tactics: patterns in
 * which distributed algorithms fail. swarm.h lists most. Where no tactic applies, the phase chooses by
 * weights. */
#ifndef ORDEM_ENGINE_NEMESIS_H
#define ORDEM_ENGINE_NEMESIS_H

#include "course/engine/nemesis/counting.h"
#include "course/engine/nemesis/phase.h"

struct nemesis {
    struct phase phase;
    struct counting counting;
    struct move previous;
    size_t observed;      /* the observations that it has looked at */
    unsigned seen_phase;  /* the number of the phase in which it chose the previous step */
    unsigned asked_phase; /* in a comeback, the last one in which the first driver got a request */
    int steps_left;       /* until the phase ends; 0 if that is open */
    bool is_busy;         /* see swarm_draw */
    bool ends_wait;       /* the chosen step was due at the end of a lull */

    /* What a storm does first with the event that was due at the end of its lull. */
    enum opening {
        OPENING_FREE,
        OPENING_DUE,     /* the event happens */
        OPENING_REQUEST, /* its node gets a request just before it */
        OPENINGS
    } opening;

    /* Old answers to a kind of message, one from each sender. */
    struct stale_replies {
        unsigned senders; /* whose answer is still to come */
        int node;
        uint64_t question; /* the hash of a type */
        uint32_t packets_before;
    } stale;

    /* Messages that have waited on one link. They arrive in reverse order, and each is answered at once. */
    struct backlog {
        int left;         /* the number that is still to come, with the present one; 0 without a backlog */
        struct move last; /* the delivery of the present one */
    } backlog;
};

/* Draws a new swarm configuration for the rest of the run, which may have steps already. */
void nemesis_begin(struct nemesis *nemesis, struct random *random, const struct world *world, bool is_busy);

/* Chooses one of the world's offers. Returns false if there is none. */
bool nemesis_choose(struct nemesis *nemesis, struct world *world, struct move *move);

/* Decides what depends on the node's reaction to the chosen step: a count, or a crash in its middle. */
void nemesis_refine(struct nemesis *nemesis, struct world *world, struct move *move);

#endif
