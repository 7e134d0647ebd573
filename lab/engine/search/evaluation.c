#include "lab/engine/search/evaluation.h"

#include "common/random.h"
#include "lab/engine/search/shard.h"
#include "lab/engine/search/shrink.h"
#include "lab/engine/world/replay.h"

#include "common/processors.h"
#include <assert.h>

/* The work of an evaluation, for an exercise with `work 100`. Most mistakes show in the first shard. */
#define FIRST_SHARD_WORK 1200000
#define SHARD_WORK       1200000
#define SHARDS           4 /* after the first */

/* The work of shrinking one run. A complete evaluation may have many, and divides a fixed amount. */
#define SHRINK_WORK     400000
#define SHRINK_WORK_ALL 1200000

/* Shrinking ends at a local minimum, so a few other failing runs get their chance. */
#define RIVALS      6
#define RIVALS_WORK 150000
#define RIVALS_FROM 3 /* steps */

#define VERIFIED_WORK 30000

static unsigned all_levels(const struct exercise *exercise)
{
    return BIT_OF(exercise->level_count) - 1;
}

int evaluation_first_failure(const struct evaluation *evaluation)
{
    for (int level = 0; level < evaluation->testbed.exercise->level_count; level++) {
        if (evaluation->levels[level].broken != 0) {
            return level;
        }
    }
    return -1;
}

bool evaluation_passes(const struct evaluation *evaluation)
{
    int level = evaluation_first_failure(evaluation);

    return level < 0 || evaluation->testbed.exercise->levels[level].is_challenge;
}

int evaluation_first_guarantee(const struct evaluation *evaluation, int level)
{
    const struct level_result *result = &evaluation->levels[level];
    int first = -1;

    for (int i = 0; i < GUARANTEES_MAX; i++) {
        if (has_bit(result->broken, i) && (first < 0 || shrink_weight(&result->findings[i].trace) <
                                                            shrink_weight(&result->findings[first].trace))) {
            first = i;
        }
    }
    assert(first >= 0);
    return first;
}

/* ---- before the search ---- */

