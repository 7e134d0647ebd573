#include "paxos/wire/message_json.h"

#include "common/json/json_scan.h"
#include "paxos/wire/command_json.h"

#include <inttypes.h>

#define SHOWN_MAX 40 /* bytes of a value quoted in an error */

/* ---- reading numbers ---- */

enum field {
    FIELD_NONE, /* its value is always 0 */
    FIELD_PROPOSER,
    FIELD_ACCEPTOR,
    FIELD_LEARNER,
    FIELD_ROUND,
    FIELD_INSTANCE,
    FIELD_FORGOTTEN,
    FIELD_NUMBER,
    FIELD_IDENTITY,
    FIELD_STANDING,
    FIELD_APPLIED,
    FIELD_MEMBERSHIP,
    FIELD_GENERATION,
    FIELD_ACCEPTORS,
    FIELD_COUNT
};

#define BIT(field) (1U << (field))

/* The members of a message or a proposal that were read so far. */
struct found_fields {
    uint64_t of[FIELD_COUNT];
    unsigned present;
    struct value *value; /* a counted reference */
    bool has_value;
};

static const struct {
    const char *name;
    uint64_t low, high;
} fields[FIELD_COUNT] = {
    [FIELD_PROPOSER] = {"proposerId", 1, PAXOS_MEMBERS_MAX},
    [FIELD_ACCEPTOR] = {"acceptorId", 1, PAXOS_MEMBERS_MAX},
    [FIELD_LEARNER] = {"learnerId", 1, PAXOS_MEMBERS_MAX},
    [FIELD_ROUND] = {"proposalNumber", 1, BALLOT_ROUND_MAX},
    [FIELD_INSTANCE] = {"instanceId", 0, PAXOS_INSTANCE_MAX},
    [FIELD_FORGOTTEN] = {"forgotten", 0, PAXOS_INSTANCE_MAX},
    [FIELD_NUMBER] = {"number", 0, BALLOT_ROUND_MAX},
    [FIELD_IDENTITY] = {"identity", 1, UINT32_MAX},
    [FIELD_STANDING] = {"standing", 0, STANDINGS - 1},
    [FIELD_APPLIED] = {"applied", 0, PAXOS_INSTANCE_MAX},
    [FIELD_MEMBERSHIP] = {"membership", 0, BALLOT_ROUND_MAX},
    [FIELD_GENERATION] = {"generation", 1, UINT32_MAX},
    [FIELD_ACCEPTORS] = {"acceptors", 0, PAXOS_MEMBERS_MAX},
};

/* Fails unless all fields in the set `needed` are present. */
static int require_fields(const struct found_fields *found, unsigned needed, struct error *error)
{
    for (unsigned field = FIELD_NONE + 1; field < FIELD_COUNT; field++) {
        if ((needed & ~found->present & BIT(field)) != 0) {
            return error_set(error, ERROR_FIELD_MISSING,
                             "%s is missing: it must be a whole number from %" PRIu64 " to %" PRIu64,
                             fields[field].name, fields[field].low, fields[field].high);
        }
    }
    return 0;
}

/* Refuses a value of the wrong type. */
static int refuse_type(struct json_scan *scan, const char *name, const char *wanted, struct error *error)
{
    struct text value = {};

    if (!json_scan_skip(scan, &value)) {
        return 0; /* the syntax error is reported at the end */
    }
    return error_set(error, ERROR_FIELD_TYPE, "%s is %.*s: it must be %s", name,
                     text_precision(value, SHOWN_MAX), value.bytes, wanted);
}

/* Syntax errors stay in the scan, and are reported at the end. */
static int read_number(struct json_scan *scan, enum field field, struct found_fields *found,
                       struct error *error)
{
    struct json_scan before = *scan;
    uint64_t *number = &found->of[field];
    struct text shown;

    if (json_scan_number(scan, number) && *number >= fields[field].low && *number <= fields[field].high) {
        found->present |= BIT(field);
        return 0;
    }
    *scan = before;
    if (!json_scan_skip(scan, &shown)) {
        return 0;
    }
    return error_set(error, ERROR_FIELD_VALUE,
                     "%s is %.*s: it must be a whole number from %" PRIu64 " to %" PRIu64, fields[field].name,
                     text_precision(shown, SHOWN_MAX), shown.bytes, fields[field].low, fields[field].high);
}

