/* The order of events while nothing fails: timers fire on time, and messages arrive after a short delay, in
 * the order in which they were sent. The calm ending (calm.h) and the lulls (lull.h) both follow it. */
#ifndef ORDEM_ENGINE_TIMETABLE_H
#define ORDEM_ENGINE_TIMETABLE_H

#include "course/engine/world/world.h"

#define NEVER INT64_MAX /* as a time */

/* A timer that does nothing visible may be counting towards a long time-out. So many count as one step. */
#define TICKS_PER_STEP 16

struct timetable {
    int latency_max_ms;       /* at least 1 */
    unsigned resting;         /* the nodes whose timers do not fire */
    unsigned late[NODES_MAX]; /* for each sender, the receivers that its new messages do not reach */
};

/* Finds the next arrival or timer, and returns its time on the common clock; NEVER if there is none. */
int64_t timetable_find_next(const struct timetable *timetable, struct world *world, struct move *event);

/* What an event adds to the length of a calm stretch, in ticks. */
static inline int timetable_length(bool is_tick)
{
    return is_tick ? 1 : TICKS_PER_STEP;
}

#endif
