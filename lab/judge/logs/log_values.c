/* Converts JSON that is not one object on each line: arrays, objects that span lines, and the entries in
 * which the journal and Docker store a line. */
#include "common/base/typed.h"
#include "common/json/json_scan.h"
#include "lab/judge/logs/log_record.h"
#include "lab/judge/logs/log_rewrite.h"

/* ---- the journal and Docker ---- */

/* journalctl writes text with control characters as an array of bytes. */
static void add_bytes(struct buffer *out, struct text array)
{
    struct json_scan scan = json_scan_of(array);

    json_scan_enter(&scan, '[');
    for (uint64_t byte; json_scan_item(&scan) && json_scan_number(&scan, &byte);) {
        buffer_add_char(out, (char)byte);
    }
}

/* Reads the entries of the journal, and of Docker's json-file. */
struct envelopes {
    struct json_object object;
    struct buffer partial; /* the line that is being read; Docker stores a long line in pieces */
};

static void free_envelopes(struct envelopes *reader)
{
    json_object_free(&reader->object);
    buffer_free(&reader->partial);
}

/* Appends the text of a journal entry or of Docker's json-file to `partial`. Returns false for any other
 * object. */
static bool open_envelope(struct envelopes *reader, struct text json)
{
    if (json_object_read(&reader->object, json, nullptr) != 0) {
        return false;
    }
    const struct json_member *message = json_object_get(&reader->object, "MESSAGE");
    const struct json_member *piece = json_object_get(&reader->object, "log");
    if (message != nullptr && json_object_get(&reader->object, "event") == nullptr) {
        if (message->kind == JSON_ARRAY) {
            add_bytes(&reader->partial, message->text);
        } else {
            buffer_add_text(&reader->partial, message->text);
        }
        buffer_add_char(&reader->partial, '\n');
        return true;
    }
    if (piece != nullptr && piece->kind == JSON_STRING &&
        (json_object_get(&reader->object, "stream") != nullptr ||
         json_object_get(&reader->object, "time") != nullptr)) {
        buffer_add_text(&reader->partial, piece->text);
        return true;
    }
    return false;
}

static void put_value(struct log_rewrite *log, struct envelopes *reader, struct text value, size_t number)
{
    if (!open_envelope(reader, value)) {
        log_put_line(log, value, number);
        return;
    }
    struct text rest = buffer_text(&reader->partial);
    for (struct text line; log_take_line(&rest, &line);) {
        log_put_line(log, line, number);
    }
    reader->partial.length = rest.length;
    memmove(reader->partial.bytes, rest.bytes, rest.length);
}

/* ---- objects that span lines ---- */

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

void log_put_values(struct log_rewrite *log)
{
    struct envelopes reader = {};
    struct spread_value value = {};
    size_t line = 1;

    for (int c; (c = gzgetc(log->in)) != EOF;) {
        if (value.depth == 0 && c == '{') {
            buffer_clear(&value.text);
            value = (struct spread_value){.text = value.text, .number = line};
        }
        if ((value.depth > 0 || c == '{') && take_character(&value, (char)c)) {
            put_value(log, &reader, buffer_text(&value.text), value.number);
        }
        line += c == '\n';
    }
    if (value.depth > 0) { /* the reader will report it as truncated */
        log_put_line(log, buffer_text(&value.text), value.number);
    }
    buffer_free(&value.text);
    free_envelopes(&reader);
}

/* ---- detection ---- */

static bool is_envelope(struct text line)
{
    struct envelopes reader = {};
    bool is_opened = open_envelope(&reader, line);

    free_envelopes(&reader);
    return is_opened;
}

bool log_holds_values(struct text start)
{
    struct text rest = text_trim(typed_without_mark(start));

    if (text_skip(&rest, "[")) {
        rest = text_trim(rest);
        return text_skip(&rest, "{");
    }
    for (struct text line; log_take_line(&rest, &line);) {
        line = text_trim(line);
        if (line.length == 0 || line.bytes[0] != '{') {
            continue;
        }
        if (line.length == 1 || is_envelope(line)) {
            return true;
        }
        if (line.length < 3 || line.bytes[1] != ' ' || line.bytes[2] == '"') {
            /* Only console.log() mixes one-line and multi-line objects, and this line is not in its style. */
            break;
        }
    }
    return false;
}
