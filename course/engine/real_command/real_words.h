/* The words for a result of `lab run EXERCISE`, which the terminal, the page and JSON share. */
#ifndef ORDEM_ENGINE_REAL_WORDS_H
#define ORDEM_ENGINE_REAL_WORDS_H

#include "course/engine/real_command/real_result.h"

/* "✓", "✗", "?" or "–". */
const char *real_words_mark(enum real_outcome outcome);

/* The word of --json: "holds". */
const char *real_words_json_outcome(enum real_outcome outcome);

/* The label of a run: "central.py, 5 nodes, seed 43". The text belongs to a symbol. */
const char *real_words_name_run(const struct real_result *result, const struct real_run *run);

/* These append texts in the user's language: the heading; a guarantee's title and finding; and an event as a
 * line of a story, which is empty for an event that a story leaves out. */
void real_words_heading(const struct real_result *result, struct buffer *out);
void real_words_verdict(const struct real_result *result, int guarantee, struct buffer *out);
void real_words_event(const struct real_run *run, const struct real_event *event, struct buffer *out);

/* "12.5 ms" */
const char *real_words_time(int64_t us);

/* The sentence that every result ends with. */
const char *real_words_caveat(void);

#endif