/* Reads the member `name`, or skips it if it is unknown. */
static int read_field(struct json_scan *scan, struct text name, struct found_fields *found,
                      struct error *error)
{
    for (unsigned field = FIELD_NONE + 1; field < FIELD_COUNT; field++) {
        if (text_is(name, fields[field].name)) {
            return read_number(scan, (enum field)field, found, error);
        }
    }
    json_scan_skip(scan, nullptr);
    return 0;
}

/* ---- reading values ---- */

/* Converts a command, such as one typed with curl, to its canonical form. The caller frees `made`. */
static int make_canonical(struct text text, struct client_command *command, struct buffer *made,
                          struct error *error)
{
    struct command_reader reader = {};
    int code = command_json_read(&reader, text, error);

    *command = reader.command;
    *made = reader.canonical;
    json_object_free(&reader.object);
    return code;
}

struct command_batch {
    struct client_command commands[PAXOS_BATCH];
    struct buffer made[PAXOS_BATCH]; /* the canonical form of each command that arrived in another form */
    size_t count;
};

static int read_command(struct json_scan *scan, const char *name, struct command_batch *batch,
                        struct error *error)
{
    struct paxos_operation operation;

    if (batch->count == PAXOS_BATCH) {
        return error_set(error, ERROR_FIELD_VALUE, "%s holds more than %d commands", name, PAXOS_BATCH);
    }
    if (json_scan_peek(scan) != '{') {
        return error_set(error, ERROR_FIELD_TYPE, "%s has an item that is not an object", name);
    }
    struct buffer *made = &batch->made[batch->count];
    struct client_command *command = &batch->commands[batch->count++];
    struct text text = {scan->at, (size_t)(scan->end - scan->at)};
    size_t plain = command_json_read_plain(text, &operation, command);
    *made = (struct buffer){};
    if (plain > 0) { /* the fast path */
        json_scan_pass(scan, plain);
        return 0;
    }
    if (!json_scan_skip(scan, &text)) {
        return 0;
    }
    if (text.length > PAXOS_COMMAND_MAX) {
        return error_set(error, ERROR_FIELD_VALUE, "%s holds a command of %zu bytes; the limit is %d", name,
                         text.length, PAXOS_COMMAND_MAX);
    }
    if (command_json_identify(text, command)) {
        return 0;
    }
    return make_canonical(text, command, made, error);
}

/* Reads the next value; nullptr for null. The caller holds the reference. */
static int scan_value(struct json_scan *scan, const char *name, struct value **value, struct error *error)
{
    struct command_batch batch;
    int code = 0;

    *value = nullptr;
    if (json_scan_peek(scan) == 'n') {
        json_scan_skip(scan, nullptr);
        return 0;
    }
    if (json_scan_peek(scan) != '[') {
        return error_set(error, ERROR_FIELD_TYPE, "%s must be null or an array of commands", name);
    }
    batch.count = 0;
    json_scan_enter(scan, '[');
    while (code == 0 && json_scan_item(scan)) {
        code = read_command(scan, name, &batch, error);
    }
    if (code == 0 && batch.count == 0 && scan->wrong == nullptr) {
        code = error_set(error, ERROR_FIELD_VALUE, "%s is empty: use null for a no-op", name);
    }
    if (code == 0 && scan->wrong == nullptr) {
        *value = value_create(batch.commands, batch.count);
    }
    for (size_t i = 0; i < batch.count; i++) {
        buffer_free(&batch.made[i]);
    }
    return code;
}

int message_json_read_value(struct text text, const char *name, struct value **value, struct error *error)
{
    struct json_scan scan = json_scan_of(text);

    if (!text_is_utf8(text)) {
        return error_set(error, ERROR_NOT_UTF8, "not valid UTF-8");
    }
    int code = scan_value(&scan, name, value, error);
    if (code == 0 && !json_scan_end(&scan)) {
        value_release(*value);
        code = json_scan_refuse(&scan, error);
    }
    return code;
}

/* ---- the shapes of messages ---- */

struct message_shape {
    enum field from;     /* the field that names the sender */
    unsigned needs;      /* the set of further required fields */
    enum field instance; /* the field that holds the message's `instance` */
    enum field number;   /* the field that holds the message's `number` */
    const char *list;    /* the name of its array of proposals, or nullptr */
    const char *verdict; /* the member that is written before the ballot of an answer, or nullptr */
};

