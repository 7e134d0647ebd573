#include "lab/try/paxos/paxos_checks.h"

#include "common/memory.h"

static bool is_majority(uint32_t set)
{
    return members_count(set) >= members_majority(world.options.acceptors);
}

/* ---- proposals ---- */

static bool value_equal(const struct value *a, const struct value *b)
{
    bool equal = a != nullptr && b != nullptr && a->count == b->count;

    for (size_t i = 0; equal && i < a->count; i++) {
        const struct client_command *x = &a->commands[i];
        const struct client_command *y = &b->commands[i];
        equal = x->client == y->client && x->timestamp == y->timestamp &&
                text_equal((struct text){x->bytes, x->length}, (struct text){y->bytes, y->length});
    }
    return equal || a == b;
}

/* Returns the record of a proposal, and checks that its ballot has only one value in its instance. */
static struct sent_proposal *record_proposal(const struct proposal *proposal)
{
    for (size_t i = world.sent_count; i-- > 0;) {
        const struct proposal *known = &world.sent[i].proposal;
        if (known->instance == proposal->instance && ballot_compare(known->ballot, proposal->ballot) == 0) {
            if (!value_equal(known->value, proposal->value)) {
                recorder_violation(PAXOS_AGREEMENT, _("instance %llu has two values in ballot %llu.%u"),
                                   (unsigned long long)proposal->instance,
                                   (unsigned long long)proposal->ballot.round, proposal->ballot.proposer);
            }
            return &world.sent[i];
        }
    }
    struct sent_proposal *added = memory_add(world.sent, world.sent_count, world.sent_capacity);
    *added = (struct sent_proposal){{proposal->instance, proposal->ballot, value_keep(proposal->value)}};
    return added;
}

static bool is_chosen_in(const struct sent_proposal *sent, uint64_t instance)
{
    return sent->proposal.instance == instance && is_majority(sent->proposal.accepted);
}

/* True if a majority has accepted `value` in one ballot of the instance. */
bool world_has_chosen(uint64_t instance, const struct value *value)
{
    for (size_t i = world.sent_count; i-- > 0;) {
        if (is_chosen_in(&world.sent[i], instance) && value_equal(world.sent[i].proposal.value, value)) {
            return true;
        }
    }
    return false;
}

static bool has_chosen_other_value(uint64_t instance, const struct value *value)
{
    for (size_t i = world.sent_count; i-- > 0;) {
        if (is_chosen_in(&world.sent[i], instance) && !value_equal(world.sent[i].proposal.value, value)) {
            return true;
        }
    }
    return false;
}

static void check_accepted(const struct paxos_member *member, const struct paxos_message *message)
{
    if (message->count > 0) {
        RECORD(RECORD_EVIDENCE, _("%s reports that it accepted a value in instance %llu"), member->name,
               (unsigned long long)message->proposals[0].instance);
    }
    /* An answer to a Fetch carries the current promise, so this check holds for it too. */
    if (ballot_compare(message->ballot, member->promised) < 0) {
        recorder_violation(PAXOS_PROMISES_KEPT, _("%s accepts ballot %llu.%u after it promised a higher one"),
                           member->name, (unsigned long long)message->ballot.round, message->ballot.proposer);
    }
    for (size_t i = 0; i < message->count; i++) {
        const struct proposal *proposal = &message->proposals[i];
        struct sent_proposal *sent = record_proposal(proposal);
        sent->proposal.accepted |= members_bit(member->id);
        sent->forgotten &= ~members_bit(member->id);
        if (is_majority(sent->proposal.accepted) &&
            has_chosen_other_value(proposal->instance, proposal->value)) {
            recorder_violation(PAXOS_AGREEMENT,
                               _("majorities have accepted two different values in instance %llu"),
                               (unsigned long long)proposal->instance);
        }
    }
}

/* True if the promise has the proposal, or one with a higher ballot in its instance. */
static bool reports(const struct paxos_message *promise, const struct proposal *proposal)
{
    for (size_t i = 0; i < promise->count; i++) {
        if (promise->proposals[i].instance == proposal->instance) {
            return ballot_compare(promise->proposals[i].ballot, proposal->ballot) >= 0;
        }
    }
    return false;
}

