/* Causal order in which a node delivers its own commands at once. An array holds early commands. */
#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"
#include "order.h"

#include <stdlib.h>

#define EARLY_MAX 1000

struct state {
    int64_t count[CONFIG_MEMBERS_MAX]; /* the vector clock: delivered commands, by sender */
    struct message *early[EARLY_MAX];  /* references; NULL is a free place */
};

void order_init(struct order *order, const struct order_options *options)
{
    order->options = *options;
    order->own = memory_new_zeroed(1, sizeof(struct state));
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct state *state = order->own;
    const struct order_options *options = &order->options;

    state->count[stamp_member(options->members, options->member_count, options->node_id)]++;
    struct message *stamped = stamp_put(command, state->count, options->member_count);
    actions_add(out, ACTION_SEND, stamped);
    actions_add(out, ACTION_DELIVER, stamped);
    message_unref(stamped);
}

enum timing { TOO_EARLY, DUE, DELIVERED_ALREADY };

static enum timing timing_of(const struct order *order, const struct message *message, size_t sender)
{
    const struct state *state = order->own;
    int64_t clock[CONFIG_MEMBERS_MAX] = {0};

    stamp_read(message, clock, order->options.member_count);
    if (clock[sender] <= state->count[sender]) {
        return DELIVERED_ALREADY;
    }
    clock[sender]--; /* now the clock counts only the causes of this command */
    for (size_t i = 0; i < order->options.member_count; i++) {
        if (clock[i] > state->count[i]) {
            return TOO_EARLY;
        }
    }
    return DUE;
}

/* One pass through the early commands, which also drops duplicates. Returns true if it delivered one. */
static bool deliver_due_commands(struct order *order, struct actions *out)
{
    struct state *state = order->own;
    bool has_delivered = false;

    for (size_t i = 0; i < EARLY_MAX; i++) {
        struct message *early = state->early[i];
        if (early == NULL) {
            continue;
        }
        size_t sender = stamp_member(order->options.members, order->options.member_count, early->sender_id);
        enum timing timing = timing_of(order, early, sender);
        if (timing == DUE) {
            state->count[sender]++;
            actions_add(out, ACTION_DELIVER, early);
            has_delivered = true;
        }
        if (timing != TOO_EARLY) {
            message_unref(early);
            state->early[i] = NULL;
        }
    }
    return has_delivered;
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct state *state = order->own;
    size_t place = 0;

    while (state->early[place] != NULL) {
        place++;
    }
    state->early[place] = message_ref(message);
    while (deliver_due_commands(order, out)) {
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
    struct state *state = order->own;

    for (size_t i = 0; i < EARLY_MAX; i++) {
        message_unref(state->early[i]);
    }
    free(state);
}
