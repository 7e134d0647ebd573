/* Parses one log line: JSON, a screen's line, the text form of version 1, or the formats of other languages.
 * Ignores what terminals and Compose add, such as "kv_node1 | ", colours and carriage returns. */
#include "common/base/typed.h"
#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/system/clock.h"
#include "lab/judge/logs/log_literal.h"
#include "lab/judge/logs/log_pairs.h"
#include "lab/judge/logs/log_pattern.h"
#include "lab/judge/logs/screen_line.h"

#include <fnmatch.h>
#include <sys/param.h>

/* ---- searching in a line ---- */

#define NODE_START "[node="
#define JSON_START "{\"ts\":\"" /* as our programs write it */

static const char *find(struct text text, const char *needle)
{
    return text.length == 0 ? nullptr : memmem(text.bytes, text.length, needle, strlen(needle));
}

/* ---- prefixes, colours and quoting ---- */

#define COMPOSE_PREFIX_MAX 200   /* bytes of the container's name, which Compose puts in front */
#define DOCKER_PIECE       16384 /* bytes: Docker splits longer lines */
/* `docker logs -t` puts "2026-11-21T09:30:00.123456789Z " before each piece. */
#define DOCKER_TIME_LENGTH 31

static bool is_docker_time(const char *text)
{
    return text[4] == '-' && text[7] == '-' && text[10] == 'T' && text[13] == ':' && text[19] == '.' &&
           text[29] == 'Z' && text[30] == ' ' && strspn(text + 20, "0123456789") == 9;
}

/* The line without the times that Docker has put inside it. */
static struct text join_pieces(struct buffer *out, struct text line)
{
    size_t at = 0;

    while (at < COMPOSE_PREFIX_MAX && !is_docker_time(line.bytes + at)) {
        at++;
    }
    if (at == COMPOSE_PREFIX_MAX || line.length <= DOCKER_PIECE + COMPOSE_PREFIX_MAX + DOCKER_TIME_LENGTH) {
        return line;
    }
    buffer_clear(out);
    at += DOCKER_TIME_LENGTH;
    while (line.length - at > DOCKER_PIECE + DOCKER_TIME_LENGTH &&
           is_docker_time(line.bytes + at + DOCKER_PIECE)) {
        buffer_add(out, line.bytes + at, DOCKER_PIECE);
        at += DOCKER_PIECE + DOCKER_TIME_LENGTH;
    }
    buffer_add(out, line.bytes + at, line.length - at);
    return buffer_text(out);
}

/* The line without terminal escape sequences (ESC [ … letter) and carriage returns. */
static struct text clean(struct buffer *out, struct text line)
{
    if (memchr(line.bytes, '\x1b', line.length) == nullptr &&
        memchr(line.bytes, '\r', line.length) == nullptr) {
        return line;
    }
    buffer_clear(out);
    for (size_t i = 0; i < line.length; i++) {
        char c = line.bytes[i];
        if (c == '\x1b' && i + 1 < line.length && line.bytes[i + 1] == '[') {
            i += 2;
            while (i < line.length && (line.bytes[i] < '@' || line.bytes[i] > '~')) {
                i++;
            }
        } else if (c != '\r' && c != '\x1b') {
            buffer_add_char(out, c);
        }
    }
    return buffer_text(out);
}

/* Returns what follows the prompt and the typed text, which a node erases before it logs
 * (common/term/prompt_terminal.c). */
static struct text after_erasing(struct text line)
{
    static const char *const erasers[] = {"\x1b[J", "  \r"};

    for (size_t i = 0; i < COUNT_OF(erasers); i++) {
        for (const char *at; (at = find(line, erasers[i])) != nullptr;) {
            at += strlen(erasers[i]);
            line = (struct text){at, line.length - (size_t)(at - line.bytes)};
        }
    }
    return line;
}

/* Returns the line from `start` on, without white space at its ends. */
static struct text rest_from(struct text line, const char *start)
{
    return text_trim((struct text){start, line.length - (size_t)(start - line.bytes)});
}

