/* A ring election: each node adds itself to a list and passes it on. A node that finds itself
 * on the list announces the highest. A node that does not confirm the list in time is skipped. */
#include "order.h"

#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

#define ANSWER_MS 200
#define ROUND_MS  1500 /* a list that is not back by then was lost with its holder */

enum kind { LIST, CONFIRM, CHOSEN };

/* The fields of a stamp. MEMBER is the receiver, or the new leader in CHOSEN. */
enum { KIND, MEMBER, BITS, FIELDS };

struct ring {
    int64_t me, members;
    uint64_t now_ms;
    int64_t list; /* passed on and not confirmed yet; 0 for none */
    int64_t next; /* its receiver */
    uint64_t sent_ms;
    bool is_electing; /* this node has started an election, and waits for its result */
    uint64_t started_ms;
};

void order_init(struct order *order, const struct order_options *options)
{
    struct ring *ring = memory_new_zeroed(1, sizeof *ring);

    ring->members = (int64_t)options->member_count;
    ring->me = (int64_t)stamp_member(options->members, options->member_count, options->node_id);
    *order = (struct order){.options = *options, .own = ring};
}

static void send_message(struct order *order, enum kind kind, int64_t member, int64_t list,
                         struct actions *out)
{
    const int64_t stamp[] = {kind, member, list};
    struct message *message = stamp_alone(order->options.node_id, stamp, FIELDS);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

/* A list has a bit for each member. */
static bool is_listed(int64_t list, int64_t member)
{
    return (list & 1 << member) != 0;
}

/* Adds this node to the list, and sends it to `next`. */
static void pass_on(struct order *order, int64_t list, int64_t next, struct actions *out)
{
    struct ring *ring = order->own;

    ring->next = next % ring->members;
    ring->list = list | 1 << ring->me;
    ring->sent_ms = ring->now_ms;
    send_message(order, LIST, ring->next, ring->list, out);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct ring *ring = order->own;

    (void)command;
    ring->is_electing = true;
    ring->started_ms = ring->now_ms;
    pass_on(order, 0, ring->me + 1, out);
}

static void receive_list(struct order *order, int64_t list, struct actions *out)
{
    struct ring *ring = order->own;
    int64_t highest = ring->members - 1;

    if (!is_listed(list, ring->me)) {
        pass_on(order, list, ring->me + 1, out);
        return;
    }
    while (!is_listed(list, highest)) {
        highest--;
    }
    send_message(order, CHOSEN, highest, 0, out);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct ring *ring = order->own;
    int64_t sender =
        (int64_t)stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[FIELDS] = {[KIND] = -1};

    stamp_read(message, stamp, FIELDS);
    bool is_for_me = stamp[MEMBER] == ring->me;
    bool matches_last_list = sender == ring->next && stamp[BITS] == ring->list;
    if (stamp[KIND] == LIST && is_for_me) {
        send_message(order, CONFIRM, sender, stamp[BITS], out);
        receive_list(order, stamp[BITS], out);
    } else if (stamp[KIND] == CONFIRM && is_for_me && matches_last_list) {
        ring->list = 0;
    } else if (stamp[KIND] == CHOSEN) {
        struct message *leader = stamp_alone(order->options.members[stamp[MEMBER]], NULL, 0);
        actions_add(out, ACTION_DELIVER, leader);
        message_unref(leader);
        ring->is_electing = false;
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    struct ring *ring = order->own;

    ring->now_ms = now_ms;
    if (ring->list != 0 && now_ms - ring->sent_ms >= ANSWER_MS) {
        pass_on(order, ring->list, ring->next + 1, out);
    }
    if (ring->is_electing && now_ms - ring->started_ms >= ROUND_MS) {
        ring->started_ms = now_ms;
        pass_on(order, 0, ring->me + 1, out);
    }
}

void order_free(struct order *order)
{
    free(order->own);
}
