#include "parte5-chat/wire/chat_message.h"

#include "common/base/uuid.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "parte5-chat/rules/names.h"
#include "parte5-chat/wire/chat_message_change.h"
#include "parte5-chat/wire/chat_message_table.h"
#include "parte5-chat/wire/pack.h"

#include <inttypes.h>
#include <stdlib.h>

#define EXACT_MAX 9007199254740992.0 /* 2^53: a double holds every integer up to here */

/* Returns the first field of a set that is not empty. `set &= set - 1` removes that field. */
static const struct field *first_field(uint64_t set)
{
    return &chat_fields[__builtin_ctzll(set)];
}

/* ---- decoding one value ---- */

/* The type that each kind of field has on the wire. */
static const enum pack_kind pack_kinds[] = {[FIELD_TEXT] = PACK_STRING,    [FIELD_NAME] = PACK_STRING,
                                            [FIELD_UUID] = PACK_STRING,    [FIELD_NUMBER] = PACK_INTEGER,
                                            [FIELD_MOMENT] = PACK_INTEGER, [FIELD_FLAG] = PACK_BOOLEAN,
                                            [FIELD_STATUS] = PACK_STRING,  [FIELD_TYPE] = PACK_STRING,
                                            [FIELD_NAMES] = PACK_ARRAY,    [FIELD_RANKS] = PACK_ARRAY,
                                            [FIELD_HISTORY] = PACK_ARRAY,  [FIELD_CHANGES] = PACK_ARRAY};

static int missing(const char *name, struct error *error)
{
    return error_set(error, ERROR_FIELD_MISSING, "%s is missing", name);
}

static int wrong_kind(const char *name, const struct pack_value *value, enum pack_kind allowed,
                      struct error *error)
{
    return error_set(error, ERROR_FIELD_TYPE, "%s is of type %s, it must be of type %s", name,
                     pack_kind_name(value->kind), pack_kind_name(allowed));
}

static int check_text(const struct field *field, struct text text, struct error *error)
{
    if (field->kind == FIELD_NAME) {
        return name_check(text, field->name, error);
    }
    if (field->kind == FIELD_UUID) {
        if (!uuid_is_valid(text)) {
            return error_set(error, ERROR_FIELD_VALUE, "%s: not the text of a UUID", field->name);
        }
        return 0;
    }
    if (text.length > (uint64_t)field->most) {
        return error_set(error, ERROR_TOO_LONG, "%s: %zu bytes, at most %" PRId64 " are allowed", field->name,
                         text.length, field->most);
    }
    if (!text_is_utf8(text)) {
        return error_set(error, ERROR_NOT_UTF8, "%s: not valid UTF-8", field->name);
    }
    return 0;
}

/* A float counts if it is a whole number. A moment may have a fraction, which is dropped. */
static int read_number(const struct field *field, const struct pack_value *value, int64_t *number,
                       struct error *error)
{
    bool valid = value->kind == PACK_INTEGER;
    int64_t whole = value->integer;

    if (!valid && value->number >= -EXACT_MAX && value->number <= EXACT_MAX) { /* false for NaN */
        whole = (int64_t)value->number;
        valid = field->kind == FIELD_MOMENT || (double)whole == value->number;
    }
    if (!valid || whole < field->least || whole > field->most) {
        return error_set(error, ERROR_FIELD_VALUE,
                         "%s: a whole number from %" PRId64 " to %" PRId64 " is allowed", field->name,
                         field->least, field->most);
    }
    *number = whole;
    return 0;
}

static int read_date(const struct field *field, struct text text, int64_t *moment_ms, struct error *error)
{
    bool has_date = text.length > 4 && text.bytes[4] == '-';
    int64_t wall_us;

    if (!has_date || !clock_parse_any(text, &wall_us)) {
        return error_set(
            error, ERROR_FIELD_TYPE,
            "%s must be an integer (milliseconds since 1970) or a time like 2026-11-21T01:36:40Z",
            field->name);
    }
    struct pack_value value = {.kind = PACK_INTEGER, .integer = wall_us / 1000};
    return read_number(field, &value, moment_ms, error);
}

