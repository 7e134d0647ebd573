#include "lab/show/live/server.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/net/bind_host.h"
#include "common/system/clock.h"
#include "lab/run/ports.h"

#include <arpa/inet.h>
#include <qrencode.h>
#include <sodium.h>
#include <stdlib.h>

#define DEFAULT_PORT 8800

/* A waiting request is answered after this time at the latest. The page gives up a little later. */
#define POLL_MS 8000

/* ---- publishing the state ---- */

static void reply(struct http_exchange *exchange, cJSON *document)
{
    struct buffer body = {};

    document_write(&body, document);
    http_reply(exchange, HTTP_OK, "application/json", buffer_text(&body));
    buffer_free(&body);
}

static void reply_frame(const struct live_server *server, struct http_exchange *exchange,
                        const struct frame *frame, bool with_diagram)
{
    cJSON *document = cJSON_CreateObject();

    document_add_int(document, "version", server->version);
    document_add_json(document, "state", buffer_text(&frame->state));
    if (with_diagram) {
        document_add_json(document, "diagram",
                          frame->diagram.length > 0 ? buffer_text(&frame->diagram) : text_of("null"));
    }
    reply(exchange, document);
}

static void answer_waiting(struct live_server *server, bool with_diagram)
{
    struct http_exchange **waiting = server->waiting;
    size_t count = server->waiting_count;

    server->waiting = nullptr; /* after a reply, the next request of its connection may be added */
    server->waiting_count = server->waiting_capacity = 0;
    server->answered_ms = server->session->host.time_ms;
    for (size_t i = 0; i < count; i++) {
        reply_frame(server, waiting[i], &server->published, with_diagram);
    }
    free(waiting);
}

/* Returns true if the content differed. */
static bool replace(struct buffer *buffer, const struct buffer *content)
{
    bool differs = !text_equal(buffer_text(buffer), buffer_text(content));

    if (differs) {
        buffer_clear(buffer);
        buffer_add_text(buffer, buffer_text(content));
    }
    return differs;
}

void live_server_publish(struct live_server *server)
{
    struct session *session = server->session;
    const struct backend *backend = &session->player.backend;
    cJSON *document = player_describe(&session->player);
    struct buffer state = {};

    document_add_unsigned(document, "scene", session->index);
    document_add_int(document, "frame", session->recording.count);
    cJSON_AddBoolToObject(document, "busy", server->is_busy || server->queued > 0);
    if (backend->notice.code != ERROR_NONE) {
        cJSON_AddStringToObject(document, "notice", backend->notice.words);
    }
    document_write(&state, document);
    bool has_new_state = replace(&server->published.state, &state);
    bool has_new_diagram = replace(&server->published.diagram, &backend->diagram);
    buffer_free(&state);

    if (has_new_state || has_new_diagram) {
        server->version++;
    }
    if (has_new_diagram) {
        server->diagram_version = server->version;
    }
    if (has_new_state || has_new_diagram || session->host.time_ms > server->answered_ms + POLL_MS) {
        answer_waiting(server, has_new_diagram);
    }
}

/* ---- requests ---- */

/* The page's parameters need no decoding. */

static void get_page(struct live_server *, struct http_exchange *exchange, const struct http_request *)
{
    struct buffer page = {};

    recording_write_page(nullptr, &page);
    http_reply(exchange, HTTP_OK, "text/html; charset=utf-8", buffer_text(&page));
    buffer_free(&page);
}

static void get_frame(struct live_server *server, struct http_exchange *exchange, struct text digits)
{
    int64_t number = -1;

    text_to_int(digits, 0, INT64_MAX, &number);
    const struct frame *frame = recording_find(&server->session->recording, number);
    if (frame != nullptr) {
        reply_frame(server, exchange, frame, true);
    } else {
        http_fail(exchange, HTTP_NOT_FOUND, "there is no such frame");
    }
}

static void get_state(struct live_server *server, struct http_exchange *exchange,
                      const struct http_request *request)
{
    struct text frame = http_query_find(request->query, "frame");
    int64_t known = 0;

    text_to_int(http_query_find(request->query, "after"), 0, server->version, &known);
    if (frame.length > 0) {
        get_frame(server, exchange, frame);
    } else if (server->published.state.length > 0 && known != server->version) {
        reply_frame(server, exchange, &server->published, known < server->diagram_version);
    } else if (server->waiting_count < HTTP_CONNECTIONS_MAX) {
        server->waiting = memory_grow(server->waiting, &server->waiting_capacity, server->waiting_count + 1,
                                      sizeof(void *));
        server->waiting[server->waiting_count++] = exchange;
    } else {
        http_fail(exchange, HTTP_UNAVAILABLE, "too many requests are waiting");
    }
}

