/* The bully algorithm (Garcia-Molina 1982): a node that misses the leader asks all higher nodes, and leads if
 * none answers in time. A node that answers continues the election. */
#include "order.h"

#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

#define ANSWER_MS 200 /* a round trip */
#define LEADER_MS 600 /* the node that answered may wait for a higher one */

/* A stamp has one of these kinds, and then the receiver of an ANSWER. All nodes get every message. */
enum { ELECTION, ANSWER, LEADER };
enum phase { IDLE, ASKED, ANSWERED };

struct state {
    int64_t me;
    uint64_t now_ms, since_ms; /* now, and when the phase began */
    enum phase phase;
};

void order_init(struct order *order, const struct order_options *options)
{
    struct state *state = memory_new_zeroed(1, sizeof *state);

    state->me = (int64_t)stamp_member(options->members, options->member_count, options->node_id);
    *order = (struct order){.options = *options, .own = state};
}

static void send_message(struct order *order, int64_t kind, int64_t receiver, struct actions *out)
{
    const int64_t stamp[] = {kind, receiver};
    struct message *message = stamp_alone(order->options.node_id, stamp, 2);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

static void begin(struct state *state, enum phase phase)
{
    state->phase = phase;
    state->since_ms = state->now_ms;
}

static void hold_election(struct order *order, struct actions *out)
{
    struct state *state = order->own;

    if (state->me + 1 == (int64_t)order->options.member_count) {
        send_message(order, LEADER, 0, out);
    } else {
        begin(state, ASKED);
        send_message(order, ELECTION, 0, out);
    }
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    (void)command;
    hold_election(order, out);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct state *state = order->own;
    int64_t sender =
        (int64_t)stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[2] = {-1, -1};

    stamp_read(message, stamp, 2);
    if (stamp[0] == ELECTION && sender < state->me) {
        send_message(order, ANSWER, sender, out);
        if (state->phase == IDLE) {
            hold_election(order, out);
        }
    } else if (stamp[0] == ANSWER && stamp[1] == state->me && state->phase == ASKED) {
        begin(state, ANSWERED);
    } else if (stamp[0] == LEADER) {
        begin(state, IDLE);
        actions_add(out, ACTION_DELIVER, message);
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    struct state *state = order->own;

    state->now_ms = now_ms;
    if (state->phase == ASKED && now_ms - state->since_ms >= ANSWER_MS) {
        begin(state, IDLE);
        send_message(order, LEADER, 0, out);
    } else if (state->phase == ANSWERED && now_ms - state->since_ms >= LEADER_MS) {
        hold_election(order, out);
    }
}

void order_free(struct order *order)
{
    free(order->own);
}
