#include "lab/show/live/users.h"

#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/net/http/http_status.h"
#include "common/system/clock.h"
#include "parte5-chat/wire/refusal.h"

#include <stdlib.h>

#define RETRY_MS         100 /* between two attempts */
#define CHAT_RETRY_MS    1000
#define STEERED_RETRY_MS 5000 /* for a request to one server of the chat, and for its probes */
#define ATTEMPT_MS       20000

/* A proposer answers within ten seconds, unless a hold stops its clock. A client that gave up meanwhile would
 * miss the decision, and its retry would be proposed again. */
#define PAXOS_ATTEMPT_MS (7 * 24 * 3600 * UINT64_C(1000))

struct user_request {
    struct users *users;
    struct cue cue;
    int card; /* the process that got the latest attempt */
    struct invocation invocation;
    const char *status; /* nullptr until it is answered; then "ok" or "error" */
    char *reason;       /* the explanation of an error; owned */
    char *read;         /* the value that a GET returned, as JSON; owned */
    uint64_t due_ms;    /* the time of the next attempt */
    struct buffer body;
    struct grpc_request grpc;
    struct http_call http;
};

/* The connection to the process of one card. */
struct user_link {
    struct users *users;
    struct grpc_client grpc;
    struct http_client http;
};

struct users {
    uv_loop_t *loop;
    struct group *group;
    struct board *board;
    enum part_users protocol;
    struct clients clients;         /* only for its log, its ZeroMQ hub and its parsers */
    struct user_request **requests; /* owned */
    size_t count, capacity;
    struct user_link links[SCENE_CARDS_MAX];
    struct zmq_socket chat;
    struct user_request *steered; /* the request of the chat that waits for its server's turn, or nullptr */
    uint64_t probe_again_ms;
    int open; /* the number of open connections */
};

static const char *sender_of(const struct user_request *request)
{
    const struct users *users = request->users;

    if (users->protocol == USERS_GRPC) {
        return users->board->scene->cards[request->cue.card].name;
    }
    return users->protocol == USERS_ZMQ ? request->cue.from : request->invocation.client;
}

/* ---- answers ---- */

static void complete(struct user_request *request, struct client_outcome outcome)
{
    struct users *users = request->users;

    request->status = outcome.status == CLIENT_OK ? "ok" : "error";
    if (outcome.status != CLIENT_OK && outcome.reason.length > 0) {
        request->reason = memory_copy_text(outcome.reason.bytes, outcome.reason.length);
    } else if (outcome.value.length > 0) {
        request->read = memory_copy_text(outcome.value.bytes, outcome.value.length);
    }
    if (users->steered == request) {
        users->steered = nullptr;
    }
    clients_log_complete(&users->clients, &request->invocation, &outcome);
    log_flush(&users->clients.log);
    users->board->changes++;
}

static void on_grpc_answer(struct grpc_request *call, int status, struct text body, bool)
{
    struct user_request *request = container_of(call, struct user_request, grpc);

    request->due_ms = clock_monotonic_ms() + RETRY_MS;
    if (status == GRPC_OK) {
        complete(request, clients_read_reply(&request->users->clients, &request->invocation, body));
    }
}

static void on_paxos_answer(struct http_call *call, const struct http_response *response)
{
    struct user_request *request = container_of(call, struct user_request, http);

    request->due_ms = clock_monotonic_ms() + RETRY_MS;
    if (response->status == HTTP_OK) {
        complete(request,
                 clients_read_decision(&request->users->clients, &request->invocation, response->body));
    } else if (response->status == HTTP_BAD_REQUEST) {
        complete(request, (struct client_outcome){CLIENT_ERROR, .reason = response->body});
    }
}

static void on_chat_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct users *users = container_of(socket, struct users, chat);
    struct chat_message answer = {};
    int code = chat_message_decode(&answer, CHAT_ANSWER, frames[count - 1], CHAT_MESSAGE_MAX, nullptr);
    struct text reason = refusal_reason(&answer);

    bool is_final = code == 0 && !refusal_is_temporary(&answer);
    for (size_t i = 0; is_final && i < users->count; i++) {
        struct user_request *request = users->requests[i];
        if (request->status == nullptr && text_is(answer.request_id, request->invocation.uuid.text)) {
            enum client_status status = answer.status == STATUS_OK ? CLIENT_OK : CLIENT_ERROR;
            complete(request, (struct client_outcome){status, .reason = reason});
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
        cJSON_AddStringToObject(data, "request_id", request->invocation.uuid.text);
        cJSON_AddStringToObject(data, "user", cue->from);
        cJSON_AddStringToObject(data, "channel", cue->key);
        cJSON_AddStringToObject(data, "message", cue->value);
    } else {
        cJSON_AddStringToObject(body, "message_uuid", request->invocation.uuid.text);
        cJSON_AddStringToObject(body, "command_type", cue->kind);
        cJSON_AddStringToObject(body, "sender_id", sender_of(request));
        cJSON_AddStringToObject(body, "key", cue->key);
        cJSON_AddStringToObject(body, "value", cue->value);
        document_add_decimal(body, "timestamp", (double)clock_wall_us() / 1e6, 6);
    }
    document_write(&request->body, body);
}

