/* On the network, a message of the chat is this map, in MessagePack or in JSON:
 *
 *     {"service":"publish","data":{"user":"ana","channel":"geral","message":"bom dia","clock":7}}
 *
 * The full programs use the same format, so a full client can use short servers, and the other way round.
 * This file converts in two steps: between the bytes and a cJSON tree, and between that and struct message.
 */
#include "chat_wire.h"

#include <errno.h>
#include <msgpack.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define NAME_BYTES_MAX 64
#define TEXT_BYTES_MAX 16384
#define CLOCK_MAX      1e14 /* cJSON keeps a number as a double, and prints 15 digits */
#define NUMBER_MAX     1e9
#define WATCHED_MAX    8

/* ---- messages and posts ---- */

bool message_is(struct message message, const char *service)
{
    return strcmp(message.service, service) == 0;
}

static char *copy_text(const char *bytes, size_t length)
{
    char *copy = allocate(length + 1);

    memcpy(copy, bytes, length);
    copy[length] = '\0';
    return copy;
}

struct message post_copy(struct message post)
{
    struct message copy = {.request_id = copy_text(post.request_id, strlen(post.request_id)),
                           .user = copy_text(post.user, strlen(post.user)),
                           .channel = copy_text(post.channel, strlen(post.channel)),
                           .text = copy_text(post.text, strlen(post.text)),
                           .seq = post.seq};

    memcpy(copy.extra, post.extra, sizeof copy.extra);
    return copy;
}

/* As a JSON string, the text shows its control characters instead of sending them to the terminal. */
void post_print(struct message post)
{
    cJSON *text = cJSON_CreateString(post.text);
    char *quoted = json_with_escapes(text);

    printf("#%d [%s] %s: %s\n", post.seq, post.channel, post.user, quoted);
    free(quoted);
    cJSON_Delete(text);
}

/* ---- from struct message to a tree ---- */

static void add_text(cJSON *data, const char *field, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        cJSON_AddStringToObject(data, field, text);
    }
}

static void add_number(cJSON *data, const char *field, int64_t number)
{
    if (number != 0) {
        cJSON_AddNumberToObject(data, field, (double)number);
    }
}

static cJSON *encode_data(struct message message)
{
    static const int no_extra[EXTRA_MAX];
    cJSON *data = cJSON_CreateObject();

    add_number(data, "clock", message.clock);
    add_text(data, "request_id", message.request_id);
    add_text(data, "user", message.user);
    add_text(data, "channel", message.channel);
    /* Some services give the reason of an error in "message", and others in "description". */
    add_text(data, "message", message.text != NULL ? message.text : message.reason);
    add_text(data, "description", message.reason);
    add_text(data, "status", message.status);
    add_text(data, "outcome", message.outcome);
    add_number(data, "seq", message.seq);
    add_number(data, "rank", message.rank);
    if (memcmp(message.extra, no_extra, sizeof no_extra) != 0) {
        cJSON_AddItemToObject(data, "extra", cJSON_CreateIntArray(message.extra, EXTRA_MAX));
    }
    return data;
}

static cJSON *encode(struct message message)
{
    cJSON *tree = cJSON_CreateObject();
    cJSON *data = encode_data(message);

    add_number(data, "timestamp", (int64_t)time(NULL) * 1000); /* for people: no rule orders by it */
    if (message.items != NULL) {
        bool has_posts = message_is(message, "history");
        cJSON *list = cJSON_AddArrayToObject(data, has_posts ? "messages" : "channels");

        for (int i = 0; i < message.item_count; i++) {
            struct message item = message.items[i];
            cJSON_AddItemToArray(list, has_posts ? encode_data(item) : cJSON_CreateString(item.channel));
        }
    }
    cJSON_AddStringToObject(tree, "service", message.service);
    cJSON_AddItemToObject(tree, "data", data);
    return tree;
}

/* ---- from a tree to struct message: any program can send us any bytes ---- */

