/* The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   counting      quorum-store/does-not-write-back+busy-20 at write-back
 *   interruption  reliable-broadcast/broadcast_keeps_one_value.py at crashes
 */
#include "course/engine/nemesis/counting.h"

#include "course/engine/nemesis/tactic.h"
#include "course/engine/world/ticks.h"

#define CHANCE_OF_INTERRUPTION 0.15 /* another step comes while the node is still counting */

void counting_begin(struct counting *counting, int limit, int later_limit)
{
    *counting = (struct counting){.limit = limit, .later_limit = later_limit};
}

static bool is_own_message(const struct move *move)
{
    return move->kind == MOVE_DELIVER && move->peer == move->node && !move->is_again;
}

/* True if the node shows nothing to others in this step, and wakes itself again. A message to itself must
 * repeat its type: one that gets an answer is a step of the algorithm. */
static bool only_waits(const struct move *move, const struct reaction *reaction)
{
    bool wakes_itself = false;

    for (size_t i = 0; reaction != nullptr && i < reaction->count; i++) {
        const struct node_action *action = &reaction->actions[i];
        if (action->kind == NODE_OUTPUTS || (action->kind == NODE_SENDS && action->to != move->node)) {
            return false;
        }
        if (action->kind == NODE_SENDS) {
            wakes_itself |= move->kind != MOVE_DELIVER || symbol_hash(action->name) == move->name;
        }
        wakes_itself |= action->kind == NODE_SETS_TIMER && move->kind != MOVE_DELIVER;
    }
    return wakes_itself;
}

static void end_count(struct counting *counting)
{
    if (counting->left > 0 && counting->length > counting->longest) {
        counting->longest = counting->length;
    }
    if (counting->exhausted == 0) {
        counting->wasted = 0;
    }
    counting->left = 0;
}

bool counting_continue(struct counting *counting, const struct world *world, struct move *move)
{
    if (counting->left == 0) {
        return false;
    }
    for (size_t i = world->offer_count; i-- > 0;) {
        const struct move *offer = &world->offers[i];
        if (is_own_message(offer) && world_find_packet(world, offer->message)->step == world->trace.count) {
            *move = *offer;
            return true;
        }
    }
    if (ticks_find_due_timer(world, counting->node, move)) {
        return true;
    }
    end_count(counting);
    return false;
}

static void begin_count(struct counting *counting, struct random *random, int node)
{
    counting->node = node;
    counting->length = 0;
    counting->left = counting->limit;
    if (tactic_chance("interruption", random, CHANCE_OF_INTERRUPTION)) {
        counting->left = (int)random_magnitude(random, (uint64_t)counting->later_limit);
    }
}

void counting_refine(struct counting *counting, struct world *world, struct random *random, struct move *move)
{
    bool may_count = move->kind == MOVE_TIMER || move->kind == MOVE_REQUEST || is_own_message(move);
    struct move tick;

    if (!may_count || has_bit(counting->exhausted, move->node) ||
        !only_waits(move, world_foresee(world, *move)) || !tactic_is_on("counting")) {
        end_count(counting);
        return;
    }
    if (counting->left == 0) {
        begin_count(counting, random, move->node);
    }
    if (counting->left > 0 && move->kind == MOVE_TIMER && ticks_find_next(world, move->node, &tick)) {
        *move = (struct move){MOVE_TICKS, move->node, .ticks = (uint16_t)counting->left};
    }
}

bool counting_follow(struct counting *counting, const struct world *world)
{
    const struct move *move = &world->trace.moves[world->trace.count - 1];
    int events = move->kind == MOVE_TICKS ? world->ticks_fired : 1;

    if (counting->left == 0 || move->kind == MOVE_REQUEST) {
        return false;
    }
    counting->length += events;
    counting->left -= events;
    if (counting->exhausted == 0) {
        counting->wasted = counting->length;
    }
    if (counting->length >= counting->limit) {
        counting->exhausted |= BIT_OF(counting->node);
        counting->limit = counting->later_limit;
    }
    return true;
}