#define BALLOT (BIT(FIELD_ROUND) | BIT(FIELD_PROPOSER))
#define LIST_REPLY_NEEDS                                                                                     \
    (BIT(FIELD_IDENTITY) | BIT(FIELD_STANDING) | BIT(FIELD_INSTANCE) | BIT(FIELD_APPLIED))

static const struct message_shape shapes[] = {
    [PAXOS_PREPARE] = {FIELD_PROPOSER, BALLOT | BIT(FIELD_INSTANCE), FIELD_INSTANCE},
    [PAXOS_PROMISE] = {FIELD_ACCEPTOR, BALLOT | BIT(FIELD_FORGOTTEN), FIELD_FORGOTTEN, FIELD_INSTANCE,
                       "accepted", ",\"promised\":true,"},
    [PAXOS_ACCEPT] = {FIELD_PROPOSER, BALLOT, .list = "proposals"},
    [PAXOS_ACCEPTED] = {FIELD_ACCEPTOR, BALLOT | BIT(FIELD_FORGOTTEN), FIELD_FORGOTTEN, .list = "instances",
                        ",\"accepted\":true,"},
    [PAXOS_NACK] = {FIELD_ACCEPTOR, BALLOT, .verdict = ",\"promised\":false,"},
    [PAXOS_CONFIRM] = {FIELD_PROPOSER, BALLOT | BIT(FIELD_NUMBER), .number = FIELD_NUMBER},
    [PAXOS_CONFIRMED] = {FIELD_ACCEPTOR, BALLOT | BIT(FIELD_NUMBER), .number = FIELD_NUMBER,
                         .verdict = ",\"confirmed\":true,"},
    [PAXOS_HEARTBEAT] = {FIELD_PROPOSER, BALLOT | BIT(FIELD_INSTANCE), FIELD_INSTANCE},
    [PAXOS_FETCH] = {FIELD_LEARNER, BIT(FIELD_INSTANCE), FIELD_INSTANCE},
    [PAXOS_CHECKPOINT] = {FIELD_LEARNER, BIT(FIELD_INSTANCE), FIELD_INSTANCE},
    [PAXOS_LIST_REQUEST] = {FIELD_PROPOSER},
    [PAXOS_LIST_REPLY] = {FIELD_ACCEPTOR, LIST_REPLY_NEEDS, FIELD_INSTANCE, FIELD_APPLIED},
    [PAXOS_STRANGER] = {FIELD_ACCEPTOR, LIST_REPLY_NEEDS, FIELD_INSTANCE, FIELD_APPLIED},
};

/* PAXOS_ACCEPTED as the body of /learn. */
static const struct message_shape learn_shape = {FIELD_ACCEPTOR, BIT(FIELD_FORGOTTEN), FIELD_FORGOTTEN,
                                                 FIELD_ACCEPTORS, "accepted"};

struct message_reader {
    struct json_scan scan;
    const struct message_shape *shape;
    struct paxos_message *message;
    struct found_fields found;
    bool has_list;
    struct error *error;
};

static struct ballot ballot_of(const struct found_fields *found)
{
    return (struct ballot){found->of[FIELD_ROUND], (uint32_t)found->of[FIELD_PROPOSER]};
}

/* ---- lists ---- */

static int read_value(struct message_reader *reader, struct found_fields *found)
{
    value_release(found->value);
    found->has_value = true;
    return scan_value(&reader->scan, "value", &found->value, reader->error);
}

/* `needs` is the set of fields that the proposal must have besides its instance and its value. */
static int add_proposal(struct message_reader *reader, const struct found_fields *found, unsigned needs)
{
    if (reader->scan.wrong != nullptr) {
        return 0;
    }
    int code = require_fields(found, BIT(FIELD_INSTANCE) | needs, reader->error);
    if (code != 0) {
        return code;
    }
    if (!found->has_value) {
        return error_set(reader->error, ERROR_FIELD_MISSING,
                         "value is missing: it must be null or an array of commands");
    }
    if (found->of[FIELD_INSTANCE] == 0) {
        return error_set(reader->error, ERROR_FIELD_VALUE, "instanceId is 0: instances begin at 1");
    }
    if (reader->message->count == PAXOS_HELD_MAX) {
        return error_set(reader->error, ERROR_FIELD_VALUE, "more than %d instances", PAXOS_HELD_MAX);
    }
    paxos_message_add(reader->message, found->of[FIELD_INSTANCE], ballot_of(found), found->value);
    return 0;
}

