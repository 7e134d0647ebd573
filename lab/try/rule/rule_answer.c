#include "lab/try/rule/rule_answer.h"

#include "common/json/json.h"
#include "common/memory.h"
#include "lab/try/rule/rule_message.h"
#include "lab/try/rule/rule_program.h"

#include <stdlib.h>

static const char *const action_names[] = {[ACTION_SEND] = "send",       [ACTION_DELIVER] = "deliver",
                                           [ACTION_HOLD] = "hold",       [ACTION_DISCARD] = "discard",
                                           [ACTION_RECORD] = "record",   [ACTION_REFUSE] = "refuse",
                                           [ACTION_RECOVER] = "recover", [ACTION_STEP_DOWN] = "step_down"};

/* The members of an action. Each may be absent. */
struct written_action {
    struct text name, message, to;
    struct text place; /* FILE:LINE, if the rule's library has added it */
};

void rule_answer_add(struct buffer *out, const struct action *action)
{
    json_add_string(out, "{\"action\":", text_of(action_names[action->type]));
    if (action->message != nullptr) {
        rule_add_message(out, action->message);
    }
    if (action->type == ACTION_SEND && action->message != nullptr &&
        action->message->route.receiver_id.bytes != nullptr) {
        json_add_string(out, ",\"to\":", action->message->route.receiver_id);
    }
    buffer_add_char(out, '}');
}

/* ---- commands inside other messages ---- */

void rule_host_expect(struct rule_host *host, struct message *command)
{
    *memory_add(host->unsent, host->unsent_count, host->unsent_capacity) =
        (struct unsent_command){message_ref(command)};
}

static void forget_sent(struct rule_host *host)
{
    size_t kept = 0;

    for (size_t i = 0; i < host->unsent_count; i++) {
        if (host->unsent[i].is_sent) {
            message_unref(host->unsent[i].command);
        } else {
            host->unsent[kept++] = host->unsent[i];
        }
    }
    host->unsent_count = kept;
}

void rule_host_free(struct rule_host *host)
{
    for (size_t i = 0; i < host->unsent_count; i++) {
        message_unref(host->unsent[i].command);
    }
    free(host->unsent);
    *host = (struct rule_host){};
}

static struct message *carry(const struct message *command, const struct message *content)
{
    struct message fields = *command;

    fields.stamp = content->stamp;
    return message_new(&fields);
}

/* Logs a send of the command, by sending an empty message with its id to the node itself. A rule's message
 * may contain several commands, but can travel as only one of them. */
static void send_in_vain(struct rule_host *host, const struct message *command, struct actions *out)
{
    struct message *nothing = rule_message_pack(text_of(""), host->node_id);
    struct message *carrier = carry(command, nothing);

    actions_send_to(out, carrier, host->node_id);
    message_unref(carrier);
    message_unref(nothing);
}

/* Returns what the node sends for the rule's message. The caller holds a reference to it. */
static struct message *find_carrier(struct rule_host *host, struct message *message, struct actions *out)
{
    struct unsent_command *last = nullptr;
    bool is_last_new = false;

    for (struct unsent_command *each = host->unsent;
         each != nullptr && each < host->unsent + host->unsent_count; each++) {
        struct text uuid = each->command->message_uuid;
        bool is_inside = rule_message_is_free(message) && text_contains(message->stamp, uuid);
        if (is_inside && is_last_new) {
            send_in_vain(host, last->command, out);
        }
        if (is_inside) {
            last = each;
            is_last_new = !each->is_sent;
        }
        each->is_sent |= is_inside || text_equal(message->message_uuid, uuid);
    }
    return last != nullptr ? carry(last->command, message) : message_ref(message);
}

/* ---- one action ---- */

/* Refuses a message that is too long, or whose receiver is unknown. The node would drop it, and the user
 * would see only a lost command. */
static int check_send(const struct rule_host *host, const struct message *message, struct error *error)
{
    const struct message sent = message_sent_by(message, host->node_id);
    struct buffer wire = {};

    if (message->stamp.bytes != nullptr) {
        message_encode(&sent, &wire);
    }
    size_t length = wire.length;
    buffer_free(&wire);
    if (length > host->message_max) {
        return error_set(
            error, ERROR_TOO_LONG,
            "the message has %zu bytes on the wire, and the limit is %zu: send less in each message", length,
            host->message_max);
    }
    return host->members != nullptr
               ? message_check_receiver(message, host->members, host->member_count, error)
               : 0;
}

static int add_send(struct rule_host *host, struct message *message, struct text to, struct actions *out,
                    struct error *error)
{
    if (host->sends_only_commands && rule_message_is_free(message)) {
        return error_set(error, ERROR_FIELD_VALUE,
                         "in parts 3 and 4, send only the command itself; it may have further fields");
    }
    struct message *carrier = find_carrier(host, message, out);
    if (to.bytes != nullptr) {
        actions_send_to(out, carrier, to);
    } else {
        actions_add(out, ACTION_SEND, carrier);
    }
    message_unref(carrier);
    return check_send(host, out->items[out->count - 1].message, error);
}

