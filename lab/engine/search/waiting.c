#include "lab/engine/search/waiting.h"

#include "lab/engine/world/ticks.h"

/* Otherwise another step comes while the node is still counting. */
#define CHANCE_OF_ALL_TICKS 0.85

/* The timers that a node fires in a silence, in which it hears from no other node. */
#define SHORT_SILENCE          30
#define LONG_SILENCE           150
#define CHANCE_OF_LONG_SILENCE 0.25

void waiting_begin(struct waiting *waiting, int limit, int first_limit)
{
    *waiting = (struct waiting){.limit = limit, .first_limit = first_limit};
}

static int limit_of(const struct waiting *waiting)
{
    return waiting->exhausted == 0 ? waiting->first_limit : waiting->limit;
}

static const struct move *last_move(const struct world *world)
{
    return &world->trace.moves[world->trace.count - 1];
}

/* ---- what the last step was ---- */

/* The node has got a message from itself, and has only sent itself another of that type. */
static bool was_loop(const struct world *world)
{
    const struct move *move = last_move(world);
    int sends = 0;

    if (move->kind != MOVE_DELIVER || move->peer != move->node || move->cut > 0 || world->reaction == NULL) {
        return false;
    }
    for (size_t i = 0; i < world->reaction->count; i++) {
        const struct node_action *action = &world->reaction->actions[i];
        bool is_same =
            action->kind == NODE_SENDS && action->to == move->node && symbol_hash(action->name) == move->name;
        if (node_action_is_visible(action) && !is_same) {
            return false;
        }
        sends += is_same;
    }
    return sends == 1;
}

/* A timer has fired, and the node has at most sent messages, as for a heartbeat. */
static bool was_routine(const struct world *world)
{
    if (last_move(world)->kind != MOVE_TIMER || world->has_saved) {
        return false;
    }
    for (size_t i = 0; i < world->reaction->count; i++) {
        if (world->reaction->actions[i].kind == NODE_OUTPUTS) {
            return false;
        }
    }
    return true;
}

static void end_wait(struct waiting *waiting, int node, int length)
{
    if (length < limit_of(waiting)) {
        waiting->longest = length > waiting->longest ? length : waiting->longest;
        return;
    }
    if (waiting->exhausted == 0) {
        waiting->first_waste = length;
    }
    waiting->exhausted |= BIT_OF(node);
}

bool waiting_follow(struct waiting *waiting, const struct world *world)
{
    const struct move *move = last_move(world);

    if (move->kind == MOVE_TICKS) {
        bool is_cut_short = world->ticks_fired == move->ticks && move->ticks < limit_of(waiting);
        end_wait(waiting, move->node, is_cut_short ? 0 : world->ticks_fired);
        return true;
    }
    bool loops = was_loop(world) && !has_bit(waiting->exhausted, move->node);
    waiting->loops += loops;
    if (waiting->loops > 0 && (!loops || waiting->loops >= limit_of(waiting))) {
        end_wait(waiting, move->node, waiting->loops);
        waiting->loops = 0;
    }
    waiting->silence = waiting->silence > 0 && was_routine(world) ? waiting->silence - 1 : 0;
    return loops || waiting->silence > 0 ||
           (move->kind == MOVE_TIMER && world_was_silent(world) && !world->was_tick);
}

/* ---- the next step ---- */

static bool find_own_message(const struct world *world, int node, struct move *move)
{
    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (offer->kind == MOVE_DELIVER && offer->node == node && offer->message == world->packets_sent) {
            *move = *offer;
            return true;
        }
    }
    return false;
}

static double chance_of_silence(const struct world *world, const struct swarm *swarm)
{
    const struct move *last = last_move(world);
    const struct world_node *node = &world->nodes[last->node];

    if (last->kind == MOVE_REQUEST && node->timer_count > 0) {
        const struct exercise_client *client = &world->level->clients[last->client];
        return client->script[node->script_at[last->client]].awaited != NULL ? swarm->starve : 0;
    }
    return was_routine(world) ? swarm->silence : 0;
}

bool waiting_continue(struct waiting *waiting, const struct world *world, struct random *random,
                      const struct swarm *swarm, struct move *move)
{
    if (world->trace.count == 0) {
        return false;
    }
    const struct move *last = last_move(world);
    if (waiting->loops > 0) {
        return find_own_message(world, last->node, move);
    }
    if (!waiting->has_had_silence && random_chance(random, chance_of_silence(world, swarm))) {
        waiting->has_had_silence = true;
        waiting->silence = random_chance(random, CHANCE_OF_LONG_SILENCE) ? LONG_SILENCE : SHORT_SILENCE;
    }
    bool is_about_to_act = last->kind == MOVE_TICKS && world->ticks_fired < last->ticks;
    return (is_about_to_act || waiting->silence > 0) && ticks_find_due_timer(world, last->node, move);
}

void waiting_gather_ticks(const struct waiting *waiting, struct world *world, struct random *random,
                          struct move *move)
{
    struct move tick;

    if (move->kind != MOVE_TIMER || has_bit(waiting->exhausted, move->node) ||
        !ticks_include(&world->nodes[move->node], world_foresee(world, *move)) ||
        !ticks_find_next(world, move->node, &tick)) {
        return;
    }
    int ticks = limit_of(waiting);
    if (!random_chance(random, CHANCE_OF_ALL_TICKS)) {
        ticks = 1 + (int)random_below(random, (uint64_t)waiting->limit / 2 + 1);
    }
    *move = (struct move){MOVE_TICKS, move->node, .ticks = (uint16_t)ticks};
}
