#include "lab/judge/logs/log_plain.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/base/encoding.h"
#include "lab/judge/logs/log_rewrite.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define UNPACKED_MAX (INT64_C(16) << 30) /* bytes */
#define LOOKED_AT    (1024 * 1024)       /* bytes that are examined to detect the layout */
#define SAMPLE       4096                /* bytes that are examined to detect the line breaks */
#define BLOCK        4096                /* bytes of UTF-16 that are decoded at once */

/* ---- one conversion ---- */

/* A log that passes through the conversions. After an error, the remaining ones do nothing. */
struct conversion {
    int descriptor;
    const char *path;
    struct error *error;
    int code;
    char *room; /* holds `rewrite.start`: the first LOOKED_AT bytes of the last result; owned */
    struct log_rewrite rewrite;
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

/* Replaces the log by a temporary file, which `fill` writes. */
static void convert(struct conversion *log, void (*fill)(struct log_rewrite *))
{
    struct log_rewrite *rewrite = &log->rewrite;

    if (log->code != 0) {
        return;
    }
    lseek(log->descriptor, 0, SEEK_SET);
    rewrite->in = gzdopen(fcntl(log->descriptor, F_DUPFD_CLOEXEC, 0), "rb");
    rewrite->out = rewrite->in != nullptr ? tmpfile() : nullptr;
    if (rewrite->out == nullptr) {
        refuse(log, rewrite->in != nullptr ? "a temporary file" : log->path);
        gzclose(rewrite->in);
        return;
    }
    fill(rewrite);
    if (fflush(rewrite->out) != 0 || ferror(rewrite->out) ||
        dup3(fileno(rewrite->out), log->descriptor, O_CLOEXEC) < 0) {
        refuse(log, "a temporary file");
    }
    gzclose(rewrite->in);
    fclose(rewrite->out);
    rewrite->start = log_read_beginning(log->descriptor, log->room, LOOKED_AT);
}

void log_put_line(struct log_rewrite *log, struct text line, size_t number)
{
    for (; log->lines + 1 < number; log->lines++) {
        putc_unlocked('\n', log->out);
    }
    fwrite(line.bytes, 1, line.length, log->out);
    putc_unlocked('\n', log->out);
    log->lines++;
}

/* ---- pipes and gzip ---- */

static bool begins_like_gzip(struct text start)
{
    return text_skip(&start, "\x1F\x8B");
}

/* True if the latest read, which has returned `block`, has met damage. zlib 1.3.2 forgets a truncation at the
 * next read, and copies a file with a bad header as if it were plain text. */
static bool has_met_damage(gzFile in, struct text block, bool is_first)
{
    int status;

    gzerror(in, &status);
    return status != Z_OK || (is_first && gzdirect(in) && begins_like_gzip(block));
}

/* Copies a pipe or a file, and decompresses it if it is gzip. */
static void unpack(struct log_rewrite *rewrite)
{
    struct conversion *log = container_of(rewrite, struct conversion, rewrite);

    for (int64_t unpacked = 0; unpacked <= UNPACKED_MAX;) {
        int length = gzread(rewrite->in, log->room, LOOKED_AT);
        struct text block = {log->room, (size_t)MAX(length, 0)};

        if (has_met_damage(rewrite->in, block, unpacked == 0)) {
            log->code =
                error_set(log->error, ERROR_FILE, "%s: the gzip file is damaged or truncated", log->path);
            return;
        }
        if (block.length == 0) {
            return;
        }
        fwrite(block.bytes, 1, block.length, rewrite->out);
        unpacked += length;
    }
    log->code = error_set(log->error, ERROR_FILE, "%s: its uncompressed size exceeds the limit of %d GiB",
                          log->path, (int)(UNPACKED_MAX >> 30));
}

/* ---- encodings ---- */

/* Returns true if a program has appended lines in another encoding to a file in UTF-16. Such a line has a row
 * of ASCII bytes in front of its line feed. In UTF-16, a NUL is next to each line feed. */
static bool has_narrow_lines(int descriptor)
{
    enum { ROW_MIN = 16 }; /* bytes */
    size_t row = 0;
    bool ends_row = false;
    char block[BLOCK];
    ssize_t length;

    for (off_t at = 0; (length = pread(descriptor, block, BLOCK, at)) > 0; at += length) {
        for (const char *c = block; c < block + length; c++) {
            if (ends_row && *c != '\0') {
                return true;
            }
            ends_row = *c == '\n' && row >= ROW_MIN;
            row = (*c >= ' ' && *c <= '~') || *c == '\r' ? row + 1 : 0;
        }
    }
    return ends_row;
}

/* Replaces half of a surrogate pair by U+FFFD. */
static void decode_utf16(struct log_rewrite *log)
{
    enum { UNIT = 2, PAIR = 4 }; /* bytes */
    enum byte_order order = utf16_order(log->start);
    struct buffer utf8 = {};
    char block[BLOCK];
    struct text rest = {block, 0};

    for (int length; (length = gzread(log->in, block + rest.length, (unsigned)(BLOCK - rest.length))) > 0;) {
        rest = (struct text){block, rest.length + (size_t)length};
        for (utf16_convert(&rest, order, &utf8); rest.length >= PAIR; utf16_convert(&rest, order, &utf8)) {
            buffer_add_string(&utf8, "\uFFFD");
            rest = (struct text){rest.bytes + UNIT, rest.length - UNIT};
        }
        fputs(buffer_string(&utf8), log->out);
        buffer_clear(&utf8);
        memmove(block, rest.bytes, rest.length); /* the next block completes this character */
    }
    buffer_free(&utf8);
}

/* Replaces each carriage return by a line feed, for logs that an editor has saved with carriage returns
 * alone. */
static void end_lines(struct log_rewrite *log)
{
    for (int c; (c = gzgetc(log->in)) != EOF;) {
        putc_unlocked(c == '\r' ? '\n' : c, log->out);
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
        if (log->rewrite.start.length >= kinds[i].at + length &&
            memcmp(log->rewrite.start.bytes + kinds[i].at, kinds[i].bytes, length) == 0) {
            log->code =
                error_set_because(log->error, ERROR_FILE, kinds[i].what, "%s is not a text file", log->path);
        }
    }
}

int log_make_plain(int descriptor, const char *path, struct error *error)
{
    struct conversion log = {descriptor, path, error, .room = memory_new(LOOKED_AT)};
    struct text *start = &log.rewrite.start;
    ssize_t length = pread(descriptor, log.room, LOOKED_AT, 0);

    *start = (struct text){log.room, (size_t)MAX(length, 0)};
    if (length < 0 && errno != ESPIPE) {
        refuse(&log, path);
    } else if (length < 0 || begins_like_gzip(*start)) { /* a pipe, or gzip */
        convert(&log, unpack);
    }
    refuse_binary(&log);
    if (log.code == 0 && encoding_is_utf16(*start) && has_narrow_lines(descriptor)) {
        log.code = error_set(error, ERROR_FILE,
                             "%s has two encodings: it begins in UTF-16, as PowerShell's > writes it, and "
                             "continues in another; save each part in a file of its own",
                             path);
    }
    if (encoding_is_utf16(*start)) {
        convert(&log, decode_utf16);
    }
    size_t sample = MIN(start->length, SAMPLE);
    if (memchr(start->bytes, '\r', sample) != nullptr && memchr(start->bytes, '\n', sample) == nullptr) {
        convert(&log, end_lines);
    }
    if (log_holds_values(*start)) {
        convert(&log, log_put_values);
    } else if (log_find_width(*start) > 0) {
        convert(&log, log_join_lines);
    }
    free(log.room);
    return log.code;
}
