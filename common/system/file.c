#include "common/system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int file_write(int descriptor, struct text content)
{
    while (content.length > 0) {
        ssize_t written = write(descriptor, content.bytes, content.length);
        if (written < 0 && errno != EINTR) {
            return errno;
        }
        if (written > 0) {
            content.bytes += written;
            content.length -= (size_t)written;
        }
    }
    return 0;
}

static int write_fresh(const char *path, struct text content, unsigned mode)
{
    int descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);

    if (descriptor < 0) {
        return errno;
    }
    int reason = file_write(descriptor, content);
    if (reason == 0 && fsync(descriptor) != 0) {
        reason = errno;
    }
    if (close(descriptor) != 0 && reason == 0) {
        reason = errno;
    }
    return reason;
}

int file_flush_folder(const char *path)
{
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (folder < 0) {
        return errno;
    }
    int reason = fsync(folder) == 0 ? 0 : errno;
    close(folder);
    return reason;
}

int file_replace(const char *path, struct text content, unsigned mode)
{
    char fresh[PATH_MAX];

    if (snprintf(fresh, sizeof fresh, "%s.new", path) >= (int)sizeof fresh) {
        return ENAMETOOLONG;
    }
    int reason = write_fresh(fresh, content, mode);
    if (reason == 0 && rename(fresh, path) != 0) {
        reason = errno;
    }
    if (reason != 0) {
        (void)unlink(fresh); /* frees its disk space */
        return reason;
    }
    reason = file_flush_folder(dirname(fresh));
    return reason == EINVAL ? 0 : reason;
}

int file_read(const char *path, size_t most, struct buffer *out)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a FIFO must not block */

    buffer_clear(out);
    if (descriptor < 0) {
        return errno;
    }
    ssize_t length = read(descriptor, buffer_reserve(out, most + 1), most + 1);
    int reason = length < 0 ? errno : 0;
    close(descriptor);
    if (length > (ssize_t)most) {
        return EFBIG;
    }
    out->length = reason == 0 ? (size_t)length : 0;
    return reason;
}

void file_read_tail(const char *path, size_t most, struct buffer *out)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat status;

    buffer_clear(out);
    if (descriptor < 0) {
        return;
    }
    if (fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode)) {
        off_t from = status.st_size > (off_t)most ? status.st_size - (off_t)most : 0;
        ssize_t length = pread(descriptor, buffer_reserve(out, most), most, from);
        out->length = length > 0 ? (size_t)length : 0;
    }
    close(descriptor);
}
