#include "common/lab/history/log_plain.h"

#include "common/lab/history/log_record.h"
#include "common/memory.h"
#include "common/uuid.h"
#include "common/words.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include <zlib.h>

#define BLOCK        (256 * 1024)
#define UNPACKED_MAX (INT64_C(16) << 30) /* bytes */
#define LOOKED_AT    (1024 * 1024)       /* bytes that are examined to detect the layout */
#define WIDTH_MIN    40                  /* columns: no terminal is narrower */
#define TRIMMED_MAX  8                   /* spaces that a terminal may leave out where it breaks a line */

/* ---- files ---- */

static int refuse(const char *path, struct error *error)
{
    return error_set_errno(error, ERROR_FILE, errno, "%s", path);
}

struct text log_read_beginning(int descriptor, char *room, size_t size)
{
    ssize_t length = pread(descriptor, room, size, 0);

    return (struct text){room, length > 0 ? (size_t)length : 0};
}

/* Closes `out`, and makes `*descriptor` refer to its file. */
static int replace(int *descriptor, FILE *out, struct error *error)
{
    int written = fflush(out) == 0 && ferror(out) == 0 ? fcntl(fileno(out), F_DUPFD_CLOEXEC, 0) : -1;
    int code = written < 0 ? refuse("a temporary file", error) : 0;

    fclose(out);
    if (code == 0) {
        close(*descriptor);
        *descriptor = written;
    }
    return code;
}

/* Converts `in` to `out`. `how` is a parameter for the rewriter. */
typedef void log_rewriter(FILE *in, FILE *out, size_t how);

/* Replaces `*descriptor` by a temporary file with the rewriter's output. */
static int log_rewrite(int *descriptor, const char *path, log_rewriter *rewrite, size_t how,
                       struct error *error)
{
    char name[32];
    snprintf(name, sizeof name, "/proc/self/fd/%d", *descriptor);
    FILE *in = fopen(name, "re"); /* with an offset of its own */

    if (in == NULL) {
        return refuse(path, error);
    }
    FILE *out = tmpfile();
    if (out != NULL) {
        rewrite(in, out, how);
    }
    fclose(in);
    return out != NULL ? replace(descriptor, out, error) : refuse("a temporary file", error);
}

/* ---- writing ---- */

struct layout {
    FILE *out;
    size_t lines; /* the number of lines written to `out` */
    struct json_object object;
    struct buffer partial; /* Docker keeps a long line in pieces */
};

/* Writes a line, with empty lines before it so that it keeps its original `number` if possible. */
static void put_line(struct layout *layout, struct text line, size_t number)
{
    for (; layout->lines + 1 < number; layout->lines++) {
        putc_unlocked('\n', layout->out);
    }
    fwrite(line.bytes, 1, line.length, layout->out);
    putc_unlocked('\n', layout->out);
    layout->lines++;
}

/* ---- JSON that is not one object on each line ---- */

/* journalctl writes text with control characters as an array of bytes. */
static void add_bytes(struct buffer *out, struct text array)
{
    unsigned byte = 0;

    for (size_t i = 1; i < array.length; i++) {
        char c = array.bytes[i];
        if (c >= '0' && c <= '9') {
            byte = byte * 10 + (unsigned)(c - '0');
        } else {
            buffer_add_char(out, (char)byte);
            byte = 0;
        }
    }
}

/* Appends the text of a journal entry or of Docker's json-file to `partial`. Returns false for any other object. */
static bool open_envelope(struct layout *layout)
{
    const struct json_member *message = json_object_get(&layout->object, "MESSAGE");
    const struct json_member *log = json_object_get(&layout->object, "log");

    if (message != NULL && json_object_get(&layout->object, "event") == NULL) {
        if (message->kind == JSON_ARRAY) {
            add_bytes(&layout->partial, message->text);
        } else {
            buffer_add_text(&layout->partial, message->text);
        }
        buffer_add_char(&layout->partial, '\n');
        return true;
    }
    if (log != NULL && log->kind == JSON_STRING &&
        (json_object_get(&layout->object, "stream") != NULL ||
         json_object_get(&layout->object, "time") != NULL)) {
        buffer_add_text(&layout->partial, log->text);
        return true;
    }
    return false;
}

