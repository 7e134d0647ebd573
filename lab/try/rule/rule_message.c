#include "lab/try/rule/rule_message.h"

#include "common/json/json.h"
#include "common/stamp.h"

#define COMMAND_FIELDS "command_type key value sender_id message_uuid"

/* Appends a member to an object that is still open. `name` and `value` are as in the JSON text. */
static void add_member(struct buffer *object, struct text name, struct text value)
{
    json_add_value(object, object->length == 0 ? "{\"" : ",\"", name);
    json_add_value(object, "\":", value);
}

static bool has_member(struct text object, struct text wanted)
{
    struct json_scan scan = json_scan_of(object);
    struct text name;
    struct text value;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (text_equal(name, wanted)) {
            return true;
        }
    }
    return false;
}

/* ---- from a rule to its node ---- */

/* True if a node carries this member unchanged. */
static bool is_known(struct text name, struct text value, bool is_command)
{
    int64_t number;

    if (text_is(name, "stamp")) {
        return !text_is(value, "null") && !stamp_has_fields(value);
    }
    if (!is_command) {
        return text_is_one_of(name, "command_type sender_id");
    }
    if (text_is(name, "timestamp")) {
        return strchr("-0123456789", value.bytes[0]) != nullptr && value.length <= MESSAGE_TIMESTAMP_MAX;
    }
    if (text_is_one_of(name, "seq epoch")) {
        return text_to_int(value, text_is(name, "seq") ? 0 : MESSAGE_NO_EPOCH + 1, INT64_MAX, &number);
    }
    return text_is_one_of(name, COMMAND_FIELDS);
}

/* Sorts an object's members into two objects. `own` stays empty if the node knows all members. Otherwise it
 * also gets the rule's stamp, because it will take that place. */
static void split(struct text json, bool is_command, struct buffer *known, struct buffer *own)
{
    struct json_scan scan = json_scan_of(json);
    struct text name;
    struct text value;
    bool has_own = false;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        bool is_carried = is_known(name, value, is_command);
        has_own |= !is_carried;
        if (is_carried) {
            add_member(known, name, value);
        }
        if (!is_carried || text_is(name, "stamp")) {
            add_member(own, name, value);
        }
    }
    buffer_add_char(known, '}');
    buffer_add_char(own, '}');
    if (!has_own) {
        buffer_clear(own);
    }
}

/* Returns nullptr unless the known members make a valid message of that kind. */
static struct message *decode_known(struct text json, bool is_command, struct buffer *own)
{
    struct buffer known = {};

    buffer_clear(own);
    split(json, is_command, &known, own);
    struct message *message = message_decode(buffer_text(&known), SIZE_MAX, nullptr);
    buffer_free(&known);
    if (message != nullptr && (message->command_type != COMMAND_RULE) != is_command) {
        message_unref(message);
        return nullptr;
    }
    return message;
}

static struct message *stamp_with_text(struct message fields, const char *mark, struct text json)
{
    struct buffer text = {};
    struct buffer stamp = {};

    json_add_value(&text, mark, json);
    json_write_string(&stamp, buffer_text(&text));
    fields.stamp = buffer_text(&stamp);
    struct message *message = message_new(&fields);
    buffer_free(&text);
    buffer_free(&stamp);
    return message;
}

struct message *rule_message_pack(struct text json, struct text node)
{
    const struct message free_form = {.command_type = COMMAND_RULE,
                                      .value = text_of("null"),
                                      .sender_id = node,
                                      .seq = MESSAGE_NO_SEQ};
    struct buffer own = {};
    struct message *known = decode_known(json, true, &own);
    bool is_command = known != nullptr;
    struct message *packed;

    if (!is_command) {
        known = decode_known(json, false, &own);
    }
    if (known != nullptr && own.length == 0) {
        packed = message_ref(known);
    } else if (is_command) {
        packed = stamp_with_text(*known, STAMP_WITH_FIELDS, buffer_text(&own));
    } else {
        packed = stamp_with_text(free_form, STAMP_AS_FIELDS, json);
    }
    message_unref(known);
    buffer_free(&own);
    return packed;
}

bool rule_message_is_free(const struct message *message)
{
    struct text stamp = message->stamp;

    return text_skip(&stamp, "\"" STAMP_AS_FIELDS);
}

bool rule_message_is_empty(const struct message *message)
{
    return text_is(message->stamp, "\"" STAMP_AS_FIELDS "\"");
}

/* ---- from a node to its rule ---- */

/* Decodes the JSON in a stamp into `room`. Returns false if there is none: any program can send a stamp. */
static bool unpack(struct text stamp, struct buffer *room, struct text *json)
{
    struct text value;

    if (!stamp_has_fields(stamp)) {
        return false;
    }
    json_scan_decode((struct text){stamp.bytes + 1, stamp.length - 2}, room);
    *json = buffer_text(room);
    text_take(json, ' '); /* the mark */
    struct json_scan scan = json_scan_of(*json);
    return json_scan_skip(&scan, &value) && json_scan_end(&scan) && !text_contains(*json, text_of("\n"));
}

/* Adds the members of `object`, except those that `other` has and that are among the `yielding` names. */
static void merge(struct buffer *out, struct text object, struct text other, const char *yielding)
{
    struct json_scan scan = json_scan_of(object);
    struct text name;
    struct text value;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (!text_is_one_of(name, yielding) || !has_member(other, name)) {
            add_member(out, name, value);
        }
    }
}

/* The rule's timestamp replaces the node's default, and a sequencer's number replaces that of the rule. */
static void add_command_with(struct buffer *out, struct message command, struct text own)
{
    struct buffer known = {};
    struct buffer all = {};

    command.stamp = text_of(nullptr);
    message_encode(&command, &known);
    merge(&all, buffer_text(&known), own, "timestamp");
    merge(&all, own, buffer_text(&known), "seq epoch");
    buffer_add_text(out, buffer_text(&all));
    buffer_add_char(out, '}');
    buffer_free(&known);
    buffer_free(&all);
}

void rule_add_message(struct buffer *out, const struct message *message)
{
    struct message content = *message;
    struct buffer room = {};
    struct text own;

    content.route = (struct message_route){};
    buffer_add_string(out, ",\"message\":");
    if (!unpack(message->stamp, &room, &own)) {
        message_encode(&content, out);
    } else if (rule_message_is_free(message)) {
        buffer_add_text(out, own);
    } else {
        add_command_with(out, content, own);
    }
    buffer_free(&room);
}
