#include "lab/logs/screen_line.h"

#include "common/base/uuid.h"
#include "common/log/log_screen.h"
#include "common/memory.h"
#include "common/message.h"
#include "common/system/clock.h"
#include "lab/logs/log_pairs.h"

#include <stdlib.h>
#include <sys/param.h>

#define PREFIX_MAX 200 /* bytes in front of the time, such as a container's name */
#define DAY_US     (INT64_C(86400) * 1000000)
#define DATE_SHAPE "0000-00-00T"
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

/* True if the text begins with a time, a node and an event. */
static bool begins_line(struct text text)
{
    bool is_dated = skip_shape(&text, DATE_SHAPE);

    if (!skip_shape(&text, "00:00:00.000")) {
        return false;
    }
    skip_shape(&text, "000");
    if (is_dated && !skip_shape(&text, ZONE_SHAPE) && !skip_shape(&text, "-00:00")) {
        return false;
    }
    if (!text_skip(&text, " ") || text_take(&text, ' ').length == 0) {
        return false;
    }
    return text.length > 0 && text.bytes[0] >= 'a' && text.bytes[0] <= 'z';
}

struct text screen_line_find(struct text line)
{
    for (size_t i = 0; i < MIN(line.length, PREFIX_MAX); i++) {
        struct text rest = {line.bytes + i, line.length - i};
        if (has_shape(rest, "{") || has_shape(rest, "[node=")) {
            break; /* a later time is a value in a line of another form */
        }
        if (begins_line(rest)) {
            return text_trim(rest);
        }
    }
    return (struct text){0};
}

/* A terminal echoes what a user types, and GET prints a value. True if the time may be part of such a text.
 * The prefixes of Compose, of Docker and of the journal end in "| ", "Z " and ": ". */
static bool may_be_typed(struct text line, struct text own)
{
    struct text before = {line.bytes, (size_t)(own.bytes - line.bytes)};

    if (text_trim(before).length == 0) {
        return false;
    }
    return own.bytes[-1] == '"' || (own.bytes[-1] == ' ' && strchr("|Z:", own.bytes[-2]) == NULL);
}

/* ---- converting it to JSON ---- */

/* Takes a JSON string, object or array, or else a word up to one of the `ends`. */
static struct text take_piece(struct text *rest, const char *ends)
{
    struct text piece = {rest->bytes, 0};
    struct json_scan scan = json_scan_of(*rest);

    if (has_shape(*rest, "\"") || has_shape(*rest, "{") || has_shape(*rest, "[")) {
        if (!json_scan_skip(&scan, &piece)) {
            return (struct text){0};
        }
    } else {
        while (piece.length < rest->length && strchr(ends, rest->bytes[piece.length]) == NULL) {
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

    return word.length > 0 && word.bytes[0] != '"' && memchr(word.bytes, '=', word.length) == NULL;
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

    if (local != NULL) {
        (void)text_to_int(local->text, 0, INT64_MAX, &record->ordem_local);
    } else if (has_command && text_is(record->event, "deliver")) {
        record->ordem_local = record->seq;
    }
    (void)text_to_int(text_take(&ballot, '.'), 0, INT64_MAX, &record->proposal_number);
    (void)text_to_int(ballot, 0, INT64_MAX, &record->proposer_id);
    record->is_from_screen = true;
    if (record->installed_seq != LOG_RECORD_NO_NUMBER && record->from.bytes == NULL) {
        return false; /* `from` follows that number */
    }
    if (id == NULL || record->message_uuid.bytes != NULL) {
        record->short_id = id != NULL ? id->text : (struct text){0};
        return true;
    }
    record->message_uuid = id->text;
    record->short_id = is_short_id(id->text) ? id->text : (struct text){0};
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
        screen->needs_second_pass |= screen->near_us == 0;
        screen->near_us = node->midnight_us + of_day_us;
    } else if (of_day_us + DAY_US / 2 < node->of_day_us) { /* the line with the new date is missing */
        node->midnight_us += DAY_US;
    }
    node->has_day = true;
    node->of_day_us = of_day_us;
    record->wall_us = node->midnight_us + of_day_us;
}

/* ---- the line ---- */

static struct screen_node *find_node(const struct screen_lines *screen, struct text name)
{
    for (size_t i = 0; i < screen->node_count; i++) {
        if (text_is(name, screen->nodes[i].name)) {
            return &screen->nodes[i];
        }
    }
    return NULL;
}

/* True for a line that only Ordem prints. A sentence of another program, such as "INFO received message
 * id:UUID", also parses as a node, an event and a command. `event` is the word as the line spells it. */
static bool is_own_line(const struct log_record *record, struct text event, bool has_command)
{
    enum command_type type;

    if (has_command) {
        return text_is_one_of(event, COMMAND_EVENTS) &&
               (command_type_find(record->command_type, &type) || record->seq != LOG_RECORD_NO_NUMBER);
    }
    return text_is(event, "start") && has_shape(record->ts, DATE_SHAPE) &&
           (record->part.bytes != NULL || record->role.bytes != NULL);
}

enum log_line_kind screen_line_read(struct log_line_reader *reader, struct text line, struct text own,
                                    struct log_record *record)
{
    struct screen_lines *screen = &reader->screen;
    bool is_doubtful = may_be_typed(line, own);
    bool has_command = false;

    buffer_clear(&reader->json);
    add_piece(&reader->json, "ts", text_take(&own, ' '));
    struct text name = text_take(&own, ' ');
    add_piece(&reader->json, "node", name);
    struct text event = text_take(&own, ' ');
    bool is_valid = convert_event(&reader->json, event, own, &has_command);
    buffer_add_char(&reader->json, '}');
    is_valid = is_valid && json_object_read(&reader->object, buffer_text(&reader->json), NULL) == 0 &&
               log_record_fill(reader, (struct text){0}, record) == LOG_LINE_RECORD &&
               text_equal(record->node, name) && restore_fields(&reader->object, has_command, record);

    struct screen_node *node = find_node(screen, name);
    if (is_doubtful && !(is_valid && has_command && node != NULL)) {
        return LOG_LINE_FOREIGN;
    }
    if (node == NULL && !(is_valid && is_own_line(record, event, has_command))) {
        screen->needs_second_pass = true;
        return LOG_LINE_FOREIGN;
    }
    if (!is_valid) {
        screen->damaged_width = MAX(screen->damaged_width, text_width(line));
        screen->needs_second_pass = true;
        return LOG_LINE_DAMAGED;
    }
    if (node == NULL) {
        node = memory_add(screen->nodes, screen->node_count, screen->node_capacity);
        *node = (struct screen_node){0};
        text_copy(node->name, sizeof node->name, name);
    }
    restore_date(screen, node, record);
    /* A line that was cut in its last pairs still parses. It is as wide as the other lines that were cut. */
    return screen->cut_width > 0 && text_width(line) == screen->cut_width ? LOG_LINE_DAMAGED
                                                                          : LOG_LINE_RECORD;
}

void screen_lines_rewind(struct screen_lines *screen)
{
    for (size_t i = 0; i < screen->node_count; i++) {
        screen->nodes[i].has_day = false;
    }
    screen->cut_width = screen->damaged_width;
}

void screen_lines_free(struct screen_lines *screen)
{
    free(screen->nodes);
    *screen = (struct screen_lines){0};
}
