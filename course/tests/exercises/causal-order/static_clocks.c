/* Vector clocks in static variables, not in order->own. The lab must give each node its own copy of them. */
#include "common/config.h"
#include "common/stamp.h"
#include "order.h"

#define EARLY_MAX 1000

static int64_t own_count;
static int64_t delivered[CONFIG_MEMBERS_MAX];
static struct message *early[EARLY_MAX];
static size_t early_count;

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options};
}

static size_t sender_of(struct order *order, struct message *message)
{
    return stamp_member(order->options.members, order->options.member_count, message->sender_id);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    int64_t stamp[CONFIG_MEMBERS_MAX];

    for (size_t i = 0; i < order->options.member_count; i++) {
        stamp[i] = delivered[i];
    }
    stamp[sender_of(order, command)] = ++own_count;
    struct message *stamped = stamp_put(command, stamp, order->options.member_count);
    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static bool is_due(struct order *order, struct message *message)
{
    int64_t stamp[CONFIG_MEMBERS_MAX];
    size_t sender = sender_of(order, message);

    stamp_read(message, stamp, CONFIG_MEMBERS_MAX);
    for (size_t i = 0; i < order->options.member_count; i++) {
        if (i != sender && stamp[i] > delivered[i]) {
            return false;
        }
    }
    return stamp[sender] == delivered[sender] + 1;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    if (early_count == EARLY_MAX) {
        return;
    }
    early[early_count++] = message_ref(message);
    for (size_t i = 0; i < early_count;) {
        if (!is_due(order, early[i])) {
            i++;
            continue;
        }
        delivered[sender_of(order, early[i])]++;
        actions_add(out, ACTION_DELIVER, early[i]);
        message_unref(early[i]);
        early[i] = early[--early_count];
        i = 0; /* other commands may have waited for this one */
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
    (void)order;
}
