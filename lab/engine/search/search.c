#include "lab/engine/search/search.h"

#include "lab/engine/search/amnesia.h"
#include "lab/engine/search/tactics.h"
#include "lab/engine/world/replay.h"

/* Of so many units of work, the steps of calm endings get at most one. */
#define WORK_PER_CALM          7
#define WORK_PER_MINORITY_CALM 2

#define CHANCE_OF_MINORITY 0.85 /* for each node that it has room for */

/* Timers that do nothing visible do not count as steps, until a run is so many times its length. */
#define LENGTH_FACTOR_MAX 4

/* How many runs start from the corpus. Situations say most about nodes that save their state. */
#define CHANCE_OF_CONTINUATION 0.4
#define CHANCE_OF_DEPTH        0.85

#define CHANCE_OF_PROBING 0.35 /* a run looks for nodes that know more than their disks */

/* The mean length of a continuation, in percent of the level's steps. */
#define CONTINUATION_PERCENT 35

struct search {
    struct testbed *testbed;
    const struct search_options *options;
    const struct exercise_level *level;
    struct level_result *result;
    struct random random;
    struct world world;
    struct tactics tactics;
    struct situations situations;
    uint64_t first_work, calm_work;
};

static int draw(struct search *search, int bound)
{
    return (int)random_below(&search->random, (uint64_t)bound);
}

static void begin_run(struct search *search)
{
    const struct exercise_level *level = search->level;
    struct trace settings = {.level = search->options->level};

    settings.size = level->sizes[draw(search, 2) == 0 ? 0 : draw(search, level->size_count)];
    if (search->options->size_max > 0 && settings.size > search->options->size_max) {
        settings.size = search->options->size_max;
    }
    for (int node = 0; node < settings.size; node++) {
        settings.givens[node] = (uint8_t)draw(search, level->given_count);
    }
    world_begin(&search->world, search->testbed, &settings);
    situations_begin(&search->situations);
}

/* Takes a step, and enters the situations that it leads to into the corpus. */
static void take(struct search *search, struct move move)
{
    struct world *world = &search->world;
    struct situations *situations = &search->situations;

    world_take(world, move);
    if (search->options->corpus == NULL || world_has_stopped(world)) {
        return;
    }
    situations_follow(situations, world);
    situations_update(situations, world);
    search->testbed->world_work += (uint64_t)situations->changed_count;
    for (int i = 0; i < situations->changed_count && world->trace.count <= (size_t)search->level->steps;
         i++) {
        corpus_visit(search->options->corpus, situations->changed[i], world, &search->random);
    }
}

/* Repeats a run of the corpus. Its steps are possible as they are, unless a node does not do the same twice.
 */
static void return_to(struct search *search, const struct trace *trace)
{
    struct world *world = &search->world;

    world_begin(world, search->testbed, trace);
    situations_begin(&search->situations);
    for (size_t i = 0; i < trace->count && world_is_possible(world, trace->moves[i]); i++) {
        world_take(world, trace->moves[i]);
        situations_follow(&search->situations, world);
    }
    situations_update(&search->situations, world);
}

/* Crashes and restarts a node that would forget something, if there is one. */
static void try_amnesia(struct search *search)
{
    struct world *world = &search->world;
    int first = draw(search, world->trace.size);

    for (int i = 0; i < world->trace.size && !world_has_stopped(world); i++) {
        int8_t node = (int8_t)((first + i) % world->trace.size);
        if (world_may_crash(world, node) && amnesia_threatens(world, node)) {
            take(search, (struct move){MOVE_CRASH, node});
            situations_mark_amnesia(&search->situations);
            take(search, (struct move){MOVE_START, node});
            return;
        }
    }
}

static void play_storm(struct search *search, size_t steps)
{
    struct world *world = &search->world;
    size_t length = world->trace.count + steps;
    size_t length_max = LENGTH_FACTOR_MAX * (size_t)search->level->steps;
    bool probes = search->level->may_restart && search->options->corpus != NULL &&
                  random_chance(&search->random, CHANCE_OF_PROBING);
    struct move move;

    if (probes && world->trace.count > 0) {
        try_amnesia(search);
    }
    tactics_begin(&search->tactics, &search->random, world);
    while (world->trace.count < length && tactics_choose(&search->tactics, world, &move)) {
        take(search, move);
        length += move.kind == MOVE_TIMER && world_was_silent(world) && length < length_max;
        if (probes && search->situations.has_spoken) {
            try_amnesia(search);
        }
    }
}

