/* A terminal echoes what its user types, so a value may look like a log line. Text is suspect if it follows
 * SET or an open quote, and also if it is in the value of a logged command.
 *
 * With both signs it is an echo, and is skipped. With neither it is a log line. With only one it may be
 * either, so it counts as damaged: the verdicts that it could change get `?`. */
#include "lab/judge/logs/screen_line.h"

#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/log/log_screen.h"
#include "common/memory.h"
#include "common/message.h"
#include "common/system/clock.h"
#include "lab/judge/logs/log_pairs.h"

#include <ctype.h>
#include <stdlib.h>

#define DAY_US     (INT64_C(86400) * 1000000)
#define DATE_SHAPE "0000-00-00T"
#define TIME_SHAPE "00:00:00.000"
#define ZONE_SHAPE "+00:00"

#define COMMAND_EVENTS "submit send receive hold discard deliver invoke complete"

/* ---- finding the line ---- */

/* Removes the shape from the start of the text, if it is there. In a shape, 0 stands for any digit. */
static bool skip_shape(struct text *text, const char *shape)
{
    size_t length = 0;

    for (; shape[length] != '\0'; length++) {
        char c = length < text->length ? text->bytes[length] : '\0';
        if (shape[length] == '0' ? c < '0' || c > '9' : c != shape[length]) {
            return false;
        }
    }
    *text = (struct text){text->bytes + length, text->length - length};
    return true;
}

static bool has_shape(struct text text, const char *shape)
{
    return skip_shape(&text, shape);
}

static bool is_short_id(struct text id)
{
    for (size_t i = 0; i < id.length; i++) {
        if (text_hex_digit(id.bytes[i]) < 0) {
            return false;
        }
    }
    return id.length == LOG_SHORT_ID_LENGTH;
}

/* Returns the event if the text begins with a time, a node and an event. Otherwise returns no text. */
static struct text find_event(struct text text)
{
    bool is_dated = skip_shape(&text, DATE_SHAPE);

    if (!skip_shape(&text, TIME_SHAPE)) {
        return (struct text){};
    }
    skip_shape(&text, "000");
    if (is_dated && !skip_shape(&text, ZONE_SHAPE) && !skip_shape(&text, "-00:00")) {
        return (struct text){};
    }
    if (!text_skip(&text, " ") || text_take(&text, ' ').length == 0) {
        return (struct text){};
    }
    bool is_word = text.length > 0 && text.bytes[0] >= 'a' && text.bytes[0] <= 'z';
    return is_word ? text_take(&text, ' ') : (struct text){};
}

/* True where an object or a line of version 1 begins. A later time is one of its values. */
static bool begins_other_form(struct text text)
{
    if (text_skip(&text, "{")) {
        return text.length > 0 && strchr("\"' ", text.bytes[0]) != nullptr;
    }
    return text_skip(&text, " [node=");
}

/* A prefix may also begin with a time and two words, as in "10:00:00.123 node1 stdout". So a later beginning
 * replaces an earlier one, unless a command or a value of the earlier one is between them. */
struct text screen_line_find(struct text line)
{
    struct text found = {};

    for (struct text rest = line; rest.length > 0; rest = (struct text){rest.bytes + 1, rest.length - 1}) {
        char c = rest.bytes[0];
        if (begins_other_form(rest) || (found.length > 0 && (c == '"' || c == '='))) {
            break;
        }
        struct text event = isdigit((unsigned char)c) ? find_event(rest) : (struct text){};
        if (event.length > 0) {
            found = rest;
            if (text_is_one_of(event, COMMAND_EVENTS)) {
                break;
            }
        }
    }
    return text_trim(found);
}

/* Returns the text after the first occurrence of the shape, or no text. */
static struct text after_shape(struct text text, const char *shape)
{
    while (text.length > 0 && !skip_shape(&text, shape)) {
        text = (struct text){text.bytes + 1, text.length - 1};
    }
    return text;
}

static bool has_short_id(struct text text)
{
    while ((text = after_shape(text, ":")).length >= LOG_SHORT_ID_LENGTH) {
        char next = text.length > LOG_SHORT_ID_LENGTH ? text.bytes[LOG_SHORT_ID_LENGTH] : ' ';
        if (is_short_id((struct text){text.bytes, LOG_SHORT_ID_LENGTH}) && !isalnum((unsigned char)next) &&
            next != '-') {
            return true;
        }
    }
    return false;
}

