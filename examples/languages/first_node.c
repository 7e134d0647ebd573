/* A sequencer inside the first node, for Parte 2.
 *
 * A write goes to the first node, which applies it, numbers it, and broadcasts it. That node is the only
 * publisher of numbered writes, and channels are FIFO, so no node needs a hold-back queue.
 *
 * A node never passes a command to its rule after it has applied it. So the first node does not get its own
 * broadcast, and does not number a repeated write twice. */
#include "order.h"

#include "common/stamp.h"

static int64_t last_number; /* at the first node */

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    actions_send_to(out, command, order->options.members[0]);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    int64_t number;
    bool has_number = stamp_read(message, &number, 1) == 1;

    (void)order;
    actions_add(out, ACTION_DELIVER, message);
    if (!has_number) {
        last_number++;
        struct message *numbered = stamp_put(message, &last_number, 1);
        actions_add(out, ACTION_SEND, numbered);
        message_unref(numbered);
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