static void put_value(struct layout *layout, struct text value, size_t number)
{
    if (json_object_read(&layout->object, value, NULL) != 0 || !open_envelope(layout)) {
        put_line(layout, value, number);
        return;
    }
    struct text rest = buffer_text(&layout->partial);
    for (struct text line; log_take_line(&rest, &line);) {
        put_line(layout, line, number);
    }
    layout->partial.length = rest.length;
    memmove(layout->partial.bytes, rest.bytes, rest.length);
}

/* An object that is being collected, without white space. */
struct spread_value {
    struct buffer text;
    size_t depth, number; /* of brackets; of the line that it began on */
    char quote;           /* that opened the current string; 0 outside of strings */
    bool escaped;
};

/* Returns true if the value ends here. A line break inside a string means that the line was cut. */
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
        value->quote = value->escaped || c != value->quote ? value->quote : '\0';
        value->escaped = !value->escaped && c == '\\';
        return false;
    }
    value->quote = c == '"' || c == '\'' || c == '`' ? c : '\0';
    value->depth += c == '{' || c == '[';
    value->depth -= c == '}' || c == ']';
    return value->depth == 0;
}

static void put_values(FILE *in, FILE *out, size_t how)
{
    struct layout layout = {.out = out};
    struct spread_value value = {.number = 0};
    size_t line = 1;
    int c;

    (void)how;
    while ((c = getc_unlocked(in)) != EOF) {
        if (value.depth == 0 && c == '{') {
            buffer_clear(&value.text);
            value = (struct spread_value){.text = value.text, .number = line};
        }
        if ((value.depth > 0 || c == '{') && take_character(&value, (char)c)) {
            put_value(&layout, buffer_text(&value.text), value.number);
        }
        line += c == '\n';
    }
    if (value.depth > 0) { /* the reader will report it as cut */
        put_line(&layout, buffer_text(&value.text), value.number);
    }
    buffer_free(&value.text);
    json_object_free(&layout.object);
    buffer_free(&layout.partial);
}

/* ---- lines that a terminal has broken ---- */

/* Returns true if the line parses and has its whole UUID, which the text form puts last. */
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
    /* The text form also looks whole if it was broken between two fields, or inside its last field. */
    bool may_be_fields =
        memchr(next.bytes, '=', next.length) != NULL || text_to_int(next, 0, INT64_MAX, &digits);
    return !is_whole(reader, line) ||
           (last_width + 1 >= width && may_be_fields && is_whole_with(reader, line, next, width));
}

static struct text without_return(struct text line)
{
    return (struct text){line.bytes, line.length - (line.length > 0 && line.bytes[line.length - 1] == '\r')};
}

static void join_lines(FILE *in, FILE *out, size_t width)
{
    struct layout layout = {.out = out};
    struct log_line_reader reader = {0};
    struct buffer line = {0};
    char *read = NULL;
    size_t capacity = 0;
    size_t last_width = 0;
    size_t began = 1;
    ssize_t length;

    for (size_t number = 1; (length = getline(&read, &capacity, in)) > 0; number++) {
        struct text next = without_return((struct text){read, (size_t)length - (read[length - 1] == '\n')});
        if (number > 1 && !continues_line(&reader, buffer_text(&line), last_width, next, width)) {
            put_line(&layout, buffer_text(&line), began);
            buffer_clear(&line);
            began = number;
        }
        add_piece(&line, next, width);
        last_width = text_width(next);
    }
    put_line(&layout, buffer_text(&line), began);
    free(read);
    buffer_free(&line);
    log_line_reader_free(&reader);
}

/* ---- detecting the layout ---- */

/* Returns the width of the terminal that wrapped the lines, or 0 if they are not wrapped. */
static size_t find_width(struct text start)
{
    struct log_line_reader reader = {0};
    struct text line;
    struct text before = {0};
    size_t widest = 0;
    bool broken = false;

    for (struct text rest = start; log_take_line(&rest, &line);) {
        size_t width = line.length > widest ? text_width(without_return(line)) : 0;
        widest = MAX(widest, width);
    }
    for (struct text rest = start; widest >= WIDTH_MIN && !broken && log_take_line(&rest, &line);
         before = line) {
        line = without_return(line);
        broken = before.length >= widest && line.length > 0 && text_width(before) == widest &&
                 log_line_begins(before) && !log_line_begins(line) && !is_whole(&reader, before) &&
                 (line.length >= widest || is_whole_with(&reader, before, line, widest));
    }
    log_line_reader_free(&reader);
    return broken ? widest : 0;
}