static void record(struct search *search, unsigned broken)
{
    const struct world *world = &search->world;
    struct level_result *result = search->result;

    result->runs++;
    result->calm_runs += world->is_calm;
    result->clean_runs += broken == 0;
    result->clean_calm_runs += broken == 0 && world->is_calm;
    result->steps += world->trace.count;
    for (size_t i = 0; i < world->observations.count; i++) {
        result->outputs += world->observations.items[i].kind == OBSERVED_OUTPUT;
    }
    for (int guarantee = 0; broken != 0 && guarantee < GUARANTEES_MAX; guarantee++) {
        if (has_bit(broken, guarantee) && result->findings[guarantee].runs++ == 0) {
            replay_record(world, &result->findings[guarantee].trace);
        }
    }
    result->broken |= broken;
}

static uint64_t work_of_steps(const struct testbed *testbed)
{
    return testbed_work(testbed) - testbed->checker.work;
}

/* Plays the steps of a run, from its beginning or from a situation of the corpus. */
static void play_run(struct search *search, bool ends_calmly)
{
    struct corpus *corpus = search->options->corpus;
    const struct trace *start = NULL;
    struct situation situation = {0};
    int steps = search->level->steps;
    bool goes_deep = search->situations.has_disks && !ends_calmly;

    if (corpus != NULL &&
        random_chance(&search->random, goes_deep ? CHANCE_OF_DEPTH : CHANCE_OF_CONTINUATION)) {
        start = corpus_choose(corpus, &search->random, &situation);
    }
    if (start != NULL) {
        int mean = steps * CONTINUATION_PERCENT / 100;
        return_to(search, start);
        search->situations.has_amnesia = situation.has_amnesia;
        steps = mean / 2 + draw(search, mean + 1);
    } else {
        begin_run(search);
    }
    /* A calm ending is most telling while the nodes are in the middle of their work. */
    play_storm(search, (size_t)(ends_calmly && draw(search, 2) == 0 ? draw(search, steps) : steps));
}

/* Only a calm ending can break a guarantee of progress. If the level has no other kind, each run gets one. */
static bool is_calm_due(const struct search *search)
{
    const struct testbed *testbed = search->testbed;
    unsigned safety = search->level->demanded & ~exercise_progress(testbed->exercise) & ~BIT_OF(NO_ERROR);
    uint64_t work_per_calm = level_adds_only_minority(testbed->exercise, search->options->level)
                                 ? WORK_PER_MINORITY_CALM
                                 : WORK_PER_CALM;

    return safety == 0 || search->calm_work * work_per_calm <= testbed_work(testbed) - search->first_work;
}

/* Chooses the nodes that the calm ending must do without. */
static void strike_minority(struct search *search)
{
    struct world *world = &search->world;
    int room = level_has_minority(search->level) ? (world->trace.size - 1) / 2 : 0;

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

static void try_run(struct search *search)
{
    struct testbed *testbed = search->testbed;
    bool ends_calmly = is_calm_due(search);

    play_run(search, ends_calmly);
    if (ends_calmly && !world_has_stopped(&search->world)) {
        uint64_t before = work_of_steps(testbed);
        strike_minority(search);
        record(search, calm_play(&search->world, PATIENCE_FULL));
        search->calm_work += work_of_steps(testbed) - before;
    } else {
        record(search, world_judge(&search->world));
    }
}

static bool goes_on(const struct search *search, uint64_t work_limit)
{
    const struct search_options *options = search->options;

    return testbed_work(search->testbed) < work_limit && !testbed_has_fatal_error(search->testbed) &&
           (search->result->broken & options->wanted) == 0 &&
           (options->is_stopped == NULL || !*options->is_stopped);
}

void search_level(struct testbed *testbed, const struct search_options *options, struct level_result *result)
{
    struct search search = {testbed,
                            options,
                            &testbed->exercise->levels[options->level],
                            result,
                            .random = {options->seed},
                            .first_work = testbed_work(testbed)};
    uint64_t work_limit = testbed_work(testbed) + options->work;

    while (goes_on(&search, work_limit)) {
        try_run(&search);
    }
    tactics_free(&search.tactics);
    situations_free(&search.situations);
    world_free(&search.world);
}

void level_result_add(struct level_result *result, const struct level_result *more)
{
    result->runs += more->runs;
    result->calm_runs += more->calm_runs;
    result->clean_runs += more->clean_runs;
    result->clean_calm_runs += more->clean_calm_runs;
    result->steps += more->steps;
    result->outputs += more->outputs;
    for (int i = 0; i < GUARANTEES_MAX; i++) {
        if (has_bit(more->broken & ~result->broken, i)) {
            trace_copy(&result->findings[i].trace, &more->findings[i].trace);
        }
        result->findings[i].runs += more->findings[i].runs;
    }
    result->broken |= more->broken;
}

void level_result_free(struct level_result *result)
{
    for (int i = 0; i < GUARANTEES_MAX; i++) {
        trace_free(&result->findings[i].trace);
    }
    *result = (struct level_result){0};
}
