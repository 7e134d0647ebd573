#include "parte5-chat/disk/volume.h"

#include "common/json/json.h"
#include "common/system/clock.h"
#include "common/system/directory.h"
#include "common/system/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define EPOCH_PATH "%s/reign-%" PRId64 /* takes the volume and the epoch */
#define RECORD_MAX 256                 /* bytes */

/* The names of the symbolic links. The first STORE_FILES of them correspond to store_names. */
static const char *const names[] = {"usuarios.json", "canais.json", "publicacoes.json", "mensagens.json",
                                    "dropped.json"};

int64_t volume_epoch_of(const char *name)
{
    struct text digits = text_of(name);
    int64_t number = 0;

    if (text_skip(&digits, "reign-") && digits.bytes[0] > '0') { /* no sign or leading zero */
        (void)text_to_int(digits, 1, EPOCH_MAX, &number);
    }
    return number;
}

/* Turns `reason`, which is 0 or an errno, into the result of an operation on `path`. */
static int result_of(const char *path, int reason, struct error *error)
{
    if (reason != 0) {
        return error_set_errno(error, store_code_of(reason), reason, "%.200s cannot be read or written",
                               path);
    }
    return 0;
}

/* Finds the last epoch below `before`, or 0. With `needs_data`, skips the epochs that have no complete copy
 * of the files. ERROR_FILE. */
static int find_last_epoch(const char *volume, int64_t before, bool needs_data, int64_t *epoch,
                           struct error *error)
{
    DIR *folder = opendir(volume);
    const struct dirent *entry;

    *epoch = 0;
    if (folder == nullptr) {
        return result_of(volume, errno, error);
    }
    errno = 0;
    while ((entry = readdir(folder)) != nullptr) {
        int64_t number = volume_epoch_of(entry->d_name);
        if (number > *epoch && number < before &&
            (!needs_data || access(PATH_OF(EPOCH_PATH "/data", volume, number), F_OK) == 0)) {
            *epoch = number;
        }
        errno = 0;
    }
    int reason = errno;
    closedir(folder);
    return result_of(volume, reason, error);
}

/* ---- the identity of the volume ---- */

int volume_id_read(const char *folder, char id[UUID_LENGTH + 1], struct error *error)
{
    DIR *listing = opendir(folder);
    const struct dirent *entry;

    id[0] = '\0';
    if (listing == nullptr) {
        return result_of(folder, errno, error);
    }
    while ((entry = readdir(listing)) != nullptr) {
        struct text name = text_of(entry->d_name);
        if (text_skip(&name, "volume-") && uuid_is_valid(name)) {
            text_copy(id, UUID_LENGTH + 1, name);
        }
    }
    closedir(listing);
    return 0;
}

int volume_id_write(const char *folder, const char *id, struct error *error)
{
    int descriptor = open(PATH_OF("%s/volume-%s", folder, id), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);

    if (descriptor < 0 || close(descriptor) != 0) {
        return result_of(folder, errno, error);
    }
    return result_of(folder, directory_flush(folder), error);
}

static int check_volume(const struct lock_file *file, struct error *error)
{
    char other[UUID_LENGTH + 1];

    if (access(PATH_OF("%s/volume-%s", file->folder, file->id), F_OK) == 0) {
        return 0;
    }
    if (errno != ENOENT) {
        return result_of(file->folder, errno, error);
    }
    if (volume_id_read(file->folder, other, nullptr) == 0 && other[0] != '\0' &&
        strcmp(other, file->id) != 0) {
        return error_set(error, ERROR_FILE, "%.150s holds another volume, %s: mount the chat's volume, %s",
                         file->folder, other, file->id);
    }
    return error_set(error, ERROR_FILE,
                     "the volume is gone: %.180s has no file volume-%s; mount the volume again", file->folder,
                     file->id);
}

/* Renames a prepared folder with a new id to `path`. That fails if another server has done so first. */
static int claim_identity(const char *volume, const char *path, struct error *error)
{
    struct uuid id = uuid_new();
    const char *claim = PATH_OF("%s/claim-%s", volume, id.text);

    if (mkdir(claim, 0777) != 0) {
        return result_of(volume, errno, error);
    }
    int code = volume_id_write(claim, id.text, error);
    if (code == 0 && rename(claim, path) != 0) {
        code = result_of(path, errno, error);
    }
    if (code != 0) {
        (void)directory_remove(claim, nullptr);
    }
    return code;
}

