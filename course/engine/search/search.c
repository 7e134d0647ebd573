/* The search plays its runs in batches. All runs of a batch are planned from what the earlier batches have
 * found, and are evaluated in their order.
 *
 * The first runs have one storm: a stretch of steps and faults that the nemesis chooses. Their calm endings
 * show how long the nodes wait. In the later runs, storms and lulls of that length alternate. So faults reach
 * every moment that a calm ending reaches.
 *
 * The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   busy          mutual-exclusion/mutex-deep-deadlock.py at reorders
 *   busy-scripts  mutual-exclusion/mutex-deep-deadlock.py at reorders
 *   comeback      raft/commits-beyond-the-new-entries+mute at replication
 *   corpus        raft/longer-log-wins+mute at new-leader
 *   depth         raft/figure-8+mute at new-leader
 *   early-calm    election/no-election-after-a-restart at returns
 *   extra-work    consensus/consensus_counts_ticks.py at adopts
 *   free-work     quorum-store/takes-the-number-from-its-own-copy+message-100 at versions
 *   long-count    quorum-store/takes-the-number-from-its-own-copy+idle-100 at versions
 *   lulls         election/bully_stale_timer.py at steady
 *   more-calm     quorum-store/saves-only-the-last-key at disk
 *   next-lull     consensus/consensus_counts_ticks.py at adopts
 *   skew          mutual-exclusion/mutex-time-of-day.py at queue
 */
#include "course/engine/search/search.h"

#include "common/memory.h"
#include "course/engine/nemesis/moment.h"
#include "course/engine/search/run.h"
#include "course/engine/world/replay.h"
#include "course/engine/world/ticks.h"
#include "course/engine/world/world_clock.h"

#include <stdlib.h>

#define BATCH_MAX 32 /* runs */

/* The part of the work that the steps of calm endings get: in general, and where they tell most. */
#define CALM_PERCENT         14
#define TELLING_CALM_PERCENT 40

/* Runs with lulls get this part of the work in addition, and more if the nodes wait long. */
#define LULL_PERCENT 8

/* The work of the steps in which a node counts is free, up to so many times the budget. */
#define FREE_WORK_FACTOR 2

#define LULLS_MAX           8   /* in one run */
#define CHANCE_OF_NEXT_LULL 0.7 /* a way goes on, instead of beginning anew */
#define STORMS_PER_BATCH    4
#define STORM_BATCHES_MAX   6 /* after one lull */

#define CHANCE_OF_MINORITY 0.85 /* for each node that it has room for */

/* How many runs start from the corpus: in general, and of those in phases that get no calm ending. */
#define CHANCE_OF_CONTINUATION 0.4
#define CHANCE_OF_DEPTH        0.85

#define CHANCE_OF_COMEBACK 0.1 /* at a level that asks for them */

/* Of the runs of a solution without disks: in general, and if clients repeat scripts of several items. */
#define CHANCE_OF_BUSY_RUN     0.15
#define CHANCE_OF_BUSY_SCRIPTS 0.5
#define BUSY_PERCENT           150 /* of the level's steps */

/* The mean length of a continuation, in percent of the level's steps. */
#define CONTINUATION_PERCENT 35

/* A node may count so many events, and half as many again as any node has needed before it acted. Some nodes
 * count for ever, so only a few runs try more: they may waste one event for so many units of work. */
#define COUNT_MIN             8
#define WORK_PER_WASTED_EVENT 120

/* The host remembers a reaction for each time and seed that it depends on, so runs use few of them. */
#define SEEDS            8
#define CHANCE_OF_SKEW   0.5
#define RIGHT_CLOCK_ODDS 4
static const int clock_leads_ms[] = {0, 100, 5000};

struct search {
    struct harness *harness;
    const struct search_options *options;
    const struct exercise_level *level;
    struct level_result *result;
    struct experience *experience;
    struct random random;
    struct table shapes;
    struct run runs[BATCH_MAX];

    /* The beginning of the runs with lulls. It ends with a lull, or has no steps. */
    struct trace way;
    int way_lulls;

