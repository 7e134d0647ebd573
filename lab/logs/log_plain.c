#include "lab/logs/log_plain.h"

#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/json/json_scan.h"
#include "common/memory.h"
#include "lab/logs/log_record.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include <zlib.h>

#define UNPACKED_MAX (INT64_C(16) << 30) /* bytes */
#define LOOKED_AT    (1024 * 1024)       /* bytes that are examined to detect the layout */
#define SAMPLE       4096 /* bytes that are examined to detect the encoding and the line breaks */
#define WIDTH_MIN    40   /* columns: no terminal is narrower */
#define TRIMMED_MAX  8    /* spaces that a terminal may leave out where it breaks a line */

/* ---- one conversion ---- */

/* A log that passes through the conversions. After an error, the remaining ones do nothing. */
struct conversion {
    int descriptor;
    const char *path;
    struct error *error;
    int code;
    char *room;        /* holds `start`; owned */
    struct text start; /* the first LOOKED_AT bytes of the last conversion's result */
    gzFile in;         /* zlib also reads files that are not compressed */
    FILE *out;
    size_t lines; /* the number of lines that put_line wrote */
    size_t width; /* the columns of the terminal that wrapped the lines */
    struct json_object object;
    struct buffer partial; /* the line that is being read; Docker stores a long line in pieces */
};

static void refuse(struct conversion *log, const char *file)
{
    log->code = error_set_errno(log->error, ERROR_FILE, errno, "%s", file);
}

struct text log_read_beginning(int descriptor, char *room, size_t size)
{
    ssize_t length = pread(descriptor, room, size, 0);

    return (struct text){room, length > 0 ? (size_t)length : 0};
}

/* Replaces the log by a temporary file, which `rewrite` fills from `in` to `out`. */
static void convert(struct conversion *log, void (*rewrite)(struct conversion *log))
{
    if (log->code != 0) {
        return;
    }
    lseek(log->descriptor, 0, SEEK_SET);
    log->in = gzdopen(fcntl(log->descriptor, F_DUPFD_CLOEXEC, 0), "rb");
    log->out = log->in != NULL ? tmpfile() : NULL;
    if (log->out == NULL) {
        refuse(log, log->in != NULL ? "a temporary file" : log->path);
        gzclose(log->in);
        return;
    }
    rewrite(log);
    if (fflush(log->out) != 0 || ferror(log->out) || dup3(fileno(log->out), log->descriptor, O_CLOEXEC) < 0) {
        refuse(log, "a temporary file");
    }
    gzclose(log->in);
    fclose(log->out);
    log->start = log_read_beginning(log->descriptor, log->room, LOOKED_AT);
}

/* Writes a line, with empty lines before it so that it keeps its original `number` if possible. */
static void put_line(struct conversion *log, struct text line, size_t number)
{
    for (; log->lines + 1 < number; log->lines++) {
        putc_unlocked('\n', log->out);
    }
    fwrite(line.bytes, 1, line.length, log->out);
    putc_unlocked('\n', log->out);
    log->lines++;
}

/* ---- JSON that is not one object on each line ---- */

/* journalctl writes text with control characters as an array of bytes. */
static void add_bytes(struct buffer *out, struct text array)
{
    struct json_scan scan = json_scan_of(array);

    json_scan_enter(&scan, '[');
    for (uint64_t byte; json_scan_item(&scan) && json_scan_number(&scan, &byte);) {
        buffer_add_char(out, (char)byte);
    }
}

/* Appends the text of a journal entry or of Docker's json-file to `partial`. Returns false for any other
 * object. */
static bool open_envelope(struct conversion *log, struct text json)
{
    if (json_object_read(&log->object, json, NULL) != 0) {
        return false;
    }
    const struct json_member *message = json_object_get(&log->object, "MESSAGE");
    const struct json_member *piece = json_object_get(&log->object, "log");
    if (message != NULL && json_object_get(&log->object, "event") == NULL) {
        if (message->kind == JSON_ARRAY) {
            add_bytes(&log->partial, message->text);
        } else {
            buffer_add_text(&log->partial, message->text);
        }
        buffer_add_char(&log->partial, '\n');
        return true;
    }
    if (piece != NULL && piece->kind == JSON_STRING &&
        (json_object_get(&log->object, "stream") != NULL || json_object_get(&log->object, "time") != NULL)) {
        buffer_add_text(&log->partial, piece->text);
        return true;
    }
    return false;
}

