/* Which value may a leader propose in an instance?
 *
 * Rule: the value of the highest ballot that its majority of promises reported for it; if they reported none,
 * its own: a batch of clients' commands, or a no-op where a gap must be filled (Lamport 2001, P2c and section
 * 3).
 *
 * Guarantees: once a majority has accepted a value in one ballot, every later leader proposes that value.
 * Many instances may be under way, and one holds many commands. Does not guarantee: that a command is decided
 * only once (a client may ask two leaders; learners apply it once), nor that its proposals are decided at
 * all.
 *
 * See "The invariants" in paxos/how-it-works.md.
 *
 * To break it: give add_slot NULL instead of the value that leader_begin found. */
#include "paxos/rules/proposer_parts.h"

#include "common/invariant.h"
#include "common/memory.h"

#include <stdlib.h>
#include <string.h>

/* A value is chosen when a majority of acceptors has accepted it in the same ballot (section 2.1). The votes
 * are a set, because an answer may come twice. */
static bool is_decided(const struct proposer *proposer, const struct proposal *slot)
{
    return members_count(slot->accepted) >= members_majority(proposer->options.acceptors);
}

/* ---- sending ---- */

static void send_accept(struct paxos_message *accept, struct paxos_actions *out)
{
    if (accept->count > 0) {
        paxos_send(out, TO_ACCEPTORS, 0, accept);
    } else {
        paxos_message_release(accept);
    }
}

/* Phase 2a: sends the undecided instances in [from, to), split into small messages. */
static void send_slots(const struct proposer *proposer, uint64_t from, uint64_t to, struct paxos_actions *out)
{
    struct paxos_message *accept = proposer_message_create(proposer, PAXOS_ACCEPT, 0);
    size_t bytes = 0;

    INVARIANT(proposer->phase == PROPOSER_LEADS); /* phase 2 never comes before phase 1 */
    INVARIANT(from >= proposer->first && to <= proposer->next);
    for (uint64_t i = from; i < to; i++) {
        const struct proposal *slot = proposal_map_find(&proposer->slots, i);
        if (accept->count == PAXOS_FETCH_MAX || bytes > PAXOS_BATCH_BYTES) {
            send_accept(accept, out);
            accept = proposer_message_create(proposer, PAXOS_ACCEPT, 0);
            bytes = 0;
        }
        if (!is_decided(proposer, slot)) {
            paxos_message_add(accept, i, proposer->ballot, slot->value);
            bytes += value_bytes(slot->value);
        }
    }
    send_accept(accept, out);
}

/* Sends the instances that were not sent yet, as far as the window allows. A new leader may have adopted
 * megabytes, which must not delay its heartbeats on a slow link. */
static void send_unsent(struct proposer *proposer, struct paxos_actions *out)
{
    size_t window = proposer->options.window;
    uint64_t from = proposer->unsent > proposer->first ? proposer->unsent : proposer->first;
    uint64_t to = proposer->first;
    size_t bytes = 0;

    while (to < proposer->next && to - proposer->first < window * PAXOS_FETCH_MAX &&
           bytes < window * PAXOS_BATCH_BYTES) {
        bytes += value_bytes(proposal_map_find(&proposer->slots, to)->value);
        to++;
    }
    if (from < to) {
        send_slots(proposer, from, to, out);
        proposer->unsent = to;
    }
}

/* Takes over the reference to the value. */
static void add_slot(struct proposer *proposer, struct value *value)
{
    /* One ballot has at most one value in an instance. */
    INVARIANT(proposal_map_find(&proposer->slots, proposer->next) == NULL);
    proposal_map_put(&proposer->slots, proposer->next, proposer->ballot, value);
    proposer->next++;
    value_release(value);
}

/* Sends a heartbeat, retransmits instances that were already open at the last one, and asks the acceptors to
 * confirm the leadership (see proposer_tick). */
