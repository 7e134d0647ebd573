/* May this proposal be accepted?
 *
 * Rule: promise never to accept below the highest ballot seen in a Prepare, report the accepted values, and
 * accept every proposal that is not below the promise (Lamport 2001, "Paxos Made Simple", section 2.2, P1a;
 * van Renesse and Altinbuken 2015, "Paxos Made Moderately Complex", figure 4: one promise for all instances).
 *
 * Guarantees: its promise never goes down, also over a crash, and it accepts at most one value per ballot and
 * instance, as the ballot's owner proposes only one. It votes only within its own member list (membership.h).
 * Does not guarantee: that a value is decided, which takes a majority.
 *
 * See "Why a promise is on disk" in paxos/how-it-works.md.
 *
 * To break it: drop the paxos_record in hold_promise. `make sim` then restarts an acceptor between a Prepare
 * and an older Accept. */
#include "paxos/rules/acceptor.h"

#include "common/invariant.h"

/* ---- phase 1 ---- */

/* Tells an outdated proposer the higher ballot (section 2.2, the optimisation of P1a). */
static void refuse(const struct acceptor *acceptor, const struct paxos_message *message,
                   struct paxos_actions *out)
{
    paxos_send(out, TO_PROPOSERS, message->ballot.proposer,
               paxos_message_create(PAXOS_NACK, acceptor->id, acceptor->promised, 0));
}

static void hold_promise(struct acceptor *acceptor, struct ballot ballot, struct paxos_actions *out)
{
    if (ballot_compare(ballot, acceptor->promised) > 0) {
        acceptor->promised = ballot;
        paxos_record(out, RECORD_PROMISE, ballot, 0, NULL);
    }
}

static void add_accepted(const struct acceptor *acceptor, uint64_t from, size_t most,
                         struct paxos_message *answer)
{
    uint64_t first = from > acceptor->accepted.forgotten ? from : acceptor->accepted.forgotten + 1;

    for (uint64_t i = first; i <= proposal_map_last(&acceptor->accepted) && answer->count < most; i++) {
        const struct proposal *proposal = proposal_map_find(&acceptor->accepted, i);
        if (proposal != NULL) {
            /* Accepting a ballot also promises it, so no accepted value is above the promise. */
            INVARIANT(ballot_compare(proposal->ballot, acceptor->promised) <= 0);
            paxos_message_add(answer, i, proposal->ballot, proposal->value);
        }
    }
}

/* Phase 1b: "If an acceptor receives a prepare request with number n greater than that of any prepare request
 * to which it has already responded, then it responds to the request with a promise not to accept any more
 * proposals numbered less than n and with the highest-numbered proposal (if any) that it has accepted." Here
 * the promise covers all instances from the requested one on. An equal n is allowed only in a request without
 * a member list, such as one typed with curl. So if two proposers share a number, or one has lost its disk, a
 * ballot still gets only one majority. */
static void receive_prepare(struct acceptor *acceptor, const struct paxos_message *message,
                            struct paxos_actions *out)
{
    int order = ballot_compare(message->ballot, acceptor->promised);

    if (order < 0 || (order == 0 && message->membership != 0)) {
        refuse(acceptor, message, out);
        return;
    }
    hold_promise(acceptor, message->ballot, out);
    /* The acceptor sends only a promise that it holds. */
    INVARIANT(ballot_compare(acceptor->promised, message->ballot) == 0);
    struct paxos_message *promise =
        paxos_message_create(PAXOS_PROMISE, acceptor->id, message->ballot, acceptor->accepted.forgotten);
    promise->number = message->instance;
    add_accepted(acceptor, message->instance, SIZE_MAX, promise);
    paxos_send(out, TO_PROPOSERS, message->ballot.proposer, promise);
}

/* ---- phase 2 ---- */

/* Returns the number of members, or 0 if it is unknown. Learners compare it with their own setting. */
static uint64_t members_known(const struct acceptor *acceptor)
{
    return acceptor->standing == STANDING_BEGUN ? acceptor->members.count : 0;
}

/* All accepted values must fit into one Promise, or no proposer could lead again. Checkpoints of learners
 * make room. Earlier instances are always accepted, because learners need them to advance. */
static bool has_room(const struct acceptor *acceptor, const struct proposal *proposal)
{
    return proposal->instance <= proposal_map_last(&acceptor->accepted) ||
           acceptor->accepted.bytes + value_bytes(proposal->value) <= PAXOS_HELD_BYTES;
}

/* Phase 2b: "If an acceptor receives an accept request for a proposal numbered n, it accepts the proposal
 * unless it has already responded to a prepare request having a number greater than n" (P1a). It also
 * promises n, in case the Prepare was lost. The promise needs its own record, because all instances of the
 * request may be forgotten. */
