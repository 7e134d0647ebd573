/* Tells `lab run --level takeover` whether the machine has kept that level's assumption about time. It logs
 * the event `late` for a message or a timer that breaks it. Without SHORT_PUNCTUAL_VARIABLE it does nothing.
 */
#ifndef ORDEM_PUNCTUALITY_H
#define ORDEM_PUNCTUALITY_H

#include "common/log/event.h"

/* Begins to watch the timers of the default loop. */
void punctuality_watch(struct log *log);

/* Call it when the program gets a message. `sent_ms` is the sender's clock_monotonic_ms. */
void punctuality_note_arrival(uint64_t sent_ms);

#endif
