/* Luck must not look like a guarantee, and a part's known weakness not like a bug. This module marks the
 * verdicts on what the part does not promise (plan/parts.c), and finds the command that breaks those that
 * held. What a user's own rule promises is unknown, so its verdicts get no mark. */
#ifndef ORDEM_LUCK_H
#define ORDEM_LUCK_H

#include "lab/report/report_page.h"

/* Returns "not promised" in the user's language if the guarantee held by luck, and otherwise nullptr. The
 * logs must name exactly one part. */
const char *luck_remark(const struct report *report, enum guarantee guarantee);

/* The same, or "expected" for a violation of such a guarantee. */
const char *luck_mark(const struct report *report, enum guarantee guarantee);

/* True if the part would promise the guarantee with --wait. */
bool luck_needs_wait(const struct report *report, enum guarantee guarantee);

/* Prints a line that says why this violation is expected, if it is. */
void luck_print_expected(const struct page *page, const struct report *report, enum guarantee guarantee);

/* Appends a sentence that names the lucky guarantees, and a command that breaks all of them. Returns false,
 * and appends nothing, if there are none. With `hides_paths`, the command has no path of this machine. */
bool luck_explain(const struct report *report, bool hides_paths, struct buffer *sentence,
                  struct buffer *command);

/* Prints `gap`, that sentence and that command, if there are any. Prints nothing in a Compose project. */
void luck_print(const struct page *page, const struct report *report, const char *gap);

/* Prints how to test a short program, or a user's rule, beyond this one run. luck_print includes this. */
void luck_print_search(const struct page *page, const struct report *report);

/* Prints only the command, for a full screen. */
void luck_print_briefly(const struct page *page, const struct report *report);

#endif
