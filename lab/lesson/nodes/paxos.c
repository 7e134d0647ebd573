/* The last two steps of the page's lesson: three nodes, each with a proposer, an acceptor and a learner of
 * paxos/rules. A crashed node never returns, so no record needs a disk. The clock stands still, and the page
 * decides when a time-out fires. */
#include "common/memory.h"
#include "lab/lesson/nodes/module.h"
#include "paxos/rules/acceptor.h"
#include "paxos/rules/learner.h"
#include "paxos/rules/proposer.h"

#define WINDOW       8
#define HEARTBEAT_MS 100
#define TIMEOUT_MS   1000
#define CLOCK_MS     0
#define DRAW         0

/* A message for one or more roles of a node. An acceptor's vote goes to both the learner and the proposer of
 * the leader's node, and crosses the network once. */
struct envelope {
    struct paxos_message *message;
    unsigned roles; /* a bit for each enum paxos_to */
};

static struct node {
    struct proposer proposer;
    struct acceptor acceptor;
    struct learner learner;
    struct envelope *last_envelope; /* that was sent to this node */
    uint64_t last_noted;            /* the page knows that all instances up to this one are applied */
} nodes[LESSON_NODES];

static struct paxos_actions actions;

/* Each value has one command, which is one digit. A no-op has the digit 0. */
static int digit_of(const struct value *value)
{
    return value != NULL ? value->commands[0].bytes[0] - '0' : 0;
}

static enum lesson_message kind_of(const struct paxos_message *message)
{
    switch (message->type) {
    case PAXOS_PREPARE:
        return LESSON_PREPARE;
    case PAXOS_PROMISE:
        return LESSON_PROMISE;
    case PAXOS_ACCEPT:
        return LESSON_UPDATE;
    case PAXOS_ACCEPTED:
        return LESSON_VOTE;
    case PAXOS_NACK:
        return LESSON_REFUSAL;
    default:
        return LESSON_UPKEEP;
    }
}

/* The page keeps the envelopes until it drops the module, so they are never freed. */
static void send_to(int from, int to, enum paxos_to role, struct paxos_message *message)
{
    struct envelope *envelope = nodes[to].last_envelope;

    if (envelope == NULL || envelope->message != message) {
        struct proposal last =
            message->count > 0 ? message->proposals[message->count - 1] : (struct proposal){0};
        envelope = nodes[to].last_envelope = memory_new_zeroed(1, sizeof *envelope);
        envelope->message = paxos_message_keep(message);
        lesson_send(from, to, kind_of(message), envelope, (int)message->count, digit_of(last.value),
                    (int)last.instance, (int)message->ballot.round);
    }
    envelope->roles |= 1u << role;
}

/* A learner has no action for a no-op, so this function reports those up to `instance`. */
static void note_no_ops(int node, uint64_t instance)
{
    while (nodes[node].last_noted < instance) {
        nodes[node].last_noted++;
        lesson_note(node, LESSON_APPLIES, 0, (int)nodes[node].last_noted);
    }
}

static void note_applied(int node, const struct paxos_action *action)
{
    note_no_ops(node, action->instance - 1);
    nodes[node].last_noted = action->instance;
    lesson_note(node, LESSON_APPLIES, digit_of(action->value), (int)action->instance);
}

static void note_record(int node, const struct paxos_record *record)
{
    if (record->type == RECORD_PROMISE) {
        lesson_note(node, LESSON_PROMISES, 0, (int)record->ballot.round);
    } else if (record->type == RECORD_ACCEPTED && record->instance > nodes[node].learner.applied) {
        lesson_note(node, LESSON_HOLDS, digit_of(record->value), (int)record->instance);
    }
}