void leader_beat(struct proposer *proposer, struct paxos_actions *out)
{
    struct paxos_message *beat =
        paxos_message_create(PAXOS_HEARTBEAT, proposer->options.id, proposer->ballot, proposer->first);

    proposer->heartbeat_at_ms = proposer->now_ms + proposer->options.heartbeat_ms;
    paxos_send(out, TO_PROPOSERS, 0, paxos_message_keep(beat));
    paxos_send(out, TO_LEARNERS, 0, beat);
    if (proposer->sent_before > proposer->first) {
        send_slots(proposer, proposer->first, proposer->sent_before, out);
    }
    send_unsent(proposer, out);
    proposer->sent_before = proposer->unsent;
    reads_ask(proposer, out);
    if (proposer->members.count == 0) {
        list_check_ask(proposer, &proposer->members, out);
    }
}

/* ---- beginning and ending ---- */

/* Section 3: the new leader proposes again every value that may have been chosen. It fills gaps with no-ops,
 * so that later instances can be applied. */
void leader_begin(struct proposer *proposer, struct paxos_actions *out)
{
    /* This majority includes an acceptor of every majority that may have chosen a value. */
    INVARIANT(members_count(proposer->promises) >= members_majority(proposer->options.acceptors));
    proposer->phase = PROPOSER_LEADS;
    proposer->knows_leader = true;
    proposer->confirmed_ms = proposer->now_ms;
    proposer->slots.forgotten = proposer->found.forgotten;
    proposer->first = proposer->found.forgotten + 1;
    proposer->next = proposer->first;
    for (uint64_t i = proposer->first; i <= proposal_map_last(&proposer->found); i++) {
        const struct proposal *found = proposal_map_find(&proposer->found, i);
        add_slot(proposer, found != NULL ? value_keep(found->value) : NULL);
    }
    proposal_map_free(&proposer->found);
    proposer->unsent = proposer->first;
    proposer->sent_before = proposer->first;
    paxos_actions_add(out, (struct paxos_action){.type = PAXOS_LEAD, .ballot = proposer->ballot});
    leader_beat(proposer, out);
}

static void drop_first_command(struct proposer *proposer)
{
    struct queued_command *first = proposer->queue;

    proposer->queue = first->next;
    proposer->queue_count--;
    proposer->queue_bytes -= first->command.length;
    free(first);
}

void leader_free(struct proposer *proposer)
{
    proposal_map_free(&proposer->slots);
    while (proposer->queue != NULL) {
        drop_first_command(proposer);
    }
}

static void refuse(const struct client_command *command, uint32_t leader, struct paxos_actions *out)
{
    paxos_actions_add(out, (struct paxos_action){PAXOS_REFUSE, .number = leader, .client = command->client,
                                                 .token = command->timestamp});
}

/* Proposals under way may or may not be decided: the next leader finds out. Queued commands were never
 * proposed, and are refused. */
void leader_end(struct proposer *proposer, struct paxos_actions *out)
{
    for (uint64_t i = proposer->first; i < proposer->next; i++) {
        const struct proposal *slot = proposal_map_find(&proposer->slots, i);
        if (!is_decided(proposer, slot)) {
            paxos_actions_add(out, (struct paxos_action){PAXOS_UNKNOWN, .instance = i,
                                                         .value = value_keep(slot->value)});
        }
    }
    for (const struct queued_command *queued = proposer->queue; queued != NULL; queued = queued->next) {
        refuse(&queued->command, 0, out);
    }
    reads_refuse(proposer, out);
    leader_free(proposer);
    proposer->next = proposer->first;
}

/* ---- clients' commands ---- */

/* Takes as many queued commands as fit into one instance, and at least one. */
static struct value *take_batch(struct proposer *proposer)
{
    struct client_command commands[PAXOS_BATCH];
    const struct queued_command *queued = proposer->queue;
    size_t count = 0;
    size_t bytes = 0;

    do {
        commands[count++] = queued->command;
        bytes += queued->command.length;
        queued = queued->next;
    } while (queued != NULL && count < proposer->options.batch &&
             bytes + queued->command.length <= PAXOS_BATCH_BYTES);
    struct value *value = value_create(commands, count);
    while (count-- > 0) {
        drop_first_command(proposer);
    }
    return value;
}

