/* Total order by merging: each member's messages have rising times. When a message of every member waits, the
 * earliest is next. */
#include "order.h"

#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"

#include <stdlib.h>

struct entry {
    int64_t time;
    struct message *message; /* a reference */
    struct entry *next;
};

struct merge {
    int64_t time;                            /* Lamport's clock */
    int64_t last[CONFIG_MEMBERS_MAX];        /* the time of each member's last message */
    struct entry *first[CONFIG_MEMBERS_MAX]; /* the head of each member's queue */
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct merge))};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct merge *merge = order->own;
    int64_t time = ++merge->time;
    struct message *stamped = stamp_put(command, &time, 1);

    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static void enqueue(struct entry **at, struct message *message, int64_t time)
{
    struct entry *entry = memory_new_zeroed(1, sizeof *entry);

    while (*at != NULL) {
        at = &(*at)->next;
    }
    *entry = (struct entry){time, message_ref(message), NULL};
    *at = entry;
}

/* The member with the next message; the number of members if one of them has no message waiting. */
static size_t find_next(const struct merge *merge, size_t members)
{
    size_t next = 0;

    for (size_t i = 0; i < members; i++) {
        if (merge->first[i] == NULL) {
            return members;
        }
        if (merge->first[i]->time < merge->first[next]->time) {
            next = i;
        }
    }
    return next;
}

static struct message *dequeue(struct entry **first)
{
    struct entry *entry = *first;
    struct message *message = entry->message;

    *first = entry->next;
    free(entry);
    return message;
}

static void deliver_in_order(struct merge *merge, size_t members, struct actions *out)
{
    for (size_t next = find_next(merge, members); next < members; next = find_next(merge, members)) {
        struct message *earliest = dequeue(&merge->first[next]);
        if (earliest->command_type != COMMAND_RULE) {
            actions_add(out, ACTION_DELIVER, earliest);
        }
        message_unref(earliest);
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct merge *merge = order->own;
    size_t members = order->options.member_count;
    size_t sender = stamp_member(order->options.members, members, message->sender_id);
    int64_t time;

    if (stamp_read(message, &time, 1) != 1 || sender == members || time <= merge->last[sender]) {
        return; /* from an unknown sender, or a duplicate */
    }
    merge->last[sender] = time;
    merge->time = time > merge->time ? time : merge->time;
    enqueue(&merge->first[sender], message, time);
    if (message->command_type != COMMAND_RULE && !text_equal(message->sender_id, order->options.node_id)) {
        /* The command can be delivered only after a later message of this node. */
        merge->time++;
        struct message *later = stamp_alone(order->options.node_id, &merge->time, 1);
        actions_add(out, ACTION_SEND, later);
        message_unref(later);
    }
    deliver_in_order(merge, members, out);
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    (void)order;
    (void)now_ms;
    (void)out;
}

void order_free(struct order *order)
{
    struct merge *merge = order->own;

    for (size_t i = 0; i < order->options.member_count; i++) {
        while (merge->first[i] != NULL) {
            message_unref(dequeue(&merge->first[i]));
        }
    }
    free(merge);
}
