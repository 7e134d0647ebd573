/* A variant of Ricart and Agrawala: the client's command is the request, and a reply names its request.
 * Duplicates are therefore harmless. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

/* The fields of a reply's stamp. A request has only its TIME. */
enum { TIME, RECEIVER, FIELDS };

struct node {
    size_t me;
    int64_t latest;                       /* the latest time of any request */
    int64_t request;                      /* the time of this node's request; 0 for none */
    bool has_replied[CONFIG_MEMBERS_MAX]; /* to that request */
    struct message *command;              /* of the client that waits */
    int64_t deferred[CONFIG_MEMBERS_MAX]; /* the times of requests that wait for this node's reply */
};

void order_init(struct order *order, const struct order_options *options)
{
    struct node *node = memory_new_zeroed(1, sizeof *node);

    node->me = stamp_member(options->members, options->member_count, options->node_id);
    *order = (struct order){.options = *options, .own = node};
}

static void reply(struct order *order, size_t receiver, int64_t request, struct actions *out)
{
    const int64_t stamp[] = {request, (int64_t)receiver};
    struct message *message = stamp_alone(order->options.node_id, stamp, FIELDS);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

static void leave(struct order *order, struct actions *out)
{
    struct node *node = order->own;

    node->request = 0;
    for (size_t i = 0; i < order->options.member_count; i++) {
        node->has_replied[i] = false;
        if (node->deferred[i] != 0) {
            reply(order, i, node->deferred[i], out);
            node->deferred[i] = 0;
        }
    }
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct node *node = order->own;

    if (text_equal(command->key, text_of("leave"))) {
        leave(order, out);
        return;
    }
    node->command = message_ref(command);
    node->request = ++node->latest;
    struct message *request = stamp_put(command, &node->request, 1);
    actions_add(out, ACTION_SEND, request);
    message_unref(request);
}

/* A node also replies to its own request, so that it can wait for all members alike. */
static void receive_request(struct order *order, size_t sender, int64_t time, struct actions *out)
{
    struct node *node = order->own;
    bool mine_is_first = node->request < time || (node->request == time && node->me < sender);

    if (time > node->latest) {
        node->latest = time;
    }
    if (sender != node->me && node->request != 0 && mine_is_first) {
        node->deferred[sender] = time;
    } else {
        reply(order, sender, time, out);
    }
}

static bool all_have_replied(const struct order *order)
{
    const struct node *node = order->own;

    for (size_t i = 0; i < order->options.member_count; i++) {
        if (!node->has_replied[i]) {
            return false;
        }
    }
    return true;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct node *node = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[FIELDS] = {0};

    stamp_read(message, stamp, FIELDS);
    if (message->command_type != COMMAND_RULE) {
        receive_request(order, sender, stamp[TIME], out);
    } else if (stamp[RECEIVER] == (int64_t)node->me && stamp[TIME] == node->request) {
        node->has_replied[sender] = true;
    }
    if (node->command != NULL && all_have_replied(order)) {
        actions_add(out, ACTION_DELIVER, node->command);
        message_unref(node->command);
        node->command = NULL;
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
    struct node *node = order->own;

    message_unref(node->command);
    free(node);
}
