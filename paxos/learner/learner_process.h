/* The state and the functions that the files of the learner's process share. */
#ifndef ORDEM_PAXOS_LEARNER_PROCESS_H
#define ORDEM_PAXOS_LEARNER_PROCESS_H

#include "common/system/clock.h"
#include "paxos/learner/learner_disk.h"
#include "paxos/process/process.h"
#include "paxos/rules/coordinator.h"
#include "paxos/rules/learner.h"
#include "paxos/wire/snapshot_json.h"

/* A snapshot that is being fetched or saved. */
struct learner_fetch {
    const struct peer *from; /* a learner or a store; nullptr if no snapshot is being fetched */
    bool saving;             /* the snapshot is whole, and on its way to the disk */
    struct snapshot snapshot;
    struct json_object page; /* the answer being read */
};

/* The requests to /read that wait. */
struct learner_reads {
    struct learner_read *list; /* oldest first */
    size_t count, bytes;
    uint64_t last_ticket;
    struct json_object object, item; /* the request or reply being parsed, and one read in it */
};

/* The calls to the cluster stores. */
struct learner_stores {
    struct buffer prepare, commit; /* the bodies of the current batch, for retransmission */
    uint32_t asked;                /* the set of stores with a call under way, except POST /backup */
    uint32_t offered;              /* the set of stores with a POST /backup under way */
    unsigned beats;                /* heartbeats since the start */
    struct json_object answer;     /* the answer being read */
};

struct learner_process {
    struct paxos_process process;
    struct learner rule;
    struct paxos_actions actions;
    uv_timer_t beat; /* fires every HEARTBEAT_MS */

    struct learner_state state;
    uint64_t current_ms;          /* when the state was last known to be up to date */
    struct command_reader reader; /* the command being applied */
    struct proposal_map recent;   /* the values of the last applied instances, without no-ops */

    struct learner_disk disk;
    uint64_t saved_ms; /* when the last checkpoint was begun */

    struct learner_fetch fetch;
    struct learner_reads reads;
    struct coordinator coordinator;
    struct learner_stores stores;

    struct ballot leader; /* the highest ballot of a heartbeat */
    struct peer_watch leader_watch;
    struct log_condition stranded;
    bool logged_other_members; /* this fault is logged once */
    uint64_t logged_hold;      /* the highest instance that was logged as held back */
    struct {
        uint64_t delivered; /* commands applied since the start */
        uint64_t repeated;  /* retries that were not applied again */
        uint64_t store_batches;
    } stats;
};

/* ---- learner_snapshot.c ---- */

/* Starts fetching a snapshot, unless one is under way. */
void learner_fetch_begin(struct learner_process *learner, const struct peer *from);

/* Handles the answer to POST /snapshot. */
void learner_fetch_page(struct learner_process *learner, const struct peer_reply *reply);

/* Saves the snapshot, if it is whole and the disk is free. */
void learner_fetch_advance(struct learner_process *learner);

/* Installs the snapshot. Call it when the disk has saved it. */
void learner_fetch_saved(struct learner_process *learner);

/* Abandons the snapshot. */
void learner_fetch_drop(struct learner_process *learner);

/* Continues from the checkpoint that the disk has loaded into fetch.snapshot. */
void learner_recover(struct learner_process *learner);

/* True if the learner misses forgotten instances and has found no snapshot. `why` may be nullptr. */
bool learner_cannot_catch_up(struct learner_process *learner, struct error *why);

/* ---- learner_apply.c ---- */

/* Applies the command of a PAXOS_APPLY or PAXOS_REPEATED, logs it, and notifies its client. */
void learner_apply(struct learner_process *learner, const struct paxos_action *action);

/* Logs `hold`, at the level debug, for the commands that these votes have decided too early to be applied. */
void learner_log_holds(struct learner_process *learner, const struct paxos_message *votes);

/* ---- learner_reads.c ---- */

process_handler learner_post_read, learner_get_resource;

/* Answers or forwards the reads that are ready, and fails those that timed out. */
void learner_reads_advance(struct learner_process *learner);

/* Fails all waiting reads, at shutdown. */
void learner_reads_end(struct learner_process *learner);

/* Handles a store's answer to POST /read. */
void learner_reads_answered(struct learner_process *learner, const struct peer_reply *reply);

/* ---- learner_stores.c ---- */

process_handler learner_post_rejoin, learner_post_outcome, learner_post_writes;

/* Handle a store's answer to POST /backup, and its other answers. */
void learner_backup_answered(struct learner_process *learner, const struct peer_reply *reply);
void learner_stores_answered(struct learner_process *learner, const struct peer_reply *reply);

/* Sends applied writes to the stores. */
void learner_stores_advance(struct learner_process *learner);
void learner_stores_tick(struct learner_process *learner, uint64_t now_ms);

#endif
