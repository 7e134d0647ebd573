/* Finds out what a report judges: which part, which of its programs, and which run. */
#ifndef ORDEM_SUBJECT_H
#define ORDEM_SUBJECT_H

#include "lab/report/report.h"

/* Returns NULL if the logs name no part, or several. */
const struct part_plan *subject_find_part(const struct history *history);

/* Finds the options of the run that wrote the logs. The run.json beside the logs comes first, so that every
 * command gives a finished run the same marks. Returns false if the options are unknown. */
bool subject_find_run(const struct report *report, struct run_options *run);

/* Appends "parte3, short.c, started at 2027-01-05 13:29:01 UTC". Leaves out the program if the logs do not
 * tell it. Returns false, and appends nothing, if the part is unknown. */
bool subject_describe(const struct report *report, struct buffer *out);

#endif