static void receive_accept(struct acceptor *acceptor, const struct paxos_message *message,
                           struct paxos_actions *out)
{
    if (ballot_compare(message->ballot, acceptor->promised) < 0) {
        refuse(acceptor, message, out);
        return;
    }
    struct paxos_message *accepted =
        paxos_message_create(PAXOS_ACCEPTED, acceptor->id, message->ballot, acceptor->accepted.forgotten);
    hold_promise(acceptor, message->ballot, out);
    /* The acceptor votes only in the highest ballot that it has seen. */
    INVARIANT(ballot_compare(acceptor->promised, message->ballot) == 0);
    for (size_t i = 0; i < message->count; i++) {
        const struct proposal *proposal = &message->proposals[i];
        const struct proposal *had = proposal_map_find(&acceptor->accepted, proposal->instance);
        /* So a vote replaces only the vote of a lower ballot. */
        INVARIANT(had == NULL || ballot_compare(had->ballot, message->ballot) <= 0);
        bool again = had != NULL && ballot_compare(had->ballot, message->ballot) == 0;
        if (!again && has_room(acceptor, proposal) &&
            proposal_map_put(&acceptor->accepted, proposal->instance, message->ballot, proposal->value)) {
            paxos_record(out, RECORD_ACCEPTED, message->ballot, proposal->instance, proposal->value);
        }
        had = proposal_map_find(&acceptor->accepted, proposal->instance);
        if (had != NULL && ballot_compare(had->ballot, message->ballot) == 0) {
            paxos_message_add(accepted, proposal->instance, had->ballot, had->value);
        }
    }
    accepted->number = members_known(acceptor);
    paxos_send(out, TO_LEARNERS, 0, paxos_message_keep(accepted));
    paxos_send(out, TO_PROPOSERS, message->ballot.proposer, accepted);
}

/* ---- requests that change nothing ---- */

/* Confirms that no higher ballot was promised here. If a majority confirms that, no later leader exists yet,
 * and this one may answer reads. */
static void receive_confirm(struct acceptor *acceptor, const struct paxos_message *message,
                            struct paxos_actions *out)
{
    if (ballot_compare(message->ballot, acceptor->promised) < 0) {
        refuse(acceptor, message, out);
        return;
    }
    struct paxos_message *answer = paxos_message_create(PAXOS_CONFIRMED, acceptor->id, message->ballot, 0);
    answer->number = message->number;
    paxos_send(out, TO_PROPOSERS, message->ballot.proposer, answer);
}

/* Section 2.3: a learner asks the acceptors for their accepted values, to find the chosen ones. */
static void receive_fetch(const struct acceptor *acceptor, const struct paxos_message *message,
                          struct paxos_actions *out)
{
    struct paxos_message *answer =
        paxos_message_create(PAXOS_ACCEPTED, acceptor->id, acceptor->promised, acceptor->accepted.forgotten);
    answer->number = members_known(acceptor);
    add_accepted(acceptor, message->instance, PAXOS_FETCH_MAX, answer);
    paxos_send(out, TO_LEARNERS, message->from, answer);
}

/* ---- the checkpoints of learners ---- */

static uint64_t lowest_checkpoint(const struct acceptor *acceptor)
{
    uint64_t lowest = UINT64_MAX;

    for (uint32_t i = 1; i <= acceptor->learners; i++) {
        if (acceptor->checkpoints[i] < lowest) {
            lowest = acceptor->checkpoints[i];
        }
    }
    return lowest;
}

static uint64_t highest_checkpoint(const struct acceptor *acceptor)
{
    uint64_t highest = 0;

    for (uint32_t i = 1; i <= acceptor->learners; i++) {
        if (acceptor->checkpoints[i] > highest) {
            highest = acceptor->checkpoints[i];
        }
    }
    return highest;
}

/* Forgets the instances that every learner has on disk (van Renesse and Altinbuken 2015, section 4.2). A
 * learner that is far behind must not fill the disks: it is not awaited, and needs a snapshot later. */
static void receive_checkpoint(struct acceptor *acceptor, const struct paxos_message *message,
                               struct paxos_actions *out)
{
    if (message->from > acceptor->learners) {
        return;
    }
    if (message->instance > acceptor->checkpoints[message->from]) {
        acceptor->checkpoints[message->from] = message->instance;
    }
    if (acceptor->standing == STANDING_NEW && proposal_map_last(&acceptor->accepted) == 0) {
        return; /* a new disk must not appear to have a history */
    }
    uint64_t highest = highest_checkpoint(acceptor);
    uint64_t forgettable = lowest_checkpoint(acceptor);
    if (acceptor->accepted.bytes > acceptor->patience_bytes) {
        forgettable = highest;
    } else if (highest - forgettable > acceptor->patience) {
        forgettable = highest - acceptor->patience;
    }
    /* A forgotten instance is not lost: at least one learner has it on disk. */
    INVARIANT(forgettable <= highest);
    if (forgettable > acceptor->accepted.forgotten) {
        proposal_map_forget(&acceptor->accepted, forgettable);
        paxos_record(out, RECORD_FORGET, (struct ballot){0}, forgettable, NULL);
    }
}

/* ---- the member list ---- */