static int read_status(const struct field *field, struct text text, enum chat_status *status,
                       struct error *error)
{
    if (text_is(text, "erro")) {
        *status = STATUS_ERROR;
    } else if (text_is(text, "OK") || text_is(text, "sucesso")) {
        *status = STATUS_OK;
    } else {
        return error_set(error, ERROR_FIELD_VALUE, "%s must be OK, sucesso or erro", field->name);
    }
    return 0;
}

static int read_type(const struct field *field, struct text text, enum change_type *type, struct error *error)
{
    for (*type = 0; *type < CHANGE_TYPE_COUNT; (*type)++) {
        if (text_is(text, change_type_name(*type))) {
            return 0;
        }
    }
    return error_set(error, ERROR_FIELD_VALUE, "%s: not the type of a change", field->name);
}

/* ---- decoding lists and maps ---- */

/* These functions read MessagePack that read_outer_map or pack_from_json has checked, so pack_read cannot
 * fail.
 *
 * An item of a list is decoded like a message. It has a subset of a message's fields, and no lists. */

static int read_fields(struct pack_reader *reader, uint32_t pairs, struct field_sets sets,
                       struct chat_message *into, struct error *error);

static struct change change_from_item(const struct chat_message *item)
{
    return (struct change){.type = item->type,
                           .request_id = item->request_id,
                           .user = item->user,
                           .target = item->target,
                           .body = item->body,
                           .timestamp_ms = item->timestamp_ms,
                           .clock = item->clock,
                           .majority = item->majority,
                           .seq = item->seq,
                           .epoch = item->epoch};
}

static int add_change(enum field_kind kind, const struct chat_message *item, struct change_list *changes,
                      struct error *error)
{
    struct change fields = kind == FIELD_HISTORY ? change_from_publication(item) : change_from_item(item);

    if (kind == FIELD_HISTORY) {
        if (fields.user.bytes == nullptr) {
            return missing("user", error);
        }
        if (fields.target.bytes == nullptr) {
            return missing(fields.type == CHANGE_MESSAGE ? "dst" : "channel", error);
        }
    }
    struct change *change = change_new(&fields);
    change_list_add(changes, change);
    change_unref(change);
    return 0;
}

/* Appends one item to `list`, whose type depends on the field. */
static int read_item(struct pack_reader *reader, const struct field *field, void *list, struct error *error)
{
    enum pack_kind allowed = field->kind == FIELD_NAMES ? PACK_STRING : PACK_MAP;
    struct pack_value value = pack_read(reader);

    if (value.kind != allowed) {
        return error_set(error, ERROR_FIELD_TYPE, "%s has an item of type %s, it must be of type %s",
                         field->name, pack_kind_name(value.kind), pack_kind_name(allowed));
    }
    if (field->kind == FIELD_NAMES) {
        struct chat_names *names = list;
        *memory_add(names->items, names->count, names->capacity) = value.text;
        return name_check(value.text, field->name, error);
    }
    struct chat_message item = {};
    int code = read_fields(reader, value.count, chat_item_sets(field->kind), &item, error);
    if (field->kind == FIELD_RANKS) {
        struct chat_ranks *ranks = list;
        *memory_add(ranks->items, ranks->count, ranks->capacity) = (struct chat_rank){item.name, item.rank};
        return code;
    }
    if (code != 0) {
        return code;
    }
    return add_change(field->kind, &item, list, error);
}

static int read_list(struct pack_reader *reader, const struct field *field, uint32_t count, void *list,
                     struct error *error)
{
    int code = 0;

    if (field->kind != FIELD_NAMES && count > (uint64_t)field->most) {
        return error_set(error, ERROR_FIELD_VALUE, "%s: %" PRIu32 " items, at most %" PRId64 " are allowed",
                         field->name, count, field->most);
    }
    if (field->kind == FIELD_NAMES) { /* a repeated field replaces the earlier list */
        ((struct chat_names *)list)->count = 0;
    } else if (field->kind == FIELD_RANKS) {
        ((struct chat_ranks *)list)->count = 0;
    } else {
        change_list_free(list);
    }
    for (uint32_t i = 0; i < count && code == 0; i++) {
        code = read_item(reader, field, list, error);
    }
    return code;
}

