/* The shrinker changes a copy of the run, the plan, and repeats it. It keeps the result if that breaks the
 * same guarantee and weighs less (delta debugging; Zeller and Hildebrandt 2002). */
#include "course/engine/search/shrink.h"

#include "common/base/random.h"
#include "course/engine/world/lull.h"
#include "course/engine/world/replay.h"
#include "course/engine/world/ticks.h"

#define WEIGHT_OF_STEP        10
#define WEIGHT_OF_AGAIN       3
#define WEIGHT_OF_CRASH_POINT 12
#define WEIGHT_OF_NODE        8
#define WEIGHT_OF_CALM        10000
#define WEIGHT_OF_LULL        15
#define WEIGHT_OF_HOLDING     3  /* a lull holds messages */
#define LULL_LINES            20 /* about so many events of a long lull get a line in the story */

/* Each attempt repeats the lulls. So the work doubles with so many of their events, up to a limit. */
#define EVENTS_PER_WORK 500
#define WORK_FACTOR_MAX 8

#define SHORT_STRETCH  4 /* steps; the shrinker tries such stretches at every position */
#define RENAMINGS      40
#define CALM_STEPS_MAX 600 /* that may become ordinary steps */
#define LONG_CALM_FROM 100 /* steps */

struct shrinker {
    struct harness *harness;
    int guarantee;
    enum patience patience;
    uint64_t work_limit;
    struct trace *best;
    struct trace plan, result;
    struct world world;
    struct random random;
};

static size_t weigh_lull(const struct move *lull)
{
    size_t lines = lull->events < LULL_LINES ? lull->events : LULL_LINES;

    return WEIGHT_OF_LULL + (WEIGHT_OF_STEP + 1) * lines + WEIGHT_OF_HOLDING * (size_t)lull->holds_messages;
}

size_t shrink_weight(const struct trace *trace)
{
    size_t weight = WEIGHT_OF_NODE * (size_t)trace->size + (trace->ends_calmly ? WEIGHT_OF_CALM : 0);

    for (int node = 0; node < trace->size; node++) {
        weight += (trace->givens[node] > 0) + (trace->clock_leads_ms[node] != 0) +
                  (trace->clock_drifts_ppm[node] != 0);
    }
    weight += (trace->seed > 0) + (trace->start_ms > 0);
    for (const struct move *move = trace->moves; move < trace->moves + trace->count; move++) {
        weight += WEIGHT_OF_STEP + WEIGHT_OF_AGAIN * move->is_again +
                  WEIGHT_OF_CRASH_POINT * (move->crash_point > 0);
        weight += move->kind == MOVE_LULL ? weigh_lull(move) : 0;
    }
    return weight;
}

static bool has_work(const struct shrinker *shrinker)
{
    return shrinker->harness->work < shrinker->work_limit && !harness_has_fatal_error(shrinker->harness);
}

static struct trace *new_plan(struct shrinker *shrinker)
{
    trace_copy(&shrinker->plan, shrinker->best);
    return &shrinker->plan;
}

static bool breaks(struct shrinker *shrinker, const struct trace *trace, enum patience patience)
{
    return has_bit(replay_trace(&shrinker->world, shrinker->harness, trace, patience), shrinker->guarantee);
}

/* Keeps the run that the plan leads to, if it fails and weighs less than the best run plus `slack`. */
static bool attempt_within(struct shrinker *shrinker, size_t slack)
{
    if (!has_work(shrinker) || !breaks(shrinker, &shrinker->plan, shrinker->patience)) {
        return false;
    }
    replay_record(&shrinker->world, &shrinker->result);
    if (shrink_weight(&shrinker->result) >= shrink_weight(shrinker->best) + slack) {
        return false;
    }
    trace_copy(shrinker->best, &shrinker->result);
    return true;
}

static bool attempt(struct shrinker *shrinker)
{
    return attempt_within(shrinker, 0);
}

/* ---- fewer steps ---- */

/* Appends the events of a calm stretch as ordinary steps. The ticks of a node become one step, just before
 * its next event. */
static void append_events(struct trace *plan, const struct move *first, const struct move *end)
{
    uint16_t ticks[NODES_MAX] = {};

    for (const struct move *move = first; move < end; move++) {
        uint16_t *own = &ticks[move->node];
        if (move->is_tick) {
            *own += *own < TICKS_MAX;
            continue;
        }
        if (*own > 0) { /* before a time-out, as many as it needs, also after other steps are removed */
            uint16_t most = move->kind == MOVE_TIMER ? TICKS_MAX : *own;
            trace_insert(plan, plan->count, (struct move){MOVE_TICKS, move->node, .ticks = most});
            *own = 0;
        }
        trace_insert(plan, plan->count, *move);
    }
}