/* Reads {"instanceId":7,"value":[…]}. An accepted proposal also has a ballot. */
static int read_proposal(struct message_reader *reader)
{
    struct found_fields found = {};
    struct text name;
    int code = 0;

    if (json_scan_peek(&reader->scan) != '{') {
        return refuse_type(&reader->scan, "a proposal", "an object", reader->error);
    }
    json_scan_enter(&reader->scan, '{');
    while (code == 0 && json_scan_member(&reader->scan, &name)) {
        if (text_is(name, "value")) {
            code = read_value(reader, &found);
        } else {
            code = read_field(&reader->scan, name, &found, reader->error);
        }
    }
    if (code == 0) {
        code = add_proposal(reader, &found, reader->message->type == PAXOS_ACCEPT ? 0 : BALLOT);
    }
    value_release(found.value);
    return code;
}

/* Reads an item of "instances". */
static int read_instance(struct message_reader *reader)
{
    struct found_fields found = {.has_value = true};
    int code = read_number(&reader->scan, FIELD_INSTANCE, &found, reader->error);

    if (code != 0) {
        return code;
    }
    return add_proposal(reader, &found, 0);
}

/* Reads an item of "members". */
static int read_identity(struct message_reader *reader)
{
    struct membership *members = &reader->message->members;
    struct found_fields found = {};
    int code = read_number(&reader->scan, FIELD_IDENTITY, &found, reader->error);

    if (code == 0 && members->count == PAXOS_MEMBERS_MAX) {
        return error_set(reader->error, ERROR_FIELD_VALUE, "more than %d members", PAXOS_MEMBERS_MAX);
    }
    if (code == 0) {
        members->identities[members->count++] = (uint32_t)found.of[FIELD_IDENTITY];
    }
    return code;
}

static int read_list(struct message_reader *reader, const char *name,
                     int (*read_item)(struct message_reader *))
{
    int code = 0;

    if (json_scan_peek(&reader->scan) != '[') {
        return refuse_type(&reader->scan, name, "an array", reader->error);
    }
    if (reader->has_list) {
        return error_set(reader->error, ERROR_FIELD_VALUE, "%s appears twice", name);
    }
    reader->has_list = true;
    json_scan_enter(&reader->scan, '[');
    while (code == 0 && json_scan_item(&reader->scan)) {
        code = read_item(reader);
    }
    return code;
}

/* ---- reading messages ---- */

/* Reads "ballot":{"proposalNumber":3,"proposerId":1}, which /leader-status has. */
static int read_ballot(struct message_reader *reader)
{
    struct text name;
    int code = 0;

    json_scan_enter(&reader->scan, '{');
    while (code == 0 && json_scan_member(&reader->scan, &name)) {
        code = read_field(&reader->scan, name, &reader->found, reader->error);
    }
    return code;
}

static int read_member(struct message_reader *reader, struct text name)
{
    enum paxos_type type = reader->message->type;
    const char *list = reader->shape->list;

    if (type == PAXOS_HEARTBEAT && text_is(name, "ballot") && json_scan_peek(&reader->scan) == '{') {
        return read_ballot(reader);
    }
    if (type == PAXOS_HEARTBEAT && text_is(name, "firstUndecided")) {
        return read_number(&reader->scan, FIELD_INSTANCE, &reader->found, reader->error);
    }
    if (list != nullptr && text_is(name, list)) {
        bool answers = reader->shape == &shapes[PAXOS_ACCEPTED];
        return read_list(reader, list, answers ? read_instance : read_proposal);
    }
    if ((type == PAXOS_LIST_REQUEST || type == PAXOS_LIST_REPLY || type == PAXOS_STRANGER) &&
        text_is(name, "members")) {
        return read_list(reader, "members", read_identity);
    }
    if (type == PAXOS_ACCEPT && text_is(name, "value")) {
        return read_value(reader, &reader->found);
    }
    return read_field(&reader->scan, name, &reader->found, reader->error);
}