static void post_vote(struct live_server *server, struct http_exchange *exchange,
                      const struct http_request *request)
{
    struct question *question = &server->session->player.question;
    struct text voter = http_query_find(request->query, "voter");
    int64_t answer;

    if (voter.length == 0 || !text_to_int(http_query_find(request->query, "answer"), 0, INT_MAX, &answer)) {
        http_fail(exchange, HTTP_BAD_REQUEST, "a vote needs question, voter and answer");
    } else if (!question_vote(question, http_query_find(request->query, "question"), voter, (int)answer)) {
        http_fail(exchange, HTTP_CONFLICT, "this question is closed, or has no such answer");
    } else {
        reply(exchange, cJSON_CreateObject());
    }
}

static void get_teacher(struct live_server *server, struct http_exchange *exchange,
                        const struct http_request *)
{
    const struct scene_list *list = &server->session->scenes;
    cJSON *document = cJSON_CreateObject();
    cJSON *scenes = cJSON_AddArrayToObject(document, "scenes");
    cJSON *modules = cJSON_AddArrayToObject(document, "qr"); /* row by row; 1 is dark */
    QRcode *code = QRcode_encodeString8bit(server->address, 0, QR_ECLEVEL_M);

    cJSON_AddStringToObject(document, "address", server->address);
    for (size_t i = 0; i < list->count; i++) {
        cJSON *scene = document_add(scenes, nullptr, phrase_describe(&list->items[i].title));
        cJSON_AddStringToObject(scene, "part", scene_subject(&list->items[i]));
    }
    for (int i = 0; code != nullptr && i < code->width * code->width; i++) {
        document_add_int(modules, nullptr, code->data[i] & 1);
    }
    QRcode_free(code);
    reply(exchange, document);
}

static bool needs_scene_file(const struct cue *cue)
{
    return cue->verb > CUE_ASK || cue_asks_in_words(cue);
}

static void post_do(struct live_server *server, struct http_exchange *exchange,
                    const struct http_request *request)
{
    const struct session *session = server->session;
    struct text line = request->body.length > 0 ? request->body : text_of("");
    struct text index = line;
    struct cue cue = {.verb = CUE_STEP};
    struct error error;

    int64_t last_scene = (int64_t)session->scenes.count - 1;
    if (text_skip(&index, "scene ") && text_to_int(index, 0, last_scene, &server->next_scene)) {
        reply(exchange, cJSON_CreateObject());
        return;
    }
    bool is_next = text_is(line, "next");
    if (!is_next && scene_parse_action(session->player.backend.scene, line, &cue, &error) != 0) {
        http_fail(exchange, HTTP_BAD_REQUEST, error.words);
    } else if (needs_scene_file(&cue)) {
        http_fail(exchange, HTTP_BAD_REQUEST, _("this action works only in a scene file"));
    } else if (server->queued == SERVER_QUEUED_MAX) {
        http_fail(exchange, HTTP_TOO_MANY_REQUESTS, _("earlier actions are still running"));
    } else {
        server->queue[server->queued++] = cue;
        reply(exchange, cJSON_CreateObject());
    }
}

static bool has_key(const struct live_server *server, const struct http_request *request)
{
    struct text key = http_query_find(request->query, "key");
    return key.length == strlen(server->key) && sodium_memcmp(key.bytes, server->key, key.length) == 0;
}

static void on_request(struct http_server *http, struct http_exchange *exchange,
                       const struct http_request *request)
{
    static const struct live_route {
        const char *method, *path;
        void (*handle)(struct live_server *, struct http_exchange *, const struct http_request *);
        bool needs_key;
    } routes[] = {
        {"GET", "/", get_page},
        {"GET", "/state", get_state},
        {"POST", "/vote", post_vote},
        {"GET", "/teacher", get_teacher, .needs_key = true},
        {"POST", "/do", post_do, .needs_key = true},
        {nullptr},
    };
    struct live_server *server = container_of(http, struct live_server, http);
    const struct live_route *route = routes;

    while (route->path != nullptr && !text_is(request->path, route->path)) {
        route++;
    }
    http_add_header(exchange, "Cache-Control", text_of("no-store"));
    http_add_header(exchange, "X-Content-Type-Options", text_of("nosniff"));
    /* The page states the rest of its policy itself. This rule works only in a header. */
    http_add_header(exchange, "Content-Security-Policy", text_of("frame-ancestors 'none'"));
    if (request->is_other_site) {
        http_fail(exchange, HTTP_FORBIDDEN, "requests from other sites are refused");
    } else if (route->path == nullptr) {
        http_fail(exchange, HTTP_NOT_FOUND, "there is no such page");
    } else if (route->needs_key && !has_key(server, request)) {
        http_fail(exchange, HTTP_FORBIDDEN, _("this needs the teacher's address, which lab live printed"));
    } else if (!text_is(request->method, route->method)) {
        http_add_header(exchange, "Allow", text_of(route->method));
        http_fail(exchange, HTTP_METHOD_NOT_ALLOWED, "wrong method");
    } else {
        route->handle(server, exchange, request);
    }
}

