/* Causal order with sparse vectors: a command lists the last delivered command of each sender, if there is
 * one. */
#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"
#include "order.h"

#include <stdlib.h>

#define STAMP_MAX (1 + 2 * CONFIG_MEMBERS_MAX)

struct held {
    struct message *message;
    struct held *next;
};

struct causal {
    int64_t own_count;                /* commands that this node has sent */
    int64_t last[CONFIG_MEMBERS_MAX]; /* the number of each member's last delivered command */
    struct held *held;
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct causal))};
}

/* The stamp: this command's number, then pairs of a member and a count. */
void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct causal *causal = order->own;
    int64_t stamp[STAMP_MAX];
    size_t length = 0;

    stamp[length++] = ++causal->own_count;
    for (size_t i = 0; i < order->options.member_count; i++) {
        if (causal->last[i] > 0) {
            stamp[length++] = (int64_t)i;
            stamp[length++] = causal->last[i];
        }
    }
    struct message *stamped = stamp_put(command, stamp, length);
    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static bool deliver_if_due(struct order *order, struct message *message, struct actions *out)
{
    struct causal *causal = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[STAMP_MAX];
    size_t length = stamp_read(message, stamp, STAMP_MAX);

    if (stamp[0] != causal->last[sender] + 1) {
        return false;
    }
    for (size_t i = 1; i < length; i += 2) {
        int64_t member = stamp[i], count = stamp[i + 1];
        if (causal->last[member] < count) {
            return false;
        }
    }
    causal->last[sender] = stamp[0];
    actions_add(out, ACTION_DELIVER, message);
    return true;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct causal *causal = order->own;
    struct held *held = memory_new_zeroed(1, sizeof *held);

    *held = (struct held){message_ref(message), causal->held};
    causal->held = held;
    for (struct held **at = &causal->held; *at != NULL;) {
        struct held *candidate = *at;
        if (!deliver_if_due(order, candidate->message, out)) {
            at = &candidate->next;
            continue;
        }
        *at = candidate->next;
        message_unref(candidate->message);
        free(candidate);
        at = &causal->held; /* other commands may have waited for this one */
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    (void)order;
    (void)now_ms;
    (void)out;
}

void order_free(struct order *order)
{
    struct causal *causal = order->own;

    while (causal->held != NULL) {
        struct held *next = causal->held->next;
        message_unref(causal->held->message);
        free(causal->held);
        causal->held = next;
    }
    free(causal);
}