static int read_field(struct pack_reader *reader, const struct field *field, const struct pack_value *value,
                      void *member, struct error *error)
{
    enum pack_kind allowed = pack_kinds[field->kind];

    if (field->kind == FIELD_MOMENT && value->kind == PACK_STRING) {
        return read_date(field, value->text, member, error);
    }
    if (allowed == PACK_INTEGER && (value->kind == PACK_INTEGER || value->kind == PACK_FLOAT)) {
        return read_number(field, value, member, error);
    }
    if (value->kind != allowed) {
        return wrong_kind(field->name, value, allowed, error);
    }
    if (allowed == PACK_ARRAY) {
        return read_list(reader, field, value->count, member, error);
    }
    if (allowed == PACK_BOOLEAN) {
        *(bool *)member = value->boolean;
        return 0;
    }
    if (field->kind == FIELD_STATUS) {
        return read_status(field, value->text, member, error);
    }
    if (field->kind == FIELD_TYPE) {
        return read_type(field, value->text, member, error);
    }
    int code = check_text(field, value->text, error);
    if (code == 0) {
        *(struct text *)member = value->text;
    }
    return code;
}

/* Reads a key of a map. Returns no text unless it is a string. */
static struct text read_key(struct pack_reader *reader)
{
    struct pack_value key = pack_read(reader);

    if (key.kind == PACK_STRING) {
        return key.text;
    }
    pack_skip(reader, &key);
    return (struct text){};
}

/* Returns the allowed field with this name, or nullptr. */
static const struct field *find_field(struct text name, uint64_t allowed)
{
    for (; allowed != 0; allowed &= allowed - 1) {
        const struct field *field = first_field(allowed);
        if (text_equal(name, (struct text){field->name, field->name_length})) {
            return field;
        }
    }
    return nullptr;
}

/* Some encoders write every member of a struct, and "" for a name that is not set. */
static bool is_absent(const struct field *field, const struct pack_value *value, struct field_sets sets)
{
    bool is_optional_name = field->kind == FIELD_NAME && !(sets.needed & FIELD_BIT(field - chat_fields));

    return value->kind == PACK_NIL ||
           (is_optional_name && value->kind == PACK_STRING && value->text.length == 0);
}

/* `error` may be nullptr. */
static int pass_on(const struct error *why, struct error *error)
{
    if (error != nullptr) {
        *error = *why;
    }
    return why->code;
}

/* Reads a map of `pairs` fields. Skips unknown fields and requires the needed ones; a refusal needs only its
 * status. */
static int read_fields(struct pack_reader *reader, uint32_t pairs, struct field_sets sets,
                       struct chat_message *into, struct error *error)
{
    uint64_t lacking = sets.needed;

    for (uint32_t i = 0; i < pairs; i++) {
        const struct field *field = find_field(read_key(reader), sets.allowed);
        struct pack_value value = pack_read(reader);
        if (field == nullptr || is_absent(field, &value, sets)) {
            pack_skip(reader, &value);
            continue;
        }
        uint64_t bit = FIELD_BIT(field - chat_fields);
        struct error why;
        int code = read_field(reader, field, &value, field_member(field, into), &why);
        if (code != 0 && code != ERROR_TOO_LONG && (sets.ignorable & bit)) {
            pack_skip(reader, &value);
        } else if (code != 0) {
            return pass_on(&why, error);
        }
        lacking &= ~bit;
    }
    if (lacking == 0 || into->status == STATUS_ERROR) {
        return 0;
    }
    return missing(first_field(lacking)->name, error);
}

/* ---- decoding a message ---- */

/* The two members of the outer map. */
struct outer_map {
    struct pack_value service, data; /* PACK_NIL if they are missing */
    struct pack_reader data_reader;  /* at the content of `data` */
};

