/* Logical time; see lamport.c. */
#ifndef ORDEM_LAMPORT_H
#define ORDEM_LAMPORT_H

#include <stdbool.h>
#include <stdint.h>

#define LAMPORT_JUMP_MAX (INT64_C(1) << 30) /* a client farther ahead is faulty or hostile */
#define LAMPORT_FAR      (INT64_C(1) << 62) /* no clock reaches this time by counting */

/* Initialise with zeros. */
struct lamport {
    int64_t time; /* that of the last event */
};

/* Returns the time for an outgoing message. */
int64_t lamport_send(struct lamport *clock);

/* Advances the clock for an incoming message. Returns false if its time is implausible; the caller then
 * discards it. `*when` (may be NULL) is the time of the receipt, for the log. */
bool lamport_receive(struct lamport *clock, int64_t received, int64_t *when);

/* Like lamport_receive, for a trusted sender. It accepts a large jump, because a new process cannot know how
 * far the others are, but only up to LAMPORT_FAR. */
void lamport_follow(struct lamport *clock, int64_t received, int64_t *when);

#endif