/* A partition heals only in a calm ending. Without one, the messages that it drops are late. */
static void remove_partition(struct trace *plan)
{
    for (size_t at = plan->count; at-- > 0;) {
        if (plan->moves[at].kind == MOVE_CUT_OFF) {
            trace_remove(plan, at, 1);
        }
    }
}

static void plan_without_calm(struct trace *plan, const struct world *world)
{
    replay_record(world, plan);
    plan->ends_calmly = false;
    append_events(plan, world->trace.moves + world->calm_from, world->trace.moves + world->trace.count);
    if (world->level->has_partition) {
        remove_partition(plan);
    }
    if (plan->count > CALM_STEPS_MAX) { /* a long ending may go on far beyond the failure */
        plan->count = CALM_STEPS_MAX;
    }
}

/* Tries a lull in place of the calm ending that the world has just played. */
static bool replace_calm_by_lull(struct shrinker *shrinker)
{
    const struct world *world = &shrinker->world;
    struct move lull = {MOVE_LULL, .events = (uint32_t)(world->trace.count - world->calm_from)};
    struct trace *plan = new_plan(shrinker);

    plan->ends_calmly = false;
    trace_insert(plan, plan->count, lull);
    return attempt(shrinker);
}

/* A failure of safety is told without a calm ending, whose steps become ordinary ones if it needs them. The
 * work does not suffice to try each step of a long ending, so that one becomes a lull if it can. */
static void drop_calm(struct shrinker *shrinker)
{
    const struct world *world = &shrinker->world;
    struct trace unfolded = {};

    if (!shrinker->best->ends_calmly ||
        shrinker->harness->exercise->guarantees[shrinker->guarantee].is_progress) {
        return;
    }
    new_plan(shrinker)->ends_calmly = false;
    if (attempt(shrinker)) {
        return;
    }
    bool fails_again = breaks(shrinker, shrinker->best, shrinker->patience); /* fills the world's trace */
    if (!fails_again) {
        return;
    }
    plan_without_calm(&unfolded, world);
    bool has_minority = (world->stopped | world->cut_off) != 0;
    bool is_long = unfolded.count >= shrinker->best->count + LONG_CALM_FROM;
    if (has_minority || !is_long || !replace_calm_by_lull(shrinker)) {
        trace_copy(&shrinker->plan, &unfolded);
        attempt(shrinker);
    }
    trace_free(&unfolded);
}

/* A lull at the end of a run may have to make up for the steps that the run has lost. */
static void remove_stretch(struct trace *plan, size_t first, size_t length)
{
    struct move *last = &plan->moves[plan->count - 1];

    if (last->kind == MOVE_LULL && last->events > 0) {
        last->events += (uint32_t)length;
    }
    trace_remove(plan, first, length);
}

/* Tries to remove each stretch of `length` steps, from the end: removing late steps changes little. */
static bool remove_stretches(struct shrinker *shrinker, size_t length)
{
    size_t stride = length > SHORT_STRETCH ? length : 1;
    bool is_better = false;

    for (size_t end = shrinker->best->count; end >= length && has_work(shrinker);) {
        remove_stretch(new_plan(shrinker), end - length, length);
        is_better = attempt(shrinker) || is_better;
        end -= stride;
        if (end > shrinker->best->count) { /* the replay has also dropped steps that became impossible */
            end = shrinker->best->count;
        }
    }
    return is_better;
}

static bool remove_steps(struct shrinker *shrinker)
{
    bool is_better = false;

    for (size_t length = shrinker->best->count; length > 0;) {
        is_better = remove_stretches(shrinker, length) || is_better;
        length = length > SHORT_STRETCH ? length / 2 : length - 1;
    }
    return is_better;
}

