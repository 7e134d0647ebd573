#include "course/engine/search/evaluation.h"

#include "common/base/random.h"
#include "course/engine/exercise/ladder.h"
#include "course/engine/search/exhaustive.h"
#include "course/engine/search/shard.h"
#include "course/engine/search/shrink.h"
#include "course/engine/world/replay.h"
#include "course/engine/world/world_clock.h"

#include "lab/base/processors.h"
#include <assert.h>
#include <stdlib.h>

/* The exhaustive search of a level gets this part of a shard's work, up to a limit. */
#define EXHAUSTIVE_PERCENT  25
#define EXHAUSTIVE_WORK_MAX 100000

/* The work of shrinking one run. A complete evaluation may have many, and divides a fixed amount. */
#define SHRINK_WORK     400000
#define SHRINK_WORK_ALL 1200000

/* Shrinking ends at a local minimum, so a few other failing runs get their chance. */
#define ALTERNATIVES      6
#define ALTERNATIVES_WORK 50000
#define ALTERNATIVES_FROM 3 /* steps */

#define VERIFIED_WORK 20000

static unsigned all_levels(const struct exercise *exercise)
{
    return BIT_OF(exercise->level_count) - 1;
}

static unsigned failed_levels(const struct evaluation *evaluation)
{
    unsigned failed = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        failed |= evaluation->levels[level].broken != 0 ? BIT_OF(level) : 0;
    }
    return failed;
}

int evaluation_first_failure(const struct evaluation *evaluation)
{
    unsigned failed = failed_levels(evaluation);

    return failed != 0 ? __builtin_ctz(failed) : -1;
}

bool evaluation_passes(const struct evaluation *evaluation)
{
    int level = evaluation_first_failure(evaluation);

    return level < 0 || evaluation->harness.exercise->levels[level].is_challenge;
}

int evaluation_first_guarantee(const struct evaluation *evaluation, int level)
{
    const struct level_result *result = &evaluation->levels[level];
    int first = -1;

    for (int i = 0; i < GUARANTEES_MAX; i++) {
        if (has_bit(result->broken, i) &&
            (first < 0 || shrink_weight(&result->counterexamples[i].trace) <
                              shrink_weight(&result->counterexamples[first].trace))) {
            first = i;
        }
    }
    assert(first >= 0);
    return first;
}

/* ---- before the search ---- */

/* The libraries report an exception with its name. In JavaScript, JSON.parse throws a SyntaxError, too. */
static bool is_syntax_error(const struct node_action *report)
{
    struct text message = symbol_text(report->name);
    struct text name = text_take(&message, ':');

    return text_is_one_of(name, "SyntaxError IndentationError TabError") &&
           !text_contains(message, text_of("JSON"));
}

