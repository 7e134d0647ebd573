/* Mutual exclusion with Lamport's queue (1978): each node knows all requests, and the earliest enters. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

enum kind { REQUEST, ACKNOWLEDGEMENT, RELEASE };

/* The fields of a stamp. */
enum { TIME, KIND, FIELDS };

struct queue {
    size_t members, me;
    int64_t time;                           /* Lamport's clock */
    int64_t last_times[CONFIG_MEMBERS_MAX]; /* by member, the time of its last message */
    int64_t requests[CONFIG_MEMBERS_MAX];   /* by member, the time of its request; 0 for none */
    struct message *command;                /* of the client that waits */
};

void order_init(struct order *order, const struct order_options *options)
{
    struct queue *queue = memory_new_zeroed(1, sizeof *queue);

    queue->members = options->member_count;
    queue->me = stamp_member(options->members, options->member_count, options->node_id);
    *order = (struct order){.options = *options, .own = queue};
}

static void broadcast(struct order *order, enum kind kind, struct actions *out)
{
    struct queue *queue = order->own;
    const int64_t stamp[] = {++queue->time, kind};
    struct message *message = stamp_alone(order->options.node_id, stamp, FIELDS);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct queue *queue = order->own;

    if (text_equal(command->key, text_of("leave"))) {
        queue->requests[queue->me] = 0;
        broadcast(order, RELEASE, out);
    } else {
        queue->command = message_ref(command);
        broadcast(order, REQUEST, out);
        queue->requests[queue->me] = queue->time;
    }
}

static void enter_if_first(struct queue *queue, struct actions *out)
{
    int64_t mine = queue->requests[queue->me];

    for (size_t i = 0; i < queue->members; i++) {
        int64_t other = queue->requests[i];
        bool is_earlier = other != 0 && (other < mine || (other == mine && i < queue->me));
        bool may_still_be_earlier = queue->last_times[i] <= mine; /* such a request may be in transit */
        if (i != queue->me && (is_earlier || may_still_be_earlier)) {
            return;
        }
    }
    actions_add(out, ACTION_DELIVER, queue->command);
    message_unref(queue->command);
    queue->command = NULL;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct queue *queue = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[FIELDS];

    if (stamp_read(message, stamp, FIELDS) != FIELDS || sender == queue->me ||
        stamp[TIME] <= queue->last_times[sender]) {
        return; /* its own, or a duplicate */
    }
    queue->last_times[sender] = stamp[TIME];
    queue->time = stamp[TIME] > queue->time ? stamp[TIME] : queue->time;
    if (stamp[KIND] == REQUEST) {
        queue->requests[sender] = stamp[TIME];
        broadcast(order, ACKNOWLEDGEMENT, out);
    } else if (stamp[KIND] == RELEASE) {
        queue->requests[sender] = 0;
    }
    if (queue->command != NULL) {
        enter_if_first(queue, out);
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
    struct queue *queue = order->own;

    message_unref(queue->command);
    free(queue);
}