/* Also checks that the whole input is valid MessagePack. */
static int read_outer_map(struct text packed, struct outer_map *outer, struct error *error)
{
    struct pack_reader reader = {packed.bytes, packed.bytes + packed.length, error};
    struct pack_value head = pack_read(&reader);

    if (reader.code == 0 && head.kind != PACK_MAP) {
        return error_set(error, ERROR_NOT_MESSAGEPACK, "not a map, neither in MessagePack nor in JSON");
    }
    for (uint32_t i = 0; i < head.count && reader.code == 0; i++) {
        struct text name = read_key(&reader);
        struct pack_value value = pack_read(&reader);
        if (text_is(name, "service")) {
            outer->service = value;
        } else if (text_is(name, "data")) {
            outer->data = value;
            outer->data_reader = reader;
        }
        pack_skip(&reader, &value);
    }
    if (reader.code != 0) {
        return reader.code;
    }
    if (reader.at != reader.end) {
        return error_set(error, ERROR_NOT_MESSAGEPACK, "there are extra bytes after the message");
    }
    if (outer->service.kind == PACK_NIL) {
        return missing("service", error);
    }
    if (outer->service.kind != PACK_STRING) {
        return wrong_kind("service", &outer->service, PACK_STRING, error);
    }
    if (outer->data.kind != PACK_MAP && outer->data.kind != PACK_NIL) { /* `users` needs no data */
        return wrong_kind("data", &outer->data, PACK_MAP, error);
    }
    return 0;
}

static int find_service(struct text name, enum chat_service *service, struct error *error)
{
    for (enum chat_service known = 0; known < SERVICE_COUNT; known++) {
        if (text_is(name, chat_service_name(known))) {
            *service = known;
            return 0;
        }
    }
    return error_set(error, ERROR_FIELD_VALUE, "service: \"%.*s\" is not known here",
                     text_precision(name, 40), name.bytes);
}

/* The assignment has the list of channels in `users`. */
static int read_channels_of_sheet(const struct outer_map *outer, struct chat_message *message,
                                  struct error *error)
{
    const uint64_t users = FIELD_BIT(FIELD_CODE_USERS);
    struct pack_reader reader = outer->data_reader;

    if (read_fields(&reader, outer->data.count, (struct field_sets){users, users}, message, nullptr) != 0) {
        return missing("channels", error);
    }
    message->channels = message->users;
    message->users = (struct chat_names){};
    return 0;
}

static int read_message(struct chat_message *message, enum chat_direction direction, struct text packed,
                        struct error *error)
{
    struct outer_map outer = {};
    int code = read_outer_map(packed, &outer, error);

    if (code == 0) {
        code = find_service(outer.service.text, &message->service, error);
    }
    if (code != 0) {
        return code;
    }
    struct pack_reader reader = outer.data_reader;
    code = read_fields(&reader, outer.data.count, chat_field_sets(message->service, direction, false),
                       message, error);
    if (code == ERROR_FIELD_MISSING && message->service == SERVICE_CHANNELS) {
        code = read_channels_of_sheet(&outer, message, error);
    }
    if (code != 0) { /* the refusal needs the request id, even if it follows the bad field */
        struct field_sets only_id = {.allowed = FIELD_BIT(FIELD_CODE_REQUEST_ID)};
        (void)read_fields(&outer.data_reader, outer.data.count, only_id, message, nullptr);
    }
    return code;
}

/* No MessagePack map begins with a brace or with white space. */
static bool is_json(struct text bytes)
{
    struct text trimmed = text_trim(bytes);
    return trimmed.length > 0 && trimmed.bytes[0] == '{';
}

/* Removes all fields except the id. Keeps the memory of `unpacked` for the next message. */
static void reset(struct chat_message *message, enum chat_service service, enum chat_encoding encoding,
                  struct text request_id)
{
    struct buffer unpacked = message->unpacked;

    free(message->users.items);
    free(message->channels.items);
    free(message->list.items);
    change_list_free(&message->messages);
    change_list_free(&message->changes);
    buffer_clear(&unpacked);
    *message = (struct chat_message){service, encoding, .request_id = request_id, .unpacked = unpacked};
}

