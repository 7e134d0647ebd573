/* A learner's checkpoint: its state as of an instance, in SQLite.
 *
 * A worker thread writes each checkpoint in one transaction, and writes only the resources and sessions that
 * changed. Sessions are packed 1,024 to a row, so that a million of them load quickly. */
#ifndef ORDEM_PAXOS_LEARNER_DISK_H
#define ORDEM_PAXOS_LEARNER_DISK_H

#include "common/system/database.h"
#include "paxos/wire/snapshot_json.h"

#include <uv.h>

/* A resource to write. Its name and data are in the checkpoint's `bytes`. */
struct checkpoint_row {
    size_t name_length, data_length;
    uint64_t version, timestamp;
};

struct checkpoint {
    bool whole; /* replaces the content of the file */
    uint64_t instance, commands, writes, noted, forgotten;
    struct buffer bytes;
    struct checkpoint_row *rows; /* owned */
    size_t row_count, row_capacity;
    struct session *sessions; /* owned; the last one has the number `noted` */
    size_t session_count, session_capacity;
    uint32_t *digests; /* owned; one for each session */
    size_t digest_count, digest_capacity;
};

struct learner_disk {
    struct database database;
    struct sqlite3_stmt *put_resource, *put_sessions, *put_digests;
    uv_work_t work;
    bool writing; /* the thread owns `next` and the database */
    struct checkpoint next;
    struct error error;               /* the outcome of the thread's work */
    bool failing;                     /* the previous attempt failed */
    uint64_t instance, writes, noted; /* the counters of the checkpoint on disk */

    uv_loop_t *loop;
    void (*on_saved)(struct learner_disk *); /* `instance` is updated; may be nullptr */
    void (*on_failed)(struct learner_disk *, const struct error *); /* the file is unchanged */
};

/* Opens or creates the file in `folder`, and loads it into the empty `snapshot`. Set the loop and the
 * callbacks first. ERROR_FILE, also if the file is in use or damaged. */
int learner_disk_open(struct learner_disk *disk, const char *folder, struct snapshot *snapshot,
                      struct error *error);

/* Loads the file again. No checkpoint may be under way. ERROR_FILE. */
int learner_disk_read(struct learner_disk *disk, struct snapshot *snapshot, struct error *error);

/* Copies the changes since the last checkpoint, or with `whole` everything, and starts writing them. Returns
 * false if a checkpoint is already under way. */
bool learner_disk_save(struct learner_disk *disk, uint64_t instance, const struct learner_state *state,
                       const struct sessions *sessions, bool whole);

/* Call it when no checkpoint is under way. */
void learner_disk_close(struct learner_disk *disk);

/* Reads the columns name, data, version and timestamp. The texts are valid until the next row. */
struct resource resource_from_row(struct sqlite3_stmt *row);

#endif
