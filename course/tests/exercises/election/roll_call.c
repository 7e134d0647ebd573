/* A node that misses the leader calls the roll, waits for the answers, and announces the highest node. */
#include "order.h"

#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

#define ANSWER_MS 200

enum kind { CALL, HERE, CHOSEN };

/* The fields of a stamp. MEMBER is the caller in HERE, and the new leader in CHOSEN. */
enum { KIND, MEMBER, FIELDS };

struct roll {
    uint64_t now_ms, since_ms;
    bool is_calling;
    int64_t highest; /* of the nodes that have answered */
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct roll))};
}

static void send_message(struct order *order, enum kind kind, int64_t member, struct actions *out)
{
    const int64_t stamp[] = {kind, member};
    struct message *message = stamp_alone(order->options.node_id, stamp, FIELDS);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct roll *roll = order->own;

    (void)command;
    roll->is_calling = true;
    roll->since_ms = roll->now_ms;
    roll->highest = 0;
    send_message(order, CALL, 0, out);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct roll *roll = order->own;
    int64_t sender =
        (int64_t)stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[FIELDS] = {[KIND] = -1};

    stamp_read(message, stamp, FIELDS);
    if (stamp[KIND] == CALL) {
        send_message(order, HERE, sender, out);
    } else if (stamp[KIND] == HERE && sender > roll->highest) {
        roll->highest = sender;
    } else if (stamp[KIND] == CHOSEN) {
        struct message *leader = stamp_alone(order->options.members[stamp[MEMBER]], NULL, 0);
        actions_add(out, ACTION_DELIVER, leader);
        message_unref(leader);
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    struct roll *roll = order->own;

    roll->now_ms = now_ms;
    if (roll->is_calling && now_ms - roll->since_ms >= ANSWER_MS) {
        roll->is_calling = false;
        send_message(order, CHOSEN, roll->highest, out);
    }
}

void order_free(struct order *order)
{
    free(order->own);
}