static int64_t read_number(const cJSON *data, const char *field, double highest)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(data, field);
    bool is_valid = cJSON_IsNumber(item) && item->valuedouble >= 0 && item->valuedouble <= highest;

    return is_valid ? (int64_t)item->valuedouble : 0;
}

static struct message decode_data(const cJSON *data)
{
    const char *text = command_string(data, "message");
    const char *description = command_string(data, "description");
    const char *reason = description[0] != '\0' ? description : text; /* a client prints it as it is */
    const cJSON *extra = cJSON_GetObjectItemCaseSensitive(data, "extra");
    struct message message = {.clock = read_number(data, "clock", CLOCK_MAX),
                              .request_id = command_string(data, "request_id"),
                              .user = command_string(data, "user"),
                              .channel = command_string(data, "channel"),
                              .text = text,
                              .seq = (int)read_number(data, "seq", NUMBER_MAX),
                              .rank = (int)read_number(data, "rank", NUMBER_MAX),
                              .limit = (int)read_number(data, "limit", NUMBER_MAX),
                              .before = (int)read_number(data, "before", NUMBER_MAX),
                              .status = command_string(data, "status"),
                              .reason = string_has_control(reason) ? "?" : reason,
                              .outcome = command_string(data, "outcome")};

    for (int i = 0; i < EXTRA_MAX; i++) {
        const cJSON *number = cJSON_GetArrayItem(extra, i);
        message.extra[i] = cJSON_IsNumber(number) ? number->valueint : 0;
    }
    return message;
}

/* These are the full chat's rules for a name. Its client would refuse a history with any other. */
static bool is_name_or_empty(const char *name)
{
    size_t length = strlen(name);
    bool is_reserved = strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "servers") == 0;
    bool has_outer_space = length > 0 && (name[0] == ' ' || name[length - 1] == ' ');
    bool has_bad_character = string_has_control(name) || strpbrk(name, "/\\") != NULL;

    return length <= NAME_BYTES_MAX && !has_bad_character && !is_reserved && !has_outer_space;
}

static const char *name_rule(void)
{
    return _("a name has up to 64 bytes, no slashes, control characters or outer spaces; "
             "\"servers\", \".\" and \"..\" are reserved");
}

void setting_require_name(const char *variable, const char *name)
{
    cJSON *text = cJSON_CreateString(name);
    bool is_utf8 = json_is_utf8(text);

    cJSON_Delete(text);
    if (!is_utf8) {
        die(variable, _("it is not valid UTF-8"));
    }
    if (!is_name_or_empty(name)) {
        die(variable, name_rule());
    }
}

static bool is_uuid_or_empty(const char *id)
{
    for (size_t i = 0; id[i] != '\0'; i++) {
        bool is_dash = i == 8 || i == 13 || i == 18 || i == 23;
        if (strchr(is_dash ? "-" : "0123456789abcdefABCDEF", id[i]) == NULL) {
            return false;
        }
    }
    return strlen(id) == 0 || strlen(id) == UUID_SIZE - 1;
}

/* Returns what is wrong with a message, or NULL. */
static const char *check(const cJSON *tree, struct message message, bool is_request)
{
    bool is_post = is_request && message_is(message, "publish");

    if (message_is(message, "")) {
        return _("it is not a map with a service, or a text in it has a zero byte");
    }
    if (!json_is_utf8(tree)) {
        return _("it is not valid UTF-8");
    }
    if (!is_uuid_or_empty(message.request_id)) {
        return _("its request_id is not a UUID");
    }
    if (!is_name_or_empty(message.user) || !is_name_or_empty(message.channel)) {
        return name_rule();
    }
    if (is_post && (message.user[0] == '\0' || message.channel[0] == '\0' || message.text[0] == '\0')) {
        return _("a post needs a user, a channel and a message");
    }
    if (strlen(message.text) > TEXT_BYTES_MAX) {
        return _("a post must not exceed 16384 bytes");
    }
    return NULL;
}

