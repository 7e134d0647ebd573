#include "common/log/log_sink.h"

#include "common/json/json.h"
#include "common/system/clock.h"
#include "common/system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static int open_file(const char *path)
{
    return open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
}

/* A crash may have cut the last line of an earlier run. */
static bool ends_inside_line(const char *path)
{
    struct buffer last = {};

    file_read_tail(path, 1, &last);
    bool is_cut = last.length > 0 && last.bytes[0] != '\n';
    buffer_free(&last);
    return is_cut;
}

int log_sink_open(struct log_sink *sink, const char *path, uint64_t max, struct error *error)
{
    *sink = (struct log_sink){.descriptor = open_file(path), .path = path, .max = max};
    if (sink->descriptor < 0) {
        return error_set_errno(error, ERROR_FILE, errno, "LOG_FILE %s cannot be opened", path);
    }
    if (ends_inside_line(path)) {
        buffer_add_char(&sink->pending, '\n');
    }
    return 0;
}

void log_sink_add(struct log_sink *sink, struct text line, const char *end)
{
    if (sink->descriptor < 0) {
        return;
    }
    if (sink->failed) {
        sink->lost_lines++;
        return;
    }
    buffer_add_text(&sink->pending, line);
    buffer_add_string(&sink->pending, end);
}

/* Writes and clears the pending lines. Returns false, with errno, if some were lost. */
static bool write_pending(struct log_sink *sink)
{
    size_t done = 0;

    while (done < sink->pending.length) {
        ssize_t written = write(sink->descriptor, sink->pending.bytes + done, sink->pending.length - done);
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written <= 0) {
            break;
        }
        done += (size_t)written;
    }
    if (done > 0) {
        sink->torn = sink->pending.bytes[done - 1] != '\n';
    }
    bool complete = done == sink->pending.length;
    for (size_t i = done; i < sink->pending.length; i++) {
        sink->lost_lines += sink->pending.bytes[i] == '\n';
    }
    buffer_clear(&sink->pending);
    return complete;
}

/* Begins a line that the sink itself logs. */
static void begin_line(struct log_sink *sink, const char *level, const char *node)
{
    char now[CLOCK_TEXT_LENGTH + 1];

    clock_format(clock_wall_us(), now);
    buffer_add_format(&sink->pending, "{\"ts\":\"%s\",\"level\":\"%s\",\"node\":\"%s\",", now, level, node);
}

/* Tries to log the gap that a failure has left. */
static void retry(struct log_sink *sink, const char *node)
{
    uint64_t lost = sink->lost_lines;

    buffer_add_string(&sink->pending, sink->torn ? "\n" : "");
    begin_line(sink, "error", node);
    buffer_add_format(&sink->pending, "\"event\":\"fault\",\"fault\":\"log_gap\",\"lines\":%" PRIu64 "}\n",
                      lost);
    if (write_pending(sink)) {
        sink->failed = false;
        sink->lost_lines = 0;
    } else {
        sink->lost_lines = lost; /* do not count the gap line itself */
    }
}

/* ---- rotation ---- */

static bool names_our_file(const struct log_sink *sink, const struct stat *ours)
{
    struct stat named;

    return stat(sink->path, &named) == 0 && named.st_dev == ours->st_dev && named.st_ino == ours->st_ino;
}

/* Several processes may write to one file. The lock lets one of them rename it; the others only reopen it. */
static void rotate(struct log_sink *sink, const struct stat *ours, const char *node)
{
    const char *old = PATH_OF("%s.1", sink->path);

    (void)flock(sink->descriptor, LOCK_EX);
    bool renames = names_our_file(sink, ours);
    if (renames && rename(sink->path, old) != 0) {
        (void)flock(sink->descriptor, LOCK_UN);
        sink->max = (uint64_t)ours->st_size * 2; /* retry later */
        return;
    }
    int fresh = open_file(sink->path);
    (void)flock(sink->descriptor, LOCK_UN);
    if (fresh < 0) {
        return; /* keep the old file; the next flush retries */
    }
    close(sink->descriptor);
    sink->descriptor = fresh;
    if (renames) {
        (void)fchmod(fresh, ours->st_mode); /* other users may write to this log, too */
        begin_line(sink, "info", node);
        json_add_string(&sink->pending, "\"event\":\"rotate\",\"before\":", text_of(basename(old)));
        buffer_add_string(&sink->pending, "}\n");
        sink->failed = !write_pending(sink);
    }
}

static void rotate_if_full(struct log_sink *sink, const char *node)
{
    struct stat status;
    bool is_file = fstat(sink->descriptor, &status) == 0 && S_ISREG(status.st_mode);

    if (is_file && (uint64_t)status.st_size >= sink->max) {
        rotate(sink, &status, node);
    }
}

bool log_sink_flush(struct log_sink *sink, const char *node)
{
    if (sink->failed) {
        if (sink->lost_lines > 0) {
            retry(sink, node);
        }
        return true;
    }
    if (sink->pending.length == 0) {
        return true;
    }
    sink->failed = !write_pending(sink);
    if (!sink->failed && sink->max > 0) {
        rotate_if_full(sink, node);
    }
    return !sink->failed;
}

void log_sink_close(struct log_sink *sink)
{
    if (sink->path != nullptr && sink->descriptor >= 0) {
        close(sink->descriptor);
    }
    buffer_free(&sink->pending);
}
