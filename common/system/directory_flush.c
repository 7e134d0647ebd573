/* The functions of directory.h for a program that keeps data. They are apart because they need the log. */
#include "common/system/directory.h"

#include "common/log.h"
#include "common/system/file.h"

#include <errno.h>

int directory_flush(const char *path)
{
    int reason = file_flush_folder(path);
    return reason == EINVAL ? 0 : reason;
}

void directory_warn(const char *path, struct log *log)
{
    if (file_flush_folder(path) == EINVAL) {
        log_say(
            log, LOG_WARNING, "fault",
            "the file system of %s cannot flush folders: a power failure may lose files that were just made",
            path);
    }
}