/* A node that cannot even start has no run to show. This also covers syntax errors. */
static void check_start(struct harness *harness)
{
    struct world world = {};
    struct ruling ruling;

    world_begin(&world, harness, &(struct trace){.size = harness->exercise->levels[0].sizes[0]});
    if (world.fault.kind == FAULT_REPORTED) {
        world_explain(&world, &ruling);
        error_set(fatal_error_blame(&harness->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
                  "%.100s does not start", harness->host.solution->main);
        fatal_error_quote(&harness->fatal_error, text_of(ruling.why[NO_ERROR].english));
        harness->fatal_error.is_syntax_error = is_syntax_error(world.fault.action);
    }
    world_free(&world);
}

static bool has_requests(const struct exercise_level *level)
{
    return level->client_count > 0 || level->finally.type != nullptr;
}

/* True if nodes that do nothing break a guarantee, as when they must elect a leader without a request. */
static bool demands_initiative(struct harness *harness, int level)
{
    const struct exercise_level *settings = &harness->exercise->levels[level];
    struct world world = {};
    struct observations silence = {};

    world_begin(&world, harness, &(struct trace){.level = level, .size = settings->sizes[0]});
    for (size_t i = 0; i < world.observations.count; i++) {
        if (world.observations.items[i].kind != OBSERVED_OUTPUT) {
            observations_add(&silence, world.observations.items[i]);
        }
    }
    const struct symbol *end = symbol_of_string("{\"troubled\":false}");
    observations_add(&silence, (struct observation){OBSERVED_END, -1, nullptr, end, world_true_time(&world)});
    traffic_begin(&silence.traffic, settings, world.trace.clock_leads_ms, NODES_MAX);
    unsigned broken = checker_judge(&harness->checker, &silence).broken;
    free(silence.items);
    world_free(&world);
    return broken != 0;
}

/* A level whose client line was forgotten would give its ✓ to any program. */
static void refuse_idle_levels(struct harness *harness)
{
    const struct exercise *exercise = harness->exercise;
    bool has_clients = false;

    for (int i = 0; i < exercise->level_count; i++) {
        has_clients = has_clients || has_requests(&exercise->levels[i]);
    }
    for (int i = 0; has_clients && i < exercise->level_count && !harness_has_fatal_error(harness); i++) {
        const struct exercise_level *level = &exercise->levels[i];
        bool has_events = has_requests(level) || level->crashes > 0 || level_has_lasting_fault(level);
        if (!has_events && !level->has_client_none && !demands_initiative(harness, i)) {
            error_set(fatal_error_blame(&harness->fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
                      "the level %s has no client, so it tests nothing: give it a client line. If its nodes "
                      "act without requests, write: client none",
                      level->key);
        }
    }
}

/* A level with its own work must not change the search of the others. */
static int last_sharing_level(const struct exercise *exercise)
{
    int level = exercise->level_count - 1;

    while (level > exercise_first_full(exercise) && exercise->levels[level].own_work_percent > 0) {
        level--;
    }
    return level;
}

/* Remembered reactions would hide that a node does not do the same twice. So some runs ask for each reaction
 * again. */
static void verify_sample(struct harness *harness, uint64_t seed, struct level_result *sample)
{
    struct search_options options = {last_sharing_level(harness->exercise), seed, VERIFIED_WORK / 2};

    harness->host.is_verifying = true;
    search_level(harness, &options, sample);
    search_level(harness, &options, sample);
    harness->host.is_verifying = false;
}

/* ---- the search ---- */

/* Sets of levels. */
struct progress {
    unsigned asked; /* by the options */
    unsigned begun;
    unsigned finished;
};

static uint64_t work_of_small_runs(uint64_t work)
{
    uint64_t share = work * EXHAUSTIVE_PERCENT / 100;

    return share < EXHAUSTIVE_WORK_MAX ? share : EXHAUSTIVE_WORK_MAX;
}

static uint64_t seed_of_gentle(const struct exercise_level *level)
{
    return random_hash(text_of(level->key));
}

/* The result depends only on the level and the solution. So the level counts its work apart from the others.
 */
static void search_gentle_level(struct evaluation *evaluation, int level, bool is_complete)
{
    struct harness *harness = &evaluation->harness;
    const struct exercise_level *settings = &harness->exercise->levels[level];
    struct hash_set seen_by_others = harness->seen;
    struct experience experience = {};
    struct search_options options = {.level = level,
                                     .seed = seed_of_gentle(settings),
                                     .work = shard_work(settings->own_work_percent),
                                     .wanted = is_complete ? 0 : ~0U,
                                     .experience = &experience};

    harness->seen = (struct hash_set){};
    if (!evaluation->costs.never_rests) {
        exhaustive_search(harness, level, work_of_small_runs(options.work), &evaluation->levels[level]);
    }
    search_level(harness, &options, &evaluation->levels[level]);
    corpus_free(&experience.corpus);
    harness_forget(harness);
    harness->seen = seen_by_others;
}

/* After a failure, a level is searched only for its points, or for a complete evaluation. */
static bool is_worth_beginning(const struct evaluation *evaluation, const struct evaluation_options *options,
                               int level)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    unsigned failed = failed_levels(evaluation);
    bool can_earn = has_bit(ladder_within_reach(exercise, failed), level);

    if (exercise->levels[level].is_gentle) {
        return failed == 0 || (can_earn && !options->wants_only_verdict);
    }
    return failed == 0 || options->is_complete || (options->wants_points && can_earn);
}

/* Takes the levels in their order. A gentle one gets its whole search. A full one gets all its small runs,
 * and then its part of the first shard. */
static void begin_levels(struct evaluation *evaluation, const struct evaluation_options *options,
                         const struct shards *first, struct progress *progress)
{
    struct harness *harness = &evaluation->harness;
    bool has_small_runs = !evaluation->costs.never_rests;

    for (int level = 0; level < harness->exercise->level_count; level++) {
        struct level_result *result = &evaluation->levels[level];
        if (!has_bit(progress->asked, level) || !is_worth_beginning(evaluation, options, level)) {
            continue;
        }
        progress->begun |= BIT_OF(level);
        if (harness->exercise->levels[level].is_gentle) {
            search_gentle_level(evaluation, level, options->is_complete);
            progress->finished |= BIT_OF(level);
            continue;
        }
        if (has_small_runs) { /* if an easier level has none, neither has this one */
            has_small_runs = exhaustive_search(harness, level, work_of_small_runs(first->work), result);
        }
        shards_search_level(first, harness, level, result);
    }
}

/* True if the shards have ended early, or would. */
static bool is_cut_short(const struct evaluation *evaluation, const struct shards *shards)
{
    unsigned required = exercise_required_levels(evaluation->harness.exercise);

    return harness_has_fatal_error(&evaluation->harness) ||
           (!shards->is_complete && (failed_levels(evaluation) & shards->levels & required) != 0);
}

/* This process takes the first part of the shards, and workers take the others. The results count in the
 * order of the shards, so it does not matter how many processes there are. */
static void search_later_shards(struct evaluation *evaluation, const struct evaluation_options *options,
                                struct shards model)
{
    int processors = options->processors > 0 ? options->processors : processors_available(LATER_SHARDS);
    int part_count = processors < LATER_SHARDS ? processors : LATER_SHARDS;
    struct shards parts[LATER_SHARDS];

    while (LATER_SHARDS % part_count != 0) { /* all parts have the same size */
        part_count--;
    }
    for (int i = 0; i < part_count; i++) {
        parts[i] = model;
        parts[i].count = LATER_SHARDS / part_count;
        parts[i].first = 1 + i * parts[i].count;
        if (i > 0) {
            shards_start(&parts[i], &evaluation->harness);
        }
    }
    shards_search(&parts[0], &evaluation->harness, evaluation->levels);
    for (int i = 1; i < part_count; i++) {
        if (parts[i].worker.id != 0 && !is_cut_short(evaluation, &model)) {
            shards_finish(&parts[i], &evaluation->harness, evaluation->levels);
        }
        worker_cancel(&parts[i].worker);
    }
}

unsigned evaluation_fifo_levels(const struct evaluation *evaluation)
{
    const struct exercise_level *levels = evaluation->harness.exercise->levels;
    int failure = evaluation_first_failure(evaluation);
    unsigned set = 0;

    for (int level = 0; level < failure && !levels[failure].is_fifo; level++) {
        if (levels[level].is_gentle) {
            continue;
        }
        if (!levels[level].is_fifo) {
            break;
        }
        set |= BIT_OF(level);
    }
    return set;
}

/* The levels that get their whole search, given the failures so far. Many textbook algorithms assume FIFO
 * channels, so such levels get it also if the next one fails. */
static unsigned levels_worth_finishing(const struct evaluation *evaluation,
                                       const struct evaluation_options *options)
{
    unsigned failed = failed_levels(evaluation);

    if (options->is_complete || failed == 0) {
        return ~0U;
    }
    if (options->wants_only_verdict) {
        return 0;
    }
    if (evaluation_passes(evaluation)) {
        return BIT_OF(evaluation_first_failure(evaluation)) - 1;
    }
    unsigned earning = options->wants_points ? ladder_within_reach(evaluation->harness.exercise, failed) : 0;
    return evaluation_fifo_levels(evaluation) | earning;
}

/* A failure ends the shards, and leaves fewer levels that are worth finishing. Those begin again. */
static void finish_levels(struct evaluation *evaluation, const struct evaluation_options *options,
                          struct shards shards, struct progress *progress)
{
    while (!harness_has_fatal_error(&evaluation->harness)) {
        shards.levels = progress->begun & ~progress->finished & levels_worth_finishing(evaluation, options);
        if (shards.levels == 0) {
            return;
        }
        search_later_shards(evaluation, options, shards);
        if (!is_cut_short(evaluation, &shards)) {
            progress->finished |= shards.levels & levels_worth_finishing(evaluation, options);
        }
    }
}

static struct progress search_levels(struct evaluation *evaluation, const struct evaluation_options *options)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    struct progress progress = {options->levels != 0 ? options->levels : all_levels(exercise)};
    struct experience experiences[LEVELS_MAX] = {};
    struct shards shards = {
        .seed = options->seed,
        .count = 1,
        .work = shard_work(exercise->work_percent),
        .is_complete = options->is_complete,
        .experiences = experiences,
    };

    begin_levels(evaluation, options, &shards, &progress);
    finish_levels(evaluation, options, shards, &progress);
    for (int level = 0; level < LEVELS_MAX; level++) {
        corpus_free(&experiences[level].corpus);
    }
    harness_forget(&evaluation->harness); /* its shards depend on the processors, and the shrinker must not */
    return progress;
}

