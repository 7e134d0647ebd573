/* Mutual exclusion by Ricart and Agrawala (1981): a node enters when all others have replied. A node with an
 * earlier request replies only after it has left. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

/* A stamp has the sender's time, and then the receiver: one member for a reply, EVERYBODY for a request. */
#define EVERYBODY (-1)

struct section {
    size_t members, me;
    int64_t time;                      /* Lamport's clock */
    int64_t heard[CONFIG_MEMBERS_MAX]; /* the latest time of each member's messages */
    struct message *wanted;            /* a reference, from the request until the client has left */
    int64_t asked;                     /* the time of that request */
    size_t replies;                    /* to that request */
    bool deferred[CONFIG_MEMBERS_MAX]; /* the members that wait for a reply */
};

void order_init(struct order *order, const struct order_options *options)
{
    struct section *section = memory_new_zeroed(1, sizeof *section);

    section->members = options->member_count;
    section->me = stamp_member(options->members, options->member_count, options->node_id);
    *order = (struct order){.options = *options, .own = section};
}

static void send_message(struct order *order, int64_t receiver, struct actions *out)
{
    struct section *section = order->own;
    const int64_t stamp[] = {++section->time, receiver};
    struct message *message = stamp_alone(order->options.node_id, stamp, 2);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

static void leave(struct order *order, struct actions *out)
{
    struct section *section = order->own;

    message_unref(section->wanted);
    section->wanted = NULL;
    for (size_t i = 0; i < section->members; i++) {
        if (section->deferred[i]) {
            section->deferred[i] = false;
            send_message(order, (int64_t)i, out);
        }
    }
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct section *section = order->own;

    if (text_equal(command->key, text_of("leave"))) {
        leave(order, out);
        return;
    }
    section->wanted = message_ref(command);
    section->replies = 0;
    send_message(order, EVERYBODY, out);
    section->asked = section->time;
}

/* True if this node's request is earlier. The lower member wins a tie. */
static bool comes_first(const struct section *section, int64_t time, size_t sender)
{
    return section->asked < time || (section->asked == time && section->me < sender);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct section *section = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[2];

    if (sender == section->me || stamp_read(message, stamp, 2) != 2 || stamp[0] <= section->heard[sender]) {
        return; /* its own, or a duplicate */
    }
    section->heard[sender] = stamp[0];
    section->time = stamp[0] > section->time ? stamp[0] : section->time;
    if (stamp[1] == EVERYBODY) {
        if (section->wanted != NULL && comes_first(section, stamp[0], sender)) {
            section->deferred[sender] = true;
        } else {
            send_message(order, (int64_t)sender, out);
        }
    } else if (stamp[1] == (int64_t)section->me && ++section->replies == section->members - 1) {
        actions_add(out, ACTION_DELIVER, section->wanted);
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
    struct section *section = order->own;

    message_unref(section->wanted);
    free(section);
}
