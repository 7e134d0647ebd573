/* The question: how can all replicas apply the same commands in the same order?
 *
 * The rule: one sequencer (sequencer.c) gives each command the next number. Every node delivers by number and
 * holds back commands that arrive early ("atomic broadcast with a fixed sequencer": Hadzilacos and Toueg
 * 1994; Défago, Schiper and Urbán 2004).
 *
 * It guarantees: total order. With a reliable broker, replicas therefore converge.
 *
 * It does not guarantee: progress while the sequencer is down, or that a local read returns the newest value.
 *
 * To break it: in order_receive, write `bool is_next = true;`. Nodes then deliver commands on arrival, and
 * disagree if the lab swaps two: `make parte3 && build/lab run parte3 --reorder 0.3 --keys 1 --reads 0`. To
 * undo the edit: `git restore parte3-sequencer/order.c`. */
#include "order.h"

#include "common/invariant.h"

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .next_seq = 1};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    (void)order;
    actions_add(out, ACTION_SEND, command);
}

void order_hear(struct order *order, int64_t seq)
{
    if (seq > order->known_seq) {
        order->known_seq = seq;
    }
}

static void deliver_what_is_due(struct order *order, struct actions *out)
{
    struct message *due;

    while ((due = hold_back_take(&order->held, order->next_seq)) != NULL) {
        INVARIANT(due->seq == order->next_seq); /* total order: number n is the n-th command everywhere */
        actions_add(out, ACTION_DELIVER, due);
        message_unref(due);
        order->next_seq++;
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    order_hear(order, message->seq);
    bool is_next = message->seq == order->next_seq;

    if (is_next) {
        actions_add(out, ACTION_DELIVER, message);
        order->next_seq++;
        deliver_what_is_due(order, out);
    } else if (hold_back_put(&order->held, message, order->next_seq)) {
        INVARIANT(message->seq > order->next_seq);
        actions_add(out, ACTION_HOLD, message); /* it is early, and waits */
    } else {
        actions_add(out, ACTION_DISCARD, message); /* a repeat, or too early */
    }
}

bool order_install(struct order *order, int64_t seq, struct actions *out)
{
    if (seq < order->next_seq) {
        return false;
    }
    hold_back_drop(&order->held, seq);
    order->next_seq = seq + 1;
    deliver_what_is_due(order, out);
    return true;
}

void order_give_up(struct order *order, struct actions *out)
{
    int64_t missing_seq = order->next_seq;

    order->next_seq = hold_back_first(&order->held, order->next_seq);
    INVARIANT(order->next_seq >= missing_seq); /* a node never goes back, so it delivers no number twice */
    order->known_seq = order->next_seq - 1;
    deliver_what_is_due(order, out);
}

/* A node cannot tell a lost command from a late one. So it waits longer than the network's longest delay. */
void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    bool complete = order->known_seq < order->next_seq;

    if (complete || order->next_seq != order->stuck_seq) {
        order->stuck_seq = order->next_seq;
        order->stuck_since_ms = now_ms;
    } else if (now_ms - order->stuck_since_ms >= order->delay_ms + ORDER_PATIENCE_MS) {
        order->stuck_since_ms = now_ms;
        actions_add(out, ACTION_RECOVER, NULL);
    }
}

void order_free(struct order *order)
{
    hold_back_drop(&order->held, INT64_MAX);
}
