/* Total order with Lamport's clocks (1978): a command is delivered when a later message of every node has
 * arrived. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

struct waiting {
    int64_t time;
    size_t sender;
    struct message *message; /* a reference */
    struct waiting *next;
};

struct clocks {
    size_t members;
    int64_t time;
    int64_t heard[CONFIG_MEMBERS_MAX]; /* the latest time of each member's messages */
    struct waiting *queue;             /* by time, and then by sender */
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
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct clocks *clocks = order->own;
    int64_t time = ++clocks->time;
    struct message *stamped = stamp_put(command, &time, 1);

    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static void acknowledge(struct order *order, struct actions *out)
{
    struct clocks *clocks = order->own;
    int64_t time = ++clocks->time;
    struct message *acknowledgement = stamp_alone(order->options.node_id, &time, 1);

    actions_add(out, ACTION_SEND, acknowledgement);
    message_unref(acknowledgement);
}

static void put_in_order(struct clocks *clocks, struct message *message, int64_t time, size_t sender)
{
    struct waiting **at = &clocks->queue;
    struct waiting *waiting = memory_new_zeroed(1, sizeof *waiting);

    while (*at != NULL && ((*at)->time < time || ((*at)->time == time && (*at)->sender < sender))) {
        at = &(*at)->next;
    }
    *waiting = (struct waiting){time, sender, message_ref(message), *at};
    *at = waiting;
}

/* True if no earlier command can still arrive. */
static bool is_due(const struct clocks *clocks, const struct waiting *first)
{
    bool due = true;

    for (size_t i = 0; i < clocks->members; i++) {
        due = due && (clocks->heard[i] > first->time || i == first->sender);
    }
    return due;
}

static void deliver_due_commands(struct clocks *clocks, struct actions *out)
{
    while (clocks->queue != NULL && is_due(clocks, clocks->queue)) {
        struct waiting *first = clocks->queue;
        clocks->queue = first->next;
        actions_add(out, ACTION_DELIVER, first->message);
        message_unref(first->message);
        free(first);
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct clocks *clocks = order->own;
    size_t sender = find_member(order, message->sender_id);
    int64_t time;

    if (stamp_read(message, &time, 1) != 1 || sender == clocks->members || time <= clocks->heard[sender]) {
        return; /* from an unknown sender, or a duplicate */
    }
    clocks->heard[sender] = time;
    clocks->time = time > clocks->time ? time : clocks->time;
    if (message->command_type != COMMAND_RULE) {
        put_in_order(clocks, message, time, sender);
        acknowledge(order, out);
    }
    deliver_due_commands(clocks, out);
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

    while (clocks->queue != NULL) {
        struct waiting *first = clocks->queue;
        clocks->queue = first->next;
        message_unref(first->message);
        free(first);
    }
    free(clocks);
}
