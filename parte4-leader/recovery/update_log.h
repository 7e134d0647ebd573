/* The leader's log of updates (SQLite in WAL mode, synchronous=FULL).
 *
 * All updates of one loop iteration share a transaction (journal.h). Old updates are folded into a state
 * table. The most recent ones stay, so that the leader recognises a retry after a restart. */
#ifndef ORDEM_UPDATE_LOG_H
#define ORDEM_UPDATE_LOG_H

#include "common/base/recent.h"
#include "common/kv_store.h"
#include "common/loop/journal.h"
#include "common/system/path.h"

#define UPDATE_LOG_KEPT 10000 /* updates that stay in the log after they were folded into the state */

struct update_log {
    struct journal journal; /* reports commits and failures */
    struct sqlite3_stmt *insert;
    const struct recent *applied; /* the ids of the node's last updates; not owned */
    int64_t seq, epoch;           /* the last number and epoch that were appended */
    int64_t group; /* the group's id, or 0; the owner sets it, and it is written with each epoch and state */
    char folder[PATH_MAX];
    int64_t folded_seq; /* the last update in the state table */
};

/* Opens or creates the log in `folder` and replays it into the empty `store` and `applied`. The caller has
 * set the journal's callbacks. ERROR_FILE, also if the log is in use or damaged. */
int update_log_open(struct update_log *log, uv_loop_t *loop, const char *folder, struct kv_store *store,
                    struct recent *applied, struct error *error);

/* These two writes are durable when the journal calls on_written, at the end of this loop iteration. */
void update_log_append(struct update_log *log, const struct message *update);
void update_log_begin_epoch(struct update_log *log, int64_t epoch);

/* Copies the log into a new folder inside its own, which can serve as a DATA_DIR, and stores that folder's
 * path. Drops uncommitted updates. Durable on return. ERROR_FILE. */
int update_log_keep(struct update_log *log, char folder[PATH_MAX], struct error *error);

/* Replaces the whole log by `store`, the state after update `seq` of `epoch`, and by the ids that `applied`
 * holds now. Durable on return. ERROR_FILE. */
int update_log_replace(struct update_log *log, int64_t epoch, int64_t seq, const struct kv_store *store,
                       struct error *error);

/* Call after the loop has ended. Drops uncommitted updates, which were never sent. */
void update_log_close(struct update_log *log);

#endif