    /* The runs without lulls have one budget of work, and those with lulls another. */
    struct budget {
        bool has_lulls;
        uint64_t first_work, work;
        uint64_t run_count, calm_count; /* the second counts planned calm endings */
        uint64_t calm_work;
        uint64_t free_work;
    } budget;
};

static int draw(struct search *search, int bound)
{
    return (int)random_below(&search->random, (uint64_t)bound);
}

static uint64_t work_done(const struct search *search)
{
    const struct budget *budget = &search->budget;
    uint64_t free_max = FREE_WORK_FACTOR * budget->work;

    return search->harness->work - budget->first_work -
           (budget->free_work < free_max ? budget->free_work : free_max);
}

/* ---- planning ---- */

/* A number within a bound. Most mistakes show at the bound, but a node must not be able to guess it. */
static int draw_within(struct search *search, int most)
{
    const int choices[] = {-most, -most / 3, most / 2, most};

    return choices[draw(search, COUNT_OF(choices))];
}

static void draw_bounded_clock(struct search *search, struct trace *settings, int node)
{
    const struct exercise_level *level = search->level;

    if (!has_bit(level->exact_clocks, node)) {
        settings->clock_leads_ms[node] = draw_within(search, level->offset_max_ms);
        settings->clock_drifts_ppm[node] = draw_within(search, level->drift_max_ppm);
    }
    /* At a full level, a clock is sometimes set right, because a program may take a correction of 0 for none.
     */
    if (!level->is_gentle && random_mix(settings->seed, (uint64_t)node) % RIGHT_CLOCK_ODDS == 0) {
        settings->clock_leads_ms[node] = 0;
    }
}

/* A node must not be able to tell the true time from the beginning of the run. With the second choice, the
 * same reading of a clock belongs to different times. */
static int draw_start(struct search *search)
{
    const int choices[] = {0, search->level->offset_max_ms / 2, CLOCK_LEAD_MS_MAX / 7};

    return choices[draw(search, COUNT_OF(choices))];
}

/* Half of the runs have the level's size with the index `smallest`. */
static struct trace draw_settings(struct search *search, int smallest)
{
    const struct exercise_level *level = search->level;
    struct trace settings = {.level = search->options->level};
    bool has_skew = tactic_chance("skew", &search->random, level->has_turns ? 1 : CHANCE_OF_SKEW);

    settings.size =
        level->sizes[smallest + (draw(search, 2) == 0 ? 0 : draw(search, level->size_count - smallest))];
    if (search->options->size_max > 0 && settings.size > search->options->size_max) {
        settings.size = search->options->size_max;
    }
    settings.seed = (uint32_t)random_mix(search->options->seed, (uint64_t)draw(search, SEEDS));
    if (level->has_true_time) {
        settings.start_ms = draw_start(search);
    }
    for (int node = 0; node < settings.size; node++) {
        settings.givens[node] = (uint8_t)draw(search, level->given_count);
        if (level->has_true_time) {
            draw_bounded_clock(search, &settings, node);
        } else if (has_skew) {
            settings.clock_leads_ms[node] = clock_leads_ms[draw(search, COUNT_OF(clock_leads_ms))];
        }
    }
    return settings;
}

static int limit_counts(const struct experience *experience)
{
    int limit = COUNT_MIN + experience->longest_count * 3 / 2;

    return limit < TICKS_MAX ? limit : TICKS_MAX;
}

/* Where clients ask again and again, a mistake may need many requests. */
static double chance_of_busy_run(const struct exercise_level *level)
{
    bool asks_again = false;

    for (const struct exercise_client *client = level->clients; client < level->clients + level->client_count;
         client++) {
        asks_again = asks_again || (client->times > 1 && client->length > 1);
    }
    return asks_again && tactic_is_on("busy-scripts") ? CHANCE_OF_BUSY_SCRIPTS : CHANCE_OF_BUSY_RUN;
}