/* True if the quote of a CSV field is in front of `start`. */
static bool begins_field(struct text line, const char *start)
{
    size_t at = (size_t)(start - line.bytes);

    return at > 0 && start[-1] == '"' && (at == 1 || strchr(",;\t", start[-2]) != nullptr);
}

/* Returns the line from `start` on. In a quoted CSV field, returns only that field, with each "" as one
 * quote. */
static struct text open_field(struct buffer *out, struct text line, const char *start)
{
    const char *end = line.bytes + line.length;

    if (start == line.bytes || start[-1] != '"') {
        return rest_from(line, start);
    }
    buffer_clear(out);
    for (const char *c = start; c < end; c++) {
        if (*c == '"') {
            c++;
            if (c == end || *c != '"') {
                break;
            }
        }
        buffer_add_char(out, *c);
    }
    return buffer_text(out);
}

/* ---- spaces ---- */

#define NO_BREAK_SPACE "\xC2\xA0"

static bool ends_with(struct text text, struct text end)
{
    return text.length >= end.length &&
           text_equal((struct text){text.bytes + text.length - end.length, end.length}, end);
}

struct text log_line_without_padding(struct text line)
{
    while (line.length > 0) {
        char last = line.bytes[line.length - 1];
        if (last == ' ' || last == '\t' || last == '\r') {
            line.length--;
        } else if (ends_with(line, text_of(NO_BREAK_SPACE))) {
            line.length -= strlen(NO_BREAK_SPACE);
        } else {
            break;
        }
    }
    return line;
}

/* Returns the line with a space for each no-break space. */
static struct text with_plain_spaces(struct buffer *out, struct text line)
{
    buffer_clear(out);
    for (const char *at; (at = find(line, NO_BREAK_SPACE)) != nullptr;) {
        buffer_add(out, line.bytes, (size_t)(at - line.bytes));
        buffer_add_char(out, ' ');
        at += strlen(NO_BREAK_SPACE);
        line = (struct text){at, line.length - (size_t)(at - line.bytes)};
    }
    buffer_add_text(out, line);
    return buffer_text(out);
}

/* A screen has no-break spaces only inside quotes. One in front of them shows that an editor has replaced
 * spaces, and then it has also replaced those in the values of other lines. */
static struct text restore_spaces(struct log_line_reader *reader, struct text line)
{
    struct screen_lines *screen = &reader->dialect.screen;

    if (memchr(line.bytes, (unsigned char)NO_BREAK_SPACE[0], line.length) == nullptr) {
        return line;
    }
    struct text plain = with_plain_spaces(&reader->spaced, line);
    struct text quoted = line;
    if (find(text_take(&quoted, '"'), NO_BREAK_SPACE) != nullptr && screen_line_find(plain).length > 0) {
        screen->has_no_break_spaces = true;
    }
    return screen->has_no_break_spaces ? plain : line;
}

/* ---- the text form, which the screens of version 1 showed, turned into JSON ----
 *
 *     2026-11-21T09:30:00.123456Z [INFO]    [node=node1] deliver    command_type=SET key=x value="1" … */

/* Converts a text line that starts with its time into `json`. Returns false if the line is truncated. */
static bool convert_text_form(struct buffer *json, struct text line)
{
    const char *node = find(line, NODE_START);

    if (node == nullptr) {
        return false;
    }
    struct text rest = rest_from(line, node + strlen(NODE_START));

    buffer_clear(json);
    log_pairs_add_member(json, text_of("ts"), (struct text){line.bytes, CLOCK_TEXT_LENGTH}, false);
    log_pairs_add_member(json, text_of("node"), text_take(&rest, ']'), false);
    rest = text_trim(rest);
    if (rest.length == 0) {
        return false;
    }
    log_pairs_add_member(json, text_of("event"), text_take(&rest, ' '), false);
    bool complete = log_pairs_convert(json, rest, false);
    buffer_add_char(json, '}');
    return complete;
}

