/* A learner counts votes, and applies decided values in order. See learner.c for its rules. */
#ifndef ORDEM_PAXOS_LEARNER_H
#define ORDEM_PAXOS_LEARNER_H

#include "paxos/rules/paxos_actions.h"
#include "paxos/rules/proposal_map.h"
#include "paxos/rules/sessions.h"

#define LEARNER_SNAPSHOT_ROUNDS 6 /* fruitless rounds, before the learner also asks the other learners */

struct learner {
    uint32_t id;
    unsigned acceptors;
    uint64_t applied;            /* all instances up to this one are applied */
    uint64_t checkpoint;         /* the state as of this instance is on disk */
    uint64_t decided_below;      /* according to the leader, all instances before this one are decided */
    uint64_t forgotten;          /* an acceptor has forgotten all instances up to this one */
    struct proposal_map tallies; /* per open instance: the highest known ballot, its value and its votes */
    struct sessions sessions;
    uint64_t applied_at_tick; /* `applied` at the last tick */
    unsigned stuck_ticks;     /* ticks without progress while behind */
    uint32_t answering;       /* the set of acceptors that have sent votes in this round of fetches */
    bool next_was_reported;   /* one of those votes was for the instance after `applied` */
    unsigned fruitless;       /* rounds of fetches in a row that a majority has answered, without progress */

    uint64_t backup;          /* a store has a backup of the state up to this instance */
    unsigned backup_patience; /* ticks for which a checkpoint waits for a backup; 0 without stores */
    unsigned backup_ticks;    /* ticks for which the checkpoint has waited so far */
};

void learner_init(struct learner *learner, uint32_t id, unsigned acceptors);
void learner_free(struct learner *learner);

/* Continues from a checkpoint or snapshot of `instance`, and copies the sessions. Returns false, and does
 * nothing, unless `instance` is ahead of this learner. */
bool learner_install(struct learner *learner, uint64_t instance, const struct sessions *sessions);

/* Call it when the state as of `instance`, with the sessions, is durable. */
void learner_checkpointed(struct learner *learner, uint64_t instance, struct paxos_actions *out);

/* Call it when a store has the state as of `instance` on its disk. */
void learner_backed_up(struct learner *learner, uint64_t instance);

/* True if the learner should install another learner's snapshot, because the acceptors cannot help it. */
static inline bool learner_needs_snapshot(const struct learner *learner)
{
    return learner->forgotten > learner->applied || learner->fruitless >= LEARNER_SNAPSHOT_ROUNDS;
}

/* True if the learner should install a store's backup: acceptors have forgotten its next instance, and no
 * other learner has sent a snapshot. */
bool learner_needs_backup(const struct learner *learner);

/* True if the learner cannot catch up: neither learners nor stores have sent the instances that acceptors
 * have forgotten. */
bool learner_is_stranded(const struct learner *learner);

/* True if the instance is decided, and waits for an earlier one. */
bool learner_holds_back(const struct learner *learner, uint64_t instance);

void learner_receive(struct learner *learner, const struct paxos_message *message, struct paxos_actions *out);

/* Requests missing instances. Call it once per heartbeat. */
void learner_tick(struct learner *learner, struct paxos_actions *out);

#endif