/* Two nodes have few ways to overlap, so a busy run has more if the level allows that. */
static void plan_busy_run(struct search *search, struct run_plan *plan)
{
    const struct exercise_level *level = search->level;
    int smallest = level->sizes[0] < 3 && level->size_count > 1;

    plan->start = draw_settings(search, smallest);
    plan->steps = (size_t)level->steps * BUSY_PERCENT / 100;
    plan->is_busy = true;
    plan->notes_situations = false;
}

/* Such a run starts at its beginning, or from a situation of the corpus. */
static void plan_phases(struct search *search, struct run_plan *plan)
{
    struct experience *experience = search->experience;
    const struct trace *start = nullptr;
    struct corpus_visit visit = {};
    int steps = search->level->steps;
    bool goes_deep = !plan->ends_calmly && !search->level->has_turns && tactic_is_on("depth");

    if (tactic_chance("corpus", &search->random, goes_deep ? CHANCE_OF_DEPTH : CHANCE_OF_CONTINUATION)) {
        start = corpus_choose(&experience->corpus, &search->random, &visit);
    }
    if (start != nullptr) {
        int mean = steps * CONTINUATION_PERCENT / 100;
        steps = mean / 2 + draw(search, mean + 1);
    }
    plan->start = start != nullptr ? *start : draw_settings(search, 0);
    plan->free_steps = visit.moves - visit.steps;
    plan->has_forgotten = visit.situation.has_forgotten;

    /* A calm ending is most telling while the nodes are in the middle of their work. */
    bool ends_early = plan->ends_calmly && tactic_chance("early-calm", &search->random, 0.5);
    plan->steps = (size_t)(ends_early ? draw(search, steps) : steps);
}

static struct run_plan plan_run(struct search *search, bool ends_calmly)
{
    const struct experience *experience = search->experience;
    struct run_plan plan = {.seed = random_next(&search->random),
                            .count_max = limit_counts(experience),
                            .first_count_max = limit_counts(experience),
                            .ends_calmly = ends_calmly,
                            .notes_situations =
                                search->options->experience != nullptr && !search->budget.has_lulls,
                            .shapes = &search->shapes};

    if (search->way.count > 0) {
        plan.start = search->way;
        plan.steps = (size_t)search->level->steps;
    } else if (search->level->has_comebacks &&
               tactic_chance("comeback", &search->random, CHANCE_OF_COMEBACK)) {
        plan.start = draw_settings(search, 0);
        plan.steps = (size_t)search->level->steps;
        plan.is_comeback = plan.start.size > 2; /* a duel needs a third node */
    } else if (experience->corpus.count == 0 &&
               tactic_chance("busy", &search->random, chance_of_busy_run(search->level))) {
        plan_busy_run(search, &plan);
    } else {
        plan_phases(search, &plan);
    }
    return plan;
}

/* A result may come long after the fault that follows a lull. A lasting minority begins only with the calm
 * ending. And the last requests to a service show what its nodes have stored. */
static uint64_t find_calm_percent(const struct search *search)
{
    bool is_service = search->level->has_turns && search->level->finally.type != nullptr;
    bool tells_most = search->budget.has_lulls || is_service ||
                      level_adds_only_minority(search->harness->exercise, search->options->level);

    return tells_most && tactic_is_on("more-calm") ? TELLING_CALM_PERCENT : CALM_PERCENT;
}

/* Only a calm ending can break a guarantee of progress. If the level has no other kind, each run gets one. */
static uint64_t count_calm_endings(const struct search *search, int batch)
{
    const struct exercise *exercise = search->harness->exercise;
    const struct budget *budget = &search->budget;
    unsigned safety = search->level->demanded & ~exercise_progress(exercise) & ~BIT_OF(NO_ERROR);

    if (safety == 0 || budget->calm_count == 0 || work_done(search) >= budget->work) {
        return (uint64_t)batch;
    }
    uint64_t work_after = work_done(search) + work_done(search) * (uint64_t)batch / budget->run_count;
    uint64_t share = work_after * find_calm_percent(search) / 100;
    uint64_t work_of_one = budget->calm_work / budget->calm_count + 1;
    return share > budget->calm_work ? (share - budget->calm_work + work_of_one - 1) / work_of_one : 0;
}

