/* States that last, such as "node1 leads" or "the broker is gone". A process logs one line when such a state
 * begins, one when it ends, and nothing in between. The caller needs no memory of its own: it reports what is
 * true now, at every tick if it likes.
 *
 *     if (is_down) {
 *         log_condition_say(log, &outage, LOG_WARNING, "connect", "no sequencer answers");
 *     } else {
 *         log_condition_end(log, &outage, "connect", "the sequencer answers");
 *     } */
#ifndef ORDEM_LOG_CONDITION_H
#define ORDEM_LOG_CONDITION_H

#include "common/log.h"

/* Initialise with zeros. Setting it to zeros again ends it without a line. */
struct log_condition {
    uint64_t sentence; /* a hash of the sentence that is in force, or 0 */
};

/* Puts the sentence in force. Returns false if it was in force already. For an event with further fields. */
bool log_condition_changes(struct log_condition *condition, const char *sentence);

/* As log_say, but logs nothing if the sentence is in force already. */
void log_condition_say(struct log *log, struct log_condition *condition, enum log_level level,
                       const char *event, const char *format, ...) __attribute__((format(printf, 5, 6)));

/* Ends the condition with this sentence, at level info. Logs nothing if no sentence is in force. */
void log_condition_end(struct log *log, struct log_condition *condition, const char *event,
                       const char *format, ...) __attribute__((format(printf, 4, 5)));

/* ---- a peer that this process needs ----
 *
 *     connect     waiting for NAME   it has never answered, and may only be starting: level info
 *     disconnect  LOSS               it has answered before: a warning
 *     connect     NAME answers       ends either of these */

/* Initialise with zeros. */
struct peer_watch {
    struct log_condition absence;
    bool was_reached;
    uint64_t absent_ms; /* counts ticks, so a pause of this process does not count */
};

void peer_watch_hear(struct peer_watch *watch, struct log *log, const char *name);

/* Counts a tick without the peer, and logs its absence after `patience_ms`. `loss` is a sentence that names
 * the peer, and says what no longer works. */
void peer_watch_miss(struct peer_watch *watch, struct log *log, uint64_t passed_ms, uint64_t patience_ms,
                     const char *name, const char *loss);

#endif
