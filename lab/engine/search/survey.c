#include "lab/engine/search/survey.h"

#include "common/random.h"
#include "lab/engine/search/share.h"
#include "lab/engine/search/shrink.h"
#include "lab/engine/world/replay.h"

#include <assert.h>

/* The work of a survey, for an exercise with `work 100`. Most mistakes show in the first share. */
#define FIRST_SHARE_WORK 1200000
#define SHARE_WORK       1200000
#define SHARES           4 /* after the first */

/* The work of shrinking one run. A complete survey may have many, and divides a fixed amount. */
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

int survey_first_failure(const struct survey *survey)
{
    for (int level = 0; level < survey->testbed.exercise->level_count; level++) {
        if (survey->levels[level].broken != 0) {
            return level;
        }
    }
    return -1;
}

bool survey_passes(const struct survey *survey)
{
    int level = survey_first_failure(survey);

    return level < 0 || survey->testbed.exercise->levels[level].is_challenge;
}

int survey_first_guarantee(const struct survey *survey, int level)
{
    const struct level_result *result = &survey->levels[level];
    int first = -1;

    for (int i = 0; i < GUARANTEES_MAX; i++) {
        if (has_bit(result->broken, i) && (first < 0 || shrink_weight(&result->findings[i].course) <
                                                            shrink_weight(&result->findings[first].course))) {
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

    world_begin(&world, testbed, &(struct course){.size = testbed->exercise->levels[0].sizes[0]});
    if (world.fault.kind == FAULT_REPORTED) {
        world_explain(&world, &ruling);
        error_set(trouble_blame(&testbed->trouble, BLAME_STUDENT), ERROR_PROCESS, "%.100s does not start",
                  testbed->host.solution->main);
        trouble_quote(&testbed->trouble, text_of(ruling.why[NO_ERROR].english));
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

static bool is_decided(const struct survey *survey, const struct survey_options *options)
{
    return testbed_has_trouble(&survey->testbed) || (!options->is_complete && !survey_passes(survey));
}

/* Returns true if all shares ran to their end. Their results count in their order, so it does not matter how
 * many run at once. */
static bool search_shares(struct survey *survey, const struct survey_options *options, unsigned levels)
{
    uint64_t percent = (uint64_t)survey->testbed.exercise->work_percent;
    int processors = options->processors > 0 ? options->processors : share_count_processors();
    struct atlas atlases[LEVELS_MAX] = {0};
    struct share first = {random_mix(options->seed, 0), FIRST_SHARE_WORK * percent / 100, levels,
                          options->is_complete, atlases};
    struct share shares[SHARES] = {0};
    int started = 0;

    share_search(&first, &survey->testbed, survey->levels);
    if (!options->is_complete && survey_first_failure(survey) >= 0) {
        levels &= BIT_OF(survey_first_failure(survey)) - 1;
    }
    for (int next = 0; next < SHARES && !is_decided(survey, options); next++) {
        for (; started < SHARES && (started == next || started < next + processors); started++) {
            shares[started] =
                (struct share){random_mix(options->seed, (uint64_t)started + 1), SHARE_WORK * percent / 100,
                               levels, options->is_complete, atlases};
            share_start(&shares[started], &survey->testbed);
        }
        if (shares[next].pid != 0) {
            share_finish(&shares[next], &survey->testbed, survey->levels);
        }
    }
    for (int i = 0; i < started; i++) {
        share_cancel(&shares[i]);
    }
    for (int level = 0; level < LEVELS_MAX; level++) {
        atlas_free(&atlases[level]);
    }
    return !is_decided(survey, options);
}

/* ---- after the search ---- */

/* Repeats a run with every event going to the program. A run that a share found must fail here, too. */
static void verify_finding(struct testbed *testbed, const struct course *course, int guarantee)
{
    struct world world = {0};

    testbed->host.is_verifying = !course->ends_calmly; /* the calm ending is too long for that */
    if (!has_bit(replay_course(&world, testbed, course, PATIENCE_FULL), guarantee)) {
        host_refuse_inconsistency(&testbed->host);
    }
    testbed->host.is_verifying = false;
    world_free(&world);
}

static void try_rivals(struct testbed *testbed, struct course *course, int guarantee, uint64_t seed)
{
    uint64_t work_limit = testbed_work(testbed) + RIVALS_WORK;

    for (int i = 0; i < RIVALS && testbed_work(testbed) < work_limit; i++) {
        struct level_result result = {0};
        struct course *rival = &result.findings[guarantee].course;
        struct search_options options = {course->level, random_mix(seed, (uint64_t)i),
                                         work_limit - testbed_work(testbed), course->size, BIT_OF(guarantee)};
        search_level(testbed, &options, &result);
        if (has_bit(result.broken, guarantee)) {
            shrink_course(testbed, rival, guarantee, RIVALS_WORK / 2);
            if (shrink_weight(rival) < shrink_weight(course)) {
                course_copy(course, rival);
            }
        }
        level_result_free(&result);
    }
}

static bool fits_level(const struct course *course, const struct exercise_level *level)
{
    bool has_size = false;

    for (int i = 0; i < level->size_count; i++) {
        has_size = has_size || level->sizes[i] == course->size;
    }
    for (int node = 0; node < course->size; node++) {
        if (course->givens[node] > 0 && course->givens[node] >= level->given_count) {
            return false;
        }
    }
    return has_size;
}

/* Plays a shrunk run at another level, which skips the steps that it does not allow. Returns true if the run
 * fails there, too, and makes it that level's finding. */
static bool carry(struct survey *survey, const struct course *course, int guarantee, int level)
{
    struct level_result *result = &survey->levels[level];
    struct course plan = *course;
    struct world world = {0};

    plan.level = level;
    bool fails = fits_level(course, &survey->testbed.exercise->levels[level]) &&
                 has_bit(replay_course(&world, &survey->testbed, &plan, PATIENCE_FULL), guarantee);
    if (fails) {
        replay_record(&world, &result->findings[guarantee].course);
        result->findings[guarantee].runs++;
        result->runs++;
        result->broken |= BIT_OF(guarantee);
    }
    world_free(&world);
    return fails;
}

static int count_findings(const struct survey *survey)
{
    int count = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
            count += has_bit(survey->levels[level].broken, guarantee);
        }
    }
    return count;
}

/* Shrinks the failing runs of one guarantee. One short run often serves all levels: the harder ones allow its
 * steps, and an easier one may, once the shrinker has removed the faults that it did not need. */
static void shrink_findings(struct survey *survey, const struct survey_options *options, unsigned levels,
                            int guarantee, uint64_t work)
{
    struct testbed *testbed = &survey->testbed;
    unsigned done = ~levels;

    for (int level = 0; level < testbed->exercise->level_count; level++) {
        struct course *course = &survey->levels[level].findings[guarantee].course;
        if (has_bit(done, level) || !has_bit(survey->levels[level].broken, guarantee)) {
            continue;
        }
        shrink_course(testbed, course, guarantee, work);
        if (work == SHRINK_WORK && course->count > RIVALS_FROM) {
            try_rivals(testbed, course, guarantee, options->seed);
        }
        verify_finding(testbed, course, guarantee);
        done |= BIT_OF(level);
        for (int other = 0; other < testbed->exercise->level_count; other++) {
            if (!has_bit(done, other) && carry(survey, course, guarantee, other)) {
                done |= BIT_OF(other);
            }
        }
    }
}

static void set_outcomes(struct survey *survey, unsigned levels, bool is_finished, bool is_complete)
{
    int first_failure = survey_first_failure(survey);

    for (int level = 0; level < survey->testbed.exercise->level_count; level++) {
        bool is_after_failure = !is_complete && first_failure >= 0 && level > first_failure;
        if (survey->levels[level].broken != 0) {
            survey->outcomes[level] = LEVEL_FAILS;
        } else if (!has_bit(levels, level) || is_after_failure) {
            survey->outcomes[level] = LEVEL_NOT_TRIED;
        } else {
            survey->outcomes[level] = is_finished ? LEVEL_PASSES : LEVEL_PASSES_SO_FAR;
        }
    }
}

static void run_with(struct survey *survey, const struct survey_options *options)
{
    struct testbed *testbed = &survey->testbed;
    unsigned levels = options->levels != 0 ? options->levels : all_levels(testbed->exercise);

    check_start(testbed);
    verify_sample(testbed, options->seed);
    costs_measure(testbed, &survey->costs);
    bool is_finished = search_shares(survey, options, levels);

    int findings = count_findings(survey);
    uint64_t work = findings * SHRINK_WORK > SHRINK_WORK_ALL ? SHRINK_WORK_ALL / findings : SHRINK_WORK;
    for (int guarantee = 0; guarantee < GUARANTEES_MAX && !testbed_has_trouble(testbed); guarantee++) {
        shrink_findings(survey, options, levels, guarantee, work);
    }
    set_outcomes(survey, levels, is_finished, options->is_complete);
}

/* A library's copy of a state may differ from the original in a detail, such as the order of a set. So a node
 * that seems inconsistent gets a second survey, without state numbers. */
void survey_run(struct survey *survey, const struct exercise *exercise, const struct solution *solution,
                const struct survey_options *options)
{
    memset(survey, 0, sizeof *survey);
    testbed_open(&survey->testbed, exercise, solution, HOST_NUMBERED);
    run_with(survey, options);
    if (survey->testbed.host.is_inconsistent && survey->testbed.host.has_numbers) {
        survey_close(survey);
        testbed_open(&survey->testbed, exercise, solution, HOST_REPEATING);
        run_with(survey, options);
    }
}

void survey_close(struct survey *survey)
{
    testbed_close(&survey->testbed);
    for (int level = 0; level < LEVELS_MAX; level++) {
        level_result_free(&survey->levels[level]);
    }
    memset(survey, 0, sizeof *survey);
}
