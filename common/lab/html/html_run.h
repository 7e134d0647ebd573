/* One run, converted into the data of the report page. page/run.js reads it. */
#ifndef ORDEM_HTML_RUN_H
#define ORDEM_HTML_RUN_H

#include "common/lab/report/report.h"

struct html_run;

/* Sorts the events by time and finds their causes. The result refers to the report. */
struct html_run *html_run_new(const struct report *report);
void html_run_free(struct html_run *run);

/* The document about the whole run: processes, verdicts, final states, delivery orders and costs. The caller owns
 * it. */
cJSON *html_run_summary(struct html_run *run, const char *name);

/* Appends the block of events with that number, from 0. Returns false if the run has no such block. */
bool html_run_write_block(struct html_run *run, size_t number, struct buffer *out);

#endif
