/* The verdict of `lab run --level`. Only the guarantees that the level demands decide it. */
#ifndef ORDEM_LEVEL_VERDICT_H
#define ORDEM_LEVEL_VERDICT_H

#include "lab/report/report_page.h"

/* Returns the level of the run that the lab has just made, or nullptr. */
const struct run_level *level_of(const struct report *report);

/* True if the guarantee applies to the logs, and the run's level, if it has one, demands it. */
bool level_demands(const struct report *report, enum guarantee guarantee);

/* For a run with a level. Returns its outcome, and appends its reason unless `reason` is nullptr. */
enum outcome level_judge(const struct report *report, struct buffer *reason);

/* Prints that outcome and its reason as a headline. */
void level_print_verdict(const struct page *page);

/* Prints the signs of the guarantees that the level does not demand. Without a level, there are none. */
void level_print_others(const struct page *page);

#endif
