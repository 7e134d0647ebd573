/* Finds out whether a rule in Python or Java uses what `lab try` does not simulate: a thread, or a real
 * clock.
 *
 * Watching is slow, so the search asks for it only while it replays the run that it shows. While the file of
 * RULE_WATCH_VARIABLE exists, the rule's host appends lines to it:
 *
 *     thread chain.py:12
 *     datetime.now chain.py:7 */
#ifndef ORDEM_RULE_WATCH_H
#define ORDEM_RULE_WATCH_H

#include "common/base/buffer.h"

#define RULE_WATCH_VARIABLE "ORDEM_RULE_WATCH"

/* Sets the variable to a file in this folder. Without the variable, the other functions do nothing. */
void rule_watch_prepare(const char *folder);

/* Takes effect at the rule's next "init". */
void rule_watch_begin(void);

/* Adds a sentence about the first line. Returns false if there is none. */
bool rule_watch_end(struct buffer *sentence);

#endif
