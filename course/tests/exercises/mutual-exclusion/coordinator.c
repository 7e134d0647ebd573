/* Mutual exclusion by a coordinator: the first member lets the others in, one by one, in the order in which
 * they ask. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

#define COORDINATOR 0

enum kind { ASK, LEAVE, GRANT };

/* The fields of a stamp. All nodes get every message, and only its receiver acts on it. */
enum { NUMBER, KIND, RECEIVER, FIELDS };

struct member {
    int64_t sent;                             /* messages are numbered, so that duplicates can be detected */
    int64_t seen[CONFIG_MEMBERS_MAX];         /* the last number, by sender */
    struct message *command;                  /* of the client that waits or is inside */
    size_t queue[CONFIG_MEMBERS_MAX], length; /* the coordinator's queue; its first member is inside */
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct member))};
}

static void send_message(struct order *order, enum kind kind, size_t receiver, struct actions *out)
{
    struct member *member = order->own;
    const int64_t stamp[] = {++member->sent, kind, (int64_t)receiver};
    struct message *message = stamp_alone(order->options.node_id, stamp, FIELDS);

    actions_add(out, ACTION_SEND, message);
    message_unref(message);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct member *member = order->own;
    bool leaves = text_equal(command->key, text_of("leave"));

    message_unref(member->command);
    member->command = leaves ? NULL : message_ref(command);
    send_message(order, leaves ? LEAVE : ASK, COORDINATOR, out);
}

static void coordinate(struct order *order, enum kind kind, size_t sender, struct actions *out)
{
    struct member *member = order->own;

    if (kind == ASK) {
        member->queue[member->length++] = sender;
    } else {
        member->length--;
        for (size_t i = 0; i < member->length; i++) {
            member->queue[i] = member->queue[i + 1];
        }
    }
    bool has_new_head = kind == ASK ? member->length == 1 : member->length > 0;
    if (has_new_head) {
        send_message(order, GRANT, member->queue[0], out);
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct member *member = order->own;
    const struct order_options *options = &order->options;
    size_t sender = stamp_member(options->members, options->member_count, message->sender_id);
    int64_t stamp[FIELDS];

    if (stamp_read(message, stamp, FIELDS) != FIELDS) {
        return;
    }
    bool is_duplicate = stamp[NUMBER] <= member->seen[sender];
    if (is_duplicate || !text_equal(options->node_id, options->members[stamp[RECEIVER]])) {
        return;
    }
    member->seen[sender] = stamp[NUMBER];
    if (stamp[KIND] == GRANT) {
        actions_add(out, ACTION_DELIVER, member->command);
    } else {
        coordinate(order, (enum kind)stamp[KIND], sender, out);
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
    struct member *member = order->own;

    message_unref(member->command);
    free(member);
}