/* Returns the position of a time that "[LEVEL] [node=" follows, or nullptr. */
static const char *find_text_form(struct text line)
{
    const char *node = find(line, NODE_START);
    const char *level = node != nullptr ? memrchr(line.bytes, '[', (size_t)(node - line.bytes)) : nullptr;
    int64_t ignored;

    if (level == nullptr || level - line.bytes <= CLOCK_TEXT_LENGTH) {
        return nullptr;
    }
    const char *start = level - CLOCK_TEXT_LENGTH - 1;
    return clock_parse((struct text){start, CLOCK_TEXT_LENGTH}, &ignored) ? start : nullptr;
}

/* ---- lines that were cut at the edge of a screen ---- */

/* Pagers and editors end a line with one of these marks if it continues beyond the screen. */
static bool has_cut_mark(struct text line)
{
    static const char *const marks[] = {">", "$", "…", "..."};

    for (size_t i = 0; i < COUNT_OF(marks); i++) {
        if (ends_with(line, text_of(marks[i]))) {
            return true;
        }
    }
    return false;
}

/* True if the id is the beginning of a UUID. */
static bool is_part_of_uuid(struct text id)
{
    char padded[] = "00000000-0000-4000-8000-000000000000";

    if (id.length == 0 || id.length >= UUID_LENGTH) {
        return false;
    }
    memcpy(padded, id.bytes, id.length);
    return uuid_is_valid(text_of(padded));
}

/* A line of `name=value` pairs still parses if it was cut inside its id. It would name another command.
 * An id such as <1,3> is whole. */
static bool is_cut_in_id(struct text line, const struct log_record *record)
{
    struct text id = record->message_uuid;
    bool is_partial = has_cut_mark(id) || (record->format == RECORD_OWN && is_part_of_uuid(id));

    return is_partial && !text_contains(id, text_of("<")) && ends_with(text_trim(line), id);
}

/* ---- the forms ---- */

static enum log_line_kind read_object(struct log_line_reader *reader, struct text prefix, struct text json,
                                      struct log_record *record)
{
    if (json_object_read(&reader->object, json, nullptr) == 0) {
        return log_record_fill(reader, prefix, record);
    }
    return LOG_LINE_DAMAGED;
}

/* Returns the beginning of the word that ends at `end`. */
static const char *word_before(struct text line, const char *end)
{
    const char *space = memrchr(line.bytes, ' ', (size_t)(end - line.bytes));
    return space != nullptr ? space + 1 : line.bytes;
}

/* Reads the text of Go's slog: `time=… msg=deliver node=…`, or `TIME INFO deliver node=…`.
 * `equals` points at the line's first equals sign. */
static enum log_line_kind read_pairs(struct log_line_reader *reader, struct text line, const char *equals,
                                     struct log_record *record)
{
    const char *time = find(line, ":time="); /* grep puts "FILE:" in front */
    const char *pairs = time != nullptr && time < equals ? time + 1 : word_before(line, equals);
    struct text prefix = text_trim((struct text){line.bytes, (size_t)(pairs - line.bytes)});

    buffer_clear(&reader->json);
    if (!log_pairs_convert(&reader->json, rest_from(line, pairs), true)) {
        return find(line, "message_uuid=") != nullptr ? LOG_LINE_DAMAGED : LOG_LINE_FOREIGN;
    }
    if (prefix.length > 0 && find(line, " msg=") == nullptr) {
        log_pairs_add_member(&reader->json, text_of("msg"),
                             rest_from(prefix, word_before(prefix, prefix.bytes + prefix.length)), false);
    }
    buffer_add_char(&reader->json, '}');
    return read_object(reader, prefix, buffer_text(&reader->json), record);
}

/* Reads a line of the original Python programs. With --lines it skips their start line, because the user's
 * pattern may give the node another name. */
