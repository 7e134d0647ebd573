/* Sentences that another process has sent in English. A list of patterns, which ends with NULL, names those
 * that it may send. Each %s in a pattern is a hole: it matches a name or a number. */
#ifndef ORDEM_SENTENCE_H
#define ORDEM_SENTENCE_H

#include "common/base/buffer.h"

bool sentence_is_one_of(const char *const *patterns, struct text sentence);

/* Appends the sentence in the user's language. It stays as it is if it matches no pattern. */
void sentence_translate(const char *const *patterns, struct text sentence, struct buffer *out);

#endif
