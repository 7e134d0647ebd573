/* Total order in rounds: in each round, every node sends a command or an empty message. All deliver the
 * round's commands in the order of the members. */
#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"
#include "order.h"

#include <stdlib.h>

#define ROUNDS_MAX 256

struct rounds {
    int64_t sent;      /* the last round in which this node has sent */
    int64_t delivered; /* the last round whose commands it has delivered */
    bool has_arrived[ROUNDS_MAX][CONFIG_MEMBERS_MAX];
    struct message *commands[ROUNDS_MAX][CONFIG_MEMBERS_MAX]; /* references */
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct rounds))};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct rounds *rounds = order->own;
    rounds->sent++;
    struct message *stamped = stamp_put(command, &rounds->sent, 1);

    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static void deliver_rounds(struct order *order, struct actions *out)
{
    struct rounds *rounds = order->own;

    for (;;) {
        int64_t round = rounds->delivered + 1;
        for (size_t i = 0; i < order->options.member_count; i++) {
            if (!rounds->has_arrived[round][i]) {
                return;
            }
        }
        for (size_t i = 0; i < order->options.member_count; i++) {
            if (rounds->commands[round][i] != NULL) {
                actions_add(out, ACTION_DELIVER, rounds->commands[round][i]);
            }
        }
        rounds->delivered = round;
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct rounds *rounds = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t round = 0;

    stamp_read(message, &round, 1);
    if (rounds->has_arrived[round][sender]) {
        return; /* a duplicate */
    }
    rounds->has_arrived[round][sender] = true;
    if (message->command_type != COMMAND_RULE) {
        rounds->commands[round][sender] = message_ref(message);
    }
    while (rounds->sent < round) {
        rounds->sent++;
        struct message *empty = stamp_alone(order->options.node_id, &rounds->sent, 1);
        actions_add(out, ACTION_SEND, empty);
        message_unref(empty);
    }
    deliver_rounds(order, out);
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    (void)order;
    (void)now_ms;
    (void)out;
}

void order_free(struct order *order)
{
    struct rounds *rounds = order->own;

    for (int64_t round = 1; round <= rounds->sent; round++) {
        for (size_t i = 0; i < order->options.member_count; i++) {
            message_unref(rounds->commands[round][i]);
        }
    }
    free(rounds);
}
