/* When may a read be answered without writing anything?
 *
 * Rule: note the last instance that may be decided; let a majority of acceptors confirm, after the read came,
 * that they have promised no higher ballot; then answer from a state that has applied all up to the noted
 * instance (Ongaro 2014, "Consensus: Bridging Theory and Practice", section 6.4; it is Lamport's phase 1
 * without its record).
 *
 * Guarantees: a read sees every write that was answered before it began, whatever clocks do. Does not
 * guarantee: an answer if the noted instance is never decided. The client then asks again.
 *
 * See "Why a read is linearizable" in paxos/how-it-works.md.
 *
 * To break it: answer in proposer_read at once, and let another proposer take over unnoticed. */
#include "paxos/rules/proposer_parts.h"

#include "common/invariant.h"
#include "common/memory.h"

#include <string.h>

void proposer_read(struct proposer *proposer, uint64_t token, struct paxos_actions *out)
{
    if (proposer->phase != PROPOSER_LEADS || proposer->reads_count >= PAXOS_QUEUE_MAX) {
        bool follows = proposer->phase != PROPOSER_LEADS && proposer->knows_leader;
        uint32_t leader = follows ? proposer->highest.proposer : 0;
        paxos_actions_add(out,
                          (struct paxos_action){.type = PAXOS_REFUSE_READ, .token = token, .number = leader});
        return;
    }
    proposer->reads = memory_grow(proposer->reads, &proposer->reads_capacity, proposer->reads_count + 1,
                                  sizeof *proposer->reads);
    proposer->reads[proposer->reads_count++] =
        (struct pending_read){.token = token, .instance = proposer->next - 1};
}

/* One round at a time: reads that arrive meanwhile share the next one. */
void reads_flush(struct proposer *proposer, struct paxos_actions *out)
{
    if (proposer->reads_count > 0 && !proposer->confirming) {
        reads_ask(proposer, out);
    }
}

/* Starts a round for all queued reads, or retransmits the current round. With a new round each time, none
 * would finish on a network that is slower than the heartbeat. */
void reads_ask(struct proposer *proposer, struct paxos_actions *out)
{
    struct paxos_message *confirm = proposer_message_create(proposer, PAXOS_CONFIRM, 0);

    if (!proposer->confirming) {
        proposer->confirming = true;
        proposer->confirm_round++;
        proposer->confirm_reads = proposer->reads_count;
        proposer->confirms = 0;
    }
    confirm->number = proposer->confirm_round;
    paxos_send(out, TO_ACCEPTORS, 0, confirm);
}

static void release_reads(struct proposer *proposer, struct paxos_actions *out)
{
    struct pending_read *reads = proposer->reads;

    /* A majority has promised no higher ballot, so no later leader has decided anything that these reads
     * miss. */
    INVARIANT(members_count(proposer->confirms) >= members_majority(proposer->options.acceptors));
    INVARIANT(proposer->confirm_reads <= proposer->reads_count);
    for (size_t i = 0; i < proposer->confirm_reads; i++) {
        paxos_actions_add(out, (struct paxos_action){PAXOS_READ, .instance = reads[i].instance,
                                                     .token = reads[i].token});
    }
    proposer->reads_count -= proposer->confirm_reads;
    if (proposer->reads_count > 0) {
        memmove(reads, reads + proposer->confirm_reads, proposer->reads_count * sizeof *reads);
    }
    proposer->confirming = false;
}

/* An answer to an earlier round says nothing about reads that came after it. */
void reads_confirmed(struct proposer *proposer, const struct paxos_message *message,
                     struct paxos_actions *out)
{
    bool is_this_round = proposer->confirming && message->number == proposer->confirm_round;

    if (proposer->phase != PROPOSER_LEADS || !is_this_round ||
        ballot_compare(message->ballot, proposer->ballot) != 0) {
        return;
    }
    proposer->confirms |= members_bit(message->from);
    if (members_count(proposer->confirms) >= members_majority(proposer->options.acceptors)) {
        proposer->confirmed_ms = proposer->now_ms;
        release_reads(proposer, out);
    }
}

void reads_refuse(struct proposer *proposer, struct paxos_actions *out)
{
    for (size_t i = 0; i < proposer->reads_count; i++) {
        paxos_actions_add(out, (struct paxos_action){.type = PAXOS_REFUSE_READ,
                                                     .token = proposer->reads[i].token});
    }
    proposer->reads_count = 0;
    proposer->confirming = false;
}
