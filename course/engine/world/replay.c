#include "course/engine/world/replay.h"

#include "course/engine/world/ticks.h"

/* How well an offer fits a planned step; 0 if not at all. The body of a message changes when an earlier step
 * is removed, and then the step that sent it identifies it. */
static int fit(const struct move *offer, const struct move *planned)
{
    if (offer->kind != planned->kind || offer->node != planned->node || offer->peer != planned->peer ||
        offer->client != planned->client || offer->name != planned->name) {
        return 0;
    }
    bool is_usable = !offer->is_again || planned->is_again;
    bool has_body = is_usable && offer->body == planned->body;
    bool has_origin = is_usable && offer->origin == planned->origin;
    return 1 + (offer->is_again == planned->is_again) + 2 * has_origin + 4 * has_body;
}

/* The calm ending's requests are no offers. A run that needs no calm ending keeps them as ordinary steps. */
static bool replay_finally(struct world *world, const struct move *planned)
{
    bool is_possible = world->level->finally.type != nullptr && planned->node < world->trace.size &&
                       planned->peer < world->trace.size && world_is_reachable(world, planned->node) &&
                       planned->crash_point == 0 && !world_has_stopped(world);

    if (is_possible) {
        world_take(world, *planned);
    }
    return is_possible;
}

static bool replay_minority(struct world *world, const struct move *planned)
{
    bool is_allowed = planned->crash_point == 0 && world_may_join_minority(world, *planned);

    if (is_allowed) {
        world_take(world, *planned);
    }
    return is_allowed;
}

static bool replay_ticks(struct world *world, const struct move *planned)
{
    struct move tick;
    bool has_tick = planned->node < world->trace.size && world_is_possible(world, *planned) &&
                    ticks_find_next(world, planned->node, &tick);

    if (has_tick) {
        world_take(world, *planned);
    }
    return has_tick;
}

static bool replay_lull(struct world *world, const struct move *planned)
{
    bool is_possible = planned->node < world->trace.size && !world_has_stopped(world);

    if (is_possible) {
        world_take(world, *planned);
    }
    return is_possible;
}

bool replay_move(struct world *world, const struct move *planned)
{
    const struct move *best = nullptr;
    int best_fit = 1;

    if (planned->kind == MOVE_FINALLY) {
        return replay_finally(world, planned);
    }
    if (planned->kind == MOVE_STOP || planned->kind == MOVE_CUT_OFF) {
        return replay_minority(world, planned);
    }
    if (planned->kind == MOVE_TICKS) {
        return replay_ticks(world, planned);
    }
    if (planned->kind == MOVE_LULL) {
        return replay_lull(world, planned);
    }
    world_offer(world);
    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (fit(offer, planned) >= best_fit) { /* of equal ones, the newest */
            best = offer;
            best_fit = fit(offer, planned);
        }
    }
    if (best == nullptr) {
        return false;
    }
    struct move move = *best;
    move.label = planned->label;
    move.crash_point = move_may_crash(&move) && world_may_crash(world, move.node) ? planned->crash_point : 0;
    world_take(world, move);
    return true;
}

unsigned replay_trace(struct world *world, struct harness *harness, const struct trace *trace,
                      enum patience patience)
{
    world_begin(world, harness, trace);
    for (size_t i = 0; i < trace->count; i++) {
        replay_move(world, &trace->moves[i]);
    }
    if (trace->ends_calmly && !world_has_stopped(world)) {
        return calm_play(world, patience);
    }
    return world_judge(world);
}

void replay_record(const struct world *world, struct trace *trace)
{
    struct trace before_calm = world->trace;

    if (world->is_calm) {
        before_calm.count = world->calm_from;
    }
    trace_copy(trace, &before_calm);
}