/* Reads the volume's id, or creates one. Servers that start together must agree on it: the proxy keeps only
 * one id, and a server with another would exit. So each takes the id of the one claim that has succeeded. */
static int identify_volume(struct lock_file *file, struct error *error)
{
    const char *path = PATH_OF("%s/identity", file->folder);
    int code = volume_id_read(file->folder, file->id, error);

    if (code != 0 || file->id[0] != '\0') {
        return code;
    }
    code = claim_identity(file->folder, path, error);
    if (volume_id_read(path, file->id, nullptr) == 0 && file->id[0] != '\0') {
        return volume_id_write(file->folder, file->id, error);
    }
    return code != 0 ? code : result_of(path, ENOENT, error);
}

int lock_file_open(struct lock_file *file, const char *folder, const char *id,
                   const struct chat_members *members, unsigned self, struct error *error)
{
    *file = (struct lock_file){.members = members, .self = self};
    if (snprintf(file->folder, sizeof file->folder, "%s", folder) >= (int)sizeof file->folder) {
        return error_set(error, ERROR_CONFIG, "DATA_DIR is longer than %d bytes", STORE_PATH_MAX - 1);
    }
    if (id == nullptr) {
        int code = directory_make_private(folder, "DATA_DIR", error);
        if (code != 0) {
            return code;
        }
        return identify_volume(file, error);
    }
    if (!uuid_is_valid(text_of(id))) {
        return error_set(
            error, ERROR_CONFIG,
            "VOLUME_ID is \"%.60s\": give the UUID from the name of the file volume-UUID in DATA_DIR", id);
    }
    memcpy(file->id, id, UUID_LENGTH);
    return check_volume(file, error);
}

/* ---- reading the lock ---- */

int lock_file_last(const struct lock_file *file, int64_t *epoch, struct error *error)
{
    int code = find_last_epoch(file->folder, INT64_MAX, false, epoch, error);

    /* Check the identity after the listing, which may have been that of an empty mount point. */
    if (check_volume(file, error) != 0) {
        return ERROR_FILE;
    }
    return code;
}

/* This server owns the lock only if this process wrote it. An equal name is not enough. */
static unsigned owner_of(const struct lock_file *file, struct text name, int64_t epoch)
{
    unsigned owner = members_find(file->members, name);
    bool is_namesake = owner == file->self && epoch != file->epoch;

    return owner == NO_SERVER || is_namesake ? OTHER_SERVER : owner;
}

/* Parses leader.lock. Its epoch must be the one that `lock` has already, from the name of its folder. */
static bool parse_lock(struct lock_file *file, struct text bytes, struct lock *lock)
{
    struct json_object object = {};
    const struct json_member *owner = nullptr;

    if (json_object_read(&object, bytes, nullptr) == 0) {
        owner = json_object_get(&object, "owner");
    }
    bool valid = owner != nullptr && owner->kind == JSON_STRING &&
                 json_object_int(&object, "fence", lock->epoch, lock->epoch, &lock->epoch) &&
                 json_object_int(&object, "beat", 0, EPOCH_MAX, &lock->beat);

    if (valid) {
        lock->owner = owner_of(file, owner->text, lock->epoch);
        text_copy(file->owner, sizeof file->owner, owner->text);
        text_make_printable(file->owner);
    }
    json_object_free(&object);
    return valid;
}

int lock_file_read(struct lock_file *file, struct lock *lock, struct error *error)
{
    struct buffer bytes = {};
    struct stat status;

    *lock = (struct lock){.owner = NO_SERVER};
    int code = lock_file_last(file, &lock->epoch, error);
    if (code != 0 || lock->epoch == 0) {
        return code;
    }
    const char *path = PATH_OF(EPOCH_PATH "/leader.lock", file->folder, lock->epoch);
    int reason = file_read(path, RECORD_MAX, &bytes);
    if (reason == 0 && stat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        reason = EINVAL; /* a pipe reads as empty */
    }
    bool valid = reason == 0 && parse_lock(file, buffer_text(&bytes), lock);
    buffer_free(&bytes);
    if (valid || reason == ENOENT) { /* without the file, the owner has released the lock */
        return 0;
    }
    if (reason == 0 || reason == EFBIG) {
        return error_set(error, ERROR_FILE,
                         "%.200s is damaged: make sure that no server leads, and remove it", path);
    }
    return result_of(path, reason, error);
}