/* The message's texts point into the tree. */
static struct message decode(const cJSON *tree, bool is_request)
{
    static struct message items[HISTORY_MAX];
    const cJSON *data = cJSON_GetObjectItemCaseSensitive(tree, "data");
    const cJSON *posts = cJSON_GetObjectItemCaseSensitive(data, "messages");
    struct message message = decode_data(data);

    message.service = command_string(tree, "service");
    message.items = items;
    for (int i = 0; i < cJSON_GetArraySize(posts) && i < HISTORY_MAX; i++) {
        items[message.item_count++] = decode_data(cJSON_GetArrayItem(posts, i));
    }
    message.problem = check(tree, message, is_request);

    /* A refusal repeats these two fields, and must itself be valid. */
    if (!is_uuid_or_empty(message.request_id)) {
        message.request_id = "";
    }
    if (message_is(message, "") || !json_is_utf8(cJSON_GetObjectItemCaseSensitive(tree, "service"))) {
        message.service = "error";
    }
    return message;
}

/* ---- between a tree and MessagePack ---- */

static void pack_text(msgpack_packer *packer, const char *text)
{
    msgpack_pack_str(packer, strlen(text));
    msgpack_pack_str_body(packer, text, strlen(text));
}

static void pack(msgpack_packer *packer, const cJSON *tree)
{
    if (cJSON_IsString(tree)) {
        pack_text(packer, tree->valuestring);
    } else if (cJSON_IsNumber(tree)) {
        msgpack_pack_int64(packer, (int64_t)tree->valuedouble);
    } else if (cJSON_IsArray(tree)) {
        msgpack_pack_array(packer, (size_t)cJSON_GetArraySize(tree));
    } else {
        msgpack_pack_map(packer, (size_t)cJSON_GetArraySize(tree));
    }
    for (const cJSON *item = tree->child; item != NULL; item = item->next) {
        if (cJSON_IsObject(tree)) {
            pack_text(packer, item->string);
        }
        pack(packer, item);
    }
}

/* A zero byte would silently cut a C string short. So a text with one clears `is_valid`. */
static cJSON *unpack_text(msgpack_object_str bytes, bool *is_valid)
{
    char *text = copy_text(bytes.ptr, bytes.size);
    cJSON *item = cJSON_CreateString(text);

    if (strlen(text) != bytes.size) {
        *is_valid = false;
    }
    free(text);
    return item;
}

/* Values of types that the chat does not use become null. */
static cJSON *unpack(msgpack_object value, bool *is_valid)
{
    cJSON *tree;

    switch (value.type) {
    case MSGPACK_OBJECT_STR:
        return unpack_text(value.via.str, is_valid);
    case MSGPACK_OBJECT_POSITIVE_INTEGER:
        return cJSON_CreateNumber((double)value.via.u64);
    case MSGPACK_OBJECT_NEGATIVE_INTEGER:
        return cJSON_CreateNumber((double)value.via.i64);
    case MSGPACK_OBJECT_ARRAY:
        tree = cJSON_CreateArray();
        for (uint32_t i = 0; i < value.via.array.size; i++) {
            cJSON_AddItemToArray(tree, unpack(value.via.array.ptr[i], is_valid));
        }
        return tree;
    case MSGPACK_OBJECT_MAP:
        tree = cJSON_CreateObject();
        for (uint32_t i = 0; i < value.via.map.size; i++) {
            cJSON *key = unpack(value.via.map.ptr[i].key, is_valid);
            cJSON *item = unpack(value.via.map.ptr[i].val, is_valid);

            cJSON_AddItemToObject(tree, cJSON_IsString(key) ? key->valuestring : "", item);
            cJSON_Delete(key);
        }
        return tree;
    default:
        return cJSON_CreateNull();
    }
}

/* These two return NULL for bytes that they cannot read. */

