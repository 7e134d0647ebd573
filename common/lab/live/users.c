#include "common/lab/live/users.h"

#include "common/clock.h"
#include "common/container_of.h"
#include "common/memory.h"
#include "common/net/grpc/grpc_client.h"
#include "common/net/http/http_client.h"
#include "common/net/http/http_status.h"
#include "common/net/zmq/zmq_socket.h"
#include "common/uuid.h"
#include "parte5-chat/wire/refusal.h"

#include <stdlib.h>

#define RETRY_MS      100 /* also the time between two rounds of status pages */
#define CHAT_RETRY_MS 1000
#define ATTEMPT_MS    20000

struct user_request {
    struct users *users;
    struct cue cue;
    char client[SCENE_NAME_MAX];
    struct uuid uuid;
    const char *status; /* NULL until it is answered; then "ok" or "error" */
    char *reason;       /* of an error; owned */
    char *read;         /* the value that a GET returned, as JSON; owned */
    uint64_t due_ms;    /* of the next attempt */
    struct buffer body;
    struct grpc_request grpc;
    struct http_call http;
};

/* The connection to the process of one card. */
struct user_link {
    struct users *users;
    struct grpc_client grpc;
    struct http_client http;
    struct http_call status;
    size_t page;     /* the next status page of this round */
    uint64_t due_ms; /* of that page */
};

struct users {
    uv_loop_t *loop;
    struct group *group;
    struct board *board;
    enum part_users protocol;
    struct log log;
    char log_path[4200];
    struct user_request **requests; /* owned */
    size_t count, capacity;
    struct user_link links[SCENE_CARDS_MAX];
    struct zmq_hub hub;
    struct zmq_socket chat;
    int open; /* connections */
};

/* ---- the log, as the judge reads it ---- */

static const char *sender_of(const struct user_request *request)
{
    const struct users *users = request->users;

    if (users->protocol == USERS_GRPC) {
        return users->board->scene->cards[request->cue.card].name;
    }
    return users->protocol == USERS_ZMQ ? request->cue.from : request->client;
}

/* Logs `invoke`, or `complete` once the request has a status. */
static void log_request(const struct user_request *request)
{
    struct log *log = &request->users->log;

    log->options.node = request->client;
    if (!log_begin(log, LOG_INFO, request->status == NULL ? "invoke" : "complete")) {
        return;
    }
    log_id(log, "message_uuid", text_of(request->uuid.text));
    log_string(log, "sender_id", sender_of(request));
    log_string(log, "command_type", request->cue.kind);
    if (request->cue.key[0] != '\0') {
        log_string(log, "key", request->cue.key);
    }
    if (request->status != NULL) {
        log_string(log, "status", request->status);
    } else if (request->cue.value[0] != '\0') {
        log_string(log, "value", request->cue.value);
    }
    if (request->read != NULL) {
        log_json(log, "value", text_of(request->read));
    }
    log_end(log);
    log_flush(log);
    request->users->board->changes++;
}

/* ---- answers ---- */

static void complete(struct user_request *request, bool ok, struct text reason, const cJSON *read)
{
    request->status = ok ? "ok" : "error";
    request->reason = !ok && reason.length > 0 ? memory_copy_text(reason.bytes, reason.length) : NULL;
    request->read = ok && strcmp(request->cue.kind, "GET") == 0 ? cJSON_PrintUnformatted(read) : NULL;
    log_request(request);
}

static void on_grpc_answer(struct grpc_request *call, int status, struct text body, bool sent)
{
    struct user_request *request = container_of(call, struct user_request, grpc);

    (void)sent;
    request->due_ms = clock_monotonic_ms() + RETRY_MS;
    if (status == GRPC_OK) {
        cJSON *reply = cJSON_ParseWithLength(body.bytes, body.length);
        cJSON *read = cJSON_Parse(cJSON_GetStringValue(cJSON_GetObjectItem(reply, "local_value")));
        struct text word = text_of(cJSON_GetStringValue(cJSON_GetObjectItem(reply, "status")));
        complete(request, text_is(word, "ok"),
                 text_of(cJSON_GetStringValue(cJSON_GetObjectItem(reply, "message"))), read);
        cJSON_Delete(read);
        cJSON_Delete(reply);
    }
}

