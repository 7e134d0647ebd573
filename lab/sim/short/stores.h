/* Private to the runs of parts 1 to 4 and of Paxos: their steps (stores.c), and the choice of these
 * (stores_choice.c, stores_duel.c). */
#ifndef ORDEM_SHORT_STORES_H
#define ORDEM_SHORT_STORES_H

#include "lab/sim/short/world.h"

#define SETS_MAX   24   /* each has a letter as its value */
#define SECOND_SET 1001 /* the `message` of the DO_SET that repeats the text of the first delivered SET */

/* The kinds of a struct cluster_step. Its `to` is the process that takes it. */
enum {
    DO_SET,     /* the user types a SET; `message` tells it from the other SETs of the run */
    DO_RECEIVE, /* the message with the name `message` arrives from `from` */
    DO_TIMER,
    DO_RESTART,       /* the process is killed, and starts again */
    DO_SCHEDULE_KILL, /* the same, within the process's next step; `message` is the event's `dies_at` */
    DO_LOSE,          /* all messages in transit are lost */
    DO_DROP_INCOMING, /* for `message` seconds, all messages for the process are lost */
};

/* Takes a step, and appends it to the run. An impossible step does nothing. */
void stores_take(struct cluster_step step);

/* True if SECOND_SET is possible now. It needs a later SET that has overwritten the first one at each node.
 * Its loss then leaves a wrong value. */
bool stores_can_repeat_text(void);

/* Returns the step in which a packet arrives. */
struct cluster_step stores_arrival_of(size_t packet);

/* True if the kind of a packet, such as SET or prepare, is one of these words. It also fills in the
 * packet's `value` and `ballot`. */
bool stores_has_kind(size_t packet, const char *kinds);

/* These choose the steps of a new run, and take them. */
void stores_choose(void);
void stores_choose_duel(void);

/* Their random numbers, from the run's seed. */
unsigned stores_below(unsigned bound);
bool stores_happens(unsigned percent);
#define ONE_OF(...) ((unsigned[]){__VA_ARGS__})[stores_below(COUNT_OF(((unsigned[]){__VA_ARGS__})))]

#endif
