/* A lull is a stretch of calm in the middle of a run. It is one step of the trace, MOVE_LULL, however many
 * events it has. So nodes that wait, in any way and for any time, still meet the faults that follow.
 *
 * The clients do nothing in a lull. The move's `resting` nodes do nothing either, and their messages are
 * late. With `holds_messages`, so are all messages that are under way at its beginning. Where delays have a
 * bound, neither is possible.
 *
 * A lull has `events` events, and then lets the time pass until the next one is due. If the move has an
 * `end_kind`, the lull ends instead when its node is about to take a step of that kind (step_kind.h), after
 * `end_rank` others of the kind. Such an end keeps its meaning when the shrinker removes earlier steps.
 *
 * world_take plays a whole lull. A caller that looks at each event does this:
 *
 *     for (struct lull lull = lull_begin(world, move); lull_advance(&lull);) {
 *         …
 *     } */
#ifndef ORDEM_ENGINE_LULL_H
#define ORDEM_ENGINE_LULL_H

#include "course/engine/world/timetable.h"

#define LULL_EVENTS_MAX 200000

struct lull {
    struct move event;   /* the last one */
    uint32_t events;     /* so far */
    uint32_t events_max; /* the caller may lower it */

    /* The other fields are private. */
    struct world *world;
    struct timetable timetable;
    int64_t began_ms;
    unsigned passed; /* steps of the kind at which it ends */
};

struct lull lull_begin(struct world *world, struct move move);

/* Takes the next event. Returns false instead at the end of the lull, which then is a step of the trace with
 * the number of events that it has had. */
bool lull_advance(struct lull *lull);

#endif