/* Adds an action whose message the node must understand: a command, or a RULE message as in the exercise on
 * elections. */
static int add_readable(enum action_type type, struct text json, struct actions *out, struct error *error)
{
    struct error cause;
    struct message *message = message_decode(json, SIZE_MAX, &cause);

    if (message == nullptr) {
        error_set(error, cause.code, "%s takes a command as submit got it, with all its fields",
                  action_names[type]);
        error_because_of(error, &cause);
        return cause.code;
    }
    actions_add(out, type, message);
    message_unref(message);
    return 0;
}

static int add_action(struct rule_host *host, const struct written_action *written, struct actions *out,
                      struct error *error)
{
    enum action_type type = 0;

    while (type < COUNT_OF(action_names) && !text_is(written->name, action_names[type])) {
        type++;
    }
    if (type == COUNT_OF(action_names)) {
        return error_set(error, ERROR_FIELD_VALUE,
                         "\"%.*s\" is not an action: use send, deliver, hold, discard, record, refuse, "
                         "recover, step_down or state",
                         text_precision(written->name, 40), written->name.bytes);
    }
    if (type == ACTION_RECOVER || type == ACTION_STEP_DOWN) {
        actions_add(out, type, nullptr);
        return 0;
    }
    if (written->message.bytes == nullptr) {
        return error_set(error, ERROR_FIELD_MISSING, "%s without a message", action_names[type]);
    }
    struct message *message = rule_message_pack(written->message, host->node_id);
    int code = 0;
    if (type == ACTION_SEND) {
        code = add_send(host, message, written->to, out, error);
    } else if (rule_message_is_free(message) && type != ACTION_HOLD && type != ACTION_DISCARD) {
        code = add_readable(type, written->message, out, error);
    } else {
        actions_add(out, type, message);
    }
    message_unref(message);
    return code;
}

static void read_state(struct text item, void (*set_state)(struct text, int64_t))
{
    struct json_scan scan = json_scan_of(item);
    struct text name;
    struct text value;
    int64_t number;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (text_to_int(value, INT64_MIN, INT64_MAX, &number)) {
            set_state(name, number);
        } else if (text_is(value, "true") || text_is(value, "false")) {
            set_state(name, text_is(value, "true"));
        }
    }
}

/* A string without its quotes. The names of actions and nodes have no escapes. */
static struct text unquote(struct text value)
{
    return value.bytes[0] == '"' ? (struct text){value.bytes + 1, value.length - 2} : value;
}

static int read_action(struct rule_host *host, struct text item, struct written_action *written,
                       struct actions *out, struct error *error)
{
    struct json_scan scan = json_scan_of(item);
    struct text name;
    struct text value;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (text_is(value, "null")) {
            continue;
        }
        if (text_is(name, "action")) {
            written->name = unquote(value);
        } else if (text_is(name, "message")) {
            written->message = value;
        } else if (text_is(name, "to")) {
            written->to = unquote(value);
        } else if (text_is(name, "at") && value.bytes[0] == '"') {
            written->place = unquote(value);
        }
    }
    if (!json_scan_end(&scan) || written->name.bytes == nullptr) {
        return error_set(error, ERROR_FIELD_MISSING, "an action must be an object with the field \"action\"");
    }
    if (!text_is(written->name, "state")) {
        return add_action(host, written, out, error);
    }
    if (host->set_state != nullptr) {
        read_state(item, host->set_state);
    }
    return 0;
}

/* ---- a whole answer ---- */

/* After an error in an action, `place` has the rule's line for it, if that is known. */
static int read_answer(struct rule_host *host, struct text line, struct actions *out, struct buffer *place,
                       struct error *error)
{
    struct text item;

    if (!text_is_utf8(line)) {
        return error_set(error, ERROR_NOT_UTF8, "it is not valid UTF-8");
    }
    struct json_scan scan = json_scan_of(line);
    if (!json_scan_enter(&scan, '[')) {
        return error_set(error, ERROR_NOT_JSON, "it is not a JSON array");
    }
    while (json_scan_item(&scan) && json_scan_skip(&scan, &item)) {
        struct written_action written = {.place = text_of("")};
        if (read_action(host, item, &written, out, error) != 0) {
            json_scan_decode(written.place, place);
            return error->code;
        }
    }
    if (!json_scan_end(&scan)) {
        return json_scan_refuse(&scan, error);
    }
    return 0;
}

void rule_answer_take(struct rule_host *host, struct text event, struct text answer, struct actions *out)
{
    struct buffer place = {};
    struct error error;

    if (read_answer(host, answer, out, &place, &error) != 0) {
        rule_give_up(event, answer, buffer_string(&place), error.words, EXIT_FAILURE);
    }
    forget_sent(host);
}
