/* Mutual exclusion with a token (Suzuki and Kasami 1985): its holder may enter, and passes it to the next
 * node that asks. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

/* A request carries its sender's request number. The token carries its receiver, the number of handovers, and
 * the last served request of each member. */
enum { RECEIVER, HANDOVERS, SERVED, TOKEN_MAX = SERVED + CONFIG_MEMBERS_MAX };

struct state {
    int64_t members, me;
    int64_t asked[CONFIG_MEMBERS_MAX]; /* the number of each member's last request */
    int64_t token[TOKEN_MAX];          /* as this node last saw it */
    bool has_token;
    struct message *command; /* of the client that waits or is inside */
};

void order_init(struct order *order, const struct order_options *options)
{
    struct state *state = memory_new_zeroed(1, sizeof *state);

    state->members = (int64_t)options->member_count;
    state->me = (int64_t)stamp_member(options->members, options->member_count, options->node_id);
    state->has_token = state->me == 0;
    *order = (struct order){.options = *options, .own = state};
}

static void send(struct order *order, const int64_t *stamp, size_t count, struct actions *out)
{
    struct message *message = stamp_alone(order->options.node_id, stamp, count);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

/* Passes an unused token to the next member with an open request. */
static void pass_token(struct order *order, struct actions *out)
{
    struct state *state = order->own;

    if (!state->has_token || state->command != NULL) {
        return;
    }
    for (int64_t i = 1; i < state->members; i++) {
        int64_t next = (state->me + i) % state->members;
        if (state->asked[next] > state->token[SERVED + next]) {
            state->token[RECEIVER] = next;
            state->token[HANDOVERS]++;
            state->has_token = false;
            send(order, state->token, SERVED + (size_t)state->members, out);
            return;
        }
    }
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct state *state = order->own;

    if (text_equal(command->key, text_of("leave"))) {
        message_unref(state->command);
        state->command = NULL;
        pass_token(order, out);
        return;
    }
    state->command = message_ref(command);
    if (state->has_token) {
        actions_add(out, ACTION_DELIVER, command);
    } else {
        state->asked[state->me]++;
        send(order, &state->asked[state->me], 1, out);
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct state *state = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[TOKEN_MAX] = {0};
    size_t count = stamp_read(message, stamp, SERVED + (size_t)state->members);
    bool is_request = count == 1;

    if (is_request) {
        if (stamp[0] > state->asked[sender]) {
            state->asked[sender] = stamp[0];
        }
        pass_token(order, out);
    } else if (stamp[RECEIVER] == state->me && stamp[HANDOVERS] > state->token[HANDOVERS]) {
        for (size_t i = 0; i < count; i++) {
            state->token[i] = stamp[i];
        }
        state->token[SERVED + state->me] = state->asked[state->me];
        state->has_token = true;
        actions_add(out, ACTION_DELIVER, state->command);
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
    struct state *state = order->own;

    message_unref(state->command);
    free(state);
}
