#include "parte5-chat/disk/volume.h"

#include "common/clock.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/json.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define MARKER_PREFIX "volume-"
#define RECORD_MAX    256 /* bytes */

static const char *const names[STORE_FILES] = {"usuarios.json", "canais.json", "publicacoes.json",
                                               "mensagens.json"};

/* ---- names ---- */

struct disk_path reign_path(const char *volume, int64_t fence, const char *name)
{
    char reign[100];

    snprintf(reign, sizeof reign, "reign-%lld%s%.60s", (long long)fence, *name != '\0' ? "/" : "", name);
    return disk_path(volume, reign);
}

int64_t reign_number(const char *name)
{
    const size_t prefix = strlen("reign-");
    int64_t number = 0;

    if (strncmp(name, "reign-", prefix) == 0 && name[prefix] > '0') { /* no sign or leading zero */
        (void)text_to_int(text_of(name + prefix), 1, EPOCH_MAX, &number);
    }
    return number;
}

static int refuse(const char *path, int reason, struct error *error)
{
    return error_set_errno(error, ERROR_FILE, reason, "%.200s cannot be read or written", path);
}

/* Finds the last reign below `before` whose folder contains `with` (unless that is ""), or 0. ERROR_FILE. */
static int find_last_reign(const char *volume, int64_t before, const char *with, int64_t *fence,
                           struct error *error)
{
    DIR *folder = opendir(volume);
    const struct dirent *entry;

    *fence = 0;
    if (folder == NULL) {
        return refuse(volume, errno, error);
    }
    errno = 0;
    while ((entry = readdir(folder)) != NULL) {
        int64_t number = reign_number(entry->d_name);
        if (number > *fence && number < before &&
            (*with == '\0' || access(reign_path(volume, number, with).text, F_OK) == 0)) {
            *fence = number;
        }
        errno = 0;
    }
    int reason = errno;
    closedir(folder);
    return reason == 0 ? 0 : refuse(volume, reason, error);
}

/* ---- the identity of the volume ---- */

static struct disk_path marker_path(const struct lock_file *file)
{
    char name[sizeof MARKER_PREFIX + UUID_LENGTH];

    snprintf(name, sizeof name, MARKER_PREFIX "%s", file->id);
    return disk_path(file->folder, name);
}

static int check_volume(const struct lock_file *file, struct error *error)
{
    if (access(marker_path(file).text, F_OK) == 0) {
        return 0;
    }
    return errno == ENOENT
               ? error_set(error, ERROR_FILE,
                           "the volume is gone: %.180s has no file volume-%s; mount the volume again",
                           file->folder, file->id)
               : refuse(file->folder, errno, error);
}