/* Batches begin small, because most mistakes show in the first runs. The last one fits the work left. */
static int size_batch(const struct search *search)
{
    const struct budget *budget = &search->budget;
    uint64_t size = budget->run_count / 2 + 1;
    uint64_t work_left = budget->work > work_done(search) ? budget->work - work_done(search) : 0;
    uint64_t fitting = work_left * budget->run_count / (work_done(search) + 1);

    size = size < fitting + 1 ? size : fitting + 1;
    return size < BATCH_MAX ? (int)size : BATCH_MAX;
}

static void begin_batch(struct search *search, int batch)
{
    const struct experience *experience = search->experience;
    uint64_t calm_endings = count_calm_endings(search, batch);
    bool may_waste =
        experience->wasted_events * WORK_PER_WASTED_EVENT <= experience->work + work_done(search);

    for (int i = 0; i < batch; i++) {
        struct run_plan plan = plan_run(search, (uint64_t)i < calm_endings);
        if (i == batch - 1 && may_waste && !search->budget.has_lulls && tactic_is_on("long-count")) {
            plan.first_count_max = TICKS_MAX;
        }
        run_begin(&search->runs[i], search->harness, plan);
    }
}

/* ---- evaluating ---- */

/* Chooses the nodes that the calm ending must do without. */
static void strike_minority(struct search *search, struct world *world)
{
    int room = level_minority_max(search->level, world->trace.size);

    for (; room > 0 && random_chance(&search->random, CHANCE_OF_MINORITY); room--) {
        struct move allowed[2 * NODES_MAX];
        int count = 0;
        for (int node = 0; node < world->trace.size; node++) {
            for (enum move_kind kind = MOVE_STOP; kind <= MOVE_CUT_OFF; kind++) {
                allowed[count] = (struct move){kind, (int8_t)node};
                count += world_may_join_minority(world, allowed[count]);
            }
        }
        if (count > 0) {
            world_take(world, allowed[draw(search, count)]);
        }
    }
}

static void learn_wait(struct search *search, const struct world *world)
{
    struct waits *waits = &search->experience->waits;

    if (world->wait > waits->longest && world->wait > WAIT_MAX) {
        replay_record(world, &search->result->slowest);
    }
    waits_add(waits, world);
}

static unsigned end_run(struct search *search, struct run *run)
{
    const struct harness *harness = search->harness;
    struct world *world = &run->world;
    uint64_t before = harness->work - harness->checker_work;

    search->budget.calm_count += run->plan.ends_calmly;
    if (world_has_stopped(world) || !run->plan.ends_calmly) {
        return world_judge(world);
    }
    strike_minority(search, world);
    unsigned broken = calm_play(world, PATIENCE_FULL);
    search->budget.calm_work += harness->work - harness->checker_work - before;
    if (broken == 0 && !search->budget.has_lulls) {
        learn_wait(search, world);
    }
    return broken;
}

static void learn(struct search *search, const struct run *run)
{
    struct experience *experience = search->experience;
    const struct counting *counting = &run->nemesis.counting;

    for (size_t i = 0; i < run->visit_count; i++) {
        corpus_add(&experience->corpus, &run->visits[i], &run->world.trace);
    }
    search->budget.free_work += tactic_is_on("free-work") ? run->free_work : 0;
    if (counting->longest > experience->longest_count) {
        experience->longest_count = counting->longest;
    }
    if (run->plan.first_count_max > run->plan.count_max) {
        experience->wasted_events += (uint64_t)counting->wasted;
    }
}

static bool has_result(const struct search *search)
{
    const struct search_options *options = search->options;

    return harness_has_fatal_error(search->harness) || (search->result->broken & options->wanted) != 0 ||
           (options->is_stopped != nullptr && *options->is_stopped);
}

static void play_batch(struct search *search, int batch)
{
    for (bool waits = true; waits; host_flush(&search->harness->host)) {
        waits = false;
        for (int i = 0; i < batch; i++) {
            waits = !run_advance(&search->runs[i]) || waits;
        }
    }
}

