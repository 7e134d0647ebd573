/* --lines: reads other programs' lines with PCRE2 patterns. docs/compare.md lists the groups. */
#ifndef ORDEM_LOG_PATTERN_H
#define ORDEM_LOG_PATTERN_H

#include "lab/judge/logs/log_record.h"

/* A list of patterns. A line is read with the first pattern that matches it. */
struct log_patterns;

/* The built-in patterns. They are never freed. */
const struct log_patterns *log_patterns_known(void);

/* A quick test: returns false if no built-in pattern can match the line. */
bool log_patterns_may_know(struct text line);

/* Compiles `text`: a pattern, or "@FILE" for a file with a pattern on each line. Empty lines and lines that
 * begin with # are skipped. Errors: ERROR_CONFIG, which names the place in the pattern; ERROR_FILE. */
int log_patterns_read(struct log_patterns **patterns, const char *text, struct error *error);

/* Returns LOG_LINE_FOREIGN without a match, and LOG_LINE_DAMAGED if PCRE2 fails or a group is invalid. */
enum log_line_kind log_patterns_match(const struct log_patterns *patterns, struct log_line_reader *reader,
                                      struct text line, struct log_record *record);

/* Sets ERROR_CONFIG for `reader->pattern_error`, which occurred at that line of that file. */
int log_patterns_refuse(const struct log_line_reader *reader, const char *file, uint32_t line,
                        struct error *error);

/* Explains why no pattern matches any of `lines`: appends where the longest partial match ends. */
void log_patterns_explain(const struct log_patterns *patterns, struct text lines, struct buffer *out);

/* ---- what the patterns have captured, and the lab cannot use; valid after the last line ---- */

/* Names it on standard error, with what the lab can use. An unknown group that has the same text in each line
 * only serves to match, and is not named. */
void log_patterns_warn(const struct log_patterns *patterns);

/* True if no pattern has the group `node`, and log_patterns_warn names a group. */
bool log_patterns_may_ignore_node(const struct log_patterns *patterns);

/* True if two lines differ in an unknown group that may stand for their missing event or id. */
bool log_patterns_may_confuse(const struct log_patterns *patterns, struct text one, struct text other);

void log_patterns_free(struct log_patterns *patterns);

#endif