static void on_paxos_answer(struct http_call *call, const struct http_response *response)
{
    struct user_request *request = container_of(call, struct user_request, http);

    request->due_ms = clock_monotonic_ms() + RETRY_MS;
    if (response->status == HTTP_OK || response->status == HTTP_BAD_REQUEST) {
        cJSON *reply = cJSON_ParseWithLength(response->body.bytes, response->body.length);
        complete(request, response->status == HTTP_OK, response->body, cJSON_GetObjectItem(reply, "value"));
        cJSON_Delete(reply);
    }
}

static bool is_temporary(struct text reason)
{
    static const char *const reasons[] = {CHAT_NO_PRIMARY, CHAT_NO_ANSWER, CHAT_READS_FILES, CHAT_NO_MAJORITY,
                                          "no server takes questions now"};

    for (size_t i = 0; i < COUNT_OF(reasons); i++) {
        if (text_is(reason, reasons[i])) {
            return true;
        }
    }
    return false;
}

static void on_chat_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct users *users = container_of(socket, struct users, chat);
    struct chat_message answer = {0};
    int code = chat_message_decode(&answer, CHAT_ANSWER, frames[count - 1], CHAT_MESSAGE_MAX, NULL);
    struct text reason = refusal_reason(&answer);

    for (size_t i = 0; code == 0 && i < users->count && !is_temporary(reason); i++) {
        struct user_request *request = users->requests[i];
        if (request->status == NULL && text_is(answer.request_id, request->uuid.text)) {
            complete(request, answer.status == STATUS_OK, reason, NULL);
        }
    }
    chat_message_free(&answer);
}

/* ---- requests ---- */

/* Every attempt sends the same bytes, with one UUID, so the command takes effect once. */
static void write_body(struct user_request *request)
{
    const struct cue *cue = &request->cue;
    cJSON *body = cJSON_CreateObject();

    if (request->users->protocol == USERS_ZMQ) {
        cJSON_AddStringToObject(body, "service", cue->kind);
        cJSON *data = cJSON_AddObjectToObject(body, "data");
        cJSON_AddStringToObject(data, "request_id", request->uuid.text);
        cJSON_AddStringToObject(data, "user", cue->from);
        cJSON_AddStringToObject(data, "channel", cue->key);
        cJSON_AddStringToObject(data, "message", cue->value);
    } else {
        cJSON_AddStringToObject(body, "message_uuid", request->uuid.text);
        cJSON_AddStringToObject(body, "command_type", cue->kind);
        cJSON_AddStringToObject(body, "sender_id", sender_of(request));
        cJSON_AddStringToObject(body, "key", cue->key);
        cJSON_AddStringToObject(body, "value", cue->value);
        document_add_decimal(body, "timestamp", (double)clock_wall_us() / 1e6, 6);
    }
    document_write(&request->body, body);
}

void users_request(struct users *users, const struct cue *cue)
{
    struct user_request *request = memory_new(sizeof *request);

    *request = (struct user_request){.users = users,
                                     .cue = *cue,
                                     .uuid = uuid_new(),
                                     .grpc.on_done = on_grpc_answer,
                                     .http.on_done = on_paxos_answer};
    users->requests = memory_grow(users->requests, &users->capacity, users->count + 1, sizeof(void *));
    users->requests[users->count++] = request;
    snprintf(request->client, sizeof request->client, "client%zu", users->count);
    if (users->protocol == USERS_TYPE) {
        buffer_add_format(&request->body, "%s %s %s\n", cue->kind, cue->key, cue->value);
    } else {
        write_body(request);
        log_request(request);
    }
}

