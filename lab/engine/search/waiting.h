/* Lets a node wait until it acts, however it measures the time: by the ticks of a periodic timer, by the
 * heartbeats that it sends, or by messages to itself. Such steps do not count towards the length of a run. */
#ifndef ORDEM_ENGINE_WAITING_H
#define ORDEM_ENGINE_WAITING_H

#include "lab/engine/search/swarm.h"
#include "lab/engine/world/world.h"

struct waiting {
    int longest;     /* the most ticks or messages to itself after which a node has acted */
    int first_waste; /* those of the first wait that reached its limit */

    /* The other fields are private. */
    int limit, first_limit;
    unsigned exhausted; /* the nodes that have reached the limit without acting */
    int loops;          /* messages that the node of the last step has sent only to itself */
    int silence;        /* timers that this node may still fire before any other step */
    bool has_had_silence;
};

/* A node gets `limit` ticks or messages in a row; but `first_limit`, until a node has reached that. */
void waiting_begin(struct waiting *waiting, int limit, int first_limit);

/* Finds the step with which the node of the last step goes on waiting, or ends its wait. */
bool waiting_continue(struct waiting *waiting, const struct world *world, struct random *random,
                      const struct swarm *swarm, struct move *move);

/* If the chosen step is a tick, this function usually replaces it by all ticks until the node acts. */
void waiting_gather_ticks(const struct waiting *waiting, struct world *world, struct random *random,
                          struct move *move);

/* Call it after each step. Returns true if the node only waited in it. */
bool waiting_follow(struct waiting *waiting, const struct world *world);

#endif