static void put_value(struct conversion *log, struct text value, size_t number)
{
    if (!open_envelope(log, value)) {
        put_line(log, value, number);
        return;
    }
    struct text rest = buffer_text(&log->partial);
    for (struct text line; log_take_line(&rest, &line);) {
        put_line(log, line, number);
    }
    log->partial.length = rest.length;
    memmove(log->partial.bytes, rest.bytes, rest.length);
}

/* An object that is being collected, without white space. */
struct spread_value {
    struct buffer text;
    size_t depth, number; /* the open brackets; the number of its first line */
    char quote;           /* the character that opened the current string; 0 outside of strings */
    bool escaped;
};

/* Returns true if the value ends here. A line break inside a string means that the line was truncated. */
static bool take_character(struct spread_value *value, char c)
{
    if (value->quote != '\0' && c == '\n') {
        value->depth = 0;
        return true;
    }
    if (value->quote == '\0' && (c == ' ' || c == '\t' || c == '\r' || c == '\n')) {
        return false;
    }
    buffer_add_char(&value->text, c);
    if (value->quote != '\0') {
        if (c == value->quote && !value->escaped) {
            value->quote = '\0';
        }
        value->escaped = !value->escaped && c == '\\';
        return false;
    }
    if (c == '"' || c == '\'' || c == '`') {
        value->quote = c;
    } else if (c == '{' || c == '[') {
        value->depth++;
    } else if (c == '}' || c == ']') {
        value->depth--;
    }
    return value->depth == 0;
}

static void put_values(struct conversion *log)
{
    struct spread_value value = {0};
    size_t line = 1;

    buffer_clear(&log->partial);
    for (int c; (c = gzgetc(log->in)) != EOF;) {
        if (value.depth == 0 && c == '{') {
            buffer_clear(&value.text);
            value = (struct spread_value){.text = value.text, .number = line};
        }
        if ((value.depth > 0 || c == '{') && take_character(&value, (char)c)) {
            put_value(log, buffer_text(&value.text), value.number);
        }
        line += c == '\n';
    }
    if (value.depth > 0) { /* the reader will report it as truncated */
        put_line(log, buffer_text(&value.text), value.number);
    }
    buffer_free(&value.text);
}

/* ---- lines that a terminal has broken ---- */

/* Returns true if the line parses and its UUID is complete. The text form puts the UUID last. */
static bool is_whole(struct log_line_reader *reader, struct text line)
{
    struct log_record record;

    if (log_line_read(reader, line, &record) != LOG_LINE_RECORD) {
        return false;
    }
    if (record.message_uuid.bytes != NULL) {
        return uuid_is_valid(record.message_uuid);
    }
    return record.message_id.bytes != NULL || !text_is_one_of(record.event, "send receive deliver hold");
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
    struct buffer joined = {0};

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
        memchr(next.bytes, '=', next.length) != NULL || text_to_int(next, 0, INT64_MAX, &digits);
    return last_width + 1 >= width && may_be_fields && is_whole_with(reader, line, next, width);
}