static void try_batch(struct search *search, int batch)
{
    begin_batch(search, batch);
    play_batch(search, batch);
    for (struct run *run = search->runs; run < search->runs + batch && !has_result(search); run++) {
        learn(search, run);
        unsigned broken = end_run(search, run);
        level_result_record(search->result, &run->world, broken);
    }
    search->budget.run_count += (uint64_t)batch;
}

/* ---- first without lulls, then with them ---- */

/* The lulls take their length from the waits, so long waits need enough samples. */
static void sample_waits(struct search *search)
{
    const struct waits *waits = &search->experience->waits;

    for (int i = 0; i < BATCH_MAX && waits_need_samples(waits, search->level) && !has_result(search); i++) {
        try_batch(search, 1);
    }
}

static void search_without_lulls(struct search *search)
{
    search->budget = (struct budget){false, search->harness->work, search->options->work};
    while (work_done(search) < search->budget.work && !has_result(search)) {
        try_batch(search, size_batch(search));
    }
    if (search->options->experience != nullptr) {
        sample_waits(search);
    }
    search->experience->work += work_done(search);
}

/* Adds a storm and a lull to the way, or begins a new way with them. It has no steps afterwards if the run
 * cannot go on. */
static void extend_way(struct search *search)
{
    struct run *run = &search->runs[0];
    struct world *world = &run->world;

    if (search->way_lulls == LULLS_MAX || !tactic_chance("next-lull", &search->random, CHANCE_OF_NEXT_LULL)) {
        search->way.count = 0;
    }
    struct run_plan plan = plan_run(search, false);
    plan.steps = 1 + random_magnitude(&search->random, (uint64_t)search->level->steps);
    run_begin(run, search->harness, plan);
    play_batch(search, 1);
    search->way.count = 0;
    if (!world_has_stopped(world) && !world_has_backed_off(world)) {
        uint64_t reach = waits_reach(&search->experience->waits, search->level);
        struct move lull = moment_choose(world, &search->random, reach);
        trace_copy(&search->way, &world->trace);
        search->way.moves[search->way.count - 1] = lull;
        search->way_lulls = world->lulls;
    }
    unsigned broken = world_judge(world);
    level_result_record(search->result, world, broken);
    if (broken != 0) {
        search->way.count = 0;
    }
}

/* Continues the way with storms, until so much of the budget is used. */
static void try_storms(struct search *search, uint64_t until)
{
    for (int i = 0; i < STORM_BATCHES_MAX && work_done(search) < until && !has_result(search); i++) {
        try_batch(search, STORMS_PER_BATCH);
    }
}

/* The storms after a lull get about as much work as finding that lull took. */
static void search_with_lulls(struct search *search)
{
    uint64_t extra =
        tactic_is_on("extra-work") ? waits_extra_work(&search->experience->waits, search->level) : 0;
    uint64_t work = tactic_is_on("lulls") ? search->options->work * LULL_PERCENT / 100 + extra : 0;

    search->budget = (struct budget){true, search->harness->work, work};
    while (work_done(search) < work && !has_result(search)) {
        uint64_t before = work_done(search);
        extend_way(search);
        if (search->way.count > 0) {
            try_storms(search, 2 * work_done(search) - before);
        }
    }
}

void search_level(struct harness *harness, const struct search_options *options, struct level_result *result)
{
    struct search *search = memory_new_zeroed(1, sizeof *search);
    struct experience own = {};

    search->harness = harness;
    search->options = options;
    search->level = &harness->exercise->levels[options->level];
    search->result = result;
    search->experience = options->experience != nullptr ? options->experience : &own;
    search->random = (struct random){options->seed};
    search_without_lulls(search);
    if (options->experience != nullptr) {
        result->is_too_slow = waits_are_too_long(&options->experience->waits);
        search_with_lulls(search);
    }
    for (int i = 0; i < BATCH_MAX; i++) {
        run_free(&search->runs[i]);
    }
    trace_free(&search->way);
    table_free(&search->shapes);
    free(search);
}
