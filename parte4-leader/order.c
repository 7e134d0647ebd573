/* The question: is a sequencer needed if one node accepts all writes?
 *
 * The rule: the leader gives each update the next number, writes it to disk, and sends it to its followers.
 * They deliver by number ("primary-backup": Budhiraja, Marzullo, Schneider and Toueg 1993). A leader that
 * starts begins a new epoch. A node that sees a higher epoch stops leading or following in the lower one.
 *
 * It guarantees: total order with one crossing of the broker. A crash loses no acknowledged update.
 *
 * It does not guarantee: writes while the leader is down (Paxos elects a new one), or that a follower's read
 * returns the newest value.
 *
 * To break it: in order_submit, leave the line with ACTION_RECORD out. A leader that is killed alone recovers
 * from its followers. If all nodes are killed, acknowledged updates are lost and their numbers are reused:
 * `make parte4 && build/lab run parte4 --kill leader@1s --kill node2@1s --kill node3@1s --restart-after
 * 500ms` finds it. */
#include "order.h"

#include "common/invariant.h"

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .next_seq = 1};
}

void order_lead(struct order *order, int64_t epoch)
{
    order->leading = true;
    order->epoch = order->known_epoch = epoch;
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    if (!order->leading) {
        actions_add(out, ACTION_REFUSE, command);
        return;
    }
    struct message *update = message_number(command, order->next_seq++, order->epoch);
    actions_add(out, ACTION_RECORD, update);
    actions_add(out, ACTION_SEND, update);
    actions_add(out, ACTION_DELIVER, update);
    message_unref(update);
}

void order_hear(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    if (epoch > order->known_epoch) {
        order->known_epoch = epoch;
        order->known_seq = 0;
        hold_back_drop(&order->held, INT64_MAX);
        if (order->leading) {
            order->leading = false;
            actions_add(out, ACTION_STEP_DOWN, NULL);
        }
        actions_add(out, ACTION_RECOVER, NULL);
    }
    if (epoch == order->known_epoch && seq > order->known_seq) {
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
    order_hear(order, message->epoch, message->seq, out);
    if (order->leading || message->epoch < order->known_epoch) {
        actions_add(out, ACTION_DISCARD, message); /* this node does not follow its sender */
        return;
    }
    /* In a new epoch, no update is next until this node has installed a state of that epoch. */
    bool is_next = message->seq == order->next_seq && message->epoch == order->epoch;

    if (is_next) {
        actions_add(out, ACTION_DELIVER, message);
        order->next_seq++;
        deliver_what_is_due(order, out);
    } else if (hold_back_put(&order->held, message, order->next_seq)) {
        INVARIANT(message->seq > order->next_seq || message->epoch > order->epoch);
        actions_add(out, ACTION_HOLD, message); /* it is early, and waits */
    } else {
        actions_add(out, ACTION_DISCARD, message); /* a repeat, or too early */
    }
}

bool order_install(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    bool is_old = epoch < order->known_epoch || (epoch == order->epoch && seq < order->next_seq);

    if (order->leading || is_old) {
        return false;
    }
    if (epoch > order->known_epoch) {
        hold_back_drop(&order->held, INT64_MAX); /* the held updates are from an older epoch */
        order->known_seq = seq;
    } else if (seq < order->next_seq && order->known_seq - seq > HOLD_BACK_MAX) {
        hold_back_drop(&order->held, INT64_MAX); /* the state goes back, and leaves them too far ahead */
    } else {
        hold_back_drop(&order->held, seq);
    }
    order->epoch = order->known_epoch = epoch;
    order->next_seq = seq + 1;
    deliver_what_is_due(order, out);
    return true;
}

/* A node cannot tell a lost command from a late one. So it waits longer than the network's longest delay. */
void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    bool complete = order->epoch == order->known_epoch && order->known_seq < order->next_seq;

    if (order->leading || complete || order->next_seq != order->stuck_seq) {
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
