#include "lab/try/short/content.h"

#include "common/base/buffer.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/try/short/conditions.h"

#include <msgpack.h>
#include <stdio.h>
#include <stdlib.h>

/* The fields that name the kind of a message, the most specific first. */
static const char *const kind_fields[] = {"control", "service", "kind", "command_type"};

/* The fields that the shared code fills in, and that tell a reader nothing. */
#define HIDDEN_FIELDS "message_uuid timestamp sender_id ordem_local process clock request_id"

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

/* ---- words ---- */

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

static void add_value(struct buffer *out, const cJSON *value)
{
    if (cJSON_IsObject(value)) {
        buffer_add_char(out, '(');
        add_object(out, value);
        buffer_add_char(out, ')');
    } else if (cJSON_IsArray(value)) {
        buffer_add_char(out, '[');
        for (const cJSON *item = value->child; item != nullptr; item = item->next) {
            add_value(out, item);
            buffer_add_string(out, item->next != nullptr ? ", " : "");
        }
        buffer_add_char(out, ']');
    } else if (cJSON_IsString(value)) {
        char words[CONTENT_WORDS_SIZE];
        buffer_add_string(out, content_quote(value->valuestring, words));
    } else {
        char *json = cJSON_PrintUnformatted(value);
        buffer_add_string(out, json != nullptr ? json : "null");
        cJSON_free(json);
    }
}

/* True for a field that a trace omits, such as the sender, which the line names already, or an unused field
 * of Paxos, which is 0. */
static bool is_hidden(const cJSON *message, const cJSON *field)
{
    struct text name = text_of(field->string);
    bool is_paxos = cJSON_HasObjectItem(message, "process");
    bool is_chat = cJSON_HasObjectItem(message, "service");
    bool is_zero = cJSON_IsNumber(field) && field->valuedouble == 0;

    if (is_paxos && (text_is(name, "from") || is_zero)) {
        return true;
    }
    if (text_is(name, "channel")) {
        return !condition_holds(CONDITION_SEVERAL_NAMES);
    }
    if (is_chat && text_is_one_of(name, "rank description")) {
        return true;
    }
    return text_is_one_of(name, HIDDEN_FIELDS) || text_is_one_of(name, "seq user") ||
           text_is(name, kind_field_of(message));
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
    bool is_command = strcmp(kind_field_of(message), "command_type") == 0;

    if (is_command) {
        add_number(out, message);
    }
    separate(out);
    buffer_add_string(out, content_kind(message));
    if (!is_command) {
        add_number(out, message);
    }
    for (const cJSON *field = message->child; field != nullptr; field = field->next) {
        if (is_hidden(message, field)) {
            continue;
        }
        separate(out);
        if (!text_is_one_of(text_of(field->string), "key value command message messages status")) {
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
