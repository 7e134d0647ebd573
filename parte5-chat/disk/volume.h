/* The shared volume: its identity, the leader's lock, and the chat's files.
 *
 * The model: each leader has an epoch, and each epoch has a folder, reign-EPOCH. A leader writes only into
 * the folder of its own epoch. The folder with the highest number holds the lock and the valid files. So a
 * paused leader that resumes can write, but only into a folder that no later leader reads.
 *
 *     volume-UUID                  an empty file that identifies the volume
 *     identity/volume-UUID         its original; the first server creates it as it would begin an epoch
 *     reign-9/leader.lock          {"owner":"server2","fence":9,"beat":41,"renewed":1763689000250}
 *     reign-9/data/usuarios.json   and canais.json, publicacoes.json, mensagens.json: see store.h
 *     reign-8/                     the previous epoch, with any writes that came too late
 *     current, leader.lock, *.json symbolic links into the last epoch; no server reads them
 *
 * To begin an epoch, a server prepares a folder and renames it to the next number. rename(2) fails if that
 * folder exists and is not empty, so exactly one server wins. The leader renews leader.lock in place, which
 * needs no free space, and removes it at exit. `fence` repeats the epoch, and no server reads `renewed`.
 *
 * Every operation on the lock checks the identity. Otherwise an empty mount point would look like a new
 * volume.
 *
 * flock(2) would not work as the leader's lock: a leader that is stopped by SIGSTOP would keep it for ever.
 * With epochs, a takeover needs nothing from the old leader. But all servers must see a rename at once. Local
 * and cluster file systems ensure that; NFS with caching does not.
 *
 * A damaged leader.lock prevents takeovers until the leader renews it or an operator removes it. After a
 * removal the next epoch begins at once. The old leader then accepts no writes, but may answer reads until
 * its next renewal. */
#ifndef ORDEM_CHAT_VOLUME_H
#define ORDEM_CHAT_VOLUME_H

#include "common/base/uuid.h"
#include "parte5-chat/disk/store.h"
#include "parte5-chat/process/members.h"

/* ---- the identity ---- */

/* Finds the UUID of a file volume-UUID in the folder. `id` is empty if there is none. ERROR_FILE. */
int volume_id_read(const char *folder, char id[UUID_LENGTH + 1], struct error *error);

/* Creates that file, unless it exists. ERROR_FILE, ERROR_FULL. */
int volume_id_write(const char *folder, const char *id, struct error *error);

/* ---- the lock ---- */

/* An owner that is not in SERVERS, or another process with this server's name. */
#define OTHER_SERVER (SERVERS_MAX + 1)

struct lock_file {
    char folder[STORE_PATH_MAX];        /* the volume's mount point */
    const struct chat_members *members; /* not owned */
    unsigned self;
    int64_t epoch;                   /* the last epoch that this process began; 0 before the first */
    char id[UUID_LENGTH + 1];        /* the UUID of the volume */
    char owner[NAME_MAX_LENGTH + 1]; /* the name in the last lock that was read; SERVERS may lack it */
};

/* Opens the volume with this `id`. If `id` is nullptr, accepts the volume in the folder or creates one.
 * `members` must outlive the lock file. ERROR_CONFIG, ERROR_FILE, ERROR_FULL. */
int lock_file_open(struct lock_file *file, const char *folder, const char *id,
                   const struct chat_members *members, unsigned self, struct error *error);

/* Reads leader.lock of the last epoch. ERROR_FILE: it is unreadable or damaged, or the volume is gone. */
int lock_file_read(struct lock_file *file, struct lock *lock, struct error *error);

/* Compare and swap: begins, renews or ends this server's epoch. `holds` receives the resulting lock, which
 * equals `wanted` only if this process wrote it. After ERROR_FILE or ERROR_FULL the outcome is unknown. */
int lock_file_swap(struct lock_file *file, const struct lock *found, const struct lock *wanted,
                   struct lock *holds, struct error *error);

/* Finds the number of the last epoch, or 0. ERROR_FILE. */
int lock_file_last(const struct lock_file *file, int64_t *epoch, struct error *error);

/* Returns 9 for "reign-9", and 0 for a name of any other form. */
int64_t volume_epoch_of(const char *name);

/* ---- the files of an epoch ---- */

/* Each epoch has its own copy of the files, and only its leader writes to it.
 *
 * A new leader begins its epoch before it reads. An old leader checks its epoch after its flush and before
 * it acknowledges. So either the old leader notices the takeover and does not answer, or the new one reads
 * the write. A write in between may or may not be copied; its client gets no answer and retries.
 *
 * A takeover therefore needs room for two copies. */

/* Copies the files of the last epoch before `epoch` that has any, opens them, and loads them into the empty
 * `chat`. Removes older epochs. After ERROR_FULL or ERROR_FILE nothing is open. */
int volume_open_epoch(struct chat_store *store, const char *volume, int64_t epoch, struct log *log,
                      struct chat *chat, struct error *error);

/* Points the symbolic links at this epoch. Never replaces a file that is not a link. */
int volume_show_epoch(const char *volume, int64_t epoch, struct error *error);

#endif
