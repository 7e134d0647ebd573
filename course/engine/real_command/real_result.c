#include "course/engine/real_command/real_result.h"

#include "common/memory.h"
#include "course/engine/real_command/real_problems.h"

#include <stdlib.h>

void real_result_open(struct real_result *result, const struct real_setup *setup, const char *folder)
{
    int count = real_options_count_runs(setup->options);

    *result =
        (struct real_result){setup, memory_new_zeroed((size_t)count, sizeof *result->runs), .folder = folder};
}

const struct judged_run *real_result_repeats(const struct real_result *result, int program, int size_index)
{
    const struct real_options *options = result->setup->options;
    int first = (program * options->size_count + size_index) * options->repeats;

    return &result->runs[first];
}

void real_result_add_run(struct real_result *result)
{
    struct judged_run *judged = &result->runs[result->run_count++];

    real_run_play(&judged->run);
    if (result->setup->fatal_error->blame == BLAME_NONE && !*result->setup->is_interrupted) {
        real_verdicts_decide(&judged->run, judged->verdicts);
        judged->cost = real_cost_of(&judged->run);
        real_problems_find(result);
    }
}

static const struct judged_run *worst_on(const struct judged_run *runs, int count, int guarantee)
{
    const struct judged_run *worst = runs;

    for (const struct judged_run *judged = runs; judged < runs + count; judged++) {
        if (judged->verdicts[guarantee].outcome > worst->verdicts[guarantee].outcome) {
            worst = judged;
        }
    }
    return worst;
}

const struct judged_run *real_result_worst_run(const struct real_result *result, int guarantee)
{
    return worst_on(result->runs, result->run_count, guarantee);
}

/* Returns a run of the first program whose runs have all left the guarantee untested, or nullptr. */
static const struct judged_run *find_untested(const struct real_result *result, int guarantee)
{
    int each = result->run_count / (result->setup->options->rival_count + 1); /* the runs of one program */

    for (int first = 0; each > 0 && first + each <= result->run_count; first += each) {
        const struct judged_run *worst = worst_on(&result->runs[first], each, guarantee);
        if (worst->verdicts[guarantee].outcome == REAL_NOT_TRIED) {
            return worst;
        }
    }
    return nullptr;
}

const struct judged_run *real_result_deciding_run(const struct real_result *result, int guarantee)
{
    const struct judged_run *worst = real_result_worst_run(result, guarantee);
    const struct judged_run *untested = find_untested(result, guarantee);

    return worst->verdicts[guarantee].outcome == REAL_HOLDS && untested != nullptr ? untested : worst;
}

bool judged_run_has_evidence(const struct judged_run *judged)
{
    for (int i = NO_ERROR + 1; i < judged->run.setup->exercise->guarantee_count; i++) {
        if (judged->verdicts[i].outcome != REAL_NOT_TRIED) {
            return true;
        }
    }
    return false;
}

enum real_outcome judged_run_outcome(const struct judged_run *judged)
{
    enum real_outcome worst = judged_run_has_evidence(judged) ? REAL_HOLDS : REAL_UNKNOWN;

    for (int i = 0; i < judged->run.setup->exercise->guarantee_count; i++) {
        if (judged->verdicts[i].outcome > worst) {
            worst = judged->verdicts[i].outcome;
        }
    }
    return worst;
}

const struct judged_run *judged_runs_worst(const struct judged_run *runs, int count)
{
    const struct judged_run *worst = runs;

    for (const struct judged_run *judged = runs; judged < runs + count; judged++) {
        worst = judged_run_outcome(judged) > judged_run_outcome(worst) ? judged : worst;
    }
    return worst;
}

const struct real_verdict *judged_run_failure(const struct judged_run *judged)
{
    const struct real_verdict *first = nullptr;

    for (int i = 0; i < judged->run.setup->exercise->guarantee_count; i++) {
        const struct real_verdict *verdict = &judged->verdicts[i];
        bool is_better = first == nullptr || verdict->outcome > first->outcome ||
                         (verdict->outcome == first->outcome && verdict->shown_count < first->shown_count);
        if (verdict->shown_count > 0 && is_better) {
            first = verdict;
        }
    }
    return first;
}

void real_result_free(struct real_result *result)
{
    for (int i = 0; i < result->run_count; i++) {
        stage_free(&result->runs[i].run.stage);
    }
    free(result->runs);
    arguments_free(&result->problems);
}
