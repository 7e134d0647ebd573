/* The log of a simulated run as sentences, and as a scene for `lab live`. */
#ifndef ORDEM_LOG_TRACE_H
#define ORDEM_LOG_TRACE_H

#include "lab/report/report_page.h"
#include "lab/try/order_search/try.h"

/* Prints one log line as a sentence. Events without a sentence print nothing. */
void log_trace_print_line(struct text line, FILE *out);

/* Prints at most `most` lines that explain the verdict, or the last lines of the run if `verdict` is nullptr.
 */
void log_trace_print(struct text log, const struct history *history, const struct verdict *verdict,
                     size_t most, const struct page *page);

#define TRACE_RULES_FOLDER "rules" /* beside a scene: the edited rules that it plays */

/* Appends a scene that repeats the run. Returns false if `lab live` cannot repeat its faults or compile its
 * rule. With `has_rules`, the scene names TRACE_RULES_FOLDER. */
bool log_trace_add_scene(const struct try_task *task, enum guarantee broken, struct text log, bool has_rules,
                         struct buffer *scene);

#endif
