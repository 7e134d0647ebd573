/* A server's files: its changes, and the highest epoch that it has promised to follow.
 *
 *     users.json         {"type":"login","user":"ana","seq":2,"epoch":65,…}   one change on each line
 *     channels.json      {"type":"channel","target":"geral","seq":3,…}
 *     publications.json
 *     messages.json
 *     epoch.json         {"epoch":65,"server":"server2","servers":"…",…}      replaced as a whole
 *     idle.json          {"type":"reign","body":"server2","seq":9,…}          the same; it may be missing
 *
 * A change is appended to the file of its type. All changes of one turn of the loop are flushed together
 * (group commit).
 *
 * The files are logs, not documents, for two reasons. Servers compare sequence numbers to find the changes
 * that one of them lacks, so every change must stay. And rewriting a document would make each write slower
 * than the last.
 *
 * A crash may cut off the last line of a file, which is dropped. It may also leave a gap in the sequence
 * numbers across files; the changes after it were never acknowledged and move to dropped.json. Any other
 * damage is reported and left unchanged. Changes that the primary lacks move to a folder such as
 * kept-2026-12-19T00-30-00Z.
 *
 * On a full disk (ENOSPC, EDQUOT, EFBIG) the commit is rolled back in all files. After any other failure the
 * content of the disk is unknown: a failed flush may mark unwritten pages as clean, and the next flush then
 * succeeds ("fsyncgate", PostgreSQL 2018; Rebello et al. 2020, "Can applications recover from fsync
 * failures?"). So the store never retries a flush. It is `lost` and accepts no more writes. */
#ifndef ORDEM_CHAT_STORE_H
#define ORDEM_CHAT_STORE_H

#include "common/base/buffer.h"
#include "common/log.h"
#include "parte5-chat/rules/chat.h"

#include <sys/types.h>

#define STORE_FILES    4
#define STORE_PATH_MAX 512

/* The file names for users, channels, publications and private messages, in this order. */
extern const char *const store_names[STORE_FILES];

struct store_file {
    const char *name; /* not owned; nullptr while the file is closed */
    int descriptor;
    off_t length;          /* the bytes that are valid and flushed */
    size_t surplus;        /* lines that the next commit removes from the end */
    struct buffer pending; /* lines that the next commit appends */
};

/* What epoch.json has beside the promise. Each part may be empty: on a volume, and in the data of earlier
 * versions. */
struct store_group {
    struct buffer server, servers; /* the owner's NODE_ID, and the names in its SERVERS (membership.c) */
    struct buffer generations;     /* "server1=2,server3=1"; see replication_folders.c */
};

/* A zeroed store is closed and has nothing to commit. */
struct chat_store {
    char folder[STORE_PATH_MAX];
    void (*on_progress)(struct chat_store *); /* called during a long load; may be nullptr */
    struct store_file files[STORE_FILES];
    char aside_folder[STORE_PATH_MAX + 48]; /* the folder to which the next commit moves lines; else "" */
    bool lost;                              /* the content of the disk is unknown */
    int64_t recorded;                       /* seq of the last recorded change */
    int64_t flushed;                        /* seq of the last change on disk */
    int64_t promised;                       /* the epoch on disk */
    int64_t promise;                        /* the epoch for the next commit */
    struct store_group stored_group;        /* that on disk */
    struct store_group group;               /* that for the next commit; it needs a promise */
    bool has_new_group;                     /* the two may differ */
    struct change *idle_set;                /* that on disk (replication_idle.c); a reference, or nullptr */
    struct change *next_idle_set;           /* that for the next commit; the same */
};

/* Opens the files and loads them into the empty `chat`. The caller may have set on_progress. ERROR_FILE names
 * the damaged file and line. */
int store_open(struct chat_store *store, const char *folder, const char *const names[STORE_FILES],
               struct log *log, struct chat *chat, struct error *error);

/* Queue a change, a promised epoch, an idle set or a part of the group for the next commit. The promise 0
 * also empties the group. */
void store_record(struct chat_store *store, const struct change *change);
void store_promise(struct chat_store *store, int64_t epoch);
void store_idle_set(struct chat_store *store, struct change *set);
void store_members(struct chat_store *store, const char *server, const char *servers);
void store_generation(struct chat_store *store, struct text server, int64_t generation);

/* Returns the last generation that was queued for this server, or 0. */
int64_t store_find_generation(const struct chat_store *store, struct text server);

/* Marks `gone`, the changes after `seq`, for the next commit to set aside.
 * Returns their folder, or "" if none was on disk. */
const char *store_cut(struct chat_store *store, int64_t seq, const struct change_list *gone);

/* Returns true if the last promise, its group and the last idle set are on disk. */
bool store_has_promised(const struct chat_store *store);

bool store_is_dirty(const struct chat_store *store);

/* Writes and flushes all pending changes, or none.
 * ERROR_FULL: the disk is unchanged; the caller must cut the chat back to `store->flushed`.
 * ERROR_FILE: the store is lost. */
int store_commit(struct chat_store *store, struct error *error);

/* Probes for free space: appends to each file, and cuts it back. */
bool store_has_room(struct chat_store *store);

void store_close(struct chat_store *store);

/* Appends a file, from offset `at` on, to the file `path`, and flushes that. Returns 0 or an errno. */
int store_copy(int from, off_t at, const char *path);

/* Maps an errno to ERROR_FULL or ERROR_FILE. */
int store_code_of(int reason);

#endif