bool screen_line_is_garbled(struct text line)
{
    struct text rest = line;
    struct text unquoted = text_take(&rest, '"');
    struct text command = after_shape(after_shape(text_take(&unquoted, '{'), TIME_SHAPE), "deliver");
    bool has_command = text_contains(command, text_of("SET")) || after_shape(command, "#0").length > 0;

    return has_command && has_short_id(line) && !text_contains(line, text_of("[node="));
}

/* ---- converting it to JSON ---- */

/* Takes a JSON string, object or array, or else a word up to one of the `ends`. */
static struct text take_piece(struct text *rest, const char *ends)
{
    struct text piece = {rest->bytes, 0};
    struct json_scan scan = json_scan_of(*rest);

    if (has_shape(*rest, "\"") || has_shape(*rest, "{") || has_shape(*rest, "[")) {
        if (!json_scan_skip(&scan, &piece)) {
            return (struct text){};
        }
    } else {
        while (piece.length < rest->length && strchr(ends, rest->bytes[piece.length]) == nullptr) {
            piece.length++;
        }
    }
    *rest = (struct text){rest->bytes + piece.length, rest->length - piece.length};
    return piece;
}

/* Adds a word or a JSON string. Returns false if the piece is empty. */
static bool add_piece(struct buffer *json, const char *name, struct text piece)
{
    log_pairs_add_member(json, text_of(name), piece, has_shape(piece, "\""));
    return piece.length > 0;
}

/* True if a word follows that is neither a sentence nor a NAME=VALUE. */
static bool has_bare_word(struct text rest)
{
    struct text word = text_take(&rest, ' ');

    return word.length > 0 && word.bytes[0] != '"' && memchr(word.bytes, '=', word.length) == nullptr;
}

/* Converts an id. One in quotes is not a UUID, and is never shortened. */
static bool convert_id(struct buffer *json, struct text *rest)
{
    struct text id = take_piece(rest, " ");

    if (is_short_id(id)) {
        add_piece(json, "short_id", id);
        if (!text_skip(rest, " uuid=")) {
            return true;
        }
        id = take_piece(rest, " ");
    } else if (uuid_is_valid(id)) {
        add_piece(json, "short_id", (struct text){id.bytes, LOG_SHORT_ID_LENGTH});
    }
    add_piece(json, "message_uuid", id);
    return uuid_is_valid(id) || has_shape(id, "\"");
}

/* Converts `[#SEQ [epoch=N]] TYPE [KEY[=VALUE]] SENDER:ID`. */
static bool convert_command(struct buffer *json, struct text *rest)
{
    if (text_skip(rest, "#")) {
        add_piece(json, "seq", text_take(rest, ' '));
        if (text_skip(rest, "epoch=")) {
            add_piece(json, "epoch", text_take(rest, ' '));
        }
    }
    add_piece(json, "command_type", text_take(rest, ' '));
    struct text word = take_piece(rest, " =:");
    if (!has_shape(*rest, ":")) {
        add_piece(json, "key", word);
        if (text_skip(rest, "=")) {
            log_pairs_add_member(json, text_of("value"), take_piece(rest, " "), true);
        }
        text_skip(rest, " ");
        word = take_piece(rest, " =:");
    }
    return add_piece(json, "sender_id", word) && text_skip(rest, ":") && convert_id(json, rest);
}

/* Converts the event, and all that follows it. Sets `*has_command` if the line has a whole command. */
static bool convert_event(struct buffer *json, struct text event, struct text rest, bool *has_command)
{
    add_piece(json, "event", event);
    rest = text_trim(rest);
    if (rest.length == 0 && text_is_one_of(event, "send deliver recover")) {
        return false;
    }
    if (text_is(event, "fault") && has_bare_word(rest)) {
        add_piece(json, "fault", text_take(&rest, ' '));
    }
    if (has_bare_word(rest)) {
        *has_command = convert_command(json, &rest);
        if (!*has_command) {
            return false;
        }
    }
    rest = text_trim(rest);
    if (has_shape(rest, "\"") && !add_piece(json, "message", take_piece(&rest, ""))) {
        return false;
    }
    return log_pairs_convert(json, rest, false);
}

