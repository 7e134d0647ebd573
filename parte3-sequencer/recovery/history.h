/* The part of the total order that the broker is known to have; see history.c. */
#ifndef ORDEM_SEQUENCER_HISTORY_H
#define ORDEM_SEQUENCER_HISTORY_H

#include "../sequencer.h"

#define SEQUENCER_HISTORY_MAX 4096 /* length of the broker's history queue */

/* SEQUENCER_HISTORY_MAX. Only a simulation lowers it, so that a few commands overflow the history. */
extern unsigned history_length;

/* Initialise with zeros. */
struct history {
    int64_t last_seq;                            /* the highest number that the broker has */
    struct message *last[SEQUENCER_HISTORY_MAX]; /* a ring indexed by seq; holds references */
    bool safe[SEQUENCER_HISTORY_MAX];            /* the broker confirmed the command, so all queues have it */
};

/* Records a numbered command and takes a reference. `safe`: the broker confirmed it. */
void history_add(struct history *history, struct message *message, bool safe);

/* Returns the command with that number, or NULL. The caller gets no reference. */
struct message *history_find(const struct history *history, int64_t seq);

/* Returns the lowest number above `seq` that the history has, or INT64_MAX. */
int64_t history_next(const struct history *history, int64_t seq);

/* True if the history has that command, and the broker has confirmed it. */
bool history_is_safe(const struct history *history, int64_t seq);

/* Resets `sequencer` to the commands that the broker has. */
void history_restore(const struct history *history, struct sequencer *sequencer);

void history_free(struct history *history);

#endif