static enum log_line_kind read_original(struct log_line_reader *reader, struct text line,
                                        struct log_record *record)
{
    if (!log_patterns_may_know(line)) {
        return LOG_LINE_FOREIGN;
    }
    const struct name_place place = reader->dialect.node_place;
    enum log_line_kind kind = log_patterns_match(log_patterns_known(), reader, line, record);

    record->format = RECORD_ORIGINAL;
    if (reader->patterns != nullptr && text_is(record->event, "start")) {
        reader->dialect.node_place = place;
        return LOG_LINE_FOREIGN;
    }
    return kind;
}

/* Reads a line that no program of Ordem wrote. An object that does not parse is damaged only if it has one of
 * our fields. */
static enum log_line_kind read_foreign(struct log_line_reader *reader, struct text line,
                                       struct log_record *record)
{
    const char *start = find(line, "{");
    const char *equals = find(line, "=");
    bool has_event = find(line, "\"event\"") != nullptr || find(line, "'event'") != nullptr;

    if (find(line, NODE_START) != nullptr && (start == nullptr || !has_event)) {
        return read_original(reader, line, record);
    }
    if (equals != nullptr && (start == nullptr || equals < start) && find(line, " node=") != nullptr) {
        return read_pairs(reader, line, equals, record);
    }
    if (start == nullptr) {
        return LOG_LINE_FOREIGN;
    }
    struct text object = open_field(&reader->value, line, start);
    int code = json_object_read(&reader->object, object, nullptr);
    if (code != 0) {
        code = json_object_read(&reader->object, log_literal_to_json(&reader->json, object), nullptr);
    }
    if (code != 0) {
        bool has_bare_event = find(line, "message_uuid") != nullptr && find(line, "event:") != nullptr;
        return has_event || has_bare_event ? LOG_LINE_DAMAGED : LOG_LINE_FOREIGN;
    }
    return log_record_fill(reader, (struct text){line.bytes, (size_t)(start - line.bytes)}, record);
}

/* Reads a record in the text form, which begins at `start`. */
static enum log_line_kind read_text_form(struct log_line_reader *reader, struct text line, const char *start,
                                         struct log_record *record)
{
    if (!convert_text_form(&reader->json, open_field(&reader->value, line, start)) ||
        read_object(reader, (struct text){0}, buffer_text(&reader->json), record) != LOG_LINE_RECORD) {
        return LOG_LINE_DAMAGED;
    }
    return is_cut_in_id(line, record) ? LOG_LINE_DAMAGED : LOG_LINE_RECORD;
}

static enum log_line_kind read_screen_line(struct log_line_reader *reader, struct text line,
                                           struct log_record *record)
{
    struct text shown = restore_spaces(reader, clean(&reader->cleaned, after_erasing(line)));
    struct text own = screen_line_find(shown);

    if (own.length == 0) {
        return screen_line_is_garbled(shown) ? LOG_LINE_DAMAGED : LOG_LINE_FOREIGN;
    }
    if (begins_field(shown, own.bytes)) {
        shown = own = open_field(&reader->field, shown, own.bytes);
    }
    enum log_line_kind kind = screen_line_read(reader, shown, own, record);
    if (kind == LOG_LINE_FOREIGN) {
        *record = (struct log_record){};
        reader->flaw = nullptr;
    }
    return kind;
}

/* A pattern may need a space at the end of a line, as in front of an empty value. */
static enum log_line_kind read_by_pattern(struct log_line_reader *reader, struct text line,
                                          struct log_record *record)
{
    struct text padded = clean(&reader->cleaned, line);
    struct text bare = log_line_without_padding(padded);
    enum log_line_kind kind = log_patterns_match(reader->patterns, reader, bare, record);

    if (kind == LOG_LINE_FOREIGN && bare.length < padded.length && reader->pattern_error == 0) {
        return log_patterns_match(reader->patterns, reader, padded, record);
    }
    return kind;
}

