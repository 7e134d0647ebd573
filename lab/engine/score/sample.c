#include "lab/engine/score/sample.h"

#include "lab/engine/search/swarm.h"
#include "lab/engine/world/calm.h"
#include "lab/engine/world/ticks.h"

#define SAMPLE_SEED 50

/* A level gets whole batches of plans, until it reaches one of the two limits. */
#define BATCH_PLANS 6
#define PLANS_MAX   60
#define STEPS_MAX   10000

#define ROUNDS_MIN 2
#define ROUNDS_MAX 6

/* The nodes need not come to rest, so they get only so many messages before the next step of the plan.
 */
#define DELIVERIES_IN_A_ROW 150

#define DUPLICATE_AMONG 12 /* one of the first so many messages arrives twice, if the level allows it */

#define TICKS_IN_A_ROW 250  /* before a node's timer, for a program that counts ticks */
#define CLOCK_LEAD_MS  5000 /* of the node that gets the late message */
#define NODE_SEEDS     8

/* A program without progress uses all rounds of each calm ending, so they are fewer than in the search. */
#define CALM_ROUNDS 3

/* For each round. */
#define CHANCE_OF_HASTE   0.2 /* the next timer or request comes before any message arrives */
#define CHANCE_OF_CUT     0.15
#define CHANCE_OF_RESTART 0.5

struct run {
    struct world *world;
    struct random random; /* the number of draws does not depend on the program */
    enum pace pace;
    int late_from, late_to;
    uint32_t late_message; /* the first one between these nodes; 0 until it is sent */
    uint32_t duplicated_message;
    size_t ticks;
};

static int draw(struct run *run, int bound)
{
    return (int)random_below(&run->random, (uint64_t)bound);
}

/* ---- steps ---- */

static bool fits(const struct move *offer, enum move_kind kind, int node)
{
    return offer->kind == kind && (node == ANY_NODE || offer->node == node);
}

/* Returns the offer of this kind and node that `choice` selects, or NULL if there is none. */
static const struct move *find_offer(struct world *world, enum move_kind kind, int node, uint64_t choice)
{
    size_t offers = world_offer(world);
    size_t count = 0;

    for (size_t i = 0; i < offers; i++) {
        count += fits(&world->offers[i], kind, node);
    }
    for (size_t i = 0, seen = 0; i < offers; i++) {
        if (fits(&world->offers[i], kind, node) && seen++ == choice % count) {
            return &world->offers[i];
        }
    }
    return NULL;
}

static bool is_on_slow_link(const struct run *run, const struct move *delivery)
{
    return delivery->peer == run->late_from && delivery->node == run->late_to;
}

/* Returns the oldest message that is due, or NULL. Where delays have a bound, no message is late. */
static const struct move *find_delivery(struct run *run)
{
    struct world *world = run->world;
    size_t offers = world_offer(world);

    for (const struct move *offer = world->offers; offer < world->offers + offers; offer++) {
        if (offer->kind != MOVE_DELIVER || (offer->is_again && offer->message != run->duplicated_message)) {
            continue;
        }
        if (run->late_message == 0 && is_on_slow_link(run, offer) && world->level->within_ms == 0) {
            run->late_message = offer->message;
        }
        if (offer->message != run->late_message) {
            return offer;
        }
    }
    return NULL;
}

/* Only a level with a true time needs steps in which nothing else happens. */
static void let_time_pass(struct world *world)
{
    const struct move *wait = world->level->has_true_time ? find_offer(world, MOVE_WAIT, ANY_NODE, 0) : NULL;

    if (wait != NULL) {
        world_take(world, *wait);
    }
}

static void deliver_messages(struct run *run)
{
    for (int i = 0; i < DELIVERIES_IN_A_ROW; i++) {
        const struct move *offer = find_delivery(run);
        if (offer == NULL) {
            return;
        }
        if (offer->is_again) {
            run->duplicated_message = 0;
        }
        struct move delivery = *offer;
        if (is_on_slow_link(run, &delivery)) {
            let_time_pass(run->world);
        }
        world_take(run->world, delivery);
    }
}

static void skip_ticks(struct run *run, int node)
{
    struct world *world = run->world;
    struct move tick;

    if (!world_has_stopped(world) && world->nodes[node].is_up && ticks_find_next(world, node, &tick)) {
        world_take(world, (struct move){MOVE_TICKS, (int8_t)node, .ticks = TICKS_IN_A_ROW});
        run->ticks += (size_t)world->ticks_fired;
    }
}

/* Gives each node one step of this kind, if it has one. */
static void give_each_node(struct run *run, enum move_kind kind, uint64_t choice)
{
    int size = run->world->trace.size;

    for (int i = 0; i < size; i++) {
        int node = (int)((choice + (uint64_t)i) % (uint64_t)size);
        if (kind == MOVE_TIMER) {
            skip_ticks(run, node);
        }
        const struct move *offer = find_offer(run->world, kind, node, choice);
        if (offer != NULL) {
            world_take(run->world, *offer);
            deliver_messages(run);
        }
    }
}

