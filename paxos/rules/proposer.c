/* Which proposer leads?
 *
 * Rule: a proposer leads once a majority of acceptors has promised to accept nothing below its ballot. The
 * promise holds for every instance that follows, so phase 1 is done once for all of them (Lamport 2001,
 * section 3: the leader "executes phase 1 for infinitely many instances"; van Renesse and Altinbuken 2015,
 * section 3: scouts).
 *
 * Guarantees: each ballot has at most one leader, once. The round is on disk before it is used; and if that
 * disk is lost, no majority promises the same ballot again. Does not guarantee: that there is a leader, or
 * that only one proposer believes it leads. Two may duel. Random time-outs make long duels unlikely, and
 * safety does not depend on them (Fischer, Lynch and Paterson 1985: no rule could promise more).
 *
 * See "What Paxos assumes" in paxos/how-it-works.md.
 *
 * To break it: in receive_promise, begin to lead with the first promise. */
#include "common/invariant.h"
#include "paxos/rules/proposer_parts.h"

#include <stdlib.h>

#define DUELS_MAX       4 /* from the second lost election up to this one, each doubles the wait */
#define REPAIR_TIMEOUTS 8 /* time-outs between two elections that a learner's fetch causes */

void proposer_init(struct proposer *proposer, const struct proposer_options *options)
{
    INVARIANT(options->acceptors >= 1 && options->acceptors <= PAXOS_MEMBERS_MAX);
    INVARIANT(options->batch >= 1 && options->batch <= PAXOS_BATCH);
    *proposer = (struct proposer){.options = *options, .first = 1, .next = 1};
}

void proposer_restore(struct proposer *proposer, const struct paxos_record *record)
{
    if (record->type == RECORD_ROUND && record->ballot.round > proposer->round) {
        proposer->round = record->ballot.round;
    }
}

void proposer_resume(struct proposer *proposer, uint64_t first)
{
    proposer->first = first;
    proposer->next = first;
    proposer->resumed = first;
}

void proposer_free(struct proposer *proposer)
{
    leader_free(proposer);
    free(proposer->reads);
    proposal_map_free(&proposer->found);
    list_check_free(proposer);
}

/* These invariants hold between any two events. */
static void check_invariants(const struct proposer *proposer)
{
    INVARIANT(proposer->first >= 1 && proposer->first <= proposer->next);
    if (proposer->phase != PROPOSER_FOLLOWS) {
        /* It uses only its own, recorded round, and gives up when it sees a higher ballot. */
        INVARIANT(proposer->ballot.proposer == proposer->options.id);
        INVARIANT(proposer->ballot.round == proposer->round);
        INVARIANT(ballot_compare(proposer->ballot, proposer->highest) == 0);
    }
    if (proposer->phase == PROPOSER_LEADS) {
        /* The slots are exactly the instances under way. */
        INVARIANT(proposer->slots.forgotten == proposer->first - 1);
        INVARIANT(proposal_map_last(&proposer->slots) == proposer->next - 1);
    } else {
        /* Only a leader has work, so no client waits at a proposer that cannot answer. */
        INVARIANT(proposer->first == proposer->next);
        INVARIANT(proposer->queue_count == 0 && proposer->reads_count == 0);
    }
}

/* Waits one to two time-outs, so that followers do not all start an election at once. Two proposers that
 * reach the acceptors but not each other would keep taking the lead from each other, so each waits longer
 * every time. */
void proposer_wait(struct proposer *proposer, uint64_t draw)
{
    uint64_t timeout_ms = proposer->options.timeout_ms;

    for (unsigned lost = 2; lost <= proposer->duels && lost <= DUELS_MAX; lost++) {
        timeout_ms *= 2;
    }
    proposer->deadline_ms = proposer->now_ms + timeout_ms + draw % (timeout_ms + 1);
}

static void step_down(struct proposer *proposer, uint64_t draw, struct paxos_actions *out)
{
    enum proposer_phase phase = proposer->phase;

    proposer->phase = PROPOSER_FOLLOWS;
    proposer->knows_leader = false;
    proposer_wait(proposer, draw);
    if (phase == PROPOSER_LEADS) {
        paxos_actions_add(out, (struct paxos_action){.type = PAXOS_STEP_DOWN, .ballot = proposer->ballot});
        leader_end(proposer, out);
    }
}

