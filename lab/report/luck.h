/* Luck must not look like a guarantee. This module finds the guarantees that held in a run, although the part
 * does not promise them (plan/parts.c), and the command that breaks them. */
#ifndef ORDEM_LUCK_H
#define ORDEM_LUCK_H

#include "lab/report/report_page.h"

/* Returns "not promised" in the user's language if the guarantee held by luck, and otherwise NULL. The logs
 * must name exactly one part. */
const char *luck_remark(const struct report *report, enum guarantee guarantee);

/* Appends a sentence that names these guarantees, and a command that breaks all of them. Returns false, and
 * appends nothing, if there are none. With `hides_paths`, the command has no path of this machine. */
bool luck_explain(const struct report *report, bool hides_paths, struct buffer *sentence,
                  struct buffer *command);

/* Prints `gap`, that sentence and that command, if there are any. */
void luck_print(const struct page *page, const struct report *report, const char *gap);

/* Prints only the command, for a full screen. */
void luck_print_briefly(const struct page *page, const struct report *report);

#endif
