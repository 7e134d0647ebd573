/* A hold-back queue: messages that arrived early, indexed by sequence number.
 *
 * The queue covers a window of HOLD_BACK_MAX numbers, starting at the next one to deliver. */
#ifndef ORDEM_HOLD_BACK_H
#define ORDEM_HOLD_BACK_H

#include "common/message.h"

#include <stdbool.h>
#include <stdint.h>

#define HOLD_BACK_MAX 4096

/* HOLD_BACK_MAX. Only a simulation lowers it, so that a few commands overflow the window. */
extern int64_t hold_back_window;

/* Initialise with zeros. */
struct hold_back {
    struct message *places[HOLD_BACK_MAX]; /* indexed by seq modulo HOLD_BACK_MAX; NULL, or a reference */
};

/* Stores a reference to the message. Returns false, and stores nothing, for a duplicate number or one outside
 * the window that starts at `next_seq`. */
bool hold_back_put(struct hold_back *held, struct message *message, int64_t next_seq);

/* Removes the message with that number and passes its reference to the caller; NULL if it has not arrived. */
struct message *hold_back_take(struct hold_back *held, int64_t seq);

/* The lowest number in the queue; `next_seq` if the queue is empty. */
int64_t hold_back_first(const struct hold_back *held, int64_t next_seq);

/* Drops all messages up to `seq`; INT64_MAX empties the queue. */
void hold_back_drop(struct hold_back *held, int64_t seq);

#endif
