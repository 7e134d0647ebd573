/* --lines: reads the lines of other programs with PCRE2 patterns. docs/judging.md lists the named groups. */
#ifndef ORDEM_LOG_PATTERN_H
#define ORDEM_LOG_PATTERN_H

#include "common/lab/history/log_record.h"

/* A list of patterns. The first that matches applies. */
struct log_patterns;

/* The built-in patterns. They are never freed. */
const struct log_patterns *log_patterns_known(void);

/* `text` is a pattern, or "@FILE" with one on each line that is neither empty nor begins with #. Errors: ERROR_CONFIG,
 * with the place in the pattern; ERROR_FILE. */
int log_patterns_read(struct log_patterns **patterns, const char *text, struct error *error);

/* Returns LOG_LINE_FOREIGN if no pattern matches, and LOG_LINE_DAMAGED if PCRE2 fails or a group is invalid. */
enum log_line_kind log_patterns_match(const struct log_patterns *patterns, struct log_line_reader *reader,
                                      struct text line, struct log_record *record);

/* Sets ERROR_CONFIG for `reader->pattern_error`, which occurred at that line of that file. */
int log_patterns_refuse(const struct log_line_reader *reader, const char *file, uint32_t line,
                        struct error *error);

/* For `lines` that no pattern matches: appends where the line that comes closest stops matching. */
void log_patterns_explain(const struct log_patterns *patterns, struct text lines, struct buffer *out);

void log_patterns_free(struct log_patterns *patterns);

#endif