/* A node that cannot even start has no run to show. This also covers syntax errors. */
static void check_start(struct testbed *testbed)
{
    struct world world = {0};
    struct ruling ruling;

    world_begin(&world, testbed, &(struct trace){.size = testbed->exercise->levels[0].sizes[0]});
    if (world.fault.kind == FAULT_REPORTED) {
        world_explain(&world, &ruling);
        error_set(fatal_error_blame(&testbed->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
                  "%.100s does not start", testbed->host.solution->main);
        fatal_error_quote(&testbed->fatal_error, text_of(ruling.why[NO_ERROR].english));
    }
    world_free(&world);
}

/* Remembered reactions would hide a node's random numbers. So some runs ask for each reaction again. */
static void verify_sample(struct testbed *testbed, uint64_t seed)
{
    struct level_result result = {0};
    struct search_options options = {testbed->exercise->level_count - 1, seed, VERIFIED_WORK / 2};

    testbed->host.is_verifying = true;
    search_level(testbed, &options, &result);
    search_level(testbed, &options, &result);
    testbed->host.is_verifying = false;
    level_result_free(&result);
}

/* ---- the search ---- */

static bool is_decided(const struct evaluation *evaluation, const struct evaluation_options *options)
{
    return testbed_has_fatal_error(&evaluation->testbed) ||
           (!options->is_complete && !evaluation_passes(evaluation));
}

/* Returns true if all shards ran to their end. Their results count in their order, so it does not matter how
 * many run at once. */
static bool search_shards(struct evaluation *evaluation, const struct evaluation_options *options,
                          unsigned levels)
{
    uint64_t percent = (uint64_t)evaluation->testbed.exercise->work_percent;
    int processors = options->processors > 0 ? options->processors : processors_available(SHARDS);
    struct corpus corpora[LEVELS_MAX] = {0};
    struct shard first = {random_mix(options->seed, 0), FIRST_SHARD_WORK * percent / 100, levels,
                          options->is_complete, corpora};
    struct shard shards[SHARDS] = {0};
    int started = 0;

    shard_search(&first, &evaluation->testbed, evaluation->levels);
    if (!options->is_complete && evaluation_first_failure(evaluation) >= 0) {
        levels &= BIT_OF(evaluation_first_failure(evaluation)) - 1;
    }
    for (int next = 0; next < SHARDS && !is_decided(evaluation, options); next++) {
        for (; started < SHARDS && (started == next || started < next + processors); started++) {
            shards[started] =
                (struct shard){random_mix(options->seed, (uint64_t)started + 1), SHARD_WORK * percent / 100,
                               levels, options->is_complete, corpora};
            shard_start(&shards[started], &evaluation->testbed);
        }
        if (shards[next].worker.id != 0) {
            shard_finish(&shards[next], &evaluation->testbed, evaluation->levels);
        }
    }
    for (int i = 0; i < started; i++) {
        worker_cancel(&shards[i].worker);
    }
    for (int level = 0; level < LEVELS_MAX; level++) {
        corpus_free(&corpora[level]);
    }
    return !is_decided(evaluation, options);
}

/* ---- after the search ---- */

/* Repeats a run with every event going to the program. A run that a shard found must fail here, too. */
static void verify_finding(struct testbed *testbed, const struct trace *trace, int guarantee)
{
    struct world world = {0};

    testbed->host.is_verifying = !trace->ends_calmly; /* the calm ending is too long for that */
    if (!has_bit(replay_trace(&world, testbed, trace, PATIENCE_FULL), guarantee)) {
        host_refuse_inconsistency(&testbed->host);
    }
    testbed->host.is_verifying = false;
    world_free(&world);
}

static void try_rivals(struct testbed *testbed, struct trace *trace, int guarantee, uint64_t seed)
{
    uint64_t work_limit = testbed_work(testbed) + RIVALS_WORK;

    for (int i = 0; i < RIVALS && testbed_work(testbed) < work_limit; i++) {
        struct level_result result = {0};
        struct trace *rival = &result.findings[guarantee].trace;
        struct search_options options = {trace->level, random_mix(seed, (uint64_t)i),
                                         work_limit - testbed_work(testbed), trace->size, BIT_OF(guarantee)};
        search_level(testbed, &options, &result);
        if (has_bit(result.broken, guarantee)) {
            shrink_trace(testbed, rival, guarantee, RIVALS_WORK / 2);
            if (shrink_weight(rival) < shrink_weight(trace)) {
                trace_copy(trace, rival);
            }
        }
        level_result_free(&result);
    }
}

static bool fits_level(const struct trace *trace, const struct exercise_level *level)
{
    bool has_size = false;

    for (int i = 0; i < level->size_count; i++) {
        has_size = has_size || level->sizes[i] == trace->size;
    }
    for (int node = 0; node < trace->size; node++) {
        if (trace->givens[node] > 0 && trace->givens[node] >= level->given_count) {
            return false;
        }
    }
    return has_size;
}

/* Plays a shrunk run at another level, which skips the steps that it does not allow. Returns true if the run
 * fails there, too, and makes it that level's finding. */
static bool carry(struct evaluation *evaluation, const struct trace *trace, int guarantee, int level)
{
    struct level_result *result = &evaluation->levels[level];
    struct trace plan = *trace;
    struct world world = {0};

    plan.level = level;
    bool fails = fits_level(trace, &evaluation->testbed.exercise->levels[level]) &&
                 has_bit(replay_trace(&world, &evaluation->testbed, &plan, PATIENCE_FULL), guarantee);
    if (fails) {
        replay_record(&world, &result->findings[guarantee].trace);
        result->findings[guarantee].runs++;
        result->runs++;
        result->broken |= BIT_OF(guarantee);
    }
    world_free(&world);
    return fails;
}

static int count_findings(const struct evaluation *evaluation)
{
    int count = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
            count += has_bit(evaluation->levels[level].broken, guarantee);
        }
    }
    return count;
}

