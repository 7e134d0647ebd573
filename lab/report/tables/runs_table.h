/* Several runs on one screen: a column for each run, and a row for each guarantee. */
#ifndef ORDEM_RUNS_TABLE_H
#define ORDEM_RUNS_TABLE_H

#include "lab/report/report.h"

/* Initialise with zeros. */
struct runs_table {
    struct run_summary *runs;
    size_t count, capacity;
};

/* Copies what the table shows of the report, which has judged run `number` of `runs`. */
void runs_table_add(struct runs_table *table, const struct report *report, const struct history_runs *runs,
                    size_t number);

/* Prints the table, and below it the keys on which replicas differ and the reasons for a ?. If not all runs
 * fit, it shows the last ones and run `worst`. `out` must be a terminal. */
void runs_table_print(const struct runs_table *table, size_t worst, FILE *out, bool colour);

void runs_table_free(struct runs_table *table);

#endif