/* ---- writing the lock ---- */

/* All records of an epoch have the same length and differ only in digits. A torn read therefore still parses,
 * and counts as a renewal. Returns 0 or an errno. */
static int write_record(const struct lock_file *file, int descriptor, const struct lock *lock)
{
    char record[RECORD_MAX];
    int length = snprintf(record, sizeof record,
                          "{\"owner\":\"%.64s\",\"fence\":%lld,\"beat\":%10lld,\"renewed\":%13lld}\n",
                          file->members->items[file->self].name, (long long)lock->epoch,
                          (long long)lock->beat, (long long)(clock_wall_us() / 1000));
    struct stat status;
    ssize_t written = pwrite(descriptor, record, (size_t)length, 0);

    if (written != length) {
        return written < 0 ? errno : EIO;
    }
    /* A manual edit may have made the file longer. */
    bool longer = fstat(descriptor, &status) == 0 && status.st_size > length;
    if (longer && ftruncate(descriptor, length) != 0) {
        return errno;
    }
    return 0;
}

/* Creates and flushes the folder `claim` with the first record. Returns 0 or an errno. */
static int prepare_claim(const struct lock_file *file, const char *claim, const struct lock *wanted)
{
    if (mkdir(claim, 0777) != 0) {
        return errno;
    }
    int descriptor = open(PATH_OF("%s/leader.lock", claim), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (descriptor < 0) {
        return errno;
    }
    int reason = write_record(file, descriptor, wanted);
    if (reason == 0 && fdatasync(descriptor) != 0) {
        reason = errno;
    }
    close(descriptor);
    if (reason != 0) {
        return reason;
    }
    return directory_flush(claim);
}

/* If another server claims the number first, that is not an error. */
static int begin_epoch(struct lock_file *file, const struct lock *wanted, struct error *error)
{
    const char *path = PATH_OF(EPOCH_PATH, file->folder, wanted->epoch);
    const char *claim = PATH_OF("%s/claim-%s", file->folder, uuid_new().text);
    int reason = prepare_claim(file, claim, wanted);

    if (reason == 0 && rename(claim, path) != 0) {
        reason = errno;
    }
    if (reason == 0) {
        file->epoch = wanted->epoch;
        /* The number must survive a power failure. */
        return result_of(file->folder, directory_flush(file->folder), error);
    }
    (void)directory_remove(claim, nullptr);
    if (reason == EEXIST || reason == ENOTEMPTY) {
        return 0;
    }
    return result_of(path, reason, error);
}

/* Opens the file each time, because a descriptor would not survive a remount. Returns 0 or an errno. */
static int renew(const struct lock_file *file, const char *path, const struct lock *wanted)
{
    int descriptor = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (descriptor < 0) {
        return errno;
    }
    int reason = write_record(file, descriptor, wanted);
    close(descriptor);
    return reason;
}

/* A missing file is not an error: the caller then reads that the lock is free. */
static int renew_or_release(const struct lock_file *file, const struct lock *wanted, struct error *error)
{
    const char *path = PATH_OF(EPOCH_PATH "/leader.lock", file->folder, file->epoch);
    int reason = 0;

    if (wanted->owner != NO_SERVER) {
        reason = renew(file, path, wanted);
    } else if (unlink(path) != 0) {
        reason = errno;
    }
    return reason == ENOENT ? 0 : result_of(path, reason, error);
}

int lock_file_swap(struct lock_file *file, const struct lock *found, const struct lock *wanted,
                   struct lock *holds, struct error *error)
{
    int code;

    if (wanted->epoch > found->epoch) {
        code = lock_file_read(file, holds, error);
        if (code == 0 && lock_equal(holds, found)) {
            code = begin_epoch(file, wanted, error);
        }
    } else {
        code = check_volume(file, error);
        if (code == 0) {
            code = renew_or_release(file, wanted, error);
        }
    }
    if (code != 0) {
        return code;
    }
    return lock_file_read(file, holds, error);
}

/* ---- the files of an epoch ---- */

static int copy_if_present(const char *from, const char *to, struct error *error)
{
    int source = open(from, O_RDONLY | O_CLOEXEC);

    if (source < 0) {
        return errno == ENOENT ? 0 : result_of(from, errno, error);
    }
    int reason = store_copy(source, 0, to);
    close(source);
    return result_of(to, reason, error);
}

/* Copies the files of epoch `source`, if that is not 0. The copy gets the name `data` only when it is
 * complete. */
static int copy_epoch(const char *volume, int64_t source, int64_t epoch, struct error *error)
{
    const char *fresh = PATH_OF(EPOCH_PATH "/data.new", volume, epoch);
    const char *data = PATH_OF(EPOCH_PATH "/data", volume, epoch);
    int code = 0;

    if (mkdir(fresh, 0777) != 0) {
        return result_of(fresh, errno, error);
    }
    for (unsigned i = 0; source > 0 && i < COUNT_OF(names) && code == 0; i++) {
        code = copy_if_present(PATH_OF(EPOCH_PATH "/data/%s", volume, source, names[i]),
                               PATH_OF("%s/%s", fresh, names[i]), error);
    }
    if (code != 0) {
        (void)directory_remove(fresh, nullptr); /* free its space */
        return code;
    }
    int reason = directory_flush(fresh);
    if (reason == 0 && rename(fresh, data) != 0) {
        reason = errno;
    }
    if (reason == 0) {
        reason = directory_flush(PATH_OF(EPOCH_PATH, volume, epoch));
    }
    return result_of(data, reason, error);
}

/* Removes abandoned claims and the epochs before `source`. The next leader needs only our files or those of
 * `source`. It also removes whatever this call fails to remove. */
static void remove_old(const char *volume, int64_t source)
{
    DIR *folder = opendir(volume);
    const struct dirent *entry;

    if (folder == nullptr) {
        return;
    }
    while ((entry = readdir(folder)) != nullptr) {
        int64_t number = volume_epoch_of(entry->d_name);
        bool is_claim = strncmp(entry->d_name, "claim-", strlen("claim-")) == 0;
        if (is_claim || (number > 0 && number < source)) {
            (void)directory_remove(PATH_OF("%s/%s", volume, entry->d_name), nullptr);
        }
    }
    closedir(folder);
}

int volume_open_epoch(struct chat_store *store, const char *volume, int64_t epoch, struct log *log,
                      struct chat *chat, struct error *error)
{
    const char *path = PATH_OF(EPOCH_PATH "/data", volume, epoch);
    int64_t source;
    struct error why;
    int code = find_last_epoch(volume, epoch, true, &source, error);

    if (code != 0) {
        return code;
    }
    code = copy_epoch(volume, source, epoch, error);
    if (code == ERROR_FULL) {
        remove_old(volume, source); /* make room */
        code = copy_epoch(volume, source, epoch, error);
    }
    if (code != 0) {
        return code;
    }
    if (store_open(store, path, names, log, chat, &why) != 0) {
        store_close(store);
        chat_free(chat);
        (void)directory_remove(path, nullptr); /* only the copy; the originals stay unchanged */
        error_set(error, ERROR_FILE, "the previous leader's files cannot be loaded");
        error_because_of(error, &why);
        return ERROR_FILE;
    }
    remove_old(volume, source);
    return 0;
}

/* ---- symbolic links ---- */

/* Replaces a link atomically. Returns 0 or an errno. */
static int replace_link(const char *volume, const char *name, const char *target)
{
    const char *path = PATH_OF("%s/%s", volume, name);
    const char *fresh = PATH_OF("%s.new", path);
    char held[100];
    ssize_t length = readlink(path, held, sizeof held);

    if (length < 0 && errno != ENOENT) {
        return errno;
    }
    if (length >= 0 && text_is((struct text){held, (size_t)length}, target)) {
        return 0;
    }
    (void)unlink(fresh); /* left by a crash */
    if (symlink(target, fresh) != 0 || rename(fresh, path) != 0) {
        return errno;
    }
    return 0;
}

int volume_show_epoch(const char *volume, int64_t epoch, struct error *error)
{
    int reason = replace_link(volume, "current", PATH_OF("reign-%" PRId64, epoch));

    if (reason == 0) {
        reason = replace_link(volume, "leader.lock", "current/leader.lock");
    }
    for (unsigned i = 0; i < STORE_FILES && reason == 0; i++) {
        reason = replace_link(volume, names[i], PATH_OF("current/data/%s", names[i]));
    }
    return result_of(volume, reason, error);
}