void chat_message_free(struct chat_message *message)
{
    reset(message, 0, 0, (struct text){});
    buffer_free(&message->unpacked);
}

int chat_message_decode(struct chat_message *message, enum chat_direction direction, struct text bytes,
                        size_t limit, struct error *error)
{
    int code = 0;

    reset(message, SERVICE_ERROR, is_json(bytes) ? CHAT_JSON : CHAT_MESSAGEPACK, (struct text){});
    if (bytes.length > limit) {
        return error_set(error, ERROR_TOO_LONG, "%zu bytes long, at most %zu are allowed", bytes.length,
                         limit);
    }
    if (message->encoding == CHAT_JSON) {
        code = pack_from_json(bytes, &message->unpacked, error);
        bytes = buffer_text(&message->unpacked);
    }
    if (code == 0) {
        code = read_message(message, direction, bytes, error);
    }
    if (code != 0) {
        reset(message, message->service, message->encoding, message->request_id);
    }
    return code;
}

int change_from_json(struct text json, struct change *fields, struct buffer *unpacked, struct error *error)
{
    struct chat_message item = {};

    buffer_clear(unpacked);
    int code = pack_from_json(json, unpacked, error);
    if (code == 0) {
        struct pack_reader reader = {unpacked->bytes, unpacked->bytes + unpacked->length};
        code = read_fields(&reader, pack_read(&reader).count, chat_item_sets(FIELD_CHANGES), &item, error);
    }
    *fields = change_from_item(&item);
    return code;
}

/* ---- encoding ---- */

static void write_fields(msgpack_packer *packer, struct field_sets sets, const struct chat_message *message);

static void write_names(msgpack_packer *packer, const struct chat_names *names)
{
    msgpack_pack_array(packer, names->count);
    for (size_t i = 0; i < names->count; i++) {
        pack_text(packer, names->items[i]);
    }
}

static void write_ranks(msgpack_packer *packer, const struct chat_ranks *ranks)
{
    msgpack_pack_array(packer, ranks->count);
    for (size_t i = 0; i < ranks->count; i++) {
        struct chat_message item = {.name = ranks->items[i].name, .rank = ranks->items[i].rank};
        write_fields(packer, chat_item_sets(FIELD_RANKS), &item);
    }
}

static void write_change(msgpack_packer *packer, enum field_kind kind, const struct change *change)
{
    struct chat_message item = message_from_change(change);

    if (kind == FIELD_CHANGES) {
        item.type = change->type;
        item.user = change->user;
        item.target = change->target;
        item.body = change->body;
        item.majority = change->majority;
    }
    write_fields(packer, chat_item_sets(kind), &item);
}

static void write_changes(msgpack_packer *packer, enum field_kind kind, const struct change_list *changes)
{
    msgpack_pack_array(packer, changes->count);
    for (size_t i = 0; i < changes->count; i++) {
        write_change(packer, kind, changes->items[i]);
    }
}

static bool has_value(const struct field *field, const struct chat_message *message)
{
    void *member = field_member(field, message);

    switch (field->kind) {
    case FIELD_NUMBER:
    case FIELD_MOMENT:
        return *(int64_t *)member != 0;
    case FIELD_FLAG:
        return *(bool *)member;
    case FIELD_STATUS:
        return message->status != STATUS_NONE;
    case FIELD_TYPE:
        return true;
    case FIELD_NAMES:
        return ((struct chat_names *)member)->count > 0;
    case FIELD_RANKS:
        return message->list.count > 0;
    case FIELD_HISTORY:
    case FIELD_CHANGES:
        return ((struct change_list *)member)->count > 0;
    default:
        return ((struct text *)member)->length > 0;
    }
}

