/* The sections that the whole text of a judgement and its single screen share. Each prints `page->report`. */
#ifndef ORDEM_REPORT_PARTS_H
#define ORDEM_REPORT_PARTS_H

#include "lab/report/report_page.h"

/* ---- report_text.c ---- */

/* Prints the part, the program and the time, unless the lab has only just run them. */
void report_print_subject(struct page *page);

/* Prints a headline if the service stopped, clients gave up, or a subscriber missed posts. */
void report_print_outage(struct page *page);

/* Returns the verdict on whether the replicas agree, or nullptr if the logs are not about replicas. */
const struct verdict *report_find_agreement(const struct report *report);

/* Appends that verdict as one sentence: the replicas agree, they differ, or the logs cannot tell. */
void report_describe_answer(const struct report *report, struct buffer *out);

/* Prints that sentence, or the verdict of the run's level. Returns false, and prints nothing, if there is no
 * such verdict. */
bool report_print_answer(struct page *page);

/* Prints the counts, the clients' results and the lab's interventions. */
void report_print_summary(struct page *page, bool is_brief);

/* Prints the first warnings about the logs, and counts the rest. */
void report_print_problems(struct page *page, size_t most);

/* Prints a row for each guarantee, with its finding. */
void report_print_verdicts(struct page *page);

/* The colour of a verdict's sign. */
enum style report_style_of(const struct report *report, enum guarantee guarantee);

/* ---- report_screen.c ---- */

/* The rows of the terminal that one screen may use. */
size_t report_screen_rows(FILE *out);

/* ---- report_tables.c ---- */

/* Appends the two values in the counterexample of convergence: "x is "2" at node1, but x is "1" at node3". */
void report_describe_difference(const struct report *report, struct buffer *out);

/* Prints the keys that differ. Then prints all steps of a short run, or else where the orders diverge. */
void report_print_tables(struct page *page);

/* True if one table can show every step of the replicas. */
bool report_is_short_run(const struct report *report);

/* Prints at most one of these tables, which has the commands of the guarantee's counterexample. Pass
 * GUARANTEE_COUNT if there is none. A brief table has a few rows, even for a short run. */
void report_print_best_table(struct page *page, enum guarantee guarantee, bool is_brief);

#endif