static void send_members(const struct acceptor *acceptor, enum paxos_type type,
                         const struct paxos_message *message, struct paxos_actions *out)
{
    struct paxos_message *answer =
        paxos_message_create(type, acceptor->id, (struct ballot){0}, proposal_map_last(&acceptor->accepted));

    answer->identity = acceptor->identity;
    answer->standing = acceptor->standing;
    answer->number = highest_checkpoint(acceptor);
    answer->members = acceptor->members;
    paxos_send(out, TO_PROPOSERS, message->from, answer);
}

/* An acceptor adopts only one list: with two, two disjoint majorities could decide. */
static void receive_list_request(struct acceptor *acceptor, const struct paxos_message *message,
                                 struct paxos_actions *out)
{
    if (acceptor->members.count == 0 && membership_has(&message->members, acceptor->id, acceptor->identity)) {
        acceptor->members = message->members;
        acceptor->standing = STANDING_NAMED;
        paxos_record_members(out, &acceptor->members);
    }
    send_members(acceptor, PAXOS_LIST_REPLY, message, out);
}

/* A proposer names a list in its ballots only after all members have stored that list. */
static void begin_membership(struct acceptor *acceptor, struct paxos_actions *out)
{
    if (acceptor->standing == STANDING_NAMED) {
        acceptor->standing = STANDING_BEGUN;
        paxos_record(out, RECORD_BEGUN, (struct ballot){0}, 0, NULL);
    }
}

/* True if the message names no list, or names this acceptor's list. An acceptor that a change of members has
 * removed stores the new list, but is not in it, and must not vote. */
static bool is_addressed(const struct acceptor *acceptor, const struct paxos_message *message)
{
    return message->membership == 0 ||
           (membership_has(&acceptor->members, acceptor->id, acceptor->identity) &&
            acceptor->members.name == message->membership);
}

/* ---- the entry points ---- */

static void dispatch(struct acceptor *acceptor, const struct paxos_message *message,
                     struct paxos_actions *out)
{
    bool has_ballot = ballot_may_follow(message->ballot, acceptor->promised.round);

    if (message->from == 0 || message->from > PAXOS_MEMBERS_MAX || message->instance > PAXOS_INSTANCE_MAX) {
        return;
    }
    if (message->type == PAXOS_LIST_REQUEST) {
        receive_list_request(acceptor, message, out);
        return;
    }
    if (!is_addressed(acceptor, message)) {
        send_members(acceptor, PAXOS_STRANGER, message, out);
        return;
    }
    if (message->membership != 0) {
        begin_membership(acceptor, out);
    }
    if (message->type == PAXOS_PREPARE && has_ballot) {
        receive_prepare(acceptor, message, out);
    } else if (message->type == PAXOS_ACCEPT && has_ballot) {
        receive_accept(acceptor, message, out);
    } else if (message->type == PAXOS_CONFIRM && has_ballot) {
        receive_confirm(acceptor, message, out);
    } else if (message->type == PAXOS_FETCH) {
        receive_fetch(acceptor, message, out);
    } else if (message->type == PAXOS_CHECKPOINT) {
        receive_checkpoint(acceptor, message, out);
    }
}

/* Other members rely on what the acceptor has told them, so no message can take any of it back. */
void acceptor_receive(struct acceptor *acceptor, const struct paxos_message *message,
                      struct paxos_actions *out)
{
    struct ballot promised = acceptor->promised;
    uint64_t forgotten = acceptor->accepted.forgotten;
    uint64_t list = acceptor->members.name;

    dispatch(acceptor, message, out);
    INVARIANT(ballot_compare(acceptor->promised, promised) >= 0); /* a promise never decreases */
    INVARIANT(acceptor->accepted.forgotten >= forgotten);         /* a forgotten instance never reopens */
    INVARIANT(list == 0 || acceptor->members.name == list);       /* a member list never changes */
}

void acceptor_init(struct acceptor *acceptor, uint32_t id, unsigned learners, uint32_t identity,
                   enum standing standing)
{
    INVARIANT(learners <= PAXOS_MEMBERS_MAX);
    *acceptor = (struct acceptor){.id = id,
                                  .identity = identity,
                                  .standing = standing,
                                  .learners = learners,
                                  .patience = ACCEPTOR_PATIENCE,
                                  .patience_bytes = ACCEPTOR_PATIENCE_BYTES};
}

void acceptor_restore(struct acceptor *acceptor, const struct paxos_record *record)
{
    if (record->type == RECORD_PROMISE) {
        acceptor->promised = record->ballot;
    } else if (record->type == RECORD_ACCEPTED) {
        acceptor->promised = record->ballot;
        proposal_map_put(&acceptor->accepted, record->instance, record->ballot, record->value);
    } else if (record->type == RECORD_FORGET) {
        proposal_map_forget(&acceptor->accepted, record->instance);
    } else if (record->type == RECORD_MEMBERS) {
        acceptor->members = *record->members;
        acceptor->standing = STANDING_NAMED;
    } else if (record->type == RECORD_BEGUN) {
        acceptor->standing = STANDING_BEGUN;
    }
}

void acceptor_free(struct acceptor *acceptor)
{
    proposal_map_free(&acceptor->accepted);
}