/* Copies the numbers that this type of message uses. */
static void fill_message(struct message_reader *reader)
{
    struct paxos_message *message = reader->message;
    const uint64_t *of = reader->found.of;
    const struct message_shape *shape = reader->shape;

    message->from = (uint32_t)of[shape->from];
    message->ballot = (shape->needs & BALLOT) != 0 ? ballot_of(&reader->found) : (struct ballot){};
    message->instance = of[shape->instance];
    message->number = of[shape->number];
    message->membership = of[FIELD_MEMBERSHIP];
    if (shape->needs == LIST_REPLY_NEEDS) {
        message->identity = (uint32_t)of[FIELD_IDENTITY];
        message->standing = (enum standing)of[FIELD_STANDING];
    }
    if (message->members.count > 0) { /* membership_of computes the list's name */
        message->members = membership_of((uint32_t)of[FIELD_GENERATION], message->members.identities,
                                         message->members.count);
    }
}

static int finish(struct message_reader *reader)
{
    struct paxos_message *message = reader->message;
    const struct message_shape *shape = reader->shape;
    unsigned needs = BIT(shape->from) | shape->needs;

    if (message->members.count > 0) {
        needs |= BIT(FIELD_GENERATION);
    }
    if (!json_scan_end(&reader->scan)) {
        return json_scan_refuse(&reader->scan, reader->error);
    }
    int code = require_fields(&reader->found, needs, reader->error);
    bool lacks_list = code == 0 && shape->list != nullptr && !reader->has_list;
    if (lacks_list && reader->found.has_value) {
        code = add_proposal(reader, &reader->found, 0); /* a short Accept has one "value" instead of a list */
    } else if (lacks_list) {
        code =
            error_set(reader->error, ERROR_FIELD_MISSING, "%s is missing: it must be an array", shape->list);
    }
    fill_message(reader);
    /* The proposals of an Accept, and of the answer to it, have the ballot of the message. */
    bool have_own_ballots = shape == &learn_shape || message->type == PAXOS_PROMISE;
    for (size_t i = 0; i < message->count && !have_own_ballots; i++) {
        message->proposals[i].ballot = message->ballot;
    }
    return code;
}

static struct paxos_message *read_message(enum paxos_type type, const struct message_shape *shape,
                                          struct text body, struct error *error)
{
    struct message_reader reader = {.scan = json_scan_of(body), .shape = shape, .error = error};
    struct text name;
    int code = 0;

    if (!text_is_utf8(body)) {
        error_set(error, ERROR_NOT_UTF8, "not valid UTF-8");
        return nullptr;
    }
    reader.message = paxos_message_create(type, 0, (struct ballot){}, 0);
    json_scan_enter(&reader.scan, '{');
    while (code == 0 && json_scan_member(&reader.scan, &name)) {
        code = read_member(&reader, name);
    }
    if (code == 0) {
        code = finish(&reader);
    }
    value_release(reader.found.value);
    if (code != 0) {
        paxos_message_release(reader.message);
        return nullptr;
    }
    return reader.message;
}

struct paxos_message *message_json_read(enum paxos_type type, struct text body, struct error *error)
{
    return read_message(type, &shapes[type], body, error);
}

struct paxos_message *message_json_read_learn(struct text body, struct error *error)
{
    return read_message(PAXOS_ACCEPTED, &learn_shape, body, error);
}

/* ---- writing ---- */

/* Appends `before`, and then the field. Appends nothing for FIELD_NONE. */
static void write_field(struct buffer *out, const char *before, enum field field, uint64_t number)
{
    if (field != FIELD_NONE) {
        buffer_add_string(out, before);
        buffer_add_char(out, '"');
        buffer_add_string(out, fields[field].name);
        json_add_int(out, "\":", (int64_t)number); /* no number is larger than 2^53 */
    }
}

static void write_ballot(struct buffer *out, const char *before, struct ballot ballot)
{
    write_field(out, before, FIELD_ROUND, ballot.round);
    write_field(out, ",", FIELD_PROPOSER, ballot.proposer);
}

