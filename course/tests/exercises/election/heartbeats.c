/* Each node sends heartbeats, and follows the highest node whose heartbeats arrive. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

#define SILENCE_MS 200

struct detector {
    uint64_t now_ms;
    uint64_t heartbeat_ms[CONFIG_MEMBERS_MAX]; /* the arrival of each member's last heartbeat; 0 for none */
    size_t leader;                             /* the number of members while no leader is known */
};

void order_init(struct order *order, const struct order_options *options)
{
    struct detector *detector = memory_new_zeroed(1, sizeof *detector);

    detector->leader = options->member_count;
    *order = (struct order){.options = *options, .own = detector};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    (void)order;
    (void)command;
    (void)out;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct detector *detector = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);

    (void)out;
    detector->heartbeat_ms[sender] = detector->now_ms;
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    struct detector *detector = order->own;
    struct message *heartbeat = stamp_alone(order->options.node_id, NULL, 0);
    size_t highest = order->options.member_count;

    detector->now_ms = now_ms;
    actions_add(out, ACTION_SEND, heartbeat);
    message_unref(heartbeat);
    for (size_t i = 0; i < order->options.member_count; i++) {
        if (detector->heartbeat_ms[i] != 0 && now_ms - detector->heartbeat_ms[i] <= SILENCE_MS) {
            highest = i;
        }
    }
    if (highest != detector->leader && highest < order->options.member_count) {
        struct message *leader = stamp_alone(order->options.members[highest], NULL, 0);
        actions_add(out, ACTION_DELIVER, leader);
        message_unref(leader);
    }
    detector->leader = highest;
}

void order_free(struct order *order)
{
    free(order->own);
}
