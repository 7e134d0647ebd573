/* Finds what caused each step of a rule of parts 1 to 4, without knowing its algorithm.
 *
 * A rule acts only when it gets a message, a client's command or a tick, and its node logs the actions right
 * after that input. So the cause of a send or of a delivery is the node's latest input. The cause of a
 * receipt is the send of the same message. */
#ifndef ORDEM_RULE_CAUSES_H
#define ORDEM_RULE_CAUSES_H

#include "lab/judge/history/history.h"

/* Returns the cause of each event. It is HISTORY_NONE where a client's command or a timer begins a chain, and
 * where the logs lack the cause. `order` is the result of history_sort_events. The caller frees the array. */
uint32_t *rule_find_causes(const struct history *history, const uint32_t *order);

static inline bool event_is_sending(const struct event *event)
{
    return event->kind == EVENT_SEND || event->kind == EVENT_RULE_SEND;
}

static inline bool event_is_receipt(const struct event *event)
{
    return event->kind == EVENT_RECEIVE || event->kind == EVENT_RULE_RECEIVE;
}

#endif
