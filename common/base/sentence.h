/* Sentences that another process has sent in English. A list of patterns, which ends with NULL, names those
 * that it may send. Each %s in a pattern is a hole: it matches a name or a number. */
#ifndef ORDEM_SENTENCE_H
#define ORDEM_SENTENCE_H

#include "common/base/buffer.h"

bool sentence_matches(const char *pattern, struct text sentence);

/* Appends `wording`, whose holes get the texts that the sentence has in those of the matching `pattern`. */
void sentence_reword(const char *pattern, const char *wording, struct text sentence, struct buffer *out);

/* Appends the sentence in the user's language. It stays as it is if it matches no pattern. */
void sentence_translate(const char *const *patterns, struct text sentence, struct buffer *out);

#endif