/* Restores the fields that the line has renamed or omitted. Returns false if the line is cut. */
static bool restore_fields(const struct json_object *object, bool has_command, struct log_record *record)
{
    const struct json_member *id = json_object_get(object, has_command ? "short_id" : "id");
    const struct json_member *local = json_object_get(object, "local");
    struct text ballot = json_object_text(object, "ballot");

    if (local != nullptr) {
        (void)text_to_int(local->text, 0, INT64_MAX, &record->ordem_local);
    } else if (has_command && text_is(record->event, "deliver")) {
        record->ordem_local = record->seq;
    }
    (void)text_to_int(text_take(&ballot, '.'), 0, INT64_MAX, &record->proposal_number);
    (void)text_to_int(ballot, 0, INT64_MAX, &record->proposer_id);
    record->is_from_screen = true;
    if (record->installed_seq != LOG_RECORD_NO_NUMBER && record->from.bytes == nullptr) {
        return false; /* `from` follows that number */
    }
    if (id == nullptr || record->message_uuid.bytes != nullptr) {
        record->short_id = id != nullptr ? id->text : (struct text){};
        return true;
    }
    record->message_uuid = id->text;
    record->short_id = is_short_id(id->text) ? id->text : (struct text){};
    return !text_has_control(id->text) && !text_is(record->event, "send");
}

/* ---- the date ---- */

/* Sets the record's time, which so far is only the time of day if the line has no date. */
static void restore_date(struct screen_lines *screen, struct screen_node *node, struct log_record *record)
{
    struct text time = record->ts;
    int64_t of_day_us = record->wall_us;

    if (skip_shape(&time, DATE_SHAPE)) {
        time.length -= strlen(ZONE_SHAPE);
        (void)clock_parse_any(time, &of_day_us);
        node->midnight_us = screen->midnight_us = record->wall_us - of_day_us;
        screen->near_us = record->wall_us;
    } else if (!node->has_day) { /* takes the zone of the others, and the day that is nearest to their time */
        int64_t ahead_us = screen->near_us - (screen->midnight_us + of_day_us);
        int64_t days = (ahead_us + (ahead_us < 0 ? -DAY_US : DAY_US) / 2) / DAY_US;
        node->midnight_us = screen->midnight_us + (screen->near_us != 0 ? days * DAY_US : 0);
        screen->near_us = node->midnight_us + of_day_us;
    } else if (of_day_us + DAY_US / 2 < node->of_day_us) { /* the line with the new date is missing */
        node->midnight_us += DAY_US;
    }
    node->has_day = true;
    node->of_day_us = of_day_us;
    record->wall_us = node->midnight_us + of_day_us;
}

/* ---- values that look like log lines ---- */

static void note_value(struct screen_lines *screen, struct text value)
{
    if (value.length > strlen(TIME_SHAPE) && memchr(value.bytes, ':', value.length) != nullptr &&
        screen_line_find(value).length > 0 && !text_contains(buffer_text(&screen->values), value)) {
        buffer_add_text(&screen->values, value);
    }
}

static bool has_open_quote(struct text prefix)
{
    bool is_open = false;

    for (size_t i = 0; i < prefix.length; i++) {
        is_open ^= prefix.bytes[i] == '"';
    }
    return is_open;
}

static bool has_typed_set(struct text prefix)
{
    while (prefix.length > 0) {
        if (text_is_caseless(text_take(&prefix, ' '), "SET")) {
            return true;
        }
    }
    return false;
}

static enum log_line_kind doubt_line(struct log_line_reader *reader)
{
    reader->flaw =
        N_("may be a log line, or a value that a user typed: delete the typed text, or pass the JSON logs");
    return LOG_LINE_DAMAGED;
}

enum log_line_kind screen_line_check_other(struct log_line_reader *reader, struct text line)
{
    if (reader->dialect.screen.node_count == 0) {
        return LOG_LINE_RECORD;
    }
    struct text before_object = text_take(&line, '{');
    return has_typed_set(text_take(&before_object, '=')) ? doubt_line(reader) : LOG_LINE_RECORD;
}

/* ---- the line ---- */