/* ---- after the search ---- */

/* A level must not pass if a run of the sample has failed there. The seed may not decide a gentle one. */
static void adopt_sample(struct evaluation *evaluation, unsigned finished, const struct level_result *sample)
{
    int level = last_sharing_level(evaluation->harness.exercise);
    struct level_result *result = &evaluation->levels[level];

    if (has_bit(finished & ~exercise_gentle_levels(evaluation->harness.exercise), level) &&
        result->broken == 0 && sample->broken != 0) {
        level_result_add(result, sample);
    }
}

/* A time with a fraction, in a run that has only short timers and gets nowhere, was meant in seconds. */
static void refuse_seconds(const struct world *world, int guarantee)
{
    struct harness *harness = world->harness;
    const struct node_action *timer = world_find_seconds(world);
    bool gets_nowhere =
        harness->exercise->guarantees[guarantee].is_progress || world->fault.kind == FAULT_PACKETS;

    if (timer != nullptr && gets_nowhere && strchr(timer->written_ms->string, '.') != nullptr) {
        error_set(fatal_error_blame(&harness->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
                  "%.100s: %.20s was taken as milliseconds. If you meant seconds, multiply the times of all "
                  "timers by 1000",
                  timer->target->string, timer->written_ms->string);
    }
}

/* Repeats a run with every event going to the program. A run that a shard found must fail here, too. */
static void verify_counterexample(struct harness *harness, const struct trace *trace, int guarantee)
{
    struct world world = {};

    harness->host.is_verifying = !trace->ends_calmly; /* the calm ending is too long for that */
    if (!has_bit(replay_trace(&world, harness, trace, PATIENCE_FULL), guarantee)) {
        host_refuse_inconsistency(&harness->host);
    }
    harness->host.is_verifying = false;
    refuse_seconds(&world, guarantee);
    world_free(&world);
}

static void try_alternatives(struct harness *harness, struct trace *trace, int guarantee, uint64_t seed)
{
    uint64_t work_limit = harness->work + ALTERNATIVES_WORK;

    for (int i = 0; i < ALTERNATIVES && harness->work < work_limit; i++) {
        struct level_result result = {};
        struct trace *alternative = &result.counterexamples[guarantee].trace;
        struct search_options options = {trace->level, random_mix(seed, (uint64_t)i),
                                         work_limit - harness->work, trace->size, BIT_OF(guarantee)};
        search_level(harness, &options, &result);
        if (has_bit(result.broken, guarantee)) {
            shrink_trace(harness, alternative, guarantee, ALTERNATIVES_WORK / 2);
            if (shrink_weight(alternative) < shrink_weight(trace)) {
                trace_copy(trace, alternative);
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
    return has_size && trace_has_clocks_of(trace, level);
}

/* Plays a shrunk run at another level, which skips the steps that it does not allow. Returns true if the run
 * fails there, too, and makes it that level's counterexample. */
static bool carry(struct evaluation *evaluation, const struct trace *trace, int guarantee, int level)
{
    struct level_result *result = &evaluation->levels[level];
    struct trace plan = *trace;
    struct world world = {};

    plan.level = level;
    bool fails = fits_level(trace, &evaluation->harness.exercise->levels[level]) &&
                 has_bit(replay_trace(&world, &evaluation->harness, &plan, PATIENCE_FULL), guarantee);
    if (fails) {
        replay_record(&world, &result->counterexamples[guarantee].trace);
        result->calm_runs += world.is_calm;
        result->counterexamples[guarantee].runs++;
        result->runs++;
        result->broken |= BIT_OF(guarantee);
    }
    world_free(&world);
    return fails;
}

static int count_counterexamples(const struct evaluation *evaluation, unsigned levels)
{
    int count = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
            count += has_bit(levels, level) && has_bit(evaluation->levels[level].broken, guarantee);
        }
    }
    return count;
}

/* `count` counterexamples divide the work. If they are many, there is none left for alternatives. */
static void shrink_counterexample(struct harness *harness, struct trace *trace, int guarantee, uint64_t seed,
                                  int count)
{
    bool is_scarce = count * SHRINK_WORK > SHRINK_WORK_ALL;

    shrink_trace(harness, trace, guarantee, is_scarce ? SHRINK_WORK_ALL / count : SHRINK_WORK);
    if (!is_scarce && trace->count > ALTERNATIVES_FROM) {
        try_alternatives(harness, trace, guarantee, seed);
    }
}

/* Shrinks the failing runs of one guarantee. One short run often serves all full levels: the harder ones
 * allow its steps, and an easier one may, once the shrinker has removed the faults that it did not need. */
static void shrink_counterexamples(struct evaluation *evaluation, const struct evaluation_options *options,
                                   unsigned levels, int guarantee, int count)
{
    struct harness *harness = &evaluation->harness;
    unsigned done = ~levels;

    for (int level = 0; level < harness->exercise->level_count; level++) {
        struct trace *trace = &evaluation->levels[level].counterexamples[guarantee].trace;
        if (has_bit(done, level) || !has_bit(evaluation->levels[level].broken, guarantee)) {
            continue;
        }
        shrink_counterexample(harness, trace, guarantee, options->seed, count);
        done |= BIT_OF(level);
        for (int other = 0; other < harness->exercise->level_count; other++) {
            if (!has_bit(done, other) && carry(evaluation, trace, guarantee, other)) {
                done |= BIT_OF(other);
            }
        }
    }
}

/* Unless the evaluation is complete, only the story of the first failure is told. */
static void shrink_gentle_counterexamples(struct evaluation *evaluation, bool is_complete, int guarantee)
{
    struct harness *harness = &evaluation->harness;

    for (int level = 0; level < harness->exercise->level_count; level++) {
        const struct exercise_level *settings = &harness->exercise->levels[level];
        struct level_result *result = &evaluation->levels[level];
        if (settings->is_gentle && has_bit(result->broken, guarantee)) {
            harness_forget(harness);
            shrink_counterexample(harness, &result->counterexamples[guarantee].trace, guarantee,
                                  seed_of_gentle(settings), 1);
        }
        if (!is_complete && result->broken != 0) {
            return;
        }
    }
}

static void shrink_all(struct evaluation *evaluation, const struct evaluation_options *options,
                       unsigned levels)
{
    struct harness *harness = &evaluation->harness;
    unsigned full = levels & ~exercise_gentle_levels(harness->exercise);
    int count = count_counterexamples(evaluation, full);

    for (int guarantee = 0; guarantee < GUARANTEES_MAX && !harness_has_fatal_error(harness); guarantee++) {
        shrink_counterexamples(evaluation, options, full, guarantee, count);
    }
    for (int guarantee = 0; guarantee < GUARANTEES_MAX && !harness_has_fatal_error(harness); guarantee++) {
        shrink_gentle_counterexamples(evaluation, options->is_complete, guarantee);
    }
}

/* Stories have real clocks, so the runs must also fail with those. */
static void verify_counterexamples(struct evaluation *evaluation)
{
    struct harness *harness = &evaluation->harness;

    host_thaw(&harness->host);
    for (int level = 0; level < LEVELS_MAX; level++) {
        const struct level_result *result = &evaluation->levels[level];
        for (int guarantee = 0; guarantee < GUARANTEES_MAX && !harness_has_fatal_error(harness);
             guarantee++) {
            if (has_bit(result->broken, guarantee)) {
                verify_counterexample(harness, &result->counterexamples[guarantee].trace, guarantee);
            }
        }
    }
}

static void set_outcomes(struct evaluation *evaluation, struct progress progress, bool is_complete)
{
    int first_failure = evaluation_first_failure(evaluation);

    for (int level = 0; level < evaluation->harness.exercise->level_count; level++) {
        bool is_after_failure = !is_complete && first_failure >= 0 && level > first_failure;
        if (evaluation->levels[level].broken != 0) {
            evaluation->outcomes[level] = LEVEL_FAILS;
        } else if (evaluation->levels[level].is_too_slow) {
            evaluation->outcomes[level] = LEVEL_TOO_SLOW;
        } else if (has_bit(progress.finished, level)) {
            evaluation->outcomes[level] = LEVEL_PASSES;
        } else if (has_bit(progress.begun, level) && !is_after_failure) {
            evaluation->outcomes[level] = LEVEL_PASSES_SO_FAR;
        } else {
            evaluation->outcomes[level] = LEVEL_NOT_TRIED;
        }
    }
}

/* A failing run says more than this refusal, and a challenge does not decide about a pass. */
static void refuse_slowness(struct evaluation *evaluation, const struct evaluation_options *options)
{
    struct harness *harness = &evaluation->harness;
    unsigned deciding = options->levels != 0 ? options->levels : exercise_required_levels(harness->exercise);

    for (int level = 0; (failed_levels(evaluation) & deciding) == 0 && level < LEVELS_MAX; level++) {
        if (has_bit(deciding, level) && evaluation->levels[level].is_too_slow) {
            waits_refuse(harness, &evaluation->levels[level].slowest);
            return;
        }
    }
}

static void run_with(struct evaluation *evaluation, const struct evaluation_options *options)
{
    struct harness *harness = &evaluation->harness;
    struct level_result sample = {};

    check_start(harness);
    refuse_idle_levels(harness);
    verify_sample(harness, options->seed, &sample);
    costs_measure(harness, &evaluation->costs);
    struct progress progress = search_levels(evaluation, options);
    adopt_sample(evaluation, progress.finished, &sample);
    level_result_free(&sample);
    if (!options->wants_only_verdict) {
        shrink_all(evaluation, options, progress.asked);
    }
    verify_counterexamples(evaluation);
    set_outcomes(evaluation, progress, options->is_complete);
    if (!options->accepts_slowness) {
        refuse_slowness(evaluation, options);
    }
}

static void run_in_mode(struct evaluation *evaluation, const struct exercise *exercise,
                        const struct solution *solution, const struct evaluation_options *options,
                        enum host_mode mode)
{
    harness_open(&evaluation->harness, exercise, solution, mode);
    run_with(evaluation, options);
}

/* A node that seems inconsistent gets further evaluations. It may need a clock that runs. And a library's
 * copy of a state may differ from the original in a detail, such as the order of a set. */
void evaluation_run(struct evaluation *evaluation, const struct exercise *exercise,
                    const struct solution *solution, const struct evaluation_options *options)
{
    const struct host *host = &evaluation->harness.host;

    memset(evaluation, 0, sizeof *evaluation);
    run_in_mode(evaluation, exercise, solution, options, HOST_FROZEN);
    if (host->is_inconsistent) {
        evaluation_close(evaluation);
        run_in_mode(evaluation, exercise, solution, options, HOST_NUMBERED);
    }
    if (host->is_inconsistent && host->has_numbers) {
        evaluation_close(evaluation);
        run_in_mode(evaluation, exercise, solution, options, HOST_REPEATING);
    }
}

void evaluation_close(struct evaluation *evaluation)
{
    harness_close(&evaluation->harness);
    for (int level = 0; level < LEVELS_MAX; level++) {
        level_result_free(&evaluation->levels[level]);
    }
    memset(evaluation, 0, sizeof *evaluation);
}