static struct text without_return(struct text line)
{
    if (line.length > 0 && line.bytes[line.length - 1] == '\r') {
        line.length--;
    }
    return line;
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

static void join_lines(struct conversion *log)
{
    struct log_line_reader reader = {0};
    struct buffer line = {0};
    size_t last_width = 0;
    size_t began = 1;

    for (size_t number = 1; read_line(log->in, &log->partial); number++) {
        struct text next = without_return(buffer_text(&log->partial));
        if (number > 1 && !continues_line(&reader, buffer_text(&line), last_width, next, log->width)) {
            put_line(log, buffer_text(&line), began);
            buffer_clear(&line);
            began = number;
        }
        add_piece(&line, next, log->width);
        last_width = text_width(next);
    }
    put_line(log, buffer_text(&line), began);
    buffer_free(&line);
    log_line_reader_free(&reader);
}

/* ---- detecting the layout ---- */

/* Returns the columns of the widest line. */
static size_t find_widest(struct text lines)
{
    size_t widest = 0;

    for (struct text line; log_take_line(&lines, &line);) {
        if (line.length > widest) { /* a line has no more columns than bytes */
            size_t width = text_width(without_return(line));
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

/* Returns the width of the terminal that wrapped the lines, or 0 if they are not wrapped. */
static size_t find_width(struct text lines)
{
    struct log_line_reader reader = {0};
    struct text before = {0};
    size_t widest = find_widest(lines);
    bool found = false;

    if (widest < WIDTH_MIN) {
        return 0;
    }
    for (struct text line; !found && log_take_line(&lines, &line);) {
        line = without_return(line);
        found = is_wrapped(&reader, before, line, widest);
        before = line;
    }
    log_line_reader_free(&reader);
    return found ? widest : 0;
}

/* Returns true if the first JSON in the text spans lines, is an array, or is an entry of the journal or of
 * Docker. */
static bool holds_values(struct conversion *log)
{
    struct text rest = text_trim(log_skip_mark(log->start));

    if (text_skip(&rest, "[")) {
        rest = text_trim(rest);
        return text_skip(&rest, "{");
    }
    for (struct text line; log_take_line(&rest, &line);) {
        line = text_trim(line);
        if (line.length == 0 || line.bytes[0] != '{') {
            continue;
        }
        if (line.length == 1 || open_envelope(log, line)) {
            return true;
        }
        if (line.length < 3 || line.bytes[1] != ' ' || line.bytes[2] == '"') {
            /* Only console.log() mixes one-line and multi-line objects, and this line is not in its style. */
            break;
        }
    }
    return false;
}

/* ---- pipes and gzip ---- */

/* Copies a pipe or a file, and decompresses it if it is gzip. */
static void unpack(struct conversion *log)
{
    int64_t unpacked = 0;
    int length;
    int status;

    while ((length = gzread(log->in, log->room, LOOKED_AT)) > 0 && unpacked <= UNPACKED_MAX) {
        fwrite(log->room, 1, (size_t)length, log->out);
        unpacked += length;
    }
    gzerror(log->in, &status);
    if (length > 0) {
        log->code = error_set(log->error, ERROR_FILE, "%s: its uncompressed size exceeds the limit of %d GiB",
                              log->path, (int)(UNPACKED_MAX >> 30));
    } else if (status != Z_OK) {
        log->code = error_set(log->error, ERROR_FILE, "%s: the gzip file is damaged or truncated", log->path);
    }
}

/* ---- UTF-16 ---- */

enum encoding { ENCODING_UTF8, ENCODING_UTF16_LITTLE, ENCODING_UTF16_BIG };

/* A log is mostly ASCII, so UTF-16 without a byte-order mark has a zero in every other byte. */
static enum encoding encoding_of(struct text start)
{
    size_t length = MIN(start.length, SAMPLE);
    size_t zeros[2] = {0, 0}; /* at even and at odd offsets */

    if (text_skip(&start, "\xFF\xFE")) {
        return ENCODING_UTF16_LITTLE;
    }
    if (text_skip(&start, "\xFE\xFF")) {
        return ENCODING_UTF16_BIG;
    }
    for (size_t i = 0; i < length; i++) {
        zeros[i % 2] += start.bytes[i] == '\0';
    }
    bool has_many_zeros = length >= 8 && zeros[0] + zeros[1] > length / 3;
    bool is_one_sided = zeros[0] < zeros[1] / 8 || zeros[1] < zeros[0] / 8;
    if (has_many_zeros && is_one_sided) {
        return zeros[0] < zeros[1] ? ENCODING_UTF16_LITTLE : ENCODING_UTF16_BIG;
    }
    return ENCODING_UTF8;
}

static void put_utf8(FILE *out, uint32_t character)
{
    if (character < 0x80) {
        putc_unlocked((int)character, out);
        return;
    }
    static const int leads[] = {0, 0xC0, 0xE0, 0xF0};
    int more = 1 + (character >= 0x800) + (character >= 0x10000);
    putc_unlocked(leads[more] | (int)(character >> (6 * more)), out);
    while (more-- > 0) {
        putc_unlocked(0x80 | (int)(character >> (6 * more) & 0x3F), out);
    }
}

#define HIGH_SURROGATES       0xD800
#define LOW_SURROGATES        0xDC00
#define SURROGATES_END        0xE000
#define BYTE_ORDER_MARK       0xFEFF
#define REPLACEMENT_CHARACTER 0xFFFD

/* Replaces half of a surrogate pair by REPLACEMENT_CHARACTER, and skips byte-order marks. */
static void decode_utf16(struct conversion *log)
{
    bool big_endian = encoding_of(log->start) == ENCODING_UTF16_BIG;
    uint32_t high = 0; /* the first half of a surrogate pair */
    int first;
    int second;

    while ((first = gzgetc(log->in)) != EOF && (second = gzgetc(log->in)) != EOF) {
        uint32_t unit = (uint32_t)(big_endian ? first << 8 | second : second << 8 | first);
        bool is_high = unit >= HIGH_SURROGATES && unit < LOW_SURROGATES;
        bool is_low = unit >= LOW_SURROGATES && unit < SURROGATES_END;
        if (high != 0 && is_low) {
            put_utf8(log->out, 0x10000 + ((high - HIGH_SURROGATES) << 10) + (unit - LOW_SURROGATES));
            high = 0;
            continue;
        }
        if (high != 0) {
            put_utf8(log->out, REPLACEMENT_CHARACTER);
        }
        high = is_high ? unit : 0;
        if (!is_high && unit != BYTE_ORDER_MARK) {
            put_utf8(log->out, is_low ? REPLACEMENT_CHARACTER : unit);
        }
    }
}

/* ---- the conversions in their order ---- */

/* Refuses binary formats by their magic numbers. */
static void refuse_binary(struct conversion *log)
{
    static const struct {
        const char *bytes;
        size_t at;
        const char *what;
    } kinds[] = {{"PK\x03\x04", 0, N_("it is a ZIP archive, or an office document")},
                 {"ustar", 257, N_("it is a tar archive")},
                 {"\xFD\x37zXZ", 0, N_("it is compressed with xz")},
                 {"\x28\xB5\x2F\xFD", 0, N_("it is compressed with zstd")},
                 {"BZh", 0, N_("it is compressed with bzip2")},
                 {"7z\xBC\xAF", 0, N_("it is a 7z archive")},
                 {"%PDF", 0, N_("it is a PDF document")},
                 {"{\\rtf", 0, N_("it is a rich text document")},
                 {"SQLite format 3", 0, N_("it is an SQLite database")},
                 {"LPKSHHRH", 0, N_("it is a systemd journal: export it with journalctl -o json --file")}};

    for (size_t i = 0; log->code == 0 && i < COUNT_OF(kinds); i++) {
        size_t length = strlen(kinds[i].bytes);
        if (log->start.length >= kinds[i].at + length &&
            memcmp(log->start.bytes + kinds[i].at, kinds[i].bytes, length) == 0) {
            log->code =
                error_set_because(log->error, ERROR_FILE, kinds[i].what, "%s is not a text file", log->path);
        }
    }
}

/* Some editors end lines with a carriage return alone. */
static void end_lines(struct conversion *log)
{
    for (int c; (c = gzgetc(log->in)) != EOF;) {
        putc_unlocked(c == '\r' ? '\n' : c, log->out);
    }
}

int log_make_plain(int descriptor, const char *path, struct error *error)
{
    struct conversion log = {descriptor, path, error, .room = memory_new(LOOKED_AT)};
    ssize_t length = pread(descriptor, log.room, LOOKED_AT, 0);

    log.start = (struct text){log.room, (size_t)MAX(length, 0)};
    if (length < 0 && errno != ESPIPE) {
        refuse(&log, path);
    } else if (length < 0 || text_skip(&log.start, "\x1F\x8B")) { /* a pipe, or gzip */
        convert(&log, unpack);
    }
    refuse_binary(&log);
    if (encoding_of(log.start) != ENCODING_UTF8) {
        convert(&log, decode_utf16);
    }
    size_t sample = MIN(log.start.length, SAMPLE);
    if (memchr(log.start.bytes, '\r', sample) != NULL && memchr(log.start.bytes, '\n', sample) == NULL) {
        convert(&log, end_lines);
    }
    if (holds_values(&log)) {
        convert(&log, put_values);
    } else {
        log.width = find_width(log.start);
        if (log.width > 0) {
            convert(&log, join_lines);
        }
    }
    free(log.room);
    json_object_free(&log.object);
    buffer_free(&log.partial);
    return log.code;
}
