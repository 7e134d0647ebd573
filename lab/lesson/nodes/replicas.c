/* The first four steps of the page's lesson. lesson.mk links this file with the order.c of each of the parts
 * 1 to 4, and sets PART. It carries out the actions of the rules, as the part's main.c does. */
#include "order.h"

#include "lab/lesson/nodes/module.h"
#include "lab/plan/abilities.h"

#if PART_HAS(SEQUENCER)
#include "sequencer.h"
#endif

#define HUB         LESSON_NODES /* the broker of Parte 2, or the sequencer of Parte 3 */
#define HAS_HUB     (!PART_HAS(DATAGRAMS) && !PART_HAS(LEADER))
#define LEADER      0
#define FIRST_EPOCH 1

static const struct text members[LESSON_NODES] = {{"node1", 5}, {"node2", 5}, {"node3", 5}};
static struct order orders[LESSON_NODES];
static struct actions actions;

#if PART_HAS(SEQUENCER)
static struct sequencer sequencer;
#endif

static int digit_of(const struct message *message)
{
    return message->value.bytes[0] - '0';
}

static void note(int process, enum lesson_event event, const struct message *message)
{
    lesson_note(process, event, digit_of(message), (int)message->seq);
}

/* The page keeps the messages until it drops the module, so each gets a reference that is never released. */
static void send_to(int from, int to, enum lesson_message kind, struct message *message)
{
    lesson_send(from, to, kind, message_ref(message), digit_of(message), (int)message->seq, 0);
}

static void send_to_group(int from, struct message *message)
{
    if (HAS_HUB && from != HUB) {
        send_to(from, HUB, LESSON_FORWARD, message);
        return;
    }
    if (from == HUB) {
        note(HUB, LESSON_DELIVERS, message);
    }
    for (int node = 0; node < LESSON_NODES; node++) {
        if (!PART_HAS(LEADER) || node != from) { /* the leader has delivered it already */
            send_to(from, node, LESSON_UPDATE, message);
        }
    }
}

static void carry_out_actions(int process)
{
    for (const struct action *action = actions.items; action < actions.items + actions.count; action++) {
        if (action->type == ACTION_SEND) {
            send_to_group(process, action->message);
        } else if (action->type == ACTION_DELIVER) {
            note(process, LESSON_DELIVERS, action->message);
        } else if (action->type == ACTION_HOLD) {
            note(process, LESSON_HOLDS, action->message);
        } else if (action->type == ACTION_REFUSE) {
            note(process, LESSON_REFUSES, action->message);
        }
    }
    actions_clear(&actions);
}

void lesson_start(void)
{
    for (int node = 0; node < LESSON_NODES; node++) {
        order_init(&orders[node], &(struct order_options){members[node], members, LESSON_NODES});
    }
#if PART_HAS(SEQUENCER)
    sequencer_init(&sequencer);
#elif PART_HAS(LEADER)
    order_lead(&orders[LEADER], FIRST_EPOCH);
    lesson_note(LEADER, LESSON_LEADS, 0, 0);
    for (int node = LEADER + 1; node < LESSON_NODES; node++) {
        order_install(&orders[node], FIRST_EPOCH, 0, &actions); /* the leader's empty store */
    }
#endif
}

void lesson_write(int node, int digit)
{
    char value = (char)('0' + digit);
    char uuid[] = "00000000-0000-4000-8000-000000000000";

    uuid[0] = value;
    struct message *command = message_new(&(struct message){.command_type = COMMAND_SET,
                                                            .key = text_of("x"),
                                                            .value = {&value, 1},
                                                            .sender_id = members[node],
                                                            .message_uuid = text_of(uuid),
                                                            .timestamp = text_of("0"),
                                                            .seq = MESSAGE_NO_SEQ});
    order_submit(&orders[node], command, &actions);
    message_unref(command);
    carry_out_actions(node);
}

void lesson_receive(int process, void *message)
{
    if (process != HUB) {
        order_receive(&orders[process], message, &actions);
    } else {
#if PART_HAS(SEQUENCER)
        sequencer_receive(&sequencer, message, &actions);
#else
        actions_add(&actions, ACTION_SEND, message); /* a broker only copies */
#endif
    }
    carry_out_actions(process);
}
