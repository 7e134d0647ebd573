/* The state of a learner's process, shared by the files of this folder. */
#ifndef ORDEM_PAXOS_LEARNER_PROCESS_H
#define ORDEM_PAXOS_LEARNER_PROCESS_H

#include "common/clock.h"
#include "paxos/learner/learner_disk.h"
#include "paxos/process/peers.h"
#include "paxos/rules/coordinator.h"
#include "paxos/rules/kept.h"
#include "paxos/rules/learner.h"

/* The current batch of writes. Its bodies are kept for retransmission. */
struct learner_stores {
    struct coordinator coordinator;
    struct buffer prepare, commit;
    uint32_t asked; /* the set of stores with a call under way */
    uint64_t batches;
    uint32_t offered; /* the set of stores that have not answered POST /backup yet */
    unsigned beats;   /* heartbeats so far */
};

/* A snapshot that is being fetched or saved. */
struct learner_fetch {
    struct peer *from; /* a learner or a store; NULL if no snapshot is being fetched */
    bool saving;       /* the snapshot is whole, and on its way to the disk */
    struct snapshot snapshot;
};

struct learner_process {
    struct paxos_process process;
    struct peers acceptors, proposers, learners, stores, clients;
    uv_timer_t beat; /* every HEARTBEAT_MS */

    struct learner learner;
    struct learner_state state;
    struct learner_disk disk;
    uint64_t saved_ms; /* when the last checkpoint was begun */

    struct kept recent; /* the values of the last applied instances, for GET /instance; no-ops are left out */
    bool logged_stranded, logged_disk; /* the failure was logged, and still lasts */
    bool logged_members;               /* a mismatch with ACCEPTORS was logged */
    uint64_t delivered;                /* commands applied since the start */
    uint64_t repeated;                 /* retries that were not applied again */
    uint64_t current_ms;               /* when the learner was last known to be up to date */

    struct learner_read *reads; /* oldest first; owned */
    size_t read_count, read_bytes;
    uint64_t read_tickets;

    struct learner_stores to_stores;
    struct learner_fetch fetch;

    struct paxos_actions actions; /* of the event being handled */
    struct json_object body, item;
    struct buffer canonical;
};

static inline struct learner_process *learner_of(struct paxos_process *process)
{
    return container_of(process, struct learner_process, process);
}

/* ---- learner_reads.c ---- */

process_handler learner_post_read, learner_get_resource, learner_get_instance, learner_get_instances;

/* Answers or forwards the reads that are ready, and fails those that timed out. */
void learner_reads_go_on(struct learner_process *node);

/* Fails all waiting reads, at shutdown. */
void learner_reads_end(struct learner_process *node);

/* A store's answer to POST /read. */
void learner_reads_answered(struct learner_process *node, const struct peer_reply *reply);

/* ---- learner_main.c ---- */

/* Starts fetching a snapshot, unless one is under way. */
void learner_fetch_begin(struct learner_process *node, struct peer *from);

/* True if the learner misses forgotten instances and has found no snapshot. `why` may be NULL. */
bool learner_cannot_catch_up(const struct learner_process *node, struct error *why);

/* ---- learner_stores.c ---- */

process_handler learner_post_rejoin, learner_post_outcome, learner_post_writes;

/* Sends applied writes to the stores. */
void learner_stores_go_on(struct learner_process *node);
void learner_stores_tick(struct learner_process *node, uint64_t now_ms);
void learner_backup_answered(struct learner_process *node, struct peer *peer, const struct peer_reply *reply);
void learner_stores_answered(struct learner_process *node, struct peer *peer, const struct peer_reply *reply);

#endif