static struct screen_node *find_node(const struct screen_lines *screen, struct text name)
{
    for (size_t i = 0; i < screen->node_count; i++) {
        if (text_is(name, screen->nodes[i].name)) {
            return &screen->nodes[i];
        }
    }
    return nullptr;
}

/* True for a line that only Ordem prints. A sentence of another program, such as "INFO received message
 * id:UUID", also parses as a node, an event and a command. */
static bool is_own_line(const struct log_record *record, bool has_command)
{
    enum command_type type;

    if (has_command) {
        return text_is_one_of(record->event, COMMAND_EVENTS) &&
               (command_type_find(record->command_type, &type) || record->seq != LOG_RECORD_NO_NUMBER);
    }
    return text_is(record->event, "start") && has_shape(record->ts, DATE_SHAPE) &&
           (record->part.bytes != nullptr || record->role.bytes != nullptr);
}

/* The text of a line, cut at its first spaces. */
struct pieces {
    struct text prefix, time, name, event, rest;
    struct text head; /* from the time to the event */
};

static struct pieces cut_pieces(struct text line, struct text own)
{
    struct pieces pieces = {.prefix = {line.bytes, (size_t)(own.bytes - line.bytes)}, .rest = own};

    pieces.time = text_take(&pieces.rest, ' ');
    pieces.name = text_take(&pieces.rest, ' ');
    pieces.event = text_take(&pieces.rest, ' ');
    pieces.head = (struct text){own.bytes, (size_t)(pieces.event.bytes + pieces.event.length - own.bytes)};
    return pieces;
}

/* Returns false if the line does not parse, or spells its event as Ordem never does, such as "stopped". */
static bool parse(struct log_line_reader *reader, const struct pieces *pieces, struct log_record *record,
                  bool *has_command)
{
    buffer_clear(&reader->json);
    add_piece(&reader->json, "ts", pieces->time);
    add_piece(&reader->json, "node", pieces->name);
    if (!convert_event(&reader->json, pieces->event, pieces->rest, has_command)) {
        return false;
    }
    buffer_add_char(&reader->json, '}');
    return json_object_read(&reader->object, buffer_text(&reader->json), nullptr) == 0 &&
           log_record_fill(reader, (struct text){}, record) == LOG_LINE_RECORD &&
           text_equal(record->node, pieces->name) && text_equal(record->event, pieces->event) &&
           restore_fields(&reader->object, *has_command, record);
}

/* Notes what later lines need to know of this one, and gives it its date. */
static void accept_line(struct screen_lines *screen, const struct pieces *pieces, struct log_record *record)
{
    struct screen_node *node = find_node(screen, pieces->name);

    if (node == nullptr) {
        node = memory_add(screen->nodes, screen->node_count, screen->node_capacity);
        *node = (struct screen_node){};
        text_copy(node->name, sizeof node->name, pieces->name);
    }
    note_value(screen, record->value);
    restore_date(screen, node, record);
}

enum log_line_kind screen_line_read(struct log_line_reader *reader, struct text line, struct text own,
                                    struct log_record *record)
{
    struct screen_lines *screen = &reader->dialect.screen;
    const struct pieces pieces = cut_pieces(line, own);
    bool follows_set_or_quote = has_typed_set(pieces.prefix) || has_open_quote(pieces.prefix);
    bool is_in_value = text_contains(buffer_text(&screen->values), pieces.head);
    bool has_command = false;
    bool parses = parse(reader, &pieces, record, &has_command);
    bool is_own = parses ? is_own_line(record, has_command) : screen_line_is_garbled(own);

    if (!is_own && find_node(screen, pieces.name) == nullptr) {
        return LOG_LINE_FOREIGN;
    }
    if (follows_set_or_quote && is_in_value) {
        return LOG_LINE_FOREIGN;
    }
    if (follows_set_or_quote || is_in_value) {
        return doubt_line(reader);
    }
    if (!parses) {
        return LOG_LINE_DAMAGED;
    }
    accept_line(screen, &pieces, record);
    return LOG_LINE_RECORD;
}

void screen_lines_rewind(struct screen_lines *screen)
{
    for (size_t i = 0; i < screen->node_count; i++) {
        screen->nodes[i].has_day = false;
    }
}

void screen_lines_free(struct screen_lines *screen)
{
    free(screen->nodes);
    buffer_free(&screen->values);
    *screen = (struct screen_lines){};
}
