/* Total order by Skeen's algorithm: each node proposes a time for a command, and the highest wins. */
#include "common/config.h"
#include "common/memory.h"
#include "common/stamp.h"
#include "order.h"

#include <stdlib.h>

#define COMMANDS_MAX 1024

/* The fields of a proposal's stamp. A command has only its NUMBER among the commands of its sender. */
enum { NUMBER, SENDER, TIME, FIELDS };

struct command {
    size_t sender;
    int64_t number;
    struct message *message; /* a reference; NULL until the command arrives */
    int64_t time;            /* the highest that was proposed */
    size_t proposals;
    bool delivered;
};

struct agreement {
    int64_t sent, clock;
    int64_t proposed[CONFIG_MEMBERS_MAX][CONFIG_MEMBERS_MAX]; /* the last number, by proposer and sender */
    struct command commands[COMMANDS_MAX];
    size_t count;
};

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options, .own = memory_new_zeroed(1, sizeof(struct agreement))};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    struct agreement *agreement = order->own;
    agreement->sent++;
    struct message *stamped = stamp_put(command, &agreement->sent, 1);

    actions_add(out, ACTION_SEND, stamped);
    message_unref(stamped);
}

static struct command *find_or_add(struct agreement *agreement, size_t sender, int64_t number)
{
    for (size_t i = 0; i < agreement->count; i++) {
        if (agreement->commands[i].sender == sender && agreement->commands[i].number == number) {
            return &agreement->commands[i];
        }
    }
    agreement->commands[agreement->count] = (struct command){.sender = sender, .number = number};
    return &agreement->commands[agreement->count++];
}

static void propose(struct order *order, struct command *command, struct actions *out)
{
    struct agreement *agreement = order->own;
    const int64_t stamp[] = {command->number, (int64_t)command->sender, ++agreement->clock};
    struct message *proposal = stamp_alone(order->options.node_id, stamp, FIELDS);

    actions_add(out, ACTION_SEND, proposal);
    message_unref(proposal);
}

/* The lower sender wins a tie. */
static bool is_before(const struct command *command, const struct command *other)
{
    return command->time < other->time || (command->time == other->time && command->sender < other->sender);
}

/* The undelivered command with the lowest time, or NULL. Its time may still grow. */
static struct command *find_first(struct agreement *agreement)
{
    struct command *first = NULL;

    for (size_t i = 0; i < agreement->count; i++) {
        struct command *command = &agreement->commands[i];
        if (!command->delivered && (first == NULL || is_before(command, first))) {
            first = command;
        }
    }
    return first;
}

static void receive_proposal(struct agreement *agreement, size_t proposer, const int64_t *stamp)
{
    int64_t *last_number = &agreement->proposed[proposer][stamp[SENDER]];

    if (stamp[NUMBER] <= *last_number) {
        return; /* a duplicate */
    }
    *last_number = stamp[NUMBER];

    struct command *command = find_or_add(agreement, (size_t)stamp[SENDER], stamp[NUMBER]);
    command->proposals++;
    if (stamp[TIME] > command->time) {
        command->time = stamp[TIME];
    }
    if (stamp[TIME] > agreement->clock) {
        agreement->clock = stamp[TIME];
    }
}

static void deliver_agreed_commands(struct order *order, struct actions *out)
{
    for (;;) {
        struct command *first = find_first(order->own);
        if (first == NULL || first->message == NULL || first->proposals != order->options.member_count) {
            return;
        }
        first->delivered = true;
        actions_add(out, ACTION_DELIVER, first->message);
    }
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    struct agreement *agreement = order->own;
    size_t sender = stamp_member(order->options.members, order->options.member_count, message->sender_id);
    int64_t stamp[FIELDS] = {0};

    stamp_read(message, stamp, FIELDS);
    if (message->command_type == COMMAND_RULE) {
        receive_proposal(agreement, sender, stamp);
    } else {
        struct command *command = find_or_add(agreement, sender, stamp[NUMBER]);
        if (command->message == NULL) {
            command->message = message_ref(message);
            propose(order, command, out);
        }
    }
    deliver_agreed_commands(order, out);
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    (void)order;
    (void)now_ms;
    (void)out;
}

void order_free(struct order *order)
{
    struct agreement *agreement = order->own;

    for (size_t i = 0; i < agreement->count; i++) {
        message_unref(agreement->commands[i].message);
    }
    free(agreement);
}
