#include "lab/try/short/content.h"

#include "common/base/buffer.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/try/short/world.h"

#include <msgpack.h>
#include <stdio.h>
#include <stdlib.h>

/* The fields that name the kind of a message, the most specific first. */
static const char *const kind_fields[] = {"control", "service", "kind", "command_type"};

#define KNOWN_IDS_MAX 256
#define ITEMS_MAX     3   /* of a list of commands or messages */
#define WALL_CLOCK    1e9 /* a "timestamp" above this is a time of day, and no clock of the student's */

/* ---- parsing ---- */

static char *copy_of(msgpack_object_str text)
{
    return memory_copy_text(text.ptr, text.size);
}

static cJSON *convert(msgpack_object value)
{
    cJSON *item = nullptr;
    char *text = nullptr;

    if (value.type == MSGPACK_OBJECT_STR) {
        text = copy_of(value.via.str);
        item = cJSON_CreateString(text);
        free(text);
    } else if (value.type == MSGPACK_OBJECT_POSITIVE_INTEGER) {
        item = cJSON_CreateNumber((double)value.via.u64);
    } else if (value.type == MSGPACK_OBJECT_NEGATIVE_INTEGER) {
        item = cJSON_CreateNumber((double)value.via.i64);
    } else if (value.type == MSGPACK_OBJECT_ARRAY) {
        item = cJSON_CreateArray();
        for (uint32_t i = 0; i < value.via.array.size; i++) {
            cJSON_AddItemToArray(item, convert(value.via.array.ptr[i]));
        }
    } else if (value.type == MSGPACK_OBJECT_MAP) {
        item = cJSON_CreateObject();
        for (uint32_t i = 0; i < value.via.map.size; i++) {
            const msgpack_object_kv *pair = &value.via.map.ptr[i];
            if (pair->key.type == MSGPACK_OBJECT_STR) {
                text = copy_of(pair->key.via.str);
                cJSON_AddItemToObject(item, text, convert(pair->val));
                free(text);
            }
        }
    }
    return item != nullptr ? item : cJSON_CreateNull();
}

static cJSON *parse_msgpack(struct text bytes)
{
    msgpack_unpacked unpacked;
    cJSON *message = nullptr;

    msgpack_unpacked_init(&unpacked);
    if (msgpack_unpack_next(&unpacked, bytes.bytes, bytes.length, nullptr) == MSGPACK_UNPACK_SUCCESS) {
        message = convert(unpacked.data);
    }
    msgpack_unpacked_destroy(&unpacked);
    return message;
}

cJSON *content_parse(struct text bytes)
{
    bool is_msgpack = bytes.length > 0 && (unsigned char)bytes.bytes[0] >= 0x80; /* as each map begins */
    cJSON *message = is_msgpack ? parse_msgpack(bytes) : cJSON_ParseWithLength(bytes.bytes, bytes.length);
    const char *service = document_string(message, "service");

    if (service[0] == '\0' || !cJSON_IsObject(document_member(message, "data"))) {
        return message;
    }
    cJSON *data = cJSON_DetachItemFromObjectCaseSensitive(message, "data");
    cJSON_AddStringToObject(data, "service", service);
    cJSON_Delete(message);
    return data;
}

static const char *kind_field_of(const cJSON *message)
{
    for (size_t i = 0; i < COUNT_OF(kind_fields); i++) {
        if (document_string(message, kind_fields[i])[0] != '\0') {
            return kind_fields[i];
        }
    }
    return "";
}

const char *content_kind(const cJSON *message)
{
    return document_string(message, kind_field_of(message));
}

bool content_is_heartbeat(const cJSON *message)
{
    return document_is(message, "service", "heartbeat coordinator");
}

/* ---- the ids of commands ---- */

static struct known_id {
    uint64_t hash;
    cJSON *command; /* only its type, key and value */
} known_ids[KNOWN_IDS_MAX];
static size_t known_count;

static bool is_command(const cJSON *message)
{
    return document_string(message, "command_type")[0] != '\0';
}

/* Returns nullptr for an id that no message has explained. */
static const cJSON *command_with_id(const char *id)
{
    const uint64_t hash = random_hash(text_of(id));

    for (size_t i = 0; i < known_count; i++) {
        if (known_ids[i].hash == hash) {
            return known_ids[i].command;
        }
    }
    return nullptr;
}

static void learn_ids(const cJSON *item)
{
    const char *id = document_string(item, "message_uuid");

    if (is_command(item) && id[0] != '\0' && known_count < KNOWN_IDS_MAX && command_with_id(id) == nullptr) {
        cJSON *command = cJSON_CreateObject();

        for (const cJSON *field = item->child; field != nullptr; field = field->next) {
            if (text_is_one_of(text_of(field->string), "command_type key value")) {
                cJSON_AddItemToObject(command, field->string, cJSON_Duplicate(field, true));
            }
        }
        known_ids[known_count++] = (struct known_id){random_hash(text_of(id)), command};
    }
    for (const cJSON *inner = item != nullptr ? item->child : nullptr; inner != nullptr;
         inner = inner->next) {
        learn_ids(inner);
    }
}

void content_learn_ids(struct text bytes)
{
    cJSON *message = content_parse(bytes);

    learn_ids(message);
    cJSON_Delete(message);
}

void content_forget_ids(void)
{
    while (known_count > 0) {
        cJSON_Delete(known_ids[--known_count].command);
    }
}

/* ---- words ---- */

static void add_value(struct buffer *out, const cJSON *value);
static void add_object(struct buffer *out, const cJSON *message);

/* Appends a space, unless a bracket has just opened. */
static void separate(struct buffer *out)
{
    if (out->length > 0 && strchr("([", out->bytes[out->length - 1]) == nullptr) {
        buffer_add_char(out, ' ');
    }
}

