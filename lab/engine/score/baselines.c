#include "lab/engine/score/baselines.h"

#include "common/memory.h"
#include "lab/engine/program/lazy_programs.h"
#include "lab/engine/system/system.h"

#include <stdio.h>
#include <stdlib.h>

/* Takes over the fatal error of a baseline. */
static void blame_baseline(const struct baseline *baseline, const struct fatal_error *own,
                           struct fatal_error *fatal_error)
{
    enum blame blame = own->blame == BLAME_STUDENT ? BLAME_EXERCISE : own->blame;

    error_set(fatal_error_blame(fatal_error, blame), ERROR_PROCESS,
              "the baseline %.60s has no result: %.250s", baseline->name, own->error.words);
    fatal_error_quote(fatal_error, buffer_text(&own->details));
}

static void sample_baseline(struct baseline *baseline, struct testbed *testbed)
{
    const struct exercise *exercise = testbed->exercise;

    for (int level = 0; level < exercise->level_count; level++) {
        if (!exercise->levels[level].is_challenge) {
            baseline->samples[level] = sample_level(testbed, level);
        }
    }
}

/* A baseline with a syntax error would fail in every run, and so would have no effect. */
static void check_errors(const struct baseline *baseline, struct fatal_error *fatal_error)
{
    const struct sample *first = &baseline->samples[0];

    if (first->runs > 0 && first->broken[PACE_WITHOUT_TIMERS][NO_ERROR] == first->runs / PACES) {
        error_set(fatal_error_blame(fatal_error, BLAME_EXERCISE), ERROR_PROCESS,
                  "each test run ends with an error, which lab try shows");
    }
}

/* `path` is NULL for the lazy program with the baseline's index. */
static bool add_baseline(struct baselines *baselines, const struct exercise *exercise, const char *path,
                         struct fatal_error *fatal_error)
{
    size_t index = baselines->count++;
    struct baseline *baseline = &baselines->items[index];
    struct testbed *testbed = memory_new_zeroed(1, sizeof *testbed);
    struct solution solution;
    bool is_built;

    if (path == NULL) {
        snprintf(baseline->name, sizeof baseline->name, "%s", lazy_program_description(index));
        is_built = lazy_program_build(&solution, exercise, index, &testbed->fatal_error);
    } else {
        struct text name = text_cut(text_of(path_name(path)), sizeof baseline->name - 1);
        text_copy(baseline->name, sizeof baseline->name, name);
        is_built = solution_build(&solution, &(struct solution_options){exercise->home, LIST_OF(path)},
                                  &testbed->fatal_error);
    }
    if (is_built) {
        testbed_open(testbed, exercise, &solution, HOST_NUMBERED);
        sample_baseline(baseline, testbed);
    }
    if (path != NULL) {
        check_errors(baseline, &testbed->fatal_error);
    }
    bool has_result = !testbed_has_fatal_error(testbed);
    if (!has_result) {
        blame_baseline(baseline, &testbed->fatal_error, fatal_error);
    }
    testbed_close(testbed);
    free(testbed);
    solution_free(&solution);
    return has_result;
}

static bool add_own_baselines(struct baselines *baselines, const struct exercise *exercise,
                              struct fatal_error *fatal_error)
{
    const char *folder = PATH_OF("%s/" BASELINES_FOLDER, exercise->folder);
    struct arguments names = {0};
    bool has_result = true;

    system_list(folder, &names);
    for (size_t i = 0; has_result && i < names.count; i++) {
        if (language_of(names.items[i]) != LANGUAGE_PYTHON) {
            continue;
        }
        if (baselines->count == BASELINES_MAX) {
            error_set(fatal_error_blame(fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
                      "%.200s has more than %d baselines", folder, BASELINES_MAX - LAZY_PROGRAM_COUNT);
            has_result = false;
        } else {
            has_result =
                add_baseline(baselines, exercise, PATH_OF("%s/%s", folder, names.items[i]), fatal_error);
        }
    }
    arguments_free(&names);
    return has_result;
}

bool baselines_measure(struct baselines *baselines, const struct exercise *exercise,
                       struct fatal_error *fatal_error)
{
    if (baselines->are_measured) {
        return true;
    }
    baselines->count = 0;
    while (baselines->count < LAZY_PROGRAM_COUNT) {
        if (!add_baseline(baselines, exercise, NULL, fatal_error)) {
            return false;
        }
    }
    baselines->are_measured = add_own_baselines(baselines, exercise, fatal_error);
    return baselines->are_measured;
}

bool baseline_passes(const struct baseline *baseline)
{
    for (int level = 0; level < LEVELS_MAX; level++) {
        if (baseline->samples[level].failing_runs > 0) {
            return false;
        }
    }
    return true;
}
