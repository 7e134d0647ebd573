/* The result of `lab run EXERCISE`: one run, or one for each number of nodes. */
#ifndef ORDEM_ENGINE_REAL_RESULT_H
#define ORDEM_ENGINE_REAL_RESULT_H

#include "lab/engine/real/real_cost.h"
#include "lab/engine/real/real_verdicts.h"

#define REAL_COST_ROWS 7

struct judged_run {
    struct real_run run;
    struct real_verdict verdicts[GUARANTEES_MAX];
    struct real_cost cost;
};

struct real_result {
    const struct real_setup *setup;
    struct judged_run runs[NODES_MAX];
    int run_count;
    struct arguments problems; /* sentences in the user's language */
    const char *folder, *page; /* as the user reaches them; the page is NULL if it could not be written */
};

/* Plays the next run, whose `run` the caller has filled in, and judges it. */
void real_result_add_run(struct real_result *result);

/* The first run with the worst verdict on a guarantee. */
const struct judged_run *real_result_worst(const struct real_result *result, int guarantee);

/* The worst outcome of a set of guarantees in one run. At least REAL_HOLDS. */
enum real_outcome judged_run_outcome(const struct judged_run *judged, unsigned guarantees);

/* The first violated verdict of a run; else the first one that the checker objects to; else NULL. */
const struct real_verdict *judged_run_failure(const struct judged_run *judged);

/* "✓", "✗", "?" or "–". */
const char *real_outcome_mark(enum real_outcome outcome);

/* These append texts in the user's language: the heading; a guarantee's title and finding; and an event as a
 * line of a story, which is empty for an event that a story leaves out. */
void real_result_heading(const struct real_result *result, struct buffer *out);
void real_result_verdict(const struct real_result *result, int guarantee, struct buffer *out);
void real_result_event(const struct real_run *run, const struct real_event *event, struct buffer *out);

/* The table of costs has a column for each run. The texts belong to symbols. */
const char *real_result_cost_title(int row);
const char *real_result_cost_cell(const struct judged_run *judged, int row);

/* "12.5 ms" */
const char *real_result_time(int64_t us);

/* The sentence that every result ends with. */
const char *real_result_caveat(void);

void real_result_free(struct real_result *result);

#endif