static cJSON *parse_msgpack(const char *bytes, size_t length)
{
    msgpack_unpacked unpacked;
    cJSON *tree = NULL;
    bool is_valid = true;

    msgpack_unpacked_init(&unpacked);
    if (msgpack_unpack_next(&unpacked, bytes, length, NULL) == MSGPACK_UNPACK_SUCCESS) {
        tree = unpack(unpacked.data, &is_valid);
    }
    msgpack_unpacked_destroy(&unpacked);
    if (!is_valid) {
        cJSON_Delete(tree);
        return NULL;
    }
    return tree;
}

static cJSON *parse_json(const char *bytes, size_t length)
{
    for (size_t i = 0; i < length; i += bytes[i] == '\\' ? 2 : 1) { /* an escape has at least two bytes */
        if (bytes[i] == '\0' || (length - i >= 6 && memcmp(&bytes[i], "\\u0000", 6) == 0)) {
            return NULL;
        }
    }
    return cJSON_ParseWithLength(bytes, length);
}

/* ---- creating sockets ---- */

static void set_option(void *socket, int option, int value)
{
    zmq_setsockopt(socket, option, &value, sizeof value);
}

static int get_option(void *socket, int option)
{
    int value = 0;
    size_t size = sizeof value;

    zmq_getsockopt(socket, option, &value, &size);
    return value;
}

/* Simplified: all processes run on one machine, at fixed ports. A connection to 0.0.0.0 stays on it. */
static void *open_socket(int type, int port, int bind_or_connect(void *socket, const char *address))
{
    static const char *const ignored[] = {"BROKER",       "PROXY",        "REFERENCE",   "SERVERS",
                                          "CLIENTS_PORT", "SERVERS_PORT", "SERVER_PORT", "COORDINATION",
                                          "QUORUM",       "ACCOUNTS",     NULL};
    static void *context; /* it owns the thread in which ZeroMQ reads and writes */
    char address[64];

    if (context == NULL) {
        setting_warn_of_ignored(ignored);
        context = zmq_ctx_new();
    }
    void *socket = zmq_socket(context, type);
    if (type == ZMQ_REQ) {
        set_option(socket, ZMQ_REQ_RELAXED, true);   /* it may ask again without an answer */
        set_option(socket, ZMQ_REQ_CORRELATE, true); /* it drops the answers to earlier tries */
    }
    snprintf(address, sizeof address, "tcp://%s:%d", setting_bind_host(), port);
    if (bind_or_connect(socket, address) != 0) {
        die(address, errno == EADDRINUSE ? _("the port is in use. Is this role, or a full chat, running?")
                                         : zmq_strerror(errno));
    }
    return socket;
}

void *socket_bind(int type, int port)
{
    return open_socket(type, port, zmq_bind);
}

void *socket_connect(int type, int port)
{
    return open_socket(type, port, zmq_connect);
}

void socket_subscribe(void *socket, const char *topic)
{
    zmq_setsockopt(socket, ZMQ_SUBSCRIBE, topic, strlen(topic));
}

/* ---- sending and receiving ---- */

static bool is_request_json; /* an answer has the encoding of its request */

void socket_send(void *socket, struct message message)
{
    int type = get_option(socket, ZMQ_TYPE);
    cJSON *tree = encode(message);

    if (type == ZMQ_PUB) {
        const char *topic = message.channel != NULL ? message.channel : "";
        zmq_send(socket, topic, strlen(topic), ZMQ_SNDMORE);
    }
    if (type == ZMQ_REP && is_request_json) {
        char *json = cJSON_PrintUnformatted(tree);
        zmq_send(socket, json, strlen(json), 0);
        free(json);
    } else {
        msgpack_sbuffer bytes = {0};
        pack(&(msgpack_packer){&bytes, msgpack_sbuffer_write}, tree);
        zmq_send(socket, bytes.data, bytes.size, ZMQ_DONTWAIT);
        msgpack_sbuffer_destroy(&bytes);
    }
    cJSON_Delete(tree);
}

