/* Judges a set of logs, and prints the judgement: as text, as JSON, or as a log for ShiViz. */
#ifndef ORDEM_REPORT_H
#define ORDEM_REPORT_H

#include "common/json/document.h"
#include "lab/judge/history/log_source.h"
#include "lab/judge/judge.h"
#include "lab/plan/run_options.h"

/* Initialise with zeros, and add the logs to `sources`. */
struct report {
    struct log_sources sources;
    struct history history;
    struct judgement judgement;
    const struct run_options *run; /* the options of the run that wrote the logs; nullptr if unknown */
    const char *short_part;        /* the part of the short Compose group that wrote them, or nullptr */
};

/* Reads the sources into the history, and judges that. Errors: ERROR_FILE. */
static inline int report_judge(struct report *report, struct error *error)
{
    int code = log_sources_read(&report->sources, &report->history, error);

    if (code == 0) {
        judge(&report->history, &report->judgement);
    }
    return code;
}

static inline void report_free(struct report *report)
{
    judgement_free(&report->judgement);
    history_free(&report->history);
    log_sources_free(&report->sources);
}

/* Prints the verdicts, a counterexample for each violation, the keys that differ, and where the orders
 * diverge. */
void report_text(const struct report *report, FILE *out, bool colour);

/* Prints the verdicts, what the replicas did, and the counterexample that explains the most, on one screen.
 * `out` must be a terminal. The screen ends with the lines of `footer`. */
void report_screen(const struct report *report, FILE *out, bool colour, struct text footer);

/* Prints the counterexample of one violated guarantee of `page->report`. */
struct page;
void report_print_counterexample(struct page *page, enum guarantee guarantee);

/* "holds", "violated" or "unknown", for programs. */
const char *outcome_name(enum outcome outcome);

/* The document of --json. The caller owns it. */
cJSON *report_document(const struct report *report);

/* Combines the documents of several runs. `runs` is a non-empty array, and becomes the member "runs" of the
 * result. Each verdict is the worst of all runs; the figures are those of run `worst`. */
cJSON *report_document_of_runs(cJSON *runs, size_t worst);

/* A log for ShiViz: its regular expression, a blank line for the delimiter, then every event with its vector
 * clock. Errors: ERROR_FILE. */
int report_shiviz(const struct report *report, const char *path, struct error *error);

/* ---- subject.c: which part, program and run a report judges ---- */

/* Returns nullptr if the logs name no part, or several. */
const struct part_plan *subject_find_part(const struct history *history);

/* Finds the options of the run that wrote the logs. The run.json beside the logs comes first, so that every
 * command gives a finished run the same marks. Returns false if the options are unknown. */
bool subject_find_run(const struct report *report, struct run_options *run);

/* Appends "parte3, short.c, started at 2027-01-05 13:29:01 UTC". Leaves out the program if the logs do not
 * tell it. Returns false, and appends nothing, if the part is unknown. */
bool subject_describe(const struct report *report, struct buffer *out);

#endif
