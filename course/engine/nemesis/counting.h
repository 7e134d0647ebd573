/* Lets a node that counts go on until it acts.
 *
 * A node counts if it wakes itself again and again, with a timer or with a message to itself, and neither
 * sends to others nor outputs. These steps do not add to the length of a run. So the search goes as deep for
 * a node that counts 150 ticks as for a node with one long timer. */
#ifndef ORDEM_ENGINE_COUNTING_H
#define ORDEM_ENGINE_COUNTING_H

#include "common/base/random.h"
#include "course/engine/world/world.h"

/* All lengths are numbers of events. */
struct counting {
    int longest; /* of the counts that have ended before their limit */
    int wasted;  /* the length of the first count that has not ended so */

    /* The other fields are private. */
    int limit, later_limit;
    unsigned exhausted; /* the nodes that have reached the limit, and may count for ever */
    int node;           /* that counts now */
    int length, left;   /* of its count; none is left if no node counts */
};

/* A count may have `limit` events; but only `later_limit`, after a node has reached the first. */
void counting_begin(struct counting *counting, int limit, int later_limit);

/* If a node is counting, this function finds its next step. The world has its offers. */
bool counting_continue(struct counting *counting, const struct world *world, struct move *move);

/* Begins or ends a count with the chosen step. Idle ticks become one MOVE_TICKS. */
void counting_refine(struct counting *counting, struct world *world, struct random *random,
                     struct move *move);

/* Call it after each step. Returns true if a node only counted in it. */
bool counting_follow(struct counting *counting, const struct world *world);

#endif