const char *content_quote(const char *text, char words[CONTENT_WORDS_SIZE])
{
    const size_t whole_max = 40; /* bytes */
    const size_t start_bytes = 8;
    struct text whole = text_of(text);

    if (whole.length > whole_max) {
        snprintf(words, CONTENT_WORDS_SIZE, "\"%.*s…\" (%zu bytes)", (int)text_cut(whole, start_bytes).length,
                 text, whole.length);
    } else if (text_is_name(whole, whole_max, "-_.")) {
        text_copy(words, CONTENT_WORDS_SIZE, whole);
    } else {
        snprintf(words, CONTENT_WORDS_SIZE, "\"%s\"", text);
    }
    text_make_printable(words);
    return words;
}

/* A long log would push the other fields out of the line. A vector of numbers stays whole. */
static void add_list(struct buffer *out, const cJSON *list)
{
    const int count = cJSON_GetArraySize(list);
    const int omitted = count > ITEMS_MAX && !cJSON_IsNumber(list->child) ? count - (ITEMS_MAX - 1) : 0;

    buffer_add_char(out, '[');
    if (omitted > 0) {
        buffer_add_format(out, _("%d more, "), omitted);
    }
    for (const cJSON *item = cJSON_GetArrayItem(list, omitted); item != nullptr; item = item->next) {
        add_value(out, item);
        buffer_add_string(out, item->next != nullptr ? ", " : "");
    }
    buffer_add_char(out, ']');
}

static void add_value(struct buffer *out, const cJSON *value)
{
    const cJSON *command = cJSON_IsString(value) ? command_with_id(value->valuestring) : nullptr;

    if (cJSON_IsObject(value) || command != nullptr) {
        buffer_add_char(out, '(');
        add_object(out, command != nullptr ? command : value);
        buffer_add_char(out, ')');
    } else if (cJSON_IsArray(value)) {
        add_list(out, value);
    } else if (cJSON_IsString(value)) {
        char words[CONTENT_WORDS_SIZE];
        buffer_add_string(out, content_quote(value->valuestring, words));
    } else {
        char *json = cJSON_PrintUnformatted(value);
        buffer_add_string(out, json != nullptr ? json : "null");
        cJSON_free(json);
    }
}

/* True for a field that the shared code fills in, and that tells a reader nothing: an id, the sender, which
 * the line names already, or an unused field of Paxos, which is 0. */
static bool is_boilerplate(const cJSON *message, const cJSON *field)
{
    const struct text name = text_of(field->string);

    if (world.part->is_chat) {
        return text_is_one_of(name, "timestamp clock process request_id sender_id user rank description") ||
               (text_is(name, "channel") && !condition_holds(CONDITION_SEVERAL_NAMES));
    }
    if (is_command(message)) {
        return text_is_one_of(name, "message_uuid sender_id ordem_local") ||
               (text_is(name, "timestamp") && field->valuedouble > WALL_CLOCK);
    }
    if (world.part->is_paxos && cJSON_HasObjectItem(message, "process")) {
        return text_is_one_of(name, "from process") || (cJSON_IsNumber(field) && field->valuedouble == 0);
    }
    return text_is(name, "sender_id") && cJSON_HasObjectItem(message, "control");
}

static bool is_hidden(const cJSON *message, const cJSON *field)
{
    const struct text name = text_of(field->string);

    return is_boilerplate(message, field) || text_is(name, "seq") || text_is(name, kind_field_of(message));
}

static void add_number(struct buffer *out, const cJSON *message)
{
    const cJSON *seq = document_member(message, "seq");

    if (seq != nullptr) {
        separate(out);
        buffer_add_char(out, '#');
        add_value(out, seq);
    } else if (content_is_heartbeat(message)) {
        buffer_add_string(out, " #0"); /* the chat omits a 0 */
    }
}

/* The fields of Paxos are in the user's language, as on a node's screen. */
static void add_label(struct buffer *out, const char *field)
{
    static const char *const translated[] = {N_("ballot="), N_("voted_ballot="), N_("promised=")};
    const char *label = STRING_OF("%s=", field);

    if (command_with_id(field) != nullptr) {
        add_value(out, &(cJSON){.type = cJSON_String, .valuestring = (char *)field});
        label = "=";
    }
    for (size_t i = 0; i < COUNT_OF(translated); i++) {
        if (strcmp(label, translated[i]) == 0) {
            label = _(translated[i]);
        }
    }
    buffer_add_string(out, label);
}

/* As on a node's screen, a command has its number first. */
static void add_object(struct buffer *out, const cJSON *message)
{
    bool has_number_first = strcmp(kind_field_of(message), "command_type") == 0;

    if (has_number_first) {
        add_number(out, message);
    }
    separate(out);
    buffer_add_string(out, content_kind(message));
    if (!has_number_first) {
        add_number(out, message);
    }
    for (const cJSON *field = message->child; field != nullptr; field = field->next) {
        if (is_hidden(message, field)) {
            continue;
        }
        separate(out);
        if (!text_is_one_of(text_of(field->string),
                            "key value command message_uuid message messages status")) {
            add_label(out, field->string);
        }
        add_value(out, field);
    }
}

const char *content_words(struct text bytes, char words[CONTENT_WORDS_SIZE])
{
    cJSON *message = content_parse(bytes);
    struct buffer out = {};

    if (cJSON_IsObject(message)) {
        add_object(&out, message);
    } else {
        add_value(&out, message);
    }
    text_make_printable(buffer_string(&out));
    text_copy(words, CONTENT_WORDS_SIZE, text_cut(buffer_text(&out), CONTENT_WORDS_SIZE - 1));
    buffer_free(&out);
    cJSON_Delete(message);
    return words;
}