/* Returns true if the first JSON in the text spans lines, is an array, or is an entry of the journal or of Docker. */
static bool holds_values(struct text start)
{
    struct layout layout = {0};
    struct text line;
    bool holds = false;

    start = text_trim(log_skip_mark(start));
    if (start.length > 1 && start.bytes[0] == '[') {
        struct text items = text_trim((struct text){start.bytes + 1, start.length - 1});
        return items.length > 0 && items.bytes[0] == '{';
    }
    for (struct text rest = start; !holds && log_take_line(&rest, &line);) {
        line = text_trim(line);
        if (line.length > 0 && line.bytes[0] == '{') {
            holds = line.length == 1 ||
                    (json_object_read(&layout.object, line, NULL) == 0 && open_envelope(&layout));
            if (line.length < 3 || line.bytes[1] != ' ' || line.bytes[2] == '"') {
                break; /* only console.log() mixes objects on one line with objects on several */
            }
        }
    }
    json_object_free(&layout.object);
    buffer_free(&layout.partial);
    return holds;
}

/* Rewrites UTF-8 text so that each line has one event. */
static int log_lay_out(int *descriptor, const char *path, struct error *error)
{
    char *start = memory_new(LOOKED_AT);
    struct text text = log_read_beginning(*descriptor, start, LOOKED_AT);
    bool values = holds_values(text);
    size_t width = values ? 0 : find_width(text);

    free(start);
    if (values) {
        return log_rewrite(descriptor, path, put_values, 0, error);
    }
    return width > 0 ? log_rewrite(descriptor, path, join_lines, width, error) : 0;
}

/* ---- pipes and gzip ---- */

/* Copies a pipe or a file into a temporary file, and decompresses it if it is gzip. */
static int unpack(int *descriptor, const char *path, struct error *error)
{
    int copy = fcntl(*descriptor, F_DUPFD_CLOEXEC, 0);
    lseek(copy, 0, SEEK_SET);
    gzFile in = copy >= 0 ? gzdopen(copy, "rb") : NULL;
    FILE *out = in != NULL ? tmpfile() : NULL;

    if (out == NULL) {
        int code = refuse(in != NULL ? "a temporary file" : path, error);
        gzclose(in);
        return code;
    }
    char *block = memory_new(BLOCK);
    int64_t unpacked = 0;
    int length;
    while ((length = gzread(in, block, BLOCK)) > 0 && unpacked <= UNPACKED_MAX) {
        fwrite(block, 1, (size_t)length, out);
        unpacked += length;
    }
    free(block);
    bool whole = gzclose(in) == Z_OK && length == 0;
    if (whole) {
        return replace(descriptor, out, error);
    }
    fclose(out);
    return length > 0
               ? error_set(error, ERROR_FILE, "%s: unpacked it is larger than %d GiB, which is the limit",
                           path, (int)(UNPACKED_MAX >> 30))
               : error_set(error, ERROR_FILE, "%s: the gzip file is damaged or cut", path);
}

/* ---- UTF-16 ---- */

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

static void decode_utf16(FILE *in, FILE *out, size_t big_endian)
{
    uint32_t high = 0; /* the first half of a pair */
    int first;
    int second;

    while ((first = getc_unlocked(in)) != EOF && (second = getc_unlocked(in)) != EOF) {
        uint32_t unit = (uint32_t)(big_endian ? first << 8 | second : second << 8 | first);
        if (high != 0 && unit >= 0xDC00 && unit < 0xE000) {
            put_utf8(out, 0x10000 + ((high - 0xD800) << 10) + (unit - 0xDC00));
            high = 0;
            continue;
        }
        if (high != 0) {
            put_utf8(out, 0xFFFD);
        }
        high = unit >= 0xD800 && unit < 0xDC00 ? unit : 0;
        if (high == 0 && unit != 0xFEFF) { /* the byte-order mark */
            put_utf8(out, unit >= 0xDC00 && unit < 0xE000 ? 0xFFFD : unit);
        }
    }
}