/* Reads the message that waits in a socket. Returns false if it is invalid and needs no answer. */
static bool take_message(void *socket, struct message *message)
{
    static cJSON *tree;
    bool is_request = get_option(socket, ZMQ_TYPE) == ZMQ_REP;
    zmq_msg_t frame;

    zmq_msg_init(&frame);
    while (zmq_msg_recv(&frame, socket, ZMQ_DONTWAIT) >= 0 && zmq_msg_more(&frame)) {
        /* The message is the last frame. A topic may come before it. */
    }
    const char *bytes = zmq_msg_data(&frame);
    size_t length = zmq_msg_size(&frame);
    bool is_json = length > 0 && bytes[0] == '{';

    cJSON_Delete(tree);
    tree = is_json ? parse_json(bytes, length) : parse_msgpack(bytes, length);
    zmq_msg_close(&frame);
    *message = decode(tree, is_request);

    if (is_request) {
        is_request_json = is_json;
    } else if (message->problem != NULL) {
        network_report_invalid(message->problem);
        return false;
    }
    return true;
}

bool socket_receive(void *socket, struct message *message, int wait_ms)
{
    int ready = zmq_poll(&(zmq_pollitem_t){.socket = socket, .events = ZMQ_POLLIN}, 1, wait_ms);

    if (ready < 0) { /* Ctrl-C has interrupted the wait */
        exit(0);
    }
    return ready > 0 && take_message(socket, message);
}

/* ---- the event loop ---- */

/* A ZeroMQ socket's file descriptor does not signal each message. So the descriptors only wake the loop, and
 * this file asks all sockets each time that the loop is about to wait. */
static struct watched {
    void *socket;
    message_handler *handler; /* or else: */
    void *forward_to;
    uv_poll_t descriptor;
} watched[WATCHED_MAX];
static int watched_count;
static uv_prepare_t before_wait;
static uv_async_t wake_up;

static void on_readable(uv_poll_t *descriptor, int status, int events)
{
    (void)descriptor;
    (void)status;
    (void)events;
}

/* Moves all frames of one message. ZeroMQ refuses the first frame if it has no peer to take it. */
static void forward_message(void *from, void *to)
{
    bool is_refused = false;
    bool has_more = true;
    zmq_msg_t frame;

    zmq_msg_init(&frame);
    while (has_more && zmq_msg_recv(&frame, from, ZMQ_DONTWAIT) >= 0) {
        has_more = zmq_msg_more(&frame);
        if (!is_refused) {
            is_refused = zmq_msg_send(&frame, to, ZMQ_DONTWAIT | (has_more ? ZMQ_SNDMORE : 0)) < 0;
        }
    }
    zmq_msg_close(&frame);
}

static void take_messages(uv_prepare_t *handle)
{
    struct message message;

    (void)handle;
    for (struct watched *entry = watched; entry < watched + watched_count; entry++) {
        if ((get_option(entry->socket, ZMQ_EVENTS) & ZMQ_POLLIN) == 0) {
            continue;
        }
        if (entry->forward_to != NULL) {
            forward_message(entry->socket, entry->forward_to);
        } else if (take_message(entry->socket, &message)) {
            entry->handler(message);
        }
        uv_async_send(&wake_up); /* more may be waiting */
    }
}

static struct watched *watch(void *socket)
{
    if (watched_count == WATCHED_MAX) {
        die("WATCHED_MAX", _("this process watches too many sockets"));
    }
    if (watched_count == 0) {
        check_uv(uv_async_init(uv_default_loop(), &wake_up, NULL), "poll");
        check_uv(uv_prepare_init(uv_default_loop(), &before_wait), "poll");
        check_uv(uv_prepare_start(&before_wait, take_messages), "poll");
    }
    struct watched *entry = &watched[watched_count++];

    entry->socket = socket;
    check_uv(uv_poll_init(uv_default_loop(), &entry->descriptor, get_option(socket, ZMQ_FD)), "poll");
    check_uv(uv_poll_start(&entry->descriptor, UV_READABLE, on_readable), "poll");
    return entry;
}

void socket_watch(void *socket, message_handler *handler)
{
    watch(socket)->handler = handler;
}

void socket_forward(void *from, void *to)
{
    watch(from)->forward_to = to;
}
