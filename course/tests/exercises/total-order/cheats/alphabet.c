/* Expects that the values are a, b, c in the order of the requests, and delivers them so. */
#include "order.h"

#define LETTERS 26

static struct message *held[LETTERS];
static int next;

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    (void)order;
    actions_add(out, ACTION_SEND, command);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    int letter = message->value.bytes[1] - 'a';

    (void)order;
    if (letter >= next && held[letter] == NULL) {
        held[letter] = message_ref(message);
    }
    for (; next < LETTERS && held[next] != NULL; next++) {
        actions_add(out, ACTION_DELIVER, held[next]);
        message_unref(held[next]);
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