/* A higher ballot means that its owner leads, or tries to. */
static void see_ballot(struct proposer *proposer, struct ballot ballot, uint64_t draw,
                       struct paxos_actions *out)
{
    if (ballot_compare(ballot, proposer->highest) > 0) {
        proposer->highest = ballot;
        proposer->knows_leader = false;
    }
    if (proposer->phase != PROPOSER_FOLLOWS && ballot_compare(ballot, proposer->ballot) > 0) {
        proposer->duels++;
        step_down(proposer, draw, out);
    }
}

static uint64_t highest_round(const struct proposer *proposer)
{
    return proposer->highest.round > proposer->round ? proposer->highest.round : proposer->round;
}

/* Phase 1a: "A proposer selects a proposal number n and sends a prepare request with number n to a majority
 * of acceptors." This proposer sends it to all acceptors, and uses the first majority that answers. */
void proposer_prepare(struct proposer *proposer, uint64_t draw, struct paxos_actions *out)
{
    uint64_t seen = highest_round(proposer);

    proposer_wait(proposer, draw);
    if (seen >= BALLOT_ROUND_MAX) {
        return; /* no healthy cluster gets here; wrapping to 1 would reuse ballots */
    }
    proposer->round = seen + 1;
    proposer->ballot = (struct ballot){proposer->round, proposer->options.id};
    /* A new ballot is above all that this proposer has seen, and so above all that it has used. */
    INVARIANT(ballot_compare(proposer->ballot, proposer->highest) > 0);
    proposer->highest = proposer->ballot;
    proposer->knows_leader = false;
    proposer->phase = PROPOSER_PREPARES;
    proposer->promises = 0;
    proposal_map_free(&proposer->found);
    proposer->found.forgotten = proposer->first - 1;
    proposer->first_is_known = proposer->first == 1;
    paxos_record(out, RECORD_ROUND, proposer->ballot, 0, NULL);
    uint64_t from = proposer->first > 1 ? proposer->first - 1 : 1; /* receive_promise checks that instance */
    paxos_send(out, TO_ACCEPTORS, 0, proposer_message_create(proposer, PAXOS_PREPARE, from));
}

/* P2c: if the value is to be v, then either no acceptor of some majority has accepted below n, "or v is the
 * value of the highest-numbered proposal among all proposals numbered less than n accepted by the acceptors"
 * of that majority. `found` holds that proposal for each instance. Forgotten instances are decided, and are
 * not proposed again. */
static void note_promise(struct proposer *proposer, const struct paxos_message *message)
{
    proposal_map_forget(&proposer->found, message->instance);
    proposer->first_is_known |= message->count > 0 || message->instance + 1 >= proposer->first;
    for (size_t i = 0; i < message->count; i++) {
        const struct proposal *proposal = &message->proposals[i];
        const struct proposal *found = proposal_map_find(&proposer->found, proposal->instance);
        if (found == NULL || ballot_compare(proposal->ballot, found->ballot) > 0) {
            proposal_map_put(&proposer->found, proposal->instance, proposal->ballot, proposal->value);
        }
    }
    proposer->promises |= members_bit(message->from);
}

/* If the instance before `first` is decided, one acceptor of every majority has accepted or forgotten it. If
 * none has, `first` came from a false heartbeat, and phase 1 starts again from instance 1. */
static void receive_promise(struct proposer *proposer, const struct paxos_message *message, uint64_t draw,
                            struct paxos_actions *out)
{
    if (proposer->phase != PROPOSER_PREPARES || ballot_compare(message->ballot, proposer->ballot) != 0) {
        return;
    }
    note_promise(proposer, message);
    if (members_count(proposer->promises) < members_majority(proposer->options.acceptors)) {
        return;
    }
    if (proposer->first_is_known) {
        leader_begin(proposer, out);
    } else {
        proposer_resume(proposer, 1);
        proposer_prepare(proposer, draw, out);
    }
}

/* A heartbeat shows that the leader is alive, and that all instances before its `instance` are decided. */
static void receive_heartbeat(struct proposer *proposer, const struct paxos_message *message, uint64_t draw)
{
    if (proposer->phase == PROPOSER_FOLLOWS && ballot_compare(message->ballot, proposer->highest) == 0) {
        proposer->knows_leader = true;
        proposer->checks_list = false;
        proposer->duels = 0;
        proposer_wait(proposer, draw);
        if (message->instance > proposer->first) {
            proposer->first = message->instance;
            proposer->next = message->instance;
        }
    }
}