void message_json_write_value(struct buffer *out, const struct value *value)
{
    if (value == nullptr) {
        buffer_add_string(out, "null");
        return;
    }
    for (size_t i = 0; i < value->count; i++) {
        buffer_add_char(out, i == 0 ? '[' : ',');
        buffer_add(out, value->commands[i].bytes, value->commands[i].length);
    }
    buffer_add_char(out, ']');
}

void message_json_write_proposal(struct buffer *out, const struct proposal *proposal)
{
    write_field(out, "{", FIELD_INSTANCE, proposal->instance);
    write_ballot(out, ",", proposal->ballot);
    buffer_add_string(out, ",\"value\":");
    message_json_write_value(out, proposal->value);
    buffer_add_char(out, '}');
}

void message_json_write_members(struct buffer *out, const struct membership *members)
{
    for (uint32_t i = 0; i < members->count; i++) {
        json_add_int(out, i == 0 ? "[" : ",", members->identities[i]);
    }
    buffer_add_char(out, ']');
}

/* Appends `,"accepted":[…]` from proposal `from` on, up to about `enough` bytes. Returns the index of the
 * first proposal that it has left out. */
static size_t write_accepted(struct buffer *out, const struct paxos_message *message, size_t from,
                             size_t enough)
{
    size_t start = out->length;
    size_t i = from;

    buffer_add_string(out, ",\"accepted\":[");
    for (; i < message->count && out->length - start < enough; i++) {
        buffer_add_string(out, i > from ? "," : "");
        message_json_write_proposal(out, &message->proposals[i]);
    }
    buffer_add_char(out, ']');
    return i;
}

size_t message_json_write_learn(struct buffer *out, const struct paxos_message *message, size_t from)
{
    write_field(out, "{", FIELD_ACCEPTOR, message->from);
    write_field(out, ",", FIELD_FORGOTTEN, message->instance);
    if (message->number != 0) {
        write_field(out, ",", FIELD_ACCEPTORS, message->number);
    }
    size_t next = write_accepted(out, message, from, MESSAGE_JSON_LEARN_FULL);
    buffer_add_char(out, '}');
    return next;
}

/* Appends the proposals of an Accept. For the answer to an Accept, appends only their instances. */
static void write_list(struct buffer *out, const struct paxos_message *message)
{
    buffer_add_string(out, message->type == PAXOS_ACCEPT ? ",\"proposals\":[" : ",\"instances\":[");
    for (size_t i = 0; i < message->count; i++) {
        const struct proposal *proposal = &message->proposals[i];
        if (message->type == PAXOS_ACCEPT) {
            write_field(out, i > 0 ? ",{" : "{", FIELD_INSTANCE, proposal->instance);
            buffer_add_string(out, ",\"value\":");
            message_json_write_value(out, proposal->value);
            buffer_add_char(out, '}');
        } else {
            json_add_int(out, i > 0 ? "," : "", (int64_t)proposal->instance);
        }
    }
    buffer_add_char(out, ']');
}

void message_json_write(struct buffer *out, const struct paxos_message *message)
{
    const struct message_shape *shape = &shapes[message->type];

    if (shape->from == FIELD_PROPOSER && (shape->needs & BALLOT) != 0) {
        write_ballot(out, "{", message->ballot); /* the ballot names the sender */
    } else {
        write_field(out, "{", shape->from, message->from);
    }
    if (shape->verdict != nullptr) {
        write_ballot(out, shape->verdict, message->ballot);
    }
    if (shape->needs == LIST_REPLY_NEEDS) {
        write_field(out, ",", FIELD_IDENTITY, message->identity);
        write_field(out, ",", FIELD_STANDING, message->standing);
        write_field(out, ",", shape->instance, message->instance);
        write_field(out, ",", shape->number, message->number);
    } else {
        write_field(out, ",", shape->number, message->number);
        write_field(out, ",", shape->instance, message->instance);
    }
    if (message->membership != 0) {
        write_field(out, ",", FIELD_MEMBERSHIP, message->membership);
    }
    if (message->type == PAXOS_PROMISE) {
        write_accepted(out, message, 0, SIZE_MAX);
    } else if (shape->list != nullptr) {
        write_list(out, message);
    }
    if (message->members.count > 0) {
        write_field(out, ",", FIELD_GENERATION, message->members.generation);
        buffer_add_string(out, ",\"members\":");
        message_json_write_members(out, &message->members);
    }
    buffer_add_char(out, '}');
}