static void attempt(struct users *users, struct user_request *request, bool holds)
{
    struct text body = buffer_text(&request->body);
    const char *kind = request->cue.kind;
    int card = request->cue.card;

    if (users->protocol == USERS_ZMQ) {
        request->due_ms = clock_monotonic_ms() + CHAT_RETRY_MS;
        (void)zmq_socket_send(&users->chat, (struct text[]){text_of(""), body}, 2, NULL);
        return;
    }
    const struct member *leader = users->protocol == USERS_HTTP && !holds ? group_leader(users->group) : NULL;
    card = leader != NULL ? scene_find_card(users->board->scene, text_of(leader->name)) : card;
    struct member *member = group_find(users->group, users->board->scene->cards[card].name);
    if (member->exited || !member->ready) {
        return;
    }
    request->due_ms = UINT64_MAX;
    if (users->protocol == USERS_TYPE) {
        group_type(member, body);
        request->status = "ok";
    } else if (users->protocol == USERS_HTTP) {
        http_client_call(&users->links[card].http, &request->http, "POST", "/propose?wait=decided", body,
                         ATTEMPT_MS);
    } else {
        const char *method = strcmp(kind, "SET") == 0   ? "/kv.KvService/Set"
                             : strcmp(kind, "GET") == 0 ? "/kv.KvService/Get"
                                                        : "/kv.KvService/Print";
        grpc_client_call(&users->links[card].grpc, &request->grpc, method, body, ATTEMPT_MS);
    }
}

/* ---- status pages of Paxos ---- */

static bool is_first_with_key(const struct users *users, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (strcmp(users->requests[i]->cue.key, users->requests[index]->cue.key) == 0) {
            return false;
        }
    }
    return true;
}

/* Fetches the next page of a round, or ends the round. A learner is asked for each key that the scene has used. */
static void fetch_status(struct user_link *link)
{
    const struct users *users = link->users;
    enum member_kind kind = users->board->scene->cards[link - users->links].kind;
    size_t pages = kind == MEMBER_LEARNER ? users->count : kind == MEMBER_ACCEPTOR ? 2 : 1;
    struct buffer path = {0};

    while (kind == MEMBER_LEARNER && link->page < pages && !is_first_with_key(users, link->page)) {
        link->page++;
    }
    if (link->page == pages || link->http.closing) {
        link->page = 0;
        link->due_ms = clock_monotonic_ms() + RETRY_MS;
        return;
    }
    if (kind == MEMBER_LEARNER) {
        buffer_add_string(&path, "/resource/");
        for (const char *c = users->requests[link->page]->cue.key; *c != '\0'; c++) {
            buffer_add_format(&path, "%%%02X", (unsigned char)*c);
        }
    }
    buffer_add_string(&path, kind == MEMBER_LEARNER ? "?stale=true"
                             : link->page == 0      ? "/status"
                                                    : "/instances");
    buffer_add_char(&path, '\0');
    link->page++;
    link->due_ms = UINT64_MAX;
    http_client_call(&link->http, &link->status, "GET", path.bytes, (struct text){0}, ATTEMPT_MS);
    buffer_free(&path);
}

static void on_status(struct http_call *call, const struct http_response *response)
{
    struct user_link *link = container_of(call, struct user_link, status);

    if (response->status == HTTP_OK) {
        board_read_status(link->users->board, (int)(link - link->users->links), response->body);
    }
    fetch_status(link);
}

/* ---- for the stage ---- */

void users_turn(struct users *users, bool holds)
{
    uint64_t now_ms = clock_monotonic_ms();

    for (size_t i = 0; i < users->count; i++) {
        if (users->requests[i]->status == NULL && now_ms >= users->requests[i]->due_ms) {
            attempt(users, users->requests[i], holds);
        }
    }
    for (int i = 0; users->protocol == USERS_HTTP && i < users->open; i++) {
        if (now_ms >= users->links[i].due_ms) {
            fetch_status(&users->links[i]);
        }
    }
}

bool users_are_waiting(const struct users *users)
{
    return users->count > 0 && users->requests[users->count - 1]->status == NULL;
}

const struct cue *users_cue(const struct users *users, size_t index)
{
    return index < users->count ? &users->requests[index]->cue : NULL;
}

