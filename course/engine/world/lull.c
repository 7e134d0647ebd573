#include "course/engine/world/lull.h"

#include "course/engine/world/step_kind.h"
#include "course/engine/world/world_clock.h"

/* The lab's own limits must not be reached in a lull, or in the calm ending that delivers its messages. */
#define CONGESTED_FROM (PACKETS_MAX / 4)
#define TALKATIVE_FROM (OBSERVATIONS_MAX / 8)

/* In a changed run, the step at which a lull ends may come later, or never. */
#define PATIENCE_FACTOR 2
#define PATIENCE_EVENTS 50

static struct move *move_of(const struct lull *lull)
{
    return &lull->world->trace.moves[lull->world->trace.count - 1];
}

/* The messages under way arrive at once, or not in this lull. On a FIFO channel, no message overtakes one
 * that is late. */
static void schedule_old_messages(struct lull *lull, bool holds_messages)
{
    struct world *world = lull->world;
    const struct exercise_level *level = world->level;
    unsigned *late = lull->timetable.late;

    for (struct packet *packet = world->packets; packet < world->packets + world->packet_count; packet++) {
        bool is_too_old = world_is_overdue(world, packet);
        bool is_late = holds_messages || has_bit(late[packet->from], packet->to);
        packet->due_ms = is_late || is_too_old || packet->was_delivered ? NEVER : world->clock_ms;
        if (is_late && level->is_fifo && !packet->was_delivered) {
            late[packet->from] |= BIT_OF(packet->to);
        }
    }
}

struct lull lull_begin(struct world *world, struct move move)
{
    if (world->level->within_ms > 0) {
        move.resting = 0;
        move.holds_messages = false;
    }
    uint32_t events_max = move.end_kind != 0 ? PATIENCE_FACTOR * move.events + PATIENCE_EVENTS : move.events;
    struct lull lull = {.events_max = events_max < LULL_EVENTS_MAX ? events_max : LULL_EVENTS_MAX,
                        .world = world,
                        .timetable = {.latency_max_ms = 1, .resting = move.resting},
                        .began_ms = world->clock_ms};

    for (int sender = 0; sender < world->trace.size; sender++) {
        lull.timetable.late[sender] = has_bit(move.resting, sender) ? ~0U : move.resting;
    }
    world_begin_lull(world, move);
    schedule_old_messages(&lull, move.holds_messages);
    return lull;
}

static bool may_go_on(const struct world *world)
{
    return !world_has_stopped(world) && !world_has_backed_off(world) &&
           world->packet_count < CONGESTED_FROM && world->observations.count < TALKATIVE_FROM;
}

static bool is_named_end(struct lull *lull, struct move event)
{
    const struct move *move = move_of(lull);
    bool has_kind = move->end_kind != 0 && event.node == move->node &&
                    step_kind(&event, world_foresee(lull->world, event)) == move->end_kind;

    return has_kind && lull->passed++ == move->end_rank;
}

bool lull_advance(struct lull *lull)
{
    struct world *world = lull->world;
    struct move due = {MOVE_WAIT};
    int64_t due_ms = may_go_on(world) ? timetable_find_next(&lull->timetable, world, &due) : NEVER;
    bool has_named_end = false;

    if (due_ms != NEVER) {
        world->clock_ms = due_ms;
        has_named_end = is_named_end(lull, due);
    }
    if (due_ms != NEVER && !has_named_end && lull->events < lull->events_max) {
        world_take(world, due);
        lull->event = due;
        lull->events++;
        return true;
    }
    move_of(lull)->events = lull->events;
    if (!has_named_end) {
        move_of(lull)->end_kind = 0;
    }
    world_end_lull(world, lull->began_ms, due);
    return false;
}
