#include "paxos/process/log_book.h"

#include "common/json/json.h"
#include "common/system/clock.h"
#include "common/system/file.h"

#include <errno.h>
#include <stdio.h>

#define TAIL_BYTES (256 * 1024) /* read at the start, for the last lines of an earlier run */

/* ---- in memory ---- */

static void add_to_ring(struct log_book *book, struct text line)
{
    if (line.length <= LOG_BOOK_LINE_MAX) {
        struct buffer *slot = &book->lines[book->added++ % LOG_BOOK_LINES];
        buffer_clear(slot);
        buffer_add_text(slot, line);
    }
}

/* Every line starts with its time in a fixed format, so a byte comparison suffices. */
static bool is_after(struct text line, struct text after)
{
    bool has_time = text_skip(&line, "{\"ts\":\"") && line.length >= CLOCK_TEXT_LENGTH;

    return after.length == 0 || !has_time ||
           text_compare((struct text){line.bytes, CLOCK_TEXT_LENGTH}, after) > 0;
}

void log_book_write(const struct log_book *book, struct text after, struct buffer *out)
{
    const char *separator = "\n";
    size_t oldest = book->added > LOG_BOOK_LINES ? book->added - LOG_BOOK_LINES : 0;

    buffer_add_char(out, '[');
    for (size_t i = oldest; i < book->added; i++) {
        struct text line = buffer_text(&book->lines[i % LOG_BOOK_LINES]);
        if (is_after(line, after)) {
            json_add_value(out, separator, line);
            separator = ",\n";
        }
    }
    buffer_add_char(out, ']');
}

/* ---- the file ---- */

/* Skips lines that are not JSON: a crash or an editor may have damaged the file. */
static void load_tail(struct log_book *book)
{
    struct json_object object = {};
    struct buffer tail = {};

    file_read_tail(book->path, TAIL_BYTES, &tail);
    for (struct text rest = buffer_text(&tail); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        if (json_object_read(&object, line, nullptr) == 0) {
            add_to_ring(book, line);
        }
    }
    json_object_free(&object);
    buffer_free(&tail);
}

int log_book_open(struct log_book *book, const char *path, struct error *error)
{
    snprintf(book->path, sizeof book->path, "%s", path);
    load_tail(book);
    if (log_sink_open(&book->sink, book->path, LOG_BOOK_BYTES, nullptr) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "cannot open %s (check DATA_DIR)", book->path);
    }
    book->open = true;
    return 0;
}

void log_book_add(struct log_book *book, struct text line)
{
    if (book->open) {
        add_to_ring(book, line);
        log_sink_add(&book->sink, line, "\n");
    }
}

void log_book_flush(struct log_book *book, const char *node)
{
    if (book->open) {
        log_sink_flush(&book->sink, node);
    }
}

void log_book_close(struct log_book *book)
{
    log_sink_close(&book->sink);
    for (size_t i = 0; i < LOG_BOOK_LINES; i++) {
        buffer_free(&book->lines[i]);
    }
    *book = (struct log_book){};
}
