/* Causal order by vector clocks (Birman, Schiper and Stephenson 1991). */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>
#include <string.h>

struct clocks {
    size_t members, me;
    int64_t sent;                          /* commands of this node */
    int64_t delivered[CONFIG_MEMBERS_MAX]; /* commands that were delivered here, by sender */
    struct message **held;                 /* references */
    size_t held_count, held_capacity;
};

static size_t find_member(const struct order *order, struct text name)
{
    return stamp_member(order->options.members, order->options.member_count, name);
}

void order_init(struct order *order, const struct order_options *options)
{
    struct clocks *clocks = memory_new_zeroed(1, sizeof *clocks);

    clocks->members = options->member_count;
    *order = (struct order){.options = *options, .own = clocks};
    clocks->me = find_member(order, options->node_id);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct clocks *clocks = order->own;
    int64_t stamp[CONFIG_MEMBERS_MAX];

    memcpy(stamp, clocks->delivered, sizeof stamp);
    stamp[clocks->me] = ++clocks->sent;
    struct message *stamped = stamp_put(command, stamp, clocks->members);
    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

/* True if the command is its sender's next one, and all its causes were delivered here. */
static bool is_due(const struct order *order, const struct message *message)
{
    const struct clocks *clocks = order->own;
    size_t sender = find_member(order, message->sender_id);
    int64_t stamp[CONFIG_MEMBERS_MAX];
    bool due = stamp_read(message, stamp, clocks->members) == clocks->members;

    for (size_t i = 0; due && i < clocks->members; i++) {
        due = i == sender ? stamp[i] == clocks->delivered[i] + 1 : stamp[i] <= clocks->delivered[i];
    }
    return due;
}

static bool deliver_one(struct order *order, struct actions *out)
{
    struct clocks *clocks = order->own;

    for (size_t i = 0; i < clocks->held_count; i++) {
        struct message *message = clocks->held[i];
        if (is_due(order, message)) {
            clocks->delivered[find_member(order, message->sender_id)]++;
            clocks->held[i] = clocks->held[--clocks->held_count];
            actions_add(out, ACTION_DELIVER, message);
            message_unref(message);
            return true;
        }
    }
    return false;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct clocks *clocks = order->own;

    clocks->held =
        memory_grow(clocks->held, &clocks->held_capacity, clocks->held_count + 1, sizeof(struct message *));
    clocks->held[clocks->held_count++] = message_ref(message);
    while (deliver_one(order, out)) {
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
    struct clocks *clocks = order->own;

    while (clocks->held_count > 0) {
        message_unref(clocks->held[--clocks->held_count]);
    }
    free(clocks->held);
    free(clocks);
}
