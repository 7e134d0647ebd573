/* A learner counts votes, and applies decided values in order. See learner.c for its rules. */
#ifndef ORDEM_PAXOS_LEARNER_H
#define ORDEM_PAXOS_LEARNER_H

#include "paxos/rules/paxos_actions.h"
#include "paxos/rules/sessions.h"

/* The votes for an instance in its highest known ballot. */
struct tally {
    struct ballot ballot;
    uint32_t accepted; /* a set of acceptors */
    struct value *value;
};

struct learner {
    uint32_t id;
    unsigned acceptors;
    uint64_t applied;       /* all up to this instance */
    uint64_t checkpoint;    /* all up to this one is on disk */
    uint64_t decided_below; /* the leader says that all before this one is decided */
    uint64_t forgotten;     /* an acceptor has forgotten up to here */
    struct tally *tallies;  /* a ring: of applied + 1 to applied + count, each at instance % capacity */
    size_t held;            /* bytes of their values, which are bounded */
    size_t count, capacity; /* the capacity is a power of two, or 0 */
    struct sessions sessions;
    uint64_t applied_at_tick; /* `applied` at the last tick */
    unsigned stuck_ticks;     /* ticks without progress while behind */

    uint64_t backup;          /* a store has a backup of the state up to this instance */
    unsigned backup_patience; /* ticks for which a checkpoint waits for a backup; 0 without stores */
    unsigned backup_ticks;    /* ticks for which it has waited */
};

void learner_init(struct learner *learner, uint32_t id, unsigned acceptors);
void learner_free(struct learner *learner);

/* Continues from a checkpoint or snapshot of `instance`, and copies the sessions. Returns false, and does nothing,
 * unless it is ahead of this learner. */
bool learner_install(struct learner *learner, uint64_t instance, const struct sessions *sessions);

/* The state as of `instance`, with the sessions, is durable. */
void learner_checkpointed(struct learner *learner, uint64_t instance, struct paxos_actions *out);

/* A store has the state as of `instance` on its disk. */
void learner_backed_up(struct learner *learner, uint64_t instance);

/* True if the learner should install a store's backup: acceptors have forgotten its next instance, and no other learner
 * has sent a snapshot. */
bool learner_needs_backup(const struct learner *learner);

/* True if no store has helped either: the learner cannot catch up. */
bool learner_is_stranded(const struct learner *learner);

/* The votes so far for an instance that is not applied; NULL if nothing is known of it. */
const struct tally *learner_tally(const struct learner *learner, uint64_t instance);

void learner_receive(struct learner *learner, const struct paxos_message *message, struct paxos_actions *out);

/* Requests missing instances. Call it once per heartbeat. */
void learner_tick(struct learner *learner, struct paxos_actions *out);

#endif