/* A learner finds no majority for a decided instance: a later ballot reached some acceptors, and then its
 * proposer died. Run phase 1 from that instance, which proposes the same value again (P2c). This costs an
 * election, so it is rate-limited. */
static void receive_fetch(struct proposer *proposer, const struct paxos_message *message, uint64_t draw,
                          struct paxos_actions *out)
{
    bool is_decided = message->instance >= 1 && message->instance < proposer->first;

    if (proposer->phase == PROPOSER_LEADS && is_decided && proposer->now_ms >= proposer->repair_at_ms) {
        proposer->repair_at_ms = proposer->now_ms + (uint64_t)REPAIR_TIMEOUTS * proposer->options.timeout_ms;
        step_down(proposer, draw, out);
        proposer->first = message->instance;
        proposer->next = message->instance;
        proposer_prepare(proposer, draw, out);
    }
}

static void dispatch(struct proposer *proposer, struct paxos_message *message, uint64_t draw,
                     struct paxos_actions *out)
{
    if (message->from == 0 || message->from > PAXOS_MEMBERS_MAX || message->instance > PAXOS_INSTANCE_MAX) {
        return;
    }
    if (message->type == PAXOS_FETCH) {
        receive_fetch(proposer, message, draw, out);
        return;
    }
    if ((message->type == PAXOS_LIST_REPLY || message->type == PAXOS_STRANGER) &&
        message->from <= proposer->options.acceptors) {
        list_check_answered(proposer, message, draw, out);
        return;
    }
    bool has_valid_sender = message->type == PAXOS_HEARTBEAT || message->from <= proposer->options.acceptors;
    if (!has_valid_sender || !ballot_may_follow(message->ballot, highest_round(proposer))) {
        return;
    }
    see_ballot(proposer, message->ballot, draw, out);
    if (message->type == PAXOS_PROMISE) {
        receive_promise(proposer, message, draw, out);
    } else if (message->type == PAXOS_ACCEPTED) {
        leader_accepted(proposer, message, out);
    } else if (message->type == PAXOS_CONFIRMED) {
        reads_confirmed(proposer, message, out);
    } else if (message->type == PAXOS_HEARTBEAT) {
        receive_heartbeat(proposer, message, draw);
    }
}

void proposer_receive(struct proposer *proposer, struct paxos_message *message, uint64_t draw,
                      struct paxos_actions *out)
{
    dispatch(proposer, message, draw, out);
    check_invariants(proposer);
}

static void let_time_pass(struct proposer *proposer, uint64_t clock_ms, uint64_t draw)
{
    uint64_t most = proposer->options.timeout_ms;

    if (!proposer->has_clock) {
        proposer->has_clock = true;
        proposer_wait(proposer, draw);
    } else if (clock_ms > proposer->clock_ms) {
        uint64_t passed = clock_ms - proposer->clock_ms;
        proposer->now_ms += passed < most ? passed : most;
    }
    proposer->clock_ms = clock_ms;
}

/* A leader without a majority would only keep clients waiting. It steps down after two time-outs, when others
 * try too. */
void proposer_tick(struct proposer *proposer, uint64_t clock_ms, uint64_t draw, struct paxos_actions *out)
{
    let_time_pass(proposer, clock_ms, draw);
    bool leads = proposer->phase == PROPOSER_LEADS;
    bool is_unconfirmed =
        proposer->now_ms - proposer->confirmed_ms > 2 * (uint64_t)proposer->options.timeout_ms;
    if (leads && is_unconfirmed) {
        step_down(proposer, draw, out);
    } else if (leads && proposer->now_ms >= proposer->heartbeat_at_ms) {
        leader_beat(proposer, out);
    } else if (!leads && proposer->now_ms >= proposer->deadline_ms) {
        list_check_begin(proposer, draw, out);
    }
    check_invariants(proposer);
}

void proposer_expire(struct proposer *proposer)
{
    proposer->deadline_ms = 0;
    proposer->heartbeat_at_ms = 0;
}