/* While an instance is under way, commands wait unless they fill a batch (like small segments in TCP; Nagle
 * 1984, RFC 896). A fast network then carries few large instances, and on a slow one the window fills. */
static bool may_propose(const struct proposer *proposer)
{
    uint64_t under_way = proposer->next - proposer->first;
    bool fills =
        proposer->queue_count >= proposer->options.batch || proposer->queue_bytes >= PAXOS_BATCH_BYTES;

    return proposer->queue != NULL && under_way < proposer->options.window && (under_way == 0 || fills);
}

/* No acceptor of the majority has accepted anything in these instances, so the leader may propose "any
 * value". */
void proposer_propose(struct proposer *proposer, struct paxos_actions *out)
{
    uint64_t from = proposer->next;

    while (may_propose(proposer)) {
        add_slot(proposer, take_batch(proposer));
    }
    if (from < proposer->next) {
        send_unsent(proposer, out);
    }
    reads_flush(proposer, out);
}

void proposer_submit(struct proposer *proposer, const struct client_command *command,
                     struct paxos_actions *out)
{
    bool full = proposer->queue_count >= PAXOS_QUEUE_MAX ||
                command->length > PAXOS_QUEUE_BYTES - proposer->queue_bytes;

    if (proposer->phase != PROPOSER_LEADS || full) {
        refuse(command, proposer->knows_leader && !full ? proposer->highest.proposer : 0, out);
        return;
    }
    struct queued_command *queued = memory_new(sizeof *queued + command->length);
    *queued = (struct queued_command){*command};
    queued->command.bytes = queued->bytes;
    if (command->length > 0) {
        memcpy(queued->bytes, command->bytes, command->length);
    }
    if (proposer->queue == NULL) {
        proposer->queue = queued;
    } else {
        proposer->queue_last->next = queued;
    }
    proposer->queue_last = queued;
    proposer->queue_count++;
    proposer->queue_bytes += command->length;
}

/* ---- answers of acceptors ---- */

static void count_accepted(struct proposer *proposer, uint64_t instance, uint32_t acceptor,
                           struct paxos_actions *out)
{
    struct proposal *slot = proposal_map_find(&proposer->slots, instance);

    if (slot == NULL || is_decided(proposer, slot)) {
        return;
    }
    INVARIANT(ballot_compare(slot->ballot, proposer->ballot) == 0); /* votes of different ballots never mix */
    slot->accepted |= members_bit(acceptor);
    if (is_decided(proposer, slot)) {
        proposer->confirmed_ms = proposer->now_ms; /* on a busy link, a CONFIRM may wait behind Accepts */
        paxos_actions_add(out, (struct paxos_action){PAXOS_DECIDED, .instance = instance,
                                                     .value = value_keep(slot->value)});
    }
}

/* Counts answers in the leader's own ballot. A forgotten instance counts as accepted: it is decided, and if a
 * majority is still in this ballot, no higher ballot decided it. */
void leader_accepted(struct proposer *proposer, const struct paxos_message *message,
                     struct paxos_actions *out)
{
    if (proposer->phase != PROPOSER_LEADS || ballot_compare(message->ballot, proposer->ballot) != 0) {
        return;
    }
    for (uint64_t i = proposer->first; i <= message->instance && i < proposer->next; i++) {
        count_accepted(proposer, i, message->from, out);
    }
    for (size_t i = 0; i < message->count; i++) {
        const struct proposal *proposal = &message->proposals[i];
        if (ballot_compare(proposal->ballot, proposer->ballot) == 0) {
            count_accepted(proposer, proposal->instance, message->from, out);
        }
    }
    while (proposer->first < proposer->next &&
           is_decided(proposer, proposal_map_find(&proposer->slots, proposer->first))) {
        proposal_map_forget(&proposer->slots, proposer->first);
        proposer->first++;
    }
    send_unsent(proposer, out);
}
