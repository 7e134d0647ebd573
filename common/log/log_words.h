/* The sentences of a log in the user's language.
 *
 * A log has only English sentences, with names and numbers filled in. `lab play` even reads them from the
 * files of other processes. So this module finds the catalogue's format from which a sentence was made, and
 * fills the same names into its translation:
 *
 *     "follows node1"  matches  "follows %s",  which becomes  "segue %s",  and so  "segue node1"
 *
 * tools/words collects the formats of log_say and its relatives. Mark other sentences with N_(). Write %llu
 * instead of PRIu64: the catalogue keeps formats with such macros in another table. */
#ifndef ORDEM_LOG_WORDS_H
#define ORDEM_LOG_WORDS_H

#include "common/base/buffer.h"

/* Appends the sentence. A part that the catalogue lacks, such as a reply of RabbitMQ, stays in English. */
void log_words_add(struct buffer *out, struct text sentence);

#endif