static void write_value(msgpack_packer *packer, const struct field *field, const struct chat_message *message)
{
    void *member = field_member(field, message);

    switch (field->kind) {
    case FIELD_NUMBER:
    case FIELD_MOMENT:
        msgpack_pack_int64(packer, *(int64_t *)member);
        break;
    case FIELD_FLAG:
        pack_boolean(packer, *(bool *)member);
        break;
    case FIELD_STATUS:
        pack_text(packer, text_of(message->status == STATUS_ERROR ? "erro" : chat_success(message->service)));
        break;
    case FIELD_TYPE:
        pack_text(packer, text_of(change_type_name(message->type)));
        break;
    case FIELD_NAMES:
        write_names(packer, member);
        break;
    case FIELD_RANKS:
        write_ranks(packer, &message->list);
        break;
    case FIELD_HISTORY:
    case FIELD_CHANGES:
        write_changes(packer, field->kind, member);
        break;
    default:
        pack_text(packer, *(struct text *)member);
        break;
    }
}

/* Writes the needed fields, and the allowed ones that have a value. */
static void write_fields(msgpack_packer *packer, struct field_sets sets, const struct chat_message *message)
{
    uint64_t written = sets.needed;

    for (uint64_t rest = sets.allowed & ~sets.needed; rest != 0; rest &= rest - 1) {
        if (has_value(first_field(rest), message)) {
            written |= FIELD_BIT(first_field(rest) - chat_fields);
        }
    }
    msgpack_pack_map(packer, (size_t)__builtin_popcountll(written));
    for (; written != 0; written &= written - 1) {
        const struct field *field = first_field(written);
        pack_text(packer, (struct text){field->name, field->name_length});
        write_value(packer, field, message);
    }
}

int chat_message_encode(const struct chat_message *message, enum chat_direction direction,
                        enum chat_encoding encoding, size_t limit, struct buffer *out, struct error *error)
{
    struct field_sets sets = chat_field_sets(message->service, direction, message->status == STATUS_ERROR);
    msgpack_packer packer = pack_onto(out);
    size_t before = out->length;

    sets.needed |= FIELD_BIT(FIELD_CODE_TIMESTAMP) | FIELD_BIT(FIELD_CODE_CLOCK);
    struct chat_message both;
    if (message->service == SERVICE_CHANNELS && (sets.needed & FIELD_BIT(FIELD_CODE_CHANNELS))) {
        both = *message;
        both.users = message->channels; /* where the assignment has them */
        message = &both;
        sets.needed |= FIELD_BIT(FIELD_CODE_USERS);
    }
    msgpack_pack_map(&packer, 2);
    pack_text(&packer, text_of("service"));
    pack_text(&packer, text_of(chat_service_name(message->service)));
    pack_text(&packer, text_of("data"));
    write_fields(&packer, sets, message);
    if (encoding == CHAT_JSON) {
        struct buffer json = {};
        pack_to_json((struct text){out->bytes + before, out->length - before}, &json);
        out->length = before;
        buffer_add_text(out, buffer_text(&json));
        buffer_free(&json);
    }
    size_t length = out->length - before;
    if (length > limit) {
        out->length = before;
        return error_set(error, ERROR_TOO_LONG, "%zu bytes long, at most %zu are allowed", length, limit);
    }
    return 0;
}

void change_to_json(const struct change *change, struct buffer *out)
{
    struct buffer packed = {};
    msgpack_packer packer = pack_onto(&packed);

    write_change(&packer, FIELD_CHANGES, change);
    pack_to_json(buffer_text(&packed), out);
    buffer_free(&packed);
}

/* ---- answers ---- */

bool chat_message_is_check(const struct chat_message *message)
{
    return message->service == SERVICE_HISTORY && (message->after_id.length > 0 || message->committed > 0);
}

struct chat_message chat_message_answer(const struct chat_message *request, enum chat_status status)
{
    return (struct chat_message){.service = request->service,
                                 .encoding = request->encoding,
                                 .request_id = request->request_id,
                                 .status = status};
}

struct chat_message chat_message_refusal(const struct chat_message *request, const char *reason)
{
    struct chat_message answer = chat_message_answer(request, STATUS_ERROR);

    if (request->service == SERVICE_PUBLISH || request->service == SERVICE_MESSAGE) {
        answer.message = text_of(reason);
    } else {
        answer.description = text_of(reason);
    }
    return answer;
}
