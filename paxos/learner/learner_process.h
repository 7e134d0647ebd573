/* The state and the functions that the files of the learner's process share. */
#ifndef ORDEM_PAXOS_LEARNER_PROCESS_H
#define ORDEM_PAXOS_LEARNER_PROCESS_H

#include "common/clock.h"
#include "paxos/process/peers.h"
#include "paxos/rules/coordinator.h"
#include "paxos/rules/learner.h"
#include "paxos/wire/state_json.h"

extern struct learner learner;
extern struct learner_state learner_state;
extern struct coordinator coordinator;
extern uint64_t learner_current_ms; /* when the learner was last known to be up to date */

extern struct learner_stats {
    uint64_t delivered; /* commands applied since the start */
    uint64_t repeated;  /* retries that were not applied again */
    uint64_t reads_waiting, store_batches;
} learner_stats;

/* ---- learner_main.c ---- */

/* Starts fetching a snapshot, unless one is under way. */
void learner_fetch_begin(const struct peer *from);

/* True if the learner misses forgotten instances and has found no snapshot. `why` may be NULL. */
bool learner_cannot_catch_up(struct error *why);

/* ---- learner_reads.c ---- */

process_handler learner_post_read, learner_get_resource;

/* Answers or forwards the reads that are ready, and fails those that timed out. */
void learner_reads_advance(void);

/* Fails all waiting reads, at shutdown. */
void learner_reads_end(void);

/* Handles a store's answer to POST /read. */
peer_callback learner_reads_answered;

/* ---- learner_stores.c ---- */

process_handler learner_post_rejoin, learner_post_outcome, learner_post_writes;
peer_callback learner_backup_answered, learner_stores_answered;

/* Sends applied writes to the stores. */
void learner_stores_advance(void);
void learner_stores_tick(uint64_t now_ms);

#endif
