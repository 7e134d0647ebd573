/* The state and the functions that the files of the store's process share. */
#ifndef ORDEM_PAXOS_STORE_PROCESS_H
#define ORDEM_PAXOS_STORE_PROCESS_H

#include "paxos/process/process.h"
#include "paxos/store/store_backup.h"
#include "paxos/store/store_disk.h"
#include "paxos/wire/snapshot_json.h"

/* An answer that waits for the disk. */
struct store_reply {
    struct http_exchange *exchange;
    enum http_status status;
    struct buffer body;
};

enum store_sync_step {
    SYNC_DONE,
    SYNC_COPIES, /* copying pages from a serving store or a learner */
    SYNC_REJOINS /* asking the learners for permission to rejoin */
};

struct store_catch_up {
    enum store_sync_step step;
    uint64_t round;                     /* answers from an earlier round are ignored */
    unsigned source;                    /* an index: first the stores, then the learners */
    bool asking;                        /* a request for a page is under way */
    uint64_t last;                      /* the source's last write, as of the last page */
    uint64_t after;                     /* the last version received */
    struct buffer after_name;           /* the resource that has this version */
    uint32_t asked, answered, accepted; /* sets of learners, for the rejoin */
    uint64_t finished;                  /* the last write that an accepting learner has finished */
    size_t fresh;                       /* writes copied since a learner last refused the rejoin */
    uint64_t again_ms;                  /* no request is sent before this time */
};

struct store_process {
    struct paxos_process process;
    struct store rule;
    struct store_disk disk;
    struct store_backup backup;
    struct peer_watch learners;
    struct store_catch_up catch_up;
    bool stop_after_prepare; /* STORE_STOP_AFTER=prepare: exit on the first commit */

    struct store_reply *replies; /* oldest first */
    size_t reply_count, reply_capacity;

    struct json_object object; /* the body being parsed */
    struct writes writes;      /* the writes in that body */

    uint64_t quiet_until_ms; /* no disk error is logged before this time */
    uint64_t outcomes_at_ms; /* no outcome is requested before this time */
    struct {
        uint64_t prepared, committed, copied;
    } stats;
};

/* ---- store_catch_up.c ---- */

/* Records that the store has committed or copied all writes from `first` to `last`. */
void catch_up_complete(struct store_process *store, uint64_t first, uint64_t last);

/* Stops serving reads and starts to catch up, unless that is under way. `why` is for the log. */
void catch_up_begin(struct store_process *store, const char *why);

/* Starts again from the first page, and ignores the answers that are under way. */
void catch_up_restart(struct store_process *store);

/* Sends the next request, if it is due. Call it on each tick, and after each commit. */
void catch_up_advance(struct store_process *store);

/* These handle the answers to POST /writes and POST /store/rejoin. With status 200, `object` is the body. */
void catch_up_take_page(struct store_process *store, uint64_t round, int status);
void catch_up_take_rejoin(struct store_process *store, uint64_t round, uint32_t learner, int status);

#endif