/* One request, and what follows from it. */
static void play_round(struct run *run)
{
    struct world *world = run->world;
    uint64_t choice = random_below(&run->random, UINT32_MAX);
    bool is_hasty = random_chance(&run->random, CHANCE_OF_HASTE);
    bool is_cut = random_chance(&run->random, CHANCE_OF_CUT);
    bool restarts = random_chance(&run->random, CHANCE_OF_RESTART);
    int actions_before_cut = 1 + draw(run, world->trace.size - 1);
    const struct move *offer = find_offer(world, MOVE_REQUEST, ANY_NODE, choice);

    if (offer != NULL) {
        struct move request = *offer;
        request.cut = is_cut && world_may_crash(world, request.node) ? (uint16_t)actions_before_cut : 0;
        world_take(world, request);
    }
    if (!is_hasty) {
        deliver_messages(run);
        let_time_pass(world);
    }
    if (run->pace == PACE_WITH_TIMERS) {
        give_each_node(run, MOVE_TIMER, choice);
    }
    if (restarts) {
        give_each_node(run, MOVE_START, choice);
    }
}

/* ---- nodes that are missing from the start ---- */

/* The nodes take turns. So a program that depends on one node fails in the same share of the runs, whichever
 * node that is. */
static void strike_minority(struct world *world, int plan)
{
    const struct exercise_level *level = world->level;
    int size = world->trace.size;
    bool is_second_turn = plan / size % 2 == 1;
    bool stops = level->minority_stops && !(level->minority_is_cut_off && is_second_turn);

    for (int i = 0; i < size && !world_has_stopped(world); i++) {
        struct move move = {stops ? MOVE_STOP : MOVE_CUT_OFF, (int8_t)((plan + i) % size)};
        if (world_may_join_minority(world, move)) {
            world_take(world, move);
        }
    }
}

/* The same for a level at which a crashed node may stay down, in half of the plans. */
static void crash_early(struct world *world, int plan)
{
    int size = world->trace.size;
    int turn = plan / world->level->size_count;
    struct move move = {MOVE_CRASH, (int8_t)(turn % size)};

    if (turn / size % 2 == 0 && !world_has_stopped(world) && world_may_crash(world, move.node)) {
        world_take(world, move);
    }
}

/* ---- runs ---- */

/* Bounded clocks are fast and slow in turns, as far as the level allows. */
static void set_clocks(struct trace *settings, const struct exercise_level *level, int plan, int fast_node)
{
    if (!level->has_true_time) {
        settings->clock_leads_ms[fast_node] = CLOCK_LEAD_MS;
        return;
    }
    for (int node = 0; node < settings->size; node++) {
        int sign = (plan / level->size_count + node) % 2 == 0 ? 1 : -1;
        if (!has_bit(level->exact_clocks, node)) {
            settings->clock_leads_ms[node] = sign * level->offset_max_ms;
            settings->clock_drifts_ppm[node] = sign * level->drift_max_ppm;
        }
    }
}

static void begin_run(struct run *run, struct testbed *testbed, int index, int plan)
{
    const struct exercise_level *level = &testbed->exercise->levels[index];
    int size = level->sizes[level_has_lasting_fault(level) ? 0 : plan % level->size_count];
    struct trace settings = {.level = index, .size = size, .seed = (uint32_t)(plan % NODE_SEEDS)};

    for (int node = 0; node < size; node++) {
        settings.givens[node] = (uint8_t)draw(run, level->given_count);
    }
    run->late_from = draw(run, size);
    run->late_to = (run->late_from + 1 + draw(run, size - 1)) % size;
    run->duplicated_message = 1 + (uint32_t)draw(run, DUPLICATE_AMONG);
    set_clocks(&settings, level, plan, run->late_to);
    world_begin(run->world, testbed, &settings);
    if (level_has_lasting_fault(level)) {
        strike_minority(run->world, plan);
    } else if (!level->must_restart) {
        crash_early(run->world, plan);
    }
}

/* Returns the broken guarantees. */
static unsigned finish_run(struct run *run)
{
    for (int rounds = ROUNDS_MIN + draw(run, ROUNDS_MAX - ROUNDS_MIN + 1); rounds > 0; rounds--) {
        play_round(run);
    }
    return world_has_stopped(run->world) ? world_judge(run->world) : calm_play(run->world, CALM_ROUNDS);
}

static void count_run(struct sample *sample, const struct run *run, unsigned broken)
{
    sample->runs++;
    sample->failing_runs += broken != 0;
    sample->has_messages = sample->has_messages || run->world->messages > 0;
    for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
        sample->broken[run->pace][guarantee] += has_bit(broken, guarantee);
    }
}

struct sample sample_level(struct testbed *testbed, int level)
{
    size_t steps = 0;
    struct sample sample = {0};
    struct world world = {0};

    for (int plan = 0; plan < PLANS_MAX && !testbed_has_fatal_error(testbed); plan++) {
        if (plan % BATCH_PLANS == 0 && steps >= STEPS_MAX) {
            break;
        }
        for (enum pace pace = 0; pace < PACES; pace++) {
            struct run run = {&world, {random_mix(SAMPLE_SEED, (uint64_t)plan)}, pace};
            begin_run(&run, testbed, level, plan);
            count_run(&sample, &run, finish_run(&run));
            steps += world.trace.count + run.ticks;
        }
    }
    world_free(&world);
    return sample;
}