void users_describe(const struct users *users, cJSON *array)
{
    for (size_t i = 0; i < users->count; i++) {
        const struct user_request *request = users->requests[i];
        cJSON *object = document_add(array, NULL, cJSON_CreateObject());
        document_add_int(object, "card", request->cue.card);
        cJSON_AddStringToObject(object, "client", sender_of(request));
        cJSON_AddStringToObject(object, "kind", request->cue.kind);
        cJSON_AddStringToObject(object, "key", request->cue.key);
        cJSON_AddStringToObject(object, "text", request->cue.text);
        cJSON_AddStringToObject(object, "status", request->status != NULL ? request->status : "waiting");
        cJSON_AddStringToObject(object, "reason", request->reason != NULL ? request->reason : "");
        if (request->read != NULL) {
            cJSON_AddRawToObject(object, "read", request->read);
        }
    }
}

/* ---- opening and closing ---- */

static void on_grpc_closed(struct grpc_client *client)
{
    container_of(client, struct user_link, grpc)->users->open--;
}

static void on_http_closed(struct http_client *client)
{
    container_of(client, struct user_link, http)->users->open--;
}

static void on_chat_closed(struct zmq_socket *socket)
{
    container_of(socket, struct users, chat)->open--;
}

static int open_chat(struct users *users, struct error *error)
{
    char endpoint[32];

    snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", group_find(users->group, "broker")->port);
    users->chat = (struct zmq_socket){.on_message = on_chat_answer, .on_closed = on_chat_closed};
    if (zmq_hub_open(&users->hub, users->loop, error) != 0 ||
        zmq_socket_open(&users->chat, &users->hub, &(struct zmq_options){.type = ZMQ_DEALER}, error) != 0) {
        return error->code;
    }
    users->open++;
    return zmq_socket_connect(&users->chat, endpoint, error);
}

static int open_links(struct users *users, struct error *error)
{
    const struct scene *scene = users->board->scene;
    int code = 0;

    for (int i = 0; code == 0 && i < scene->card_count && scene->cards[i].kind != MEMBER_SEQUENCER; i++) {
        struct user_link *link = &users->links[i];
        char target[32];
        snprintf(target, sizeof target, "127.0.0.1:%u", group_find(users->group, scene->cards[i].name)->port);
        *link = (struct user_link){users, .grpc.on_closed = on_grpc_closed, .http.on_closed = on_http_closed,
                                   .status.on_done = on_status};
        code = users->protocol == USERS_GRPC ? grpc_client_init(&link->grpc, users->loop, target, error)
                                             : http_client_init(&link->http, users->loop, target, 0, error);
        users->open += code == 0;
    }
    return code;
}

struct users *users_open(struct group *group, struct board *board, struct error *error)
{
    struct users *users = memory_new(sizeof *users);
    struct log_options log = {.node = "lab", .screen = -1};

    *users = (struct users){&group->host->loop, group, board, board->scene->plan->users};
    snprintf(users->log_path, sizeof users->log_path, "%s/clients.jsonl", group->options->directory);
    remove(users->log_path);
    log.file = users->protocol != USERS_TYPE ? users->log_path : NULL;
    int code = log_open(&users->log, &log, error);
    if (code == 0 && users->protocol != USERS_TYPE) {
        code = users->protocol == USERS_ZMQ ? open_chat(users, error) : open_links(users, error);
    }
    if (code != 0) {
        users_close(users);
        return NULL;
    }
    return users;
}

void users_close(struct users *users)
{
    for (int i = users->open; i-- > 0;) {
        if (users->protocol == USERS_ZMQ) {
            zmq_socket_close(&users->chat);
        } else if (users->protocol == USERS_GRPC) {
            grpc_client_close(&users->links[i].grpc);
        } else {
            http_client_close(&users->links[i].http);
        }
    }
    while (users->open > 0) {
        uv_run(users->loop, UV_RUN_ONCE);
    }
    if (users->hub.context != NULL) {
        zmq_hub_close(&users->hub);
    }
    log_close(&users->log);
    for (size_t i = 0; i < SCENE_CARDS_MAX; i++) {
        http_call_free(&users->links[i].status);
    }
    for (size_t i = 0; i < users->count; i++) {
        http_call_free(&users->requests[i]->http);
        buffer_free(&users->requests[i]->body);
        free(users->requests[i]->reason);
        cJSON_free(users->requests[i]->read);
        free(users->requests[i]);
    }
    free(users->requests);
    free(users);
}
