/* Joins the lines of a log that was copied from a terminal, which broke them at its width. */
#include "common/base/uuid.h"
#include "lab/judge/logs/log_record.h"
#include "lab/judge/logs/log_rewrite.h"

#include <assert.h>
#include <sys/param.h>

#define WIDTH_MIN   40 /* columns: no terminal is narrower */
#define TRIMMED_MAX 8  /* spaces that a terminal may leave out where it breaks a line */

/* ---- joining ---- */

/* Returns true if the line parses and its id is complete. The text form puts the UUID last. */
static bool is_whole(struct log_line_reader *reader, struct text line)
{
    struct log_record record;

    if (log_line_read(reader, line, &record) != LOG_LINE_RECORD) {
        return false;
    }
    if (record.message_uuid.bytes != nullptr) {
        return uuid_is_valid(record.message_uuid) || record.is_from_screen;
    }
    return record.message_id.bytes != nullptr || !text_is_one_of(record.event, "send receive deliver hold");
}

/* Appends a piece, after the spaces that the terminal left out at the end of the previous one. */
static void add_piece(struct buffer *line, struct text piece, size_t width)
{
    for (size_t last = text_width(buffer_text(line)) % width; last != 0 && last < width; last++) {
        buffer_add_char(line, ' ');
    }
    buffer_add_text(line, piece);
}

static bool is_whole_with(struct log_line_reader *reader, struct text line, struct text piece, size_t width)
{
    struct buffer joined = {};

    buffer_add_text(&joined, line);
    add_piece(&joined, piece, width);
    bool whole = is_whole(reader, buffer_text(&joined));
    buffer_free(&joined);
    return whole;
}

/* Returns true if `next` continues `line`, whose last piece is `last_width` columns wide. */
static bool continues_line(struct log_line_reader *reader, struct text line, size_t last_width,
                           struct text next, size_t width)
{
    int64_t digits;

    if (next.length == 0 || last_width + TRIMMED_MAX < width || log_line_begins(next) ||
        !log_line_begins(line)) {
        return false;
    }
    if (!is_whole(reader, line)) {
        return true;
    }
    /* The text form still parses if the terminal broke it between two fields, or inside its last field. */
    bool may_be_fields =
        memchr(next.bytes, '=', next.length) != nullptr || text_to_int(next, 0, INT64_MAX, &digits);
    return last_width + 1 >= width && may_be_fields && is_whole_with(reader, line, next, width);
}

/* Reads the next line into `line`, without its line break. Returns false at the end of the file. */
static bool read_line(gzFile in, struct buffer *line)
{
    int c;

    buffer_clear(line);
    while ((c = gzgetc(in)) != EOF && c != '\n') {
        buffer_add_char(line, (char)c);
    }
    return c != EOF || line->length > 0;
}

void log_join_lines(struct log_rewrite *log)
{
    struct log_line_reader reader = {};
    struct buffer line = {};
    struct buffer piece = {};
    size_t width = log_find_width(log->start);
    size_t last_width = 0;
    size_t began = 1;

    assert(width > 0);
    for (size_t number = 1; read_line(log->in, &piece); number++) {
        struct text next = log_line_without_padding(buffer_text(&piece));
        if (number > 1 && !continues_line(&reader, buffer_text(&line), last_width, next, width)) {
            log_put_line(log, buffer_text(&line), began);
            buffer_clear(&line);
            began = number;
        }
        add_piece(&line, next, width);
        last_width = text_width(next);
    }
    log_put_line(log, buffer_text(&line), began);
    buffer_free(&line);
    buffer_free(&piece);
    log_line_reader_free(&reader);
}

/* ---- detection ---- */

/* Returns the columns of the widest line. */
static size_t find_widest(struct text lines)
{
    size_t widest = 0;

    for (struct text line; log_take_line(&lines, &line);) {
        if (line.length > widest) { /* a line has no more columns than bytes */
            size_t width = text_width(log_line_without_padding(line));
            widest = MAX(widest, width);
        }
    }
    return widest;
}

/* Returns true if a terminal of this width broke a record into `first` and `second`. */
static bool is_wrapped(struct log_line_reader *reader, struct text first, struct text second, size_t width)
{
    bool fills_width = first.length >= width && text_width(first) == width;

    if (!fills_width || second.length == 0 || !log_line_begins(first) || log_line_begins(second)) {
        return false;
    }
    return !is_whole(reader, first) &&
           (second.length >= width || is_whole_with(reader, first, second, width));
}

size_t log_find_width(struct text lines)
{
    struct log_line_reader reader = {};
    struct text before = {};
    size_t widest = find_widest(lines);
    bool found = false;

    if (widest < WIDTH_MIN) {
        return 0;
    }
    for (struct text line; !found && log_take_line(&lines, &line);) {
        line = log_line_without_padding(line);
        found = is_wrapped(&reader, before, line, widest);
        before = line;
    }
    log_line_reader_free(&reader);
    return found ? widest : 0;
}
