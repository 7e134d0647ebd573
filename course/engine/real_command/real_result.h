/* The result of `lab run EXERCISE`: a run for each program, number of nodes and repetition. */
#ifndef ORDEM_ENGINE_REAL_RESULT_H
#define ORDEM_ENGINE_REAL_RESULT_H

#include "course/engine/real/real_verdicts.h"
#include "course/engine/real_command/real_cost.h"

struct judged_run {
    struct real_run run;
    struct real_verdict verdicts[GUARANTEES_MAX];
    struct real_cost cost;
};

struct real_result {
    const struct real_setup *setup; /* of the first program */
    struct judged_run *runs;        /* by program, then by the number of nodes; owned */
    int run_count;
    struct arguments problems; /* sentences in the user's language */

    /* As the user reaches them. A file is nullptr if it could not be written. */
    const char *folder, *page, *table;
};

/* Makes room for all runs that the options ask for. */
void real_result_open(struct real_result *result, const struct real_setup *setup, const char *folder);

/* The repetitions of a program with the number of nodes that has this index in the options. */
const struct judged_run *real_result_repeats(const struct real_result *result, int program, int size_index);

/* Plays the next run, whose `run` the caller has filled in, and judges it. */
void real_result_add_run(struct real_result *result);

/* The first run with the worst verdict on a guarantee. */
const struct judged_run *real_result_worst_run(const struct real_result *result, int guarantee);

/* The run whose verdict on a guarantee stands for the whole result. That is the worst one, but with --versus
 * a guarantee holds only if the runs of each program have tested it. */
const struct judged_run *real_result_deciding_run(const struct real_result *result, int guarantee);

/* True if the run has a verdict on a guarantee of the exercise itself, besides no-error. */
bool judged_run_has_evidence(const struct judged_run *judged);

/* The worst outcome of a run. It is REAL_UNKNOWN at best if the run has no evidence. */
enum real_outcome judged_run_outcome(const struct judged_run *judged);

/* The first of `count` runs with the worst outcome. */
const struct judged_run *judged_runs_worst(const struct judged_run *runs, int count);

/* Of the verdicts that have a run to show, the worst one that ends earliest. nullptr if there is none. */
const struct real_verdict *judged_run_failure(const struct judged_run *judged);

void real_result_free(struct real_result *result);

#endif