/* ---- detecting the encoding ---- */

enum encoding { ENCODING_UTF8, ENCODING_UTF16_LITTLE, ENCODING_UTF16_BIG };

/* A log is mostly ASCII, so UTF-16 without a byte-order mark has a zero in every other byte. */
static enum encoding encoding_of(const unsigned char *start, size_t length)
{
    size_t zeros[2] = {0, 0}; /* at even places, at odd ones */

    if (length >= 2 && start[0] + start[1] == 0xFF + 0xFE && (start[0] == 0xFF || start[0] == 0xFE)) {
        return start[0] == 0xFF ? ENCODING_UTF16_LITTLE : ENCODING_UTF16_BIG;
    }
    for (size_t i = 0; i < length; i++) {
        zeros[i % 2] += start[i] == 0;
    }
    if (length >= 8 && zeros[0] + zeros[1] > length / 3 &&
        (zeros[0] < zeros[1] / 8 || zeros[1] < zeros[0] / 8)) {
        return zeros[0] < zeros[1] ? ENCODING_UTF16_LITTLE : ENCODING_UTF16_BIG;
    }
    return ENCODING_UTF8;
}

/* Refuses binary formats by their magic numbers. */
static int refuse_foreign(const unsigned char *start, size_t length, const char *path, struct error *error)
{
    static const struct {
        const char *bytes;
        size_t at, length;
        const char *what;
    } kinds[] = {{"PK\x03\x04", 0, 4, N_("it is a ZIP archive, or a document of an office program")},
                 {"ustar", 257, 5, N_("it is a tar archive")},
                 {"\xFD\x37zXZ", 0, 5, N_("it is packed with xz")},
                 {"\x28\xB5\x2F\xFD", 0, 4, N_("it is packed with zstd")},
                 {"BZh", 0, 3, N_("it is packed with bzip2")},
                 {"7z\xBC\xAF", 0, 4, N_("it is a 7z archive")},
                 {"%PDF", 0, 4, N_("it is a PDF document")},
                 {"{\\rtf", 0, 5, N_("it is a document in rich text")},
                 {"SQLite format 3", 0, 15, N_("it is a database of SQLite")},
                 {"LPKSHHRH", 0, 8, N_("it is a journal of systemd, which journalctl -o json --file reads")}};

    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        if (length >= kinds[i].at + kinds[i].length &&
            memcmp(start + kinds[i].at, kinds[i].bytes, kinds[i].length) == 0) {
            return error_set_because(error, ERROR_FILE, kinds[i].what, "%s is not a text file", path);
        }
    }
    return 0;
}

/* ---- carriage returns ---- */

/* Some editors end lines with a carriage return alone. */
static void end_lines(FILE *in, FILE *out, size_t how)
{
    (void)how;
    for (int c; (c = getc_unlocked(in)) != EOF;) {
        putc_unlocked(c == '\r' ? '\n' : c, out);
    }
}

int log_make_plain(int *descriptor, const char *path, struct error *error)
{
    unsigned char start[4096];
    ssize_t length = pread(*descriptor, start, sizeof start, 0);

    if ((length < 0 && errno == ESPIPE) || (length >= 2 && start[0] == 0x1F && start[1] == 0x8B)) {
        if (unpack(descriptor, path, error) != 0) {
            return ERROR_FILE;
        }
        length = pread(*descriptor, start, sizeof start, 0);
    }
    if (length < 0) {
        return refuse(path, error);
    }
    if (refuse_foreign(start, (size_t)length, path, error) != 0) {
        return ERROR_FILE;
    }
    enum encoding encoding = encoding_of(start, (size_t)length);
    if (encoding != ENCODING_UTF8 &&
        log_rewrite(descriptor, path, decode_utf16, encoding == ENCODING_UTF16_BIG, error) != 0) {
        return ERROR_FILE;
    }
    length = pread(*descriptor, start, sizeof start, 0);
    if (length > 0 && memchr(start, '\r', (size_t)length) != NULL &&
        memchr(start, '\n', (size_t)length) == NULL &&
        log_rewrite(descriptor, path, end_lines, 0, error) != 0) {
        return ERROR_FILE;
    }
    return log_lay_out(descriptor, path, error);
}
