/* Total order by a sequencer that is one of the nodes: the first member announces the sender of each
 * next command. */
#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"
#include "order.h"

#include <stdlib.h>

#define COMMANDS_MAX 256

/* The fields of an announcement's stamp. A command has only its NUMBER among the commands of its sender. */
enum { NUMBER, SENDER, FIELDS };

struct sequence {
    int64_t sent;
    int64_t received[CONFIG_MEMBERS_MAX];                       /* commands, by sender */
    int64_t done[CONFIG_MEMBERS_MAX];                           /* delivered commands, by sender */
    struct message *commands[CONFIG_MEMBERS_MAX][COMMANDS_MAX]; /* references */
    int64_t senders[COMMANDS_MAX];                              /* the sender of each number */
    int64_t numbered, delivered;
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct sequence))};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct sequence *sequence = order->own;
    sequence->sent++;
    struct message *stamped = stamp_put(command, &sequence->sent, 1);

    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static void receive_command(struct order *order, struct message *message, int64_t number, struct actions *out)
{
    struct sequence *sequence = order->own;
    const struct order_options *options = &order->options;
    size_t sender = stamp_member(options->members, options->member_count, message->sender_id);

    if (number != sequence->received[sender] + 1) {
        return; /* a duplicate */
    }
    sequence->received[sender] = number;
    sequence->commands[sender][number] = message_ref(message);
    if (text_equal(options->node_id, options->members[0])) {
        const int64_t stamp[] = {++sequence->numbered, (int64_t)sender};
        struct message *turn = stamp_alone(options->node_id, stamp, FIELDS);
        sequence->senders[sequence->numbered] = (int64_t)sender;
        actions_add(out, ACTION_SEND, turn);
        message_unref(turn);
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct sequence *sequence = order->own;
    int64_t stamp[FIELDS];
    size_t count = stamp_read(message, stamp, FIELDS);

    if (count == 1) {
        receive_command(order, message, stamp[NUMBER], out);
    } else if (count == FIELDS && stamp[NUMBER] == sequence->numbered + 1) {
        sequence->senders[++sequence->numbered] = stamp[SENDER];
    }
    while (sequence->delivered < sequence->numbered) {
        int64_t sender = sequence->senders[sequence->delivered + 1];
        if (sequence->done[sender] == sequence->received[sender]) {
            return; /* the next command has not arrived yet */
        }
        sequence->delivered++;
        sequence->done[sender]++;
        actions_add(out, ACTION_DELIVER, sequence->commands[sender][sequence->done[sender]]);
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
    struct sequence *sequence = order->own;

    for (size_t i = 0; i < order->options.member_count; i++) {
        for (size_t number = 0; number < COMMANDS_MAX; number++) {
            message_unref(sequence->commands[i][number]);
        }
    }
    free(sequence);
}
