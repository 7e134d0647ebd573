/* A log that is served over HTTP: a rotated file of JSON lines, the latest of which are also in memory. */
#ifndef ORDEM_LOG_BOOK_H
#define ORDEM_LOG_BOOK_H

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/log/log_sink.h"

#include <stddef.h>

#define LOG_BOOK_BYTES    (8 * 1024 * 1024) /* size at which the file is rotated */
#define LOG_BOOK_LINES    256               /* lines in memory */
#define LOG_BOOK_LINE_MAX 4096              /* bytes of a line; a longer one is only in the file */

/* A zeroed book ignores all lines. */
struct log_book {
    bool open;
    char path[4096];
    struct log_sink sink;
    struct buffer lines[LOG_BOOK_LINES]; /* a ring */
    size_t added;                        /* the number of lines ever added to the ring */
};

/* Opens or creates the file and loads its last lines. ERROR_FILE. */
int log_book_open(struct log_book *book, const char *path, struct error *error);

/* Adds a line, given without its newline. */
void log_book_add(struct log_book *book, struct text line);

/* Writes the new lines. On a full disk they stay in memory only, and `book->sink` shows the failure. */
void log_book_flush(struct log_book *book, const char *node);

/* Appends the lines in memory as a JSON array, the oldest first, one on each line. If `after` is a time in
 * the form of "ts", it selects only later lines. */
void log_book_write(const struct log_book *book, struct text after, struct buffer *out);

void log_book_close(struct log_book *book);

#endif