/* True if the proposer has asked for this instance, and the acceptor has not forgotten it. */
static bool covers(const struct paxos_message *promise, uint64_t instance)
{
    uint64_t first_asked = promise->number;
    uint64_t last_forgotten = promise->instance;

    return instance >= first_asked && instance > last_forgotten;
}

/* A promise must report each acknowledged proposal, unless that was replaced or checkpointed. */
static void check_promise(struct paxos_member *member, const struct paxos_message *message)
{
    RECORD(RECORD_EVIDENCE, _("%s sends its promise for ballot %llu.%u"), member->name,
           (unsigned long long)message->ballot.round, message->ballot.proposer);
    if (ballot_compare(message->ballot, member->promised) < 0) {
        recorder_violation(PAXOS_PROMISES_KEPT,
                           _("%s promises ballot %llu.%u after it promised a higher one"), member->name,
                           (unsigned long long)message->ballot.round, message->ballot.proposer);
    }
    member->promised = message->ballot;
    for (size_t i = 0; i < world.sent_count; i++) {
        const struct sent_proposal *sent = &world.sent[i];
        uint64_t instance = sent->proposal.instance;
        bool was_acknowledged = members_contain(sent->proposal.accepted & ~sent->forgotten, member->id);
        if (covers(message, instance) && was_acknowledged && !reports(message, &sent->proposal)) {
            recorder_violation(PAXOS_VALUES_KEPT,
                               _("the promise of %s omits the value that it accepted in instance %llu"),
                               member->name, (unsigned long long)instance);
        }
    }
}

void check_sent(struct paxos_member *member, const struct paxos_message *message)
{
    if (message->type == PAXOS_ACCEPT) {
        for (size_t i = 0; i < message->count; i++) {
            record_proposal(&message->proposals[i]);
        }
    } else if (message->type == PAXOS_ACCEPTED && message->ballot.round > 0) {
        check_accepted(member, message);
    } else if (message->type == PAXOS_PROMISE) {
        check_promise(member, message);
    } else if (message->type == PAXOS_CHECKPOINT && world.options.stores > 0 &&
               message->instance > stores_with_latest_backup()->saved.instance) {
        recorder_violation(PAXOS_STORES, _("%s lets acceptors forget instance %llu, which is in no backup"),
                           member->name, (unsigned long long)message->instance);
    }
}

/* ---- the operations of clients ---- */

void check_linearizable(void)
{
    static struct register_operation judged[WORLD_OPERATIONS];
    static unsigned clients[WORLD_OPERATIONS];
    struct register_verdict verdict;

    for (unsigned resource = 0; resource < world.mix.resources; resource++) {
        size_t count = 0;
        for (size_t i = 0; i < world.operations_count; i++) {
            if (world.operations[i].resource == resource) {
                clients[count] = world.operations[i].client;
                judged[count++] = world.operations[i].judged;
            }
        }
        register_judge(judged, count, 0, REGISTER_CONFIGURATIONS_MAX, &verdict);
        if (verdict.outcome == REGISTER_NOT_LINEARIZABLE) {
            recorder_violation(PAXOS_LINEARIZABLE, _("client-%u read %u, which fits no order of the writes"),
                               clients[verdict.read] + 1, judged[verdict.read].value);
        }
    }
}

/* In the end, proposers must have answered every request, and learners applied every acknowledged write. */
void check_answers(void)
{
    for (unsigned i = 0; i < world.operations_count; i++) {
        const struct world_operation *operation = &world.operations[i];
        if (operation->owing != 0) {
            recorder_violation(PAXOS_ANSWERS, _("a proposer never answered request %u of client-%u"), i + 1,
                               operation->client + 1);
        }
        if (operation->decided && !operation->applied) {
            recorder_violation(PAXOS_ANSWERS, _("client-%u got OK for value %u, but no learner applies it"),
                               operation->client + 1, operation->judged.value);
        }
    }
}

/* A write that was refused each time, or because of its id, must never be applied. */
void check_refusal(const struct world_operation *operation)
{
    if (operation->applied && (operation->refused == operation->asked || operation->has_clashed)) {
        recorder_violation(PAXOS_ANSWERS, _("client-%u got a refusal for value %u, but a learner applies it"),
                           operation->client + 1, operation->judged.value);
    }
}
