/* Sentences that another process has sent in English. A list of patterns, which ends with nullptr, names
 * those that it may send. Each conversion of printf in a pattern, such as %s, is a hole: it matches a name or
 * a number. */
#ifndef ORDEM_SENTENCE_H
#define ORDEM_SENTENCE_H

#include "common/base/buffer.h"

#define SENTENCE_HOLES_MAX 6 /* a pattern with more holes matches nothing */

bool sentence_matches(const char *pattern, struct text sentence);

/* As sentence_matches, and also sets the texts of the holes. */
bool sentence_find_holes(const char *pattern, struct text sentence, struct text holes[SENTENCE_HOLES_MAX]);

/* Appends the pattern. `add_hole` appends the text of each hole. */
void sentence_fill(const char *pattern, const struct text holes[SENTENCE_HOLES_MAX],
                   void (*add_hole)(struct buffer *, struct text), struct buffer *out);

/* Appends `wording`, whose holes get the texts that the sentence has in those of the matching `pattern`. */
void sentence_reword(const char *pattern, const char *wording, struct text sentence, struct buffer *out);

/* Appends the sentence in the user's language. If it matches no pattern, it stays as it is, and the result is
 * false. */
bool sentence_translate(const char *const *patterns, struct text sentence, struct buffer *out);

#endif
