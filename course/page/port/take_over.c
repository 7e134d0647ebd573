#include "course/page/port/take_over.h"

#include "common/base/min_max.h"
#include "course/engine/command/scene_text.h"

struct trace take_over_settings(const struct exercise *exercise, int level, int size)
{
    struct trace trace = {level, size};

    for (int node = 0; exercise->levels[level].has_distinct_givens && node < size; node++) {
        trace.givens[node] = (uint8_t)node;
    }
    return trace;
}

size_t take_over_count(const struct happening *journal, size_t end)
{
    size_t count = 0;

    for (size_t i = 0; i < end; i++) {
        count += journal[i].kind == HAPPENED_MOVE;
    }
    return count;
}

/* A scene's partition only holds messages back, so its steps would differ after a reconnection. */
static bool can_be_in_scene(const struct world *world, struct move move)
{
    bool is_wait = move.kind == MOVE_WAIT && !world_has_stopped(world);

    return is_wait || (move.kind != MOVE_RECONNECT && world_is_possible(world, move));
}

/* A move of the trace may stand for many steps. */
static struct move shorten(struct move move, size_t steps_max)
{
    if (move.kind == MOVE_TICKS) {
        move.ticks = (uint16_t)MIN(move.ticks, steps_max);
    } else if (move.kind == MOVE_LULL) { /* as in a scene, it ends after its events */
        move.events = (uint32_t)MIN(move.events, steps_max);
        move.name = 0;
    }
    return move;
}

void take_over_add_scene(struct buffer *out, struct harness *harness, const struct trace *taken, size_t count)
{
    struct world part = {.keeps_journal = true};

    world_begin(&part, harness, taken);
    for (size_t i = 0; i < taken->count; i++) {
        size_t steps = take_over_count(part.journal, part.journal_count);
        if (steps >= count || !can_be_in_scene(&part, taken->moves[i])) {
            break;
        }
        world_take(&part, shorten(taken->moves[i], count - steps));
    }
    exercise_scene_add_settings(out, harness->exercise, &part.trace, "/");
    exercise_scene_add_steps(out, harness, &part.trace);
    world_free(&part);
}
