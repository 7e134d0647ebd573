/* The destination of log lines: a file or the screen. The sink buffers lines and writes many at once. After a
 * disk was full, its first line reports how many lines were lost.
 *
 * A file that reaches its size limit is renamed to FILE.1. The new file starts with the event "rotate". */
#ifndef ORDEM_LOG_SINK_H
#define ORDEM_LOG_SINK_H

#include "common/base/buffer.h"
#include "common/base/error.h"

#include <stdint.h>

struct log_sink {
    struct buffer pending; /* whole lines that are not written yet */
    int descriptor;        /* -1 if there is none */
    const char *path;      /* nullptr for the screen; not owned */
    uint64_t max;          /* the file's size limit in bytes; 0 for none */
    bool failed;           /* the last write failed */
    bool torn;             /* the last write stopped in the middle of a line */
    uint64_t lost_lines;   /* lines dropped since the failure */
};

/* Opens a file for appending. If a crash has cut its last line, the sink ends that line first. ERROR_FILE. */
int log_sink_open(struct log_sink *sink, const char *path, uint64_t max, struct error *error);

/* Buffers a line followed by `end`, which contains the newline. */
void log_sink_add(struct log_sink *sink, struct text line, const char *end);

/* Writes the pending lines and rotates a full file. Returns false, with errno, at the first failure. Later
 * calls count the lost lines and try to log the gap under the name `node`. */
bool log_sink_flush(struct log_sink *sink, const char *node);

/* Frees the memory, and closes the descriptor if log_sink_open has opened it. */
void log_sink_close(struct log_sink *sink);

#endif
