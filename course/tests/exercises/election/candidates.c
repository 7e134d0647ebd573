/* A node becomes a candidate when a lower candidate announces itself. A candidate leads if no higher one
 * announces itself in time. */
#include "order.h"

#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

#define SILENCE_MS 200 /* the wait for a higher candidate */
#define LEADER_MS  600 /* the wait for that candidate to lead */

enum { CANDIDATE, LEADER };

struct candidacy {
    size_t me;
    bool is_candidate;
    bool beaten; /* by a higher candidate */
    uint64_t now_ms, until_ms;
};

void order_init(struct order *order, const struct order_options *options)
{
    struct candidacy *candidacy = memory_new_zeroed(1, sizeof *candidacy);

    candidacy->me = stamp_member(options->members, options->member_count, options->node_id);
    *order = (struct order){.options = *options, .own = candidacy};
}

static void send_message(struct order *order, int64_t kind, struct actions *out)
{
    struct message *message = stamp_alone(order->options.node_id, &kind, 1);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

static void become_candidate(struct order *order, struct actions *out)
{
    struct candidacy *candidacy = order->own;

    candidacy->is_candidate = true;
    candidacy->beaten = false;
    candidacy->until_ms = candidacy->now_ms + SILENCE_MS;
    send_message(order, CANDIDATE, out);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    (void)command;
    become_candidate(order, out);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct candidacy *candidacy = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t kind = -1;

    stamp_read(message, &kind, 1);
    if (kind == LEADER) {
        candidacy->is_candidate = false;
        actions_add(out, ACTION_DELIVER, message);
    } else if (sender < candidacy->me) {
        become_candidate(order, out);
    } else if (sender > candidacy->me && candidacy->is_candidate) {
        candidacy->beaten = true;
        candidacy->until_ms = candidacy->now_ms + LEADER_MS;
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    struct candidacy *candidacy = order->own;

    candidacy->now_ms = now_ms;
    if (!candidacy->is_candidate || now_ms < candidacy->until_ms) {
        return;
    }
    if (candidacy->beaten) {
        become_candidate(order, out);
    } else {
        candidacy->is_candidate = false;
        send_message(order, LEADER, out);
    }
}

void order_free(struct order *order)
{
    free(order->own);
}