/* Servers that start together may each create a marker. That is harmless: any of them identifies the volume. */
static int create_marker(struct lock_file *file, struct error *error)
{
    memcpy(file->id, uuid_new().text, UUID_LENGTH);
    int descriptor = open(marker_path(file).text, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    int reason = descriptor < 0 || close(descriptor) != 0 ? errno : directory_flush(file->folder);
    return reason == 0 ? 0 : refuse(file->folder, reason, error);
}

static int identify_volume(struct lock_file *file, struct error *error)
{
    const size_t prefix = strlen(MARKER_PREFIX);
    DIR *folder = opendir(file->folder);
    const struct dirent *entry;

    if (folder == NULL) {
        return refuse(file->folder, errno, error);
    }
    while ((entry = readdir(folder)) != NULL) {
        if (strncmp(entry->d_name, MARKER_PREFIX, prefix) == 0 &&
            uuid_is_valid(text_of(entry->d_name + prefix))) {
            memcpy(file->id, entry->d_name + prefix, UUID_LENGTH);
        }
    }
    closedir(folder);
    return file->id[0] != '\0' ? 0 : create_marker(file, error);
}

int lock_file_open(struct lock_file *file, const char *folder, const char *id,
                   const struct chat_members *members, unsigned self, struct error *error)
{
    *file = (struct lock_file){.members = members, .self = self};
    if (snprintf(file->folder, sizeof file->folder, "%s", folder) >= (int)sizeof file->folder) {
        return error_set(error, ERROR_CONFIG, "DATA_DIR is longer than %d bytes", STORE_PATH_MAX - 1);
    }
    if (id == NULL) {
        int code = directory_make(folder, "DATA_DIR", error);
        return code == 0 ? identify_volume(file, error) : code;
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

int lock_file_last(const struct lock_file *file, int64_t *fence, struct error *error)
{
    int code = find_last_reign(file->folder, INT64_MAX, "", fence, error);

    /* Check afterwards: the listing may be that of an empty mount point. */
    return check_volume(file, error) != 0 ? ERROR_FILE : code;
}

/* This server owns the lock only if this process wrote it. An equal name is not enough. */
static unsigned owner_of(const struct lock_file *file, struct text name, int64_t fence)
{
    unsigned owner = members_find(file->members, name);

    return owner == NO_SERVER || (owner == file->self && fence != file->fence) ? OTHER_SERVER : owner;
}

static bool parse(const struct lock_file *file, struct text bytes, struct lock *lock)
{
    struct json_object object = {0};
    const struct json_member *owner =
        json_object_read(&object, bytes, NULL) == 0 ? json_object_get(&object, "owner") : NULL;
    bool valid = owner != NULL && owner->kind == JSON_STRING &&
                 json_object_int(&object, "fence", lock->fence, lock->fence, &lock->fence) &&
                 json_object_int(&object, "beat", 0, EPOCH_MAX, &lock->beat);

    if (valid) {
        lock->owner = owner_of(file, owner->text, lock->fence);
    }
    json_object_free(&object);
    return valid;
}

int lock_file_read(const struct lock_file *file, struct lock *lock, struct error *error)
{
    struct buffer bytes = {0};
    struct stat status;

    *lock = (struct lock){.owner = NO_SERVER};
    int code = lock_file_last(file, &lock->fence, error);
    if (code != 0 || lock->fence == 0) {
        return code;
    }
    struct disk_path path = reign_path(file->folder, lock->fence, "leader.lock");
    int reason = file_read(path.text, RECORD_MAX, &bytes);
    if (reason == 0 && stat(path.text, &status) == 0 &&
        !S_ISREG(status.st_mode)) { /* a pipe reads as empty */
        reason = EINVAL;
    }
    bool valid = reason == 0 && parse(file, buffer_text(&bytes), lock);
    buffer_free(&bytes);
    if (valid || reason == ENOENT) { /* its owner has left */
        return 0;
    }
    return reason == 0 || reason == EFBIG
               ? error_set(error, ERROR_FILE, "%.200s is damaged: while no server leads, remove it",
                           path.text)
               : refuse(path.text, reason, error);
}

/* ---- writing the lock ---- */

/* All records of a reign have the same length and differ only in digits. A torn read therefore still parses, and
 * counts as a renewal. Returns 0 or an errno. */
static int write_record(const struct lock_file *file, int descriptor, const struct lock *lock)
{
    char record[RECORD_MAX];
    int length = snprintf(record, sizeof record,
                          "{\"owner\":\"%.64s\",\"fence\":%lld,\"beat\":%10lld,\"renewed\":%13lld}\n",
                          file->members->items[file->self].name, (long long)lock->fence,
                          (long long)lock->beat, (long long)(clock_wall_us() / 1000));
    struct stat status;
    ssize_t written = pwrite(descriptor, record, (size_t)length, 0);

    if (written != length) {
        return written < 0 ? errno : EIO;
    }
    /* A manual edit may have made the file longer. */
    bool longer = fstat(descriptor, &status) == 0 && status.st_size > length;
    return longer && ftruncate(descriptor, length) != 0 ? errno : 0;
}

/* Creates and flushes the folder `claim` with the first record. Returns 0 or an errno. */
static int prepare(const struct lock_file *file, const char *claim, const struct lock *wanted)
{
    const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
    int descriptor = mkdir(claim, 0777) == 0 ? open(disk_path(claim, "leader.lock").text, flags, 0666) : -1;

    if (descriptor < 0) {
        return errno;
    }
    int reason = write_record(file, descriptor, wanted);
    if (reason == 0 && fdatasync(descriptor) != 0) {
        reason = errno;
    }
    close(descriptor);
    return reason == 0 ? directory_flush(claim) : reason;
}

/* Losing the race for the number is not an error. */
static int begin_reign(struct lock_file *file, const struct lock *wanted, struct error *error)
{
    struct disk_path path = reign_path(file->folder, wanted->fence, "");
    char claim[sizeof path.text];

    snprintf(claim, sizeof claim, "%s/claim-%s", file->folder, uuid_new().text);
    int reason = prepare(file, claim, wanted);
    if (reason == 0 && rename(claim, path.text) == 0) {
        file->fence = wanted->fence;
        reason = directory_flush(file->folder); /* the number must survive a power failure */
        return reason == 0 ? 0 : refuse(file->folder, reason, error);
    }
    reason = reason == 0 ? errno : reason;
    (void)directory_remove(claim, NULL);
    return reason == EEXIST || reason == ENOTEMPTY ? 0 : refuse(path.text, reason, error);
}

/* Opens the file each time: a descriptor would not survive a remount. Returns 0 or an errno. */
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

static int renew_or_release(const struct lock_file *file, const struct lock *wanted, struct error *error)
{
    struct disk_path path = reign_path(file->folder, file->fence, "leader.lock");
    int reason = 0;

    if (wanted->owner != NO_SERVER) {
        reason = renew(file, path.text, wanted);
    } else if (unlink(path.text) != 0) {
        reason = errno;
    }
    return reason == 0 || reason == ENOENT ? 0 : refuse(path.text, reason, error);
}

int lock_file_swap(struct lock_file *file, const struct lock *found, const struct lock *wanted,
                   struct lock *holds, struct error *error)
{
    int code;

    if (wanted->fence > found->fence) {
        code = lock_file_read(file, holds, error);
        if (code == 0 && lock_equal(holds, found)) {
            code = begin_reign(file, wanted, error);
        }
    } else if ((code = check_volume(file, error)) == 0) {
        code = renew_or_release(file, wanted, error);
    }
    return code == 0 ? lock_file_read(file, holds, error) : code;
}

/* ---- copying the files ---- */

static int refuse_copy(const char *path, int reason, struct error *error)
{
    (void)refuse(path, reason, error);
    return store_code_of(reason);
}

static int copy_if_present(const char *from, const char *to, const char *name, struct error *error)
{
    int source = open(disk_path(from, name).text, O_RDONLY | O_CLOEXEC);

    if (source < 0) {
        int reason = errno;
        return reason == ENOENT ? 0 : refuse_copy(disk_path(from, name).text, reason, error);
    }
    int reason = store_copy(source, 0, disk_path(to, name).text);
    close(source);
    return reason == 0 ? 0 : refuse_copy(disk_path(to, name).text, reason, error);
}

static int copy_reign(const char *volume, int64_t source, int64_t fence, struct error *error)
{
    struct disk_path from = reign_path(volume, source, "data");
    struct disk_path fresh = reign_path(volume, fence, "data.new");
    struct disk_path to = reign_path(volume, fence, "data");

    if (mkdir(fresh.text, 0777) != 0) {
        return refuse_copy(fresh.text, errno, error);
    }
    int code = source > 0 ? copy_if_present(from.text, fresh.text, "dropped.json", error) : 0;
    for (unsigned i = 0; source > 0 && i < STORE_FILES && code == 0; i++) {
        code = copy_if_present(from.text, fresh.text, names[i], error);
    }
    if (code != 0) {
        (void)directory_remove(fresh.text, NULL); /* free its space */
        return code;
    }
    int reason = directory_flush(fresh.text);
    if (reason == 0) {
        reason =
            rename(fresh.text, to.text) == 0 ? directory_flush(reign_path(volume, fence, "").text) : errno;
    }
    return reason == 0 ? 0 : refuse_copy(to.text, reason, error);
}

/* ---- opening a reign ---- */

/* Removes abandoned claims and the reigns before `source`. The next leader needs only our files or those of
 * `source`. */
static void remove_old(const char *volume, int64_t source)
{
    DIR *folder = opendir(volume);
    const struct dirent *entry;

    while (folder != NULL && (entry = readdir(folder)) != NULL) {
        int64_t number = reign_number(entry->d_name);
        if ((number > 0 && number < source) || strncmp(entry->d_name, "claim-", 6) == 0) {
            (void)directory_remove(disk_path(volume, entry->d_name).text,
                                   NULL); /* the next leader tries again */
        }
    }
    if (folder != NULL) {
        closedir(folder);
    }
}

int reign_open(struct chat_store *store, const char *volume, int64_t fence, struct log *log,
               struct chat *chat, struct error *error)
{
    struct disk_path path = reign_path(volume, fence, "data");
    int64_t source;
    struct error why;
    int code =
        find_last_reign(volume, fence, "data", &source, error); /* only a complete copy has that name */

    if (code == 0 && (code = copy_reign(volume, source, fence, error)) == ERROR_FULL) {
        remove_old(volume, source); /* make room */
        code = copy_reign(volume, source, fence, error);
    }
    if (code != 0) {
        return code;
    }
    if (store_open(store, path.text, names, log, chat, &why) != 0) {
        store_close(store);
        chat_free(chat);
        (void)directory_remove(path.text, NULL); /* only the copy; the originals stay unchanged */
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
    struct disk_path path = disk_path(volume, name);
    char fresh[sizeof path.text + 4];
    char held[100];

    snprintf(fresh, sizeof fresh, "%s.new", path.text);
    ssize_t length = readlink(path.text, held, sizeof held);
    if (length < 0 && errno != ENOENT) {
        return errno;
    }
    if (length == (ssize_t)strlen(target) && memcmp(held, target, strlen(target)) == 0) {
        return 0;
    }
    (void)unlink(fresh); /* left by a crash */
    return symlink(target, fresh) == 0 && rename(fresh, path.text) == 0 ? 0 : errno;
}

int reign_show(const char *volume, int64_t fence, struct error *error)
{
    char target[40];

    snprintf(target, sizeof target, "reign-%lld", (long long)fence);
    int reason = replace_link(volume, "current", target);
    reason = reason == 0 ? replace_link(volume, "leader.lock", "current/leader.lock") : reason;
    for (unsigned i = 0; i < STORE_FILES && reason == 0; i++) {
        reason = replace_link(volume, names[i], disk_path("current/data", names[i]).text);
    }
    return reason == 0 ? 0 : refuse(volume, reason, error);
}