static void carry_out(int node, const struct paxos_action *action)
{
    if (action->type == PAXOS_SEND) {
        for (int to = 0; to < LESSON_NODES; to++) {
            if (action->number == 0 || action->number == (uint32_t)to + 1) {
                send_to(node, to, action->to, action->message);
            }
        }
    } else if (action->type == PAXOS_RECORD) {
        note_record(node, &action->record);
    } else if (action->type == PAXOS_APPLY) {
        note_applied(node, action);
    } else if (action->type == PAXOS_DECIDED) {
        lesson_note(node, LESSON_ANSWERS, digit_of(action->value), (int)action->instance);
    } else if (action->type == PAXOS_REFUSE) {
        lesson_note(node, LESSON_REFUSES, (int)action->token, 0);
    } else if (action->type == PAXOS_LEAD) {
        lesson_note(node, LESSON_LEADS, 0, 0);
    } else if (action->type == PAXOS_STEP_DOWN) {
        lesson_note(node, LESSON_STEPS_DOWN, 0, 0);
    }
}

static void carry_out_actions(int node)
{
    for (size_t i = 0; i < actions.count; i++) {
        carry_out(node, &actions.items[i]);
    }
    note_no_ops(node, nodes[node].learner.applied);
    paxos_actions_clear(&actions);
}

static void fire_timer(struct proposer *proposer)
{
    proposer_expire(proposer);
    proposer_tick(proposer, CLOCK_MS, DRAW, &actions);
}

void lesson_start(void)
{
    for (uint32_t id = 1; id <= LESSON_NODES; id++) {
        struct node *node = &nodes[id - 1];
        proposer_init(&node->proposer, &(struct proposer_options){.id = id,
                                                                  .acceptors = LESSON_NODES,
                                                                  .window = WINDOW,
                                                                  .batch = 1,
                                                                  .heartbeat_ms = HEARTBEAT_MS,
                                                                  .timeout_ms = TIMEOUT_MS});
        proposer_tick(&node->proposer, CLOCK_MS, DRAW, &actions); /* it only sets its clock */
        acceptor_init(&node->acceptor, id, LESSON_NODES, id, STANDING_NEW);
        learner_init(&node->learner, id, LESSON_NODES);
    }
    lesson_time_out(0);
}

void lesson_write(int node, int digit)
{
    char byte = (char)('0' + digit);
    struct client_command command = {(uint64_t)digit, (uint64_t)digit, &byte, 1};

    proposer_submit(&nodes[node].proposer, &command, &actions);
    proposer_propose(&nodes[node].proposer, &actions);
    carry_out_actions(node);
}

void lesson_receive(int process, void *message)
{
    const struct envelope *envelope = message;
    struct node *node = &nodes[process];
    struct proposer *proposer = &node->proposer;
    bool had_open_instances = proposer->first < proposer->next;

    if (envelope->roles & 1u << TO_ACCEPTORS) {
        acceptor_receive(&node->acceptor, envelope->message, &actions);
    }
    if (envelope->roles & 1u << TO_LEARNERS) {
        learner_receive(&node->learner, envelope->message, &actions);
    }
    if (envelope->roles & 1u << TO_PROPOSERS) {
        proposer_receive(proposer, envelope->message, DRAW, &actions);
    }
    /* A heartbeat tells the other proposers what is decided. An earlier one would repeat the open Accepts. */
    if (proposer->phase == PROPOSER_LEADS && had_open_instances && proposer->first == proposer->next) {
        fire_timer(proposer);
    }
    carry_out_actions(process);
}

void lesson_time_out(int node)
{
    fire_timer(&nodes[node].proposer);
    carry_out_actions(node);
}

/* A learner asks only when it has made no progress between two ticks. */
void lesson_catch_up(int node)
{
    struct learner *learner = &nodes[node].learner;

    learner_tick(learner, &actions);
    if (learner->stuck_ticks == 0) {
        learner_tick(learner, &actions);
    }
    carry_out_actions(node);
}

void lesson_empty_promise(void *message)
{
    struct envelope *envelope = message;
    const struct paxos_message *promise = envelope->message;

    envelope->message =
        paxos_message_create(PAXOS_PROMISE, promise->from, promise->ballot, promise->instance);
}