static enum log_line_kind read_any_form(struct log_line_reader *reader, struct text line,
                                        struct log_record *record)
{
    *record = (struct log_record){};
    reader->flaw = nullptr;
    reader->pattern_error = 0;
    line = typed_without_mark(line);
    if (line.length == 0) {
        return LOG_LINE_FOREIGN;
    }
    if (reader->patterns != nullptr) {
        enum log_line_kind kind = read_by_pattern(reader, line, record);
        if (kind != LOG_LINE_FOREIGN) {
            return kind;
        }
    }
    line = log_line_without_padding(line);
    if (line.length > DOCKER_PIECE) {
        line = join_pieces(&reader->joined, line);
    }
    bool is_json = line.length > 1 && line.bytes[0] == '{' && line.bytes[1] == '"';
    if (!is_json) {
        enum log_line_kind kind = read_screen_line(reader, line, record);
        if (kind != LOG_LINE_FOREIGN) {
            return kind;
        }
    }
    const char *start = find(line, JSON_START);
    if (start != nullptr) {
        enum log_line_kind kind = read_object(reader, (struct text){}, rest_from(line, start), record);
        bool lacks_fields = kind == LOG_LINE_FOREIGN && json_object_get(&reader->object, "msg") == nullptr;
        return lacks_fields ? LOG_LINE_DAMAGED : kind;
    }
    line = clean(&reader->cleaned, line);
    start = find_text_form(line);
    if (start == nullptr) {
        enum log_line_kind kind = read_foreign(reader, line, record);
        if (record->format != RECORD_ORIGINAL) {
            record->format = RECORD_FOREIGN;
        }
        return kind == LOG_LINE_RECORD && is_cut_in_id(line, record) ? LOG_LINE_DAMAGED : kind;
    }
    return read_text_form(reader, line, start, record);
}

/* The guide of a Compose project prints users' values, and one may look like a part of a record. */
static bool is_from_guide(struct log_line_reader *reader, struct text line)
{
    struct text container = log_line_find_container(reader, line);
    const char *pattern = "?(*[-_])guide[-_]+([0-9])"; /* the project's name may come first */

    return fnmatch(pattern, STRING_OF("%.*s", (int)container.length, container.bytes), FNM_EXTMATCH) == 0;
}

enum log_line_kind log_line_read(struct log_line_reader *reader, struct text line, struct log_record *record)
{
    enum log_line_kind kind = read_any_form(reader, line, record);

    if (kind == LOG_LINE_RECORD && !record->is_from_screen && record->format != RECORD_BY_PATTERN) {
        kind = screen_line_check_other(reader, line);
    }
    if (kind == LOG_LINE_DAMAGED && is_from_guide(reader, line)) {
        return LOG_LINE_FOREIGN;
    }
    if (kind == LOG_LINE_DAMAGED && has_cut_mark(text_trim(clean(&reader->cleaned, line)))) {
        reader->flaw = N_("was cut at the edge of a screen: pass the log file, and not a copy from a pager");
    }
    return kind;
}

struct text log_line_find_node(struct log_line_reader *reader, struct text line)
{
    return name_place_read(&reader->dialect.node_place, clean(&reader->cleaned, typed_without_mark(line)));
}

struct text log_line_find_container(struct log_line_reader *reader, struct text line)
{
    line.length = MIN(line.length, COMPOSE_PREFIX_MAX);
    return log_find_container(clean(&reader->cleaned, typed_without_mark(line)));
}

bool log_take_line(struct text *rest, struct text *line)
{
    const char *end = rest->length > 0 ? memchr(rest->bytes, '\n', rest->length) : nullptr;

    if (end == nullptr) {
        return false;
    }
    *line = (struct text){rest->bytes, (size_t)(end - rest->bytes)};
    *rest = (struct text){end + 1, rest->length - line->length - 1};
    return true;
}

bool log_line_begins(struct text line)
{
    struct text trimmed = text_trim(line);

    return (trimmed.length > 1 && trimmed.bytes[0] == '{' && trimmed.bytes[1] == '"') ||
           find(line, JSON_START) != nullptr || find_text_form(line) != nullptr ||
           screen_line_find(line).length > 0;
}
