#include "course/engine/world/world_clock.h"

#include <assert.h>

/* After so many back-offs, a node's first timer of the calm ending fires within this time. Only the lab's
 * time-outs have made it longer, and the ending would be over before it. */
#define BACKOFFS_SHORTENED   3
#define SHORTENED_BACKOFF_MS 10000

/* The faults end when a time-out has grown so often, and to so long. */
#define BACKOFFS_MAX   5
#define BACKOFF_MS_MAX (3600 * 1000)

/* Clocks drift also while nothing happens. So at a level with a true time, one step may let so much pass. */
#define IDLE_MS 60000

static int64_t later_of(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

int64_t world_clock(const struct world *world, int node)
{
    return world_has_common_clock(world) ? world->clock_ms : world->nodes[node].clock_ms;
}

int64_t world_true_time(const struct world *world)
{
    return world->level->has_true_time ? WORLD_EPOCH_MS + world->trace.start_ms + world->clock_ms : 0;
}

int64_t world_horizon(const struct world *world, int node)
{
    const struct exercise_level *level = world->level;
    int64_t horizon_ms = level->has_true_time ? world->clock_ms + IDLE_MS : INT64_MAX;

    for (int other = 0; other < world->trace.size; other++) {
        const struct world_node *owner = &world->nodes[other];
        for (int i = 0; (other == node || level->within_ms > 0) && i < owner->timer_count; i++) {
            if (owner->timers[i].high_ms < horizon_ms) {
                horizon_ms = owner->timers[i].high_ms;
            }
        }
    }
    for (size_t i = 0; level->within_ms > 0 && i < world->packet_count; i++) {
        int64_t deadline_ms = world->packets[i].sent_ms + level->within_ms;
        bool is_lost = level->loses && deadline_ms <= world->clock_ms; /* if time passes now */
        if (!world->packets[i].was_delivered && !is_lost && deadline_ms < horizon_ms) {
            horizon_ms = deadline_ms;
        }
    }
    return horizon_ms;
}

/* ---- the time of an event ---- */

/* An event comes at least 1 ms after one that causes it. That would break the bound on delays for a checker
 * that sees the true time. */
static int64_t time_after(const struct world *world, int64_t cause_ms)
{
    return world->level->has_true_time ? cause_ms : cause_ms + 1;
}

/* The seed changes only after the node has used it, so that the host can reuse more reactions. */
static struct node_event stamp(const struct world *world, int index, struct node_event event,
                               int64_t earliest_ms)
{
    const struct world_node *node = &world->nodes[index];
    int64_t true_ms = later_of(time_after(world, node->true_ms), earliest_ms);

    if (world_has_common_clock(world)) {
        true_ms = later_of(true_ms, world->clock_ms + world->true_shift_ms);
    }
    event.now_ms = WORLD_EPOCH_MS + world->trace.start_ms + trace_read_clock(&world->trace, index, true_ms);
    event.seed = hash_add(hash_add(world->trace.seed, (uint64_t)index), node->draws);
    return event;
}

struct node_event world_stamp(const struct world *world, int node, struct node_event event)
{
    return stamp(world, node, event, 0);
}

struct node_event world_stamp_message(const struct world *world, const struct packet *packet,
                                      struct node_event event)
{
    return stamp(world, packet->to, event, time_after(world, packet->true_ms));
}

struct node_event world_timer_event(const struct world *world, int index, uint64_t name)
{
    const struct world_node *node = &world->nodes[index];
    int at = world_find_timer(node, name);

    assert(at >= 0);
    const struct node_timer *timer = &node->timers[at];

    /* A lull may have fixed a later moment in the timer's interval. The true time moves there, too. */
    int64_t due_ms = world->level->has_true_time ? later_of(timer->true_ms, timer->low_ms) : timer->true_ms;
    return stamp(world, index, (struct node_event){ON_TIMER, .content = timer->json}, due_ms);
}

/* ---- timers ---- */

int world_find_timer(const struct world_node *node, uint64_t name)
{
    for (int at = 0; at < node->timer_count; at++) {
        if (node->timers[at].name->hash == name) {
            return at;
        }
    }
    return -1;
}

void world_cancel_timer(struct world_node *node, uint64_t name)
{
    int at = world_find_timer(node, name);

    if (at >= 0) {
        node->timer_count--;
        memmove(&node->timers[at], &node->timers[at + 1],
                (size_t)(node->timer_count - at) * sizeof *node->timers);
    }
}

/* The timetable makes no choices, so a hash picks the moment in a timer's interval. */
static void fix_timer(const struct world *world, int node, struct node_timer *timer)
{
    uint64_t hash = hash_add(hash_add(world->calm_steps, (uint64_t)node), timer->name->hash);

    timer->low_ms += (int64_t)(hash % (uint64_t)(timer->high_ms - timer->low_ms + 1));
    timer->high_ms = timer->low_ms;
}

bool world_set_timer(struct world *world, const struct move *move, const struct node_action *action)
{
    int index = (unsigned char)move->node;
    struct world_node *node = &world->nodes[index];
    int64_t now_ms = world_clock(world, index);
    int64_t low_ms = trace_true_duration(&world->trace, index, action->low_ms);
    int64_t high_ms = trace_true_duration(&world->trace, index, action->high_ms);

    world_cancel_timer(node, action->name->hash);
    if (node->timer_count == TIMERS_MAX) {
        return false;
    }
    struct node_timer *timer = &node->timers[node->timer_count++];
    *timer = (struct node_timer){action->name, action->body, now_ms + low_ms, now_ms + high_ms,
                                 node->true_ms + low_ms};
    if (world_follows_timetable(world)) {
        fix_timer(world, index, timer);
    }
    if (action->high_ms > world->longest_timer_ms) {
        world->longest_timer_ms = action->high_ms;
        world->backoffs += move->kind == MOVE_TIMER;
    }
    if (action->written_ms != nullptr &&
        (world->short_timer == nullptr || action->high_ms < world->short_timer->high_ms)) {
        world->short_timer = action;
    }
    return true;
}

void world_fire_timer(struct world *world, const struct move *move)
{
    struct world_node *node = &world->nodes[move->node];
    int64_t *clock_ms = world_has_common_clock(world) ? &world->clock_ms : &node->clock_ms;
    int64_t low_ms = node->timers[world_find_timer(node, move->name)].low_ms;

    if (*clock_ms < low_ms) {
        *clock_ms = low_ms;
    }
    world_cancel_timer(node, move->name);
    world->had_faults = world->had_faults || !world->is_calm;
}

bool world_has_backed_off(const struct world *world)
{
    return world->backoffs >= BACKOFFS_MAX && world->longest_timer_ms >= BACKOFF_MS_MAX;
}

/* ---- from the nodes' own clocks to a common one ---- */

/* The time that passes unseen for a node, so that a long back-off ends soon. */
static int64_t skip_backoff(const struct world *world, int index)
{
    const struct world_node *node = &world->nodes[index];
    int64_t first_ms = world_horizon(world, index);

    if (world_has_common_clock(world) || world->backoffs < BACKOFFS_SHORTENED || node->timer_count == 0) {
        return 0;
    }
    return later_of(first_ms - node->clock_ms - SHORTENED_BACKOFF_MS, 0);
}

/* Each timer keeps the time that it has left. */
static void move_timers_to_common_clock(struct world *world, int index)
{
    struct world_node *node = &world->nodes[index];
    int64_t shift_ms = world->clock_ms - world_clock(world, index) - skip_backoff(world, index);

    for (struct node_timer *timer = node->timers; timer < node->timers + node->timer_count; timer++) {
        timer->low_ms += shift_ms;
        timer->high_ms += shift_ms;
        if (timer->low_ms < world->clock_ms) {
            timer->low_ms = world->clock_ms;
        }
        if (timer->high_ms < timer->low_ms) {
            timer->high_ms = timer->low_ms;
        }
        fix_timer(world, index, timer);
    }
}

void world_share_clock(struct world *world)
{
    world->calm_steps = 0;
    for (int node = 0; node < world->trace.size; node++) {
        move_timers_to_common_clock(world, node);
        if (!world_has_common_clock(world)) {
            int64_t shift_ms = world->nodes[node].true_ms - world->clock_ms;
            world->true_shift_ms = later_of(world->true_shift_ms, shift_ms);
        }
    }
}