/* Shrinks the failing runs of one guarantee. One short run often serves all levels: the harder ones allow its
 * steps, and an easier one may, once the shrinker has removed the faults that it did not need. */
static void shrink_findings(struct evaluation *evaluation, const struct evaluation_options *options,
                            unsigned levels, int guarantee, uint64_t work)
{
    struct testbed *testbed = &evaluation->testbed;
    unsigned done = ~levels;

    for (int level = 0; level < testbed->exercise->level_count; level++) {
        struct trace *trace = &evaluation->levels[level].findings[guarantee].trace;
        if (has_bit(done, level) || !has_bit(evaluation->levels[level].broken, guarantee)) {
            continue;
        }
        shrink_trace(testbed, trace, guarantee, work);
        if (work == SHRINK_WORK && trace->count > RIVALS_FROM) {
            try_rivals(testbed, trace, guarantee, options->seed);
        }
        verify_finding(testbed, trace, guarantee);
        done |= BIT_OF(level);
        for (int other = 0; other < testbed->exercise->level_count; other++) {
            if (!has_bit(done, other) && carry(evaluation, trace, guarantee, other)) {
                done |= BIT_OF(other);
            }
        }
    }
}

static void set_outcomes(struct evaluation *evaluation, unsigned levels, bool is_finished, bool is_complete)
{
    int first_failure = evaluation_first_failure(evaluation);

    for (int level = 0; level < evaluation->testbed.exercise->level_count; level++) {
        bool is_after_failure = !is_complete && first_failure >= 0 && level > first_failure;
        if (evaluation->levels[level].broken != 0) {
            evaluation->outcomes[level] = LEVEL_FAILS;
        } else if (!has_bit(levels, level) || is_after_failure) {
            evaluation->outcomes[level] = LEVEL_NOT_TRIED;
        } else {
            evaluation->outcomes[level] = is_finished ? LEVEL_PASSES : LEVEL_PASSES_SO_FAR;
        }
    }
}

static void run_with(struct evaluation *evaluation, const struct evaluation_options *options)
{
    struct testbed *testbed = &evaluation->testbed;
    unsigned levels = options->levels != 0 ? options->levels : all_levels(testbed->exercise);

    check_start(testbed);
    verify_sample(testbed, options->seed);
    costs_measure(testbed, &evaluation->costs);
    bool is_finished = search_shards(evaluation, options, levels);

    int findings = count_findings(evaluation);
    uint64_t work = findings * SHRINK_WORK > SHRINK_WORK_ALL ? SHRINK_WORK_ALL / findings : SHRINK_WORK;
    for (int guarantee = 0; guarantee < GUARANTEES_MAX && !testbed_has_fatal_error(testbed); guarantee++) {
        shrink_findings(evaluation, options, levels, guarantee, work);
    }
    set_outcomes(evaluation, levels, is_finished, options->is_complete);
}

/* A library's copy of a state may differ from the original in a detail, such as the order of a set. So a node
 * that seems inconsistent gets a second evaluation, without state numbers. */
void evaluation_run(struct evaluation *evaluation, const struct exercise *exercise,
                    const struct solution *solution, const struct evaluation_options *options)
{
    memset(evaluation, 0, sizeof *evaluation);
    testbed_open(&evaluation->testbed, exercise, solution, HOST_NUMBERED);
    run_with(evaluation, options);
    if (evaluation->testbed.host.is_inconsistent && evaluation->testbed.host.has_numbers) {
        evaluation_close(evaluation);
        testbed_open(&evaluation->testbed, exercise, solution, HOST_REPEATING);
        run_with(evaluation, options);
    }
}

void evaluation_close(struct evaluation *evaluation)
{
    testbed_close(&evaluation->testbed);
    for (int level = 0; level < LEVELS_MAX; level++) {
        level_result_free(&evaluation->levels[level]);
    }
    memset(evaluation, 0, sizeof *evaluation);
}
