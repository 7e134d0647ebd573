/* After a call for an election, each node waits longer than the nodes above it. The first node whose time is
 * up leads. */
#include "order.h"

#include "common/stamp.h"

#define WAIT_MS 300 /* for each higher node */

enum { ELECTION, LEADER };

static size_t me;
static uint64_t clock_ms, lead_at_ms; /* 0: no election is in progress */

static void announce(const struct order *order, int64_t kind, struct actions *out)
{
    struct message *message = stamp_alone(order->options.node_id, &kind, 1);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options};
    me = stamp_member(options->members, options->member_count, options->node_id);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    (void)command;
    announce(order, ELECTION, out);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t kind = ELECTION;

    stamp_read(message, &kind, 1);
    if (kind == LEADER && sender >= me) {
        /* After its own announcement, a node keeps its timer: it may still have to overrule a lower rival. */
        if (sender > me) {
            lead_at_ms = 0;
        }
        actions_add(out, ACTION_DELIVER, message);
    } else if (lead_at_ms == 0) {
        lead_at_ms = clock_ms + WAIT_MS * (order->options.member_count - me);
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    clock_ms = now_ms;
    if (lead_at_ms != 0 && now_ms >= lead_at_ms) {
        lead_at_ms = 0;
        announce(order, LEADER, out);
    }
}

void order_free(struct order *order)
{
    (void)order;
}
