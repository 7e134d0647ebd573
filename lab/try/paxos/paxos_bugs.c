#include "lab/try/paxos/paxos_bugs.h"

#include "lab/try/paxos/paxos_answers.h"
#include "lab/try/paxos/paxos_members.h"
#include "paxos/rules/proposer_parts.h"

static struct paxos_message *copy_message(const struct paxos_message *message, bool with_proposals)
{
    struct paxos_message *made =
        paxos_message_create(message->type, message->from, message->ballot, message->instance);

    made->number = message->number;
    for (size_t i = 0; i < message->count && with_proposals; i++) {
        const struct proposal *proposal = &message->proposals[i];
        paxos_message_add(made, proposal->instance, proposal->ballot, proposal->value);
    }
    return made;
}

static bool ignores_member_list(const struct paxos_member *proposer)
{
    if (world.options.variant == PAXOS_NAMES_ONE) {
        return proposer->knows_one;
    }
    return world.options.variant == PAXOS_COUNTS_NEW_DISK && acceptors_with_new_disks() > 0;
}

/* Returns a reference to the message as its receiver sees it. */
struct paxos_message *distort_message(const struct paxos_packet *packet)
{
    const struct paxos_member *member = packet->to;
    enum paxos_variant variant = world.options.variant;
    enum paxos_type type = packet->message->type;
    bool is_answer = type == PAXOS_PROMISE || type == PAXOS_ACCEPTED;

    if (variant == PAXOS_IGNORES_ACCEPTED && type == PAXOS_PROMISE) {
        return copy_message(packet->message, false);
    }
    /* For a Prepare without a member list, an acceptor promises the same ballot again. */
    if (variant == PAXOS_REUSES_ROUND && type == PAXOS_PREPARE && member->acceptor.members.count > 0 &&
        member->acceptor.members.name == packet->message->membership) {
        return copy_message(packet->message, false);
    }
    if (variant == PAXOS_COUNTS_TWICE && is_answer && packet->again) {
        struct paxos_message *made = copy_message(packet->message, true);
        made->from = 1 + made->from % world.options.acceptors;
        return made;
    }
    if (variant == PAXOS_ACROSS_BALLOTS && type == PAXOS_ACCEPTED && member->role == TO_LEARNERS) {
        struct paxos_message *made = copy_message(packet->message, true);
        for (size_t i = 0; i < made->count; i++) {
            made->proposals[i].ballot = (struct ballot){1, 1};
        }
        return made;
    }
    return paxos_message_keep(packet->message);
}

bool distort_drops_record(const struct paxos_record *record)
{
    return (world.options.variant == PAXOS_FORGETS_PROMISE && record->type == RECORD_PROMISE) ||
           (world.options.variant == PAXOS_REUSES_ROUND && record->type == RECORD_ROUND);
}

/* The leader continues in a higher ballot without phase 1. */
static void skip_prepare(struct proposer *proposer, struct ballot lost_to)
{
    proposer->round = lost_to.round + 1;
    proposer->ballot.round = proposer->round;
    proposer->highest = proposer->ballot;
    for (uint64_t i = proposer->first; i < proposer->next; i++) {
        struct proposal *slot = proposal_map_find(&proposer->slots, i);
        if (members_count(slot->accepted) < members_majority(proposer->options.acceptors)) {
            slot->accepted = 0;
        }
    }
}

/* True if the role must not see the message. */
bool distort_receive(struct paxos_member *member, const struct paxos_message *message)
{
    struct proposer *proposer = &member->proposer;
    enum paxos_variant variant = world.options.variant;

    if (message->type == PAXOS_LIST_REPLY && proposer->checks_list && ignores_member_list(member)) {
        proposer->members = (struct membership){};
        proposer->checks_list = false;
        proposer_prepare(proposer, world.step, &world.actions);
        member_perform(member);
        return true;
    }
    if (proposer->phase != PROPOSER_LEADS) {
        return false;
    }
    if (variant == PAXOS_DECIDES_ALONE && message->type == PAXOS_ACCEPTED &&
        ballot_compare(message->ballot, proposer->ballot) == 0) {
        for (size_t i = 0; i < message->count; i++) {
            client_answered(member,
                            &(struct paxos_action){PAXOS_DECIDED, .value = message->proposals[i].value});
        }
    } else if (variant == PAXOS_SKIPS_PREPARE && message->type == PAXOS_NACK &&
               ballot_compare(message->ballot, proposer->ballot) > 0) {
        skip_prepare(proposer, message->ballot);
        return true;
    }
    return false;
}

/* Changes an action before the member carries it out. */
void distort_action(struct paxos_member *member, struct paxos_action *action)
{
    enum paxos_variant variant = world.options.variant;

    if (variant == PAXOS_APPLIES_TWICE && action->type == PAXOS_REPEATED) {
        action->type = PAXOS_APPLY;
    } else if (variant == PAXOS_REFUSES_LATE && action->type == PAXOS_UNKNOWN) {
        for (size_t i = 0; action->value != nullptr && i < action->value->count; i++) {
            const struct client_command *command = &action->value->commands[i];
            client_answered(member, &(struct paxos_action){PAXOS_REFUSE, .client = command->client,
                                                           .token = command->timestamp});
        }
    } else if (variant == PAXOS_KEEPS_SILENT && action->type == PAXOS_UNKNOWN) {
        value_release(action->value);
        action->value = nullptr;
    }
}
