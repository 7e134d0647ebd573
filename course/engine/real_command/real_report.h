/* Shows the result of real runs: as text, as JSON, and as a page. */
#ifndef ORDEM_ENGINE_REAL_REPORT_H
#define ORDEM_ENGINE_REAL_REPORT_H

#include "course/engine/real_command/real_result.h"

/* Each appends a whole document. */
void real_report_text(const struct real_result *result, struct buffer *out);
void real_report_json(const struct real_result *result, struct buffer *out);
void real_report_page(const struct real_result *result, struct buffer *out);

#endif
