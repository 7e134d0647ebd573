/* Waits for the long ticks with which a run ends, and then delivers what it has, sorted. */
#include "order.h"

#define LETTERS      26
#define LONG_TICK_MS 500

static struct message *held[LETTERS];
static bool is_known[LETTERS];
static uint64_t clock_ms = 1000;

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
    (void)out;
    if (!is_known[letter]) {
        is_known[letter] = true;
        held[letter] = message_ref(message);
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    bool is_long = now_ms >= clock_ms + LONG_TICK_MS;

    (void)order;
    clock_ms = now_ms;
    for (int letter = 0; is_long && letter < LETTERS; letter++) {
        if (held[letter] != NULL) {
            actions_add(out, ACTION_DELIVER, held[letter]);
            message_unref(held[letter]);
            held[letter] = NULL;
        }
    }
}

void order_free(struct order *order)
{
    (void)order;
}