static bool remove_pairs(struct shrinker *shrinker)
{
    for (size_t first = 0; first < shrinker->best->count; first++) {
        for (size_t second = first + 2; second < shrinker->best->count && has_work(shrinker); second++) {
            trace_remove(new_plan(shrinker), second, 1);
            trace_remove(&shrinker->plan, first, 1);
            if (attempt(shrinker)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- simpler steps ---- */

/* A crash after a step is easier to follow than one within it. */
static bool remove_crash_points(struct shrinker *shrinker)
{
    for (size_t i = 0; i < shrinker->best->count; i++) {
        if (shrinker->best->moves[i].crash_point == 0) {
            continue;
        }
        new_plan(shrinker)->moves[i].crash_point = 0;
        if (attempt(shrinker)) {
            return true;
        }
        trace_insert(&shrinker->plan, i + 1, (struct move){MOVE_CRASH, shrinker->plan.moves[i].node});
        if (attempt(shrinker)) {
            return true;
        }
    }
    return false;
}

static bool simplify_lulls(struct shrinker *shrinker)
{
    for (size_t i = 0; i < shrinker->best->count; i++) {
        new_plan(shrinker)->moves[i].holds_messages = false;
        if (shrinker->best->moves[i].holds_messages && attempt(shrinker)) {
            return true;
        }
    }
    return false;
}

static void shorten_lulls(struct shrinker *shrinker)
{
    const struct trace *best = shrinker->best;

    for (size_t i = 0; i < best->count; i++) {
        for (uint32_t less = best->moves[i].events; less > 0 && i < best->count; less /= 2) {
            struct move *lull = &new_plan(shrinker)->moves[i];
            if (lull->events >= less) {
                lull->events -= less;
                lull->name = 0;
                attempt_within(shrinker, 1);
            }
        }
    }
}

static bool reset_givens(struct shrinker *shrinker)
{
    bool is_better = false;

    for (int node = 0; node < shrinker->best->size; node++) {
        if (shrinker->best->givens[node] > 0) {
            new_plan(shrinker)->givens[node] = 0;
            is_better = attempt(shrinker) || is_better;
        }
    }
    return is_better;
}

/* The clocks of a story differ only if the failure needs that. */
static bool reset_chance(struct shrinker *shrinker)
{
    const struct trace *best = shrinker->best;
    bool is_better = false;

    if (best->seed > 0) {
        new_plan(shrinker)->seed = 0;
        is_better = attempt(shrinker);
    }
    if (best->start_ms > 0) {
        new_plan(shrinker)->start_ms = 0;
        is_better = attempt(shrinker) || is_better;
    }
    if (memcmp(best->clock_leads_ms, (int[NODES_MAX]){}, sizeof best->clock_leads_ms) != 0) {
        memset(new_plan(shrinker)->clock_leads_ms, 0, sizeof best->clock_leads_ms);
        is_better = attempt(shrinker) || is_better;
    }
    for (int node = 0; node < best->size; node++) {
        if (best->clock_leads_ms[node] != 0) {
            new_plan(shrinker)->clock_leads_ms[node] = 0;
            is_better = attempt(shrinker) || is_better;
        }
        if (best->clock_drifts_ppm[node] != 0) {
            new_plan(shrinker)->clock_drifts_ppm[node] = 0;
            is_better = attempt(shrinker) || is_better;
        }
    }
    return is_better;
}

static void rename_nodes(struct shrinker *shrinker, struct trace *plan)
{
    int8_t names[NODES_MAX] = {};

    for (int node = 0; node < plan->size; node++) {
        size_t other = random_below(&shrinker->random, (uint64_t)node + 1);
        names[node] = names[other];
        names[other] = (int8_t)node;
    }
    for (int node = 0; node < plan->size; node++) {
        plan->givens[names[node]] = shrinker->best->givens[node];
        plan->clock_leads_ms[names[node]] = shrinker->best->clock_leads_ms[node];
        plan->clock_drifts_ppm[names[node]] = shrinker->best->clock_drifts_ppm[node];
    }
    for (struct move *move = plan->moves; move < plan->moves + plan->count; move++) {
        if (move->kind == MOVE_DELIVER || move->kind == MOVE_REQUEST || move->kind == MOVE_FINALLY) {
            move->peer = names[move->peer];
        }
        if (move->kind != MOVE_WAIT) {
            move->node = names[move->node];
        }
    }
}

/* A smaller run loses the nodes with the highest names, so this function also tries other names. */
static bool remove_nodes(struct shrinker *shrinker)
{
    const struct exercise_level *level = &shrinker->harness->exercise->levels[shrinker->best->level];

    for (int i = 0; i < level->size_count && level->sizes[i] < shrinker->best->size; i++) {
        for (int renaming = 0; renaming < RENAMINGS; renaming++) {
            struct trace *plan = new_plan(shrinker);
            if (renaming > 0) {
                rename_nodes(shrinker, plan);
            }
            plan->size = level->sizes[i];
            if (trace_has_clocks_of(plan, level) && attempt(shrinker)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- a natural order ---- */

/* The earliest place for a delivery or a restart: after its cause, and after its node's earlier steps. */
static size_t find_earliest(const struct trace *trace, size_t at)
{
    const struct move *move = &trace->moves[at];

    if (move->kind != MOVE_DELIVER && move->kind != MOVE_START) {
        return at;
    }
    for (; at > 0; at--) {
        const struct move *before = &trace->moves[at - 1];
        bool is_cause = move->kind == MOVE_DELIVER && before->label == move->origin;
        bool is_sibling = move->kind == MOVE_DELIVER && before->origin == move->origin;
        bool takes_time = before->kind == MOVE_WAIT || before->kind == MOVE_LULL;
        if (before->node == move->node || takes_time || is_cause || is_sibling) {
            break;
        }
    }
    return at;
}

/* For the reader, each message arrives as soon after its sending as the failure allows. */
static void tidy(struct shrinker *shrinker)
{
    for (size_t at = 1; at < shrinker->best->count; at++) {
        struct move move = shrinker->best->moves[at];
        size_t earliest = find_earliest(shrinker->best, at);
        if (earliest < at) {
            trace_remove(new_plan(shrinker), at, 1);
            trace_insert(&shrinker->plan, earliest, move);
            attempt_within(shrinker, 1);
        }
    }
}

static void shrink_with(struct shrinker *shrinker, enum patience patience, uint64_t work)
{
    shrinker->patience = patience;
    shrinker->work_limit = shrinker->harness->work + work;
    reset_chance(shrinker);
    drop_calm(shrinker);
    while (remove_steps(shrinker) || remove_crash_points(shrinker) || simplify_lulls(shrinker) ||
           reset_givens(shrinker) || reset_chance(shrinker) || remove_nodes(shrinker) ||
           remove_pairs(shrinker)) {
        drop_calm(shrinker);
    }
    shrinker->work_limit = shrinker->harness->work + work / 8;
    reset_chance(shrinker);
    shorten_lulls(shrinker);
    tidy(shrinker);
    remove_stretches(shrinker, 1);
}

/* ---- lulls as ordinary steps ---- */

/* Plans the best run with the events of its lulls as steps. Each lull remains without events, for the time
 * that passes at its end. */
static void plan_without_lulls(struct shrinker *shrinker)
{
    const struct trace *best = shrinker->best;
    struct world *world = &shrinker->world;
    struct trace *plan = new_plan(shrinker);
    struct trace *events = &shrinker->result;

    plan->count = 0;
    world_begin(world, shrinker->harness, best);
    for (const struct move *move = best->moves; move < best->moves + best->count; move++) {
        if (move->kind != MOVE_LULL || world_has_stopped(world)) {
            replay_move(world, move);
            trace_insert(plan, plan->count, *move);
            continue;
        }
        events->count = 0;
        for (struct lull lull = lull_begin(world, *move); lull_advance(&lull);) {
            lull.event.is_tick = world->was_tick;
            trace_insert(events, events->count, lull.event);
        }
        append_events(plan, events->moves, events->moves + events->count);
        trace_insert(plan, plan->count, (struct move){MOVE_LULL, .holds_messages = true});
    }
}

static uint64_t count_lull_events(const struct trace *trace)
{
    uint64_t events = 0;

    for (size_t i = 0; i < trace->count; i++) {
        events += trace->moves[i].events;
    }
    return events;
}

/* A failure often needs only a few events of a lull. The run first grows, and is kept if it then shrinks
 * further than before. */
static void unfold_lulls(struct shrinker *shrinker, uint64_t work)
{
    struct trace folded = {};

    trace_copy(&folded, shrinker->best);
    shrinker->work_limit = shrinker->harness->work + work;
    plan_without_lulls(shrinker);
    if (shrinker->plan.count <= CALM_STEPS_MAX && attempt_within(shrinker, SIZE_MAX / 2)) {
        shrink_with(shrinker, shrinker->patience, work);
    }
    if (shrink_weight(&folded) < shrink_weight(shrinker->best)) {
        trace_copy(shrinker->best, &folded);
    }
    trace_free(&folded);
}

static void shrink_all(struct shrinker *shrinker, enum patience patience, uint64_t work)
{
    uint64_t factor = 1 + count_lull_events(shrinker->best) / EVENTS_PER_WORK;

    shrink_with(shrinker, patience, work * (factor < WORK_FACTOR_MAX ? factor : WORK_FACTOR_MAX));
    if (count_lull_events(shrinker->best) > 0) {
        unfold_lulls(shrinker, work);
    }
}

/* A long calm ending for each attempt would use up the work. So the shrinker first uses a short one, which
 * may lead to a run in which the nodes are only slow. Nor does it serve a failure that comes late. */
void shrink_trace(struct harness *harness, struct trace *trace, int guarantee, uint64_t work)
{
    struct trace original = {};
    struct shrinker shrinker = {harness, guarantee, .best = trace};

    trace_copy(&original, trace);
    bool fails_early = breaks(&shrinker, trace, PATIENCE_SHORT);
    if (fails_early) {
        shrink_all(&shrinker, PATIENCE_SHORT, work);
    }
    if (!fails_early || !breaks(&shrinker, trace, PATIENCE_FULL)) {
        trace_copy(trace, &original);
        shrink_all(&shrinker, PATIENCE_FULL, work);
    }
    trace_free(&original);
    trace_free(&shrinker.plan);
    trace_free(&shrinker.result);
    world_free(&shrinker.world);
}