/* The logs and the verdict call a user of the chat by name, unless a process has that name. Any other request
 * gets a client of its own. */
static void name_client(struct user_request *request)
{
    struct users *users = request->users;
    struct invocation *invocation = &request->invocation;
    const char *user = request->cue.from;
    bool is_taken = group_find(users->group, user) != nullptr || strcmp(user, "lab") == 0;

    if (users->protocol == USERS_ZMQ && !is_taken) {
        text_copy(invocation->client, sizeof invocation->client, text_of(user));
    } else {
        snprintf(invocation->client, sizeof invocation->client, "client%zu", users->count);
    }
}

void users_request(struct users *users, const struct cue *cue)
{
    struct user_request *request = memory_new(sizeof *request);
    struct invocation *invocation = &request->invocation;

    *request = (struct user_request){.users = users,
                                     .cue = *cue,
                                     .card = cue->card,
                                     .grpc.on_done = on_grpc_answer,
                                     .http.on_done = on_paxos_answer};
    users->requests = memory_grow(users->requests, &users->capacity, users->count + 1, sizeof(void *));
    users->requests[users->count++] = request;
    *invocation = (struct invocation){.type = request->cue.kind,
                                      .uuid = uuid_new(),
                                      .command.is_set = cue->value[0] != '\0'};
    name_client(request);
    text_copy(invocation->command.key, sizeof invocation->command.key, text_of(cue->key));
    text_copy(invocation->command.value, sizeof invocation->command.value, text_of(cue->value));
    if (users->protocol == USERS_TYPE) {
        buffer_add_format(&request->body, "%s %s %s\n", cue->kind, cue->key, cue->value);
    } else {
        write_body(request);
        clients_log_invoke(&users->clients, invocation, sender_of(request));
        log_flush(&users->clients.log);
    }
    users->board->changes++;
}

static void send_to_chat(struct users *users, struct text body)
{
    (void)zmq_socket_send(&users->chat, (struct text[]){text_of(""), body}, 2, nullptr);
}

/* The broker gives requests to the running servers in turn. To reach one of them, the client sends probes
 * until that server gets one. Then it sends a probe for each other server, and its request. */
static void attempt_at_server(struct users *users, struct user_request *request)
{
    struct board *board = users->board;
    bool has_probed = users->steered == request;

    if (users->steered != nullptr && !has_probed) {
        return; /* another request is probing */
    }
    if (board_is_down(board, request->card)) {
        users->steered = nullptr;
        return;
    }
    if (has_probed && board->probed == request->card) {
        for (int card = 0; card < board->scene->card_count; card++) {
            if (card != request->card && !board_is_down(board, card)) {
                send_to_chat(users, text_of(CLIENTS_CHAT_PROBE));
            }
        }
        send_to_chat(users, buffer_text(&request->body));
        users->steered = nullptr;
        request->due_ms = clock_monotonic_ms() + STEERED_RETRY_MS;
    } else if (!has_probed || board->probed != SCENE_NO_CARD ||
               clock_monotonic_ms() >= users->probe_again_ms) {
        users->steered = request;
        users->probe_again_ms = clock_monotonic_ms() + STEERED_RETRY_MS;
        board->probed = SCENE_NO_CARD;
        send_to_chat(users, text_of(CLIENTS_CHAT_PROBE));
    }
}

/* A client of Paxos stays with its proposer during a hold. Otherwise it follows the leader, but not across a
 * partition. */
static int choose_proposer(struct users *users, const struct user_request *request)
{
    const struct board *board = users->board;

    if (users->group->hold[0] != '\0') {
        return request->card;
    }
    const struct member *leader = group_leader(users->group);
    if (leader == nullptr) {
        return request->card;
    }
    int card = scene_find_card(board->scene, text_of(leader->name));
    bool is_on_same_side = board->cards[card].is_cut_off == board->cards[request->card].is_cut_off;
    return is_on_same_side ? card : request->card;
}

static const char *method_of(const char *kind)
{
    if (strcmp(kind, "SET") == 0) {
        return "/kv.KvService/Set";
    }
    return strcmp(kind, "GET") == 0 ? "/kv.KvService/Get" : "/kv.KvService/Print";
}

