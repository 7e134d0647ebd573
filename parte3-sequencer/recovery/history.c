/* The last numbered commands that the broker has confirmed or holds in its history queue. The sequencer uses
 * them to restore its counter, to replay commands, and to detect that another sequencer has run. No I/O. */
#include "history.h"

unsigned history_length = SEQUENCER_HISTORY_MAX;

void history_add(struct history *history, struct message *message, bool safe)
{
    size_t at = (size_t)(message->seq % history_length);
    struct message **place = &history->last[at];

    if (*place == NULL || (*place)->seq < message->seq) {
        message_unref(*place);
        *place = message_ref(message);
        history->safe[at] = safe;
    } else if ((*place)->seq == message->seq) {
        history->safe[at] = history->safe[at] || safe;
    }
    if (message->seq > history->last_seq) {
        history->last_seq = message->seq;
    }
}

struct message *history_find(const struct history *history, int64_t seq)
{
    struct message *message = history->last[seq % history_length];

    return message != NULL && message->seq == seq ? message : NULL;
}

int64_t history_next(const struct history *history, int64_t seq)
{
    int64_t next = INT64_MAX;

    for (size_t i = 0; i < history_length; i++) {
        const struct message *message = history->last[i];
        if (message != NULL && message->seq > seq && message->seq < next) {
            next = message->seq;
        }
    }
    return next;
}

bool history_is_safe(const struct history *history, int64_t seq)
{
    return history_find(history, seq) != NULL && history->safe[seq % history_length];
}

void history_restore(const struct history *history, struct sequencer *sequencer)
{
    sequencer_free(sequencer);
    sequencer_init(sequencer);
    for (size_t i = 0; i < history_length; i++) {
        if (history->last[i] != NULL) {
            sequencer_remember(sequencer, history->last[i]);
        }
    }
}

void history_free(struct history *history)
{
    for (size_t i = 0; i < history_length; i++) {
        message_unref(history->last[i]);
    }
}