/* ---- opening and closing ---- */

/* Reads --public-url or LAB_PUBLIC_URL. It may lack "http://". */
static int read_public_url(struct live_server *server, const char *url, struct error *error)
{
    struct text rest = text_trim(text_of(url));
    const char *scheme = text_skip(&rest, "https://") ? "https" : "http";

    text_skip(&rest, "http://");
    while (rest.length > 0 && rest.bytes[rest.length - 1] == '/') {
        rest.length--;
    }
    if (!text_is_name(rest, 200, ".-_~:/[]%") || text_contains(rest, text_of("//"))) {
        return error_set(error, ERROR_CONFIG,
                         "the public address is \"%.60s\": write it like http://192.168.0.10:8800", url);
    }
    snprintf(server->address, sizeof server->address, "%s://%.*s", scheme, (int)rest.length, rest.bytes);
    return 0;
}

/* If the server listens on all addresses, the class gets the address of the first network interface. */
static void choose_address(struct live_server *server, const char *host)
{
    if (text_is_one_of(text_of(host), "0.0.0.0 ::")) {
        host = inet_ntoa(ports_public_address());
    }
    snprintf(server->address, sizeof server->address,
             strchr(host, ':') != nullptr ? "http://[%s]:%u" : "http://%s:%u", host, server->http.tcp.port);
}

static int listen_at(struct live_server *server, const char *host, struct error *error)
{
    const struct session_arguments *arguments = &server->session->arguments;
    uv_loop_t *loop = &server->session->host.loop;
    unsigned port = arguments->has_port ? arguments->port : DEFAULT_PORT;

    server->http.on_request = on_request;
    /* The server needs a log. This one writes nothing. */
    (void)log_open(&server->log, &(struct log_options){.node = "lab", .screen = -1}, error);
    int code = http_server_open(&server->http, loop, &server->log, host, port, error);
    if (code == ERROR_NETWORK && !arguments->has_port) { /* take any free port */
        uv_run(loop, UV_RUN_NOWAIT);                     /* finishes closing the first listener */
        code = http_server_open(&server->http, loop, &server->log, host, 0, error);
    }
    return code;
}

int live_server_open(struct live_server *server, struct error *error)
{
    const struct session_arguments *arguments = &server->session->arguments;
    const char *public_url =
        arguments->public_url != nullptr ? arguments->public_url : config_text("LAB_PUBLIC_URL", nullptr);
    const char *host = arguments->host != nullptr ? arguments->host : config_text("LAB_LIVE_HOST", nullptr);
    unsigned char secret[sizeof server->key / 2];
    struct bind_host setting;

    if (host == nullptr) {
        if (bind_host_read(&setting, error) != 0) {
            return error->code;
        }
        host = setting.text;
    }
    if (strcmp(host, BIND_LOOPBACK) == 0) {
        host = "127.0.0.1";
    }
    if (public_url != nullptr && read_public_url(server, public_url, error) != 0) {
        return error->code;
    }
    if (listen_at(server, host, error) != 0) {
        return error->code;
    }
    if (public_url == nullptr) {
        choose_address(server, host);
    }
    server->is_local = strcmp(host, "127.0.0.1") == 0;
    randombytes_buf(secret, sizeof secret);
    sodium_bin2hex(server->key, sizeof server->key, secret, sizeof secret);
    /* A page that is still open from an earlier start has a lower version. */
    server->version = server->diagram_version = clock_wall_us();
    return 0;
}

void live_server_close(struct live_server *server)
{
    answer_waiting(server, false);
    server->version++; /* a request that arrives now is answered at once */
    http_server_close(&server->http, 0);
}
