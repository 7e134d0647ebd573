/* The numbers here were tuned on known mistakes in Paxos and Raft. They decide which runs a search draws
 * within its work, so a change can change which wrong programs pass a level, and their points.
 *
 * The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   duel        raft/figure-8+mute at new-leader
 *   jam         consensus/keeps-the-acceptors-of-a-ballot at restarts
 *   one-group   two-phase-commit/sends-before-saving+heartbeats at coordinator
 *   overtaking  mutual-exclusion/mutex-token-deadlock.py at fifo
 *   timed       election/waits-for-one-way at several
 *   turns       quorum-store/writes-back-in-the-background at write-back
 */
#include "course/engine/nemesis/swarm.h"

#define ONE_OF(...)                                                                                          \
    ((const double[]){__VA_ARGS__}[random_below(random, COUNT_OF(((const double[]){__VA_ARGS__})))])

/* Of the runs at a level that allows the mode. The others are free. */
#define CHANCE_OF_TURNS 0.7
#define CHANCE_OF_DUEL  0.5
#define CHANCE_OF_TIMED 0.6

#define CHANCE_OF_ONE_GROUP 0.35 /* of the free runs */

static void draw_free(struct swarm *swarm, struct random *random, const struct exercise_level *level)
{
    swarm->weights[CLASS_OLD] = level->loses ? ONE_OF(0, 0.02, 0.2, 1) : ONE_OF(0.02, 0.1, 1);
    swarm->weights[CLASS_AGAIN] = ONE_OF(0, 0, 0.03, 0.3);
    swarm->weights[CLASS_TIMER] = ONE_OF(0.01, 0.03, 0.1, 0.3);
    swarm->weights[CLASS_REQUEST] = ONE_OF(0.01, 0.1, 1);
    swarm->weights[CLASS_CRASH] = ONE_OF(0, 0, 0.02, 0.1);
    swarm->weights[CLASS_RESTART] = ONE_OF(0.02, 1, 100);
    swarm->weights[CLASS_WAIT] = ONE_OF(0, 0.1, 1);
    swarm->has_one_group = tactic_chance("one-group", random, CHANCE_OF_ONE_GROUP);
    swarm->ambush = ONE_OF(0, 0.5, 0.9);
    swarm->eager = 0.5;
    swarm->crash_point = ONE_OF(0, 0, 0.2, 0.9);
}

/* All nodes take part, and clients ask as often as they can. Such a run has only one phase, so no message
 * grows old by itself. At a full level, some messages therefore straggle, and new ones overtake the others.
 */
static void draw_busy(struct swarm *swarm, struct random *random, const struct exercise_level *level)
{
    swarm->weights[CLASS_OLD] = ONE_OF(0.001, 0.03, 0.1);
    swarm->weights[CLASS_REQUEST] = ONE_OF(1, 3, 10);
    swarm->eager = ONE_OF(0.5, 1);
    swarm->has_one_group = true;
    swarm->ambush = swarm->lonely = swarm->regroup = swarm->stale_reply = 0;
    if (!level->is_gentle && tactic_is_on("overtaking")) {
        swarm->prefers_newest = random_chance(random, 0.5);
        swarm->straggle = ONE_OF(0.2, 0.4, 0.6);
        swarm->straggler_seed = random_next(random);
    }
}

/* A duel has few other faults, so that it gets far. */
static void draw_duel(struct swarm *swarm, struct random *random)
{
    swarm->jam = tactic_chance("jam", random, 0.5) ? 0.5 : 0;
    swarm->weights[CLASS_OLD] = swarm->jam > 0 ? ONE_OF(0.3, 3) : ONE_OF(0, 0, 0, 0.1);
    swarm->weights[CLASS_REQUEST] = 0.005;
    swarm->weights[CLASS_CRASH] = ONE_OF(0, 0, 0.03);
    swarm->weights[CLASS_RESTART] = 100;
    swarm->ambush = 0.6;
    swarm->eager = ONE_OF(0, 0.3);
    swarm->phase_crash = ONE_OF(0, 0, 0.5);
}

/* Where delays have a bound, no group can be cut off. What counts is which links are slow, and when a node
 * returns. */
static void draw_timed(struct swarm *swarm, struct random *random, int size)
{
    swarm->has_slow_links = true;
    for (int sender = 0; sender < size; sender++) {
        swarm->slow_links[sender] = (unsigned)random_below(random, BIT_OF(size));
    }
    swarm->has_one_group = true;
    swarm->weights[CLASS_OLD] = 1;
    swarm->weights[CLASS_CRASH] = ONE_OF(0.03, 0.2);
    swarm->weights[CLASS_RESTART] = ONE_OF(0.02, 0.1);
    swarm->ambush = swarm->crash_point = swarm->regroup = 0;
    swarm->revival = ONE_OF(0, 0.25, 0.5);
}

static void draw_turns(struct swarm *swarm, struct random *random, const struct exercise_level *level)
{
    *swarm = (struct swarm){.has_turns = true, .weights[CLASS_FRESH] = 1};
    swarm->weights[CLASS_OLD] = ONE_OF(0, 0, 0.05, 0.3);
    swarm->weights[CLASS_REQUEST] = ONE_OF(0, 0, 0.15); /* it overlaps with the driver's */
    swarm->weights[CLASS_AGAIN] = ONE_OF(0, 0, 0.1);
    swarm->weights[CLASS_CRASH] = ONE_OF(0, 0.03, 0.1);
    swarm->weights[CLASS_RESTART] = 100;
    swarm->halfway = ONE_OF(0, 0, 0.9);
    swarm->stale_reply = ONE_OF(0, 0.7);
    swarm->eager = ONE_OF(0, 0.5);
    swarm->late_save = ONE_OF(0, 0.5);
    swarm->phase_crash = level->may_restart ? ONE_OF(0, 0.4, 0.9) : 0;
}

void swarm_draw(struct swarm *swarm, struct random *random, const struct exercise_level *level, int size,
                bool is_busy)
{
    bool may_duel = size > 2 && level->within_ms == 0 && !is_busy;

    if (!is_busy && level->has_turns && tactic_chance("turns", random, CHANCE_OF_TURNS)) {
        draw_turns(swarm, random, level);
        return;
    }
    *swarm = (struct swarm){.weights[CLASS_FRESH] = 1};
    swarm->is_duel = may_duel && tactic_chance("duel", random, CHANCE_OF_DUEL);
    swarm->lonely = 0.2;
    swarm->regroup = ONE_OF(0, 0.6);
    swarm->stale_reply = ONE_OF(0, 0.7, 0.7);
    swarm->duplicate = ONE_OF(0, 0, 0, 0.5);
    swarm->late_save = ONE_OF(0, 0.5);
    if (swarm->is_duel) {
        draw_duel(swarm, random);
    } else {
        draw_free(swarm, random, level);
    }
    if (is_busy) {
        draw_busy(swarm, random, level);
    }
    if (level->within_ms > 0 && tactic_chance("timed", random, CHANCE_OF_TIMED)) {
        draw_timed(swarm, random, size);
    }
}