static void attempt(struct users *users, struct user_request *request)
{
    struct text body = buffer_text(&request->body);

    if (users->protocol == USERS_ZMQ) {
        if (request->card != SCENE_NO_CARD) {
            attempt_at_server(users, request);
        } else if (users->steered == nullptr) {
            request->due_ms = clock_monotonic_ms() + CHAT_RETRY_MS;
            send_to_chat(users, body);
        }
        return;
    }
    if (users->protocol == USERS_HTTP) {
        request->card = choose_proposer(users, request);
    }
    struct user_link *link = &users->links[request->card];
    struct member *member = group_find(users->group, users->board->scene->cards[request->card].name);
    if (member->exited || !member->ready) {
        return;
    }
    request->due_ms = UINT64_MAX;
    if (users->protocol == USERS_TYPE) {
        child_type(&member->child, body);
        request->status = "ok";
        users->board->changes++;
    } else if (users->protocol == USERS_HTTP) {
        http_client_call(&link->http, &request->http, "POST", "/propose?wait=decided", body,
                         PAXOS_ATTEMPT_MS);
    } else {
        grpc_client_call(&link->grpc, &request->grpc, method_of(request->cue.kind), body, ATTEMPT_MS);
    }
}

/* ---- for the backend ---- */

void users_turn(struct users *users)
{
    uint64_t now_ms = clock_monotonic_ms();

    users->board->has_open_write = false;
    for (size_t i = 0; i < users->count; i++) {
        struct user_request *request = users->requests[i];
        if (request->status == nullptr && now_ms >= request->due_ms) {
            attempt(users, request);
        }
        users->board->has_open_write |= request->status == nullptr && request->invocation.command.is_set;
    }
}

bool users_are_waiting(const struct users *users)
{
    return users->count > 0 && users->requests[users->count - 1]->status == nullptr;
}

void users_describe(const struct users *users, cJSON *array)
{
    for (size_t i = 0; i < users->count; i++) {
        const struct user_request *request = users->requests[i];
        cJSON *object = document_add(array, nullptr, cJSON_CreateObject());
        document_add_int(object, "card", request->card);
        cJSON_AddStringToObject(object, "client", sender_of(request));
        cJSON_AddStringToObject(object, "kind", request->cue.kind);
        cJSON_AddStringToObject(object, "key", request->cue.key);
        cJSON_AddStringToObject(object, "text", request->cue.text);
        cJSON_AddStringToObject(object, "status", request->status != nullptr ? request->status : "waiting");
        cJSON_AddStringToObject(object, "reason", request->reason != nullptr ? request->reason : "");
        cJSON_AddStringToObject(object, "uuid", request->invocation.uuid.text);
        if (request->read != nullptr) {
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
    const char *endpoint = STRING_OF("tcp://%s", group_find(users->group, "broker")->address);
    struct zmq_hub *hub = &users->clients.hub;

    users->chat = (struct zmq_socket){.on_message = on_chat_answer, .on_closed = on_chat_closed};
    if (zmq_hub_open(hub, users->loop, error) != 0 ||
        zmq_socket_open(&users->chat, hub, &(struct zmq_options){.type = ZMQ_DEALER}, error) != 0) {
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
        const char *target = group_find(users->group, scene->cards[i].name)->address;
        *link = (struct user_link){.users = users,
                                   .grpc.on_closed = on_grpc_closed,
                                   .http.on_closed = on_http_closed};
        if (users->protocol == USERS_GRPC) {
            code = grpc_client_init(&link->grpc, users->loop, target, error);
        } else {
            code = http_client_init(&link->http, users->loop, target, 0, error);
        }
        if (code == 0) {
            users->open++;
        }
    }
    return code;
}

struct users *users_open(struct group *group, struct board *board, struct error *error)
{
    struct users *users = memory_new(sizeof *users);

    *users = (struct users){.loop = &group->host->loop,
                            .group = group,
                            .board = board,
                            .protocol = board->scene->plan->users};
    int code = clients_open_log(&users->clients, group, error);
    if (code == 0 && users->protocol == USERS_ZMQ) {
        code = open_chat(users, error);
    } else if (code == 0 && users->protocol != USERS_TYPE) {
        code = open_links(users, error);
    }
    if (code != 0) {
        users_close(users);
        return nullptr;
    }
    return users;
}

void users_close(struct users *users)
{
    for (int i = users->open - 1; i >= 0; i--) {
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
    clients_free(&users->clients);
    for (size_t i = 0; i < users->count; i++) {
        http_call_free(&users->requests[i]->http);
        buffer_free(&users->requests[i]->body);
        free(users->requests[i]->reason);
        free(users->requests[i]->read);
        free(users->requests[i]);
    }
    free(users->requests);
    free(users);
}
