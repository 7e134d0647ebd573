#include "common/net/grpc/grpc_client.h"

#include "common/base/container_of.h"
#include "common/net/bind_host.h"
#include "common/net/grpc/http2.h"

#include <netdb.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#define REPLY_MAX      (64 * 1024 * 1024) /* bytes of a reply */
#define HEADERS_MAX    (64 * 1024)        /* bytes of a reply's headers */
#define WINDOW_SIZE    (4 * 1024 * 1024)  /* bytes of the flow-control window */
#define STREAMS_MAX    10000              /* most open streams, even if the server allows more */
#define ATTEMPT_MS     5000               /* time-out for one address, including the HTTP/2 handshake */
#define BACKOFF_MIN_MS 50                 /* the pause after all addresses have failed; it doubles */
#define BACKOFF_MAX_MS 2000

struct grpc_client_connection {
    struct http2 http2;
    struct grpc_client *client;
    bool ready; /* the server's SETTINGS frame has arrived */
    size_t open_streams;
    struct grpc_request *requests; /* a list of the calls on this connection */
};

static struct grpc_client_connection *connection_of(struct tcp_connection *tcp)
{
    return container_of(tcp, struct grpc_client_connection, http2.tcp);
}

/* A retired connection finishes its calls, but gets no new ones. */
static bool is_retired(const struct grpc_client_connection *connection)
{
    return connection->client->connection != connection;
}

/* ---- queueing and ending a call ---- */

/* Prepares an attempt, and appends the request to the waiting ones. */
static void enqueue(struct grpc_request *request)
{
    request->connection = nullptr;
    request->unsent = (struct text){request->frame, request->frame_length};
    request->last_write = 0;
    request->http_status = 0;
    request->grpc_status = -1;
    request->is_grpc = false;
    request->header_bytes = 0;
    grpc_reader_start(&request->reader, REPLY_MAX);
    buffer_clear(&request->sentence);
    DL_APPEND(request->client->waiting, request);
}

static void unlink_request(struct grpc_request *request)
{
    if (request->connection != nullptr) {
        DL_DELETE(request->connection->requests, request);
    } else {
        DL_DELETE(request->client->waiting, request);
    }
}

/* Ends a call. The callback may free the request or close the client. */
static void finish(struct grpc_request *request, int status, struct text reply, bool sent)
{
    /* `reply` may point into these buffers. */
    struct buffer message = request->reader.message;
    struct buffer sentence = request->sentence;

    alarm_remove(&request->client->hub.alarm, &request->deadline);
    unlink_request(request);
    free(request->frame);
    request->on_done(request, status, reply, sent);
    buffer_free(&message);
    buffer_free(&sentence);
}

/* Ends a call with a local error. */
static void fail(struct grpc_request *request, int status, const struct error *error, bool sent)
{
    request->error = error;
    finish(request, status, text_of(error->text), sent);
}

/* True if the server may have seen the request. */
static bool was_sent(const struct grpc_request *request)
{
    if (request->connection == nullptr) {
        return request->sent;
    }
    return request->last_write != 0 && request->last_write <= request->connection->http2.tcp.writes;
}

static void cancel_stream(struct grpc_request *request)
{
    struct http2 *http2 = &request->connection->http2;

    if (http2->tcp.state != TCP_CLOSED) {
        (void)nghttp2_session_set_stream_user_data(http2->session, request->stream_id, nullptr);
        (void)nghttp2_submit_rst_stream(http2->session, NGHTTP2_FLAG_NONE, request->stream_id,
                                        NGHTTP2_CANCEL);
        tcp_touch(&http2->tcp);
    }
}

static void on_due(struct deadline *deadline)
{
    struct grpc_request *request = container_of(deadline, struct grpc_request, deadline);
    struct grpc_client *client = request->client;
    unsigned long long timeout_ms = request->timeout_ms;
    bool sent = was_sent(request);
    struct error error;

    if (!sent && client->last_failure.code != ERROR_NONE) {
        error_set(&error, ERROR_NETWORK, "not sent within %llu ms", timeout_ms);
        error_because_of(&error, &client->last_failure);
    } else {
        error_set(&error, ERROR_NETWORK, "no answer from %s within %llu ms", client->target.authority,
                  timeout_ms);
        if (!sent) {
            error_because(&error, "not sent");
        }
    }
    if (request->connection != nullptr) {
        cancel_stream(request);
    }
    fail(request, GRPC_DEADLINE_EXCEEDED, &error, sent);
}

/* ---- replies ---- */

/* Parses a status code. Returns -1 if it is invalid. */
static int read_status(struct text digits)
{
    int64_t number = -1;

    (void)text_to_int(digits, 0, 9999, &number);
    return (int)number;
}

static int on_header(void *call, struct text name, struct text value)
{
    struct grpc_request *request = call;

    request->header_bytes += name.length + value.length;
    if (request->header_bytes > HEADERS_MAX) {
        struct error error;
        error_set(&error, ERROR_TOO_LONG, "the reply's headers are too long");
        cancel_stream(request);
        fail(request, GRPC_INTERNAL, &error, true);
    } else if (text_is(name, "grpc-status")) {
        request->grpc_status = read_status(value);
    } else if (text_is(name, ":status")) {
        request->http_status = read_status(value);
    } else if (text_is(name, "content-type")) {
        request->is_grpc = grpc_content_type_is_grpc(value);
    } else if (text_is(name, "grpc-message")) {
        buffer_clear(&request->sentence);
        grpc_sentence_decode(&request->sentence, value);
    }
    return 0;
}

static void on_data(void *call, const uint8_t *bytes, size_t length)
{
    struct grpc_request *request = call;
    struct error error;

    if (request->is_grpc) { /* other bodies are ignored */
        enum grpc_status status = grpc_reader_feed(&request->reader, bytes, length, &error);
        if (status != GRPC_OK) {
            cancel_stream(request);
            fail(request, (int)status, &error, true);
        }
    }
}

/* Maps the HTTP status of a proxy to a gRPC status (grpc/doc/http-grpc-status-mapping.md). */
static int status_of_http(int http_status)
{
    switch (http_status) {
    case 400:
        return GRPC_INTERNAL;
    case 401:
        return GRPC_UNAUTHENTICATED;
    case 403:
        return GRPC_PERMISSION_DENIED;
    case 404:
        return GRPC_UNIMPLEMENTED;
    case 429:
    case 502:
    case 503:
    case 504:
        return GRPC_UNAVAILABLE;
    default:
        return GRPC_UNKNOWN;
    }
}

/* Ends a call whose reply is complete. */
static void on_reply(struct grpc_request *request)
{
    struct text sentence = buffer_text(&request->sentence);
    struct error error;

    if (request->unsent.length > 0) { /* the server replied before the request ended */
        cancel_stream(request);
    }
    if (request->grpc_status > GRPC_OK) {
        if (sentence.length == 0) {
            sentence = text_of(grpc_status_name(request->grpc_status));
        }
        finish(request, request->grpc_status, sentence, true);
    } else if (request->http_status != 200) {
        error_set(&error, ERROR_NETWORK, "the server answered with HTTP status %d", request->http_status);
        fail(request, status_of_http(request->http_status), &error, true);
    } else if (!request->is_grpc || request->grpc_status != GRPC_OK) {
        error_set(&error, ERROR_NETWORK, "the server's answer is not gRPC");
        fail(request, GRPC_UNKNOWN, &error, true);
    } else {
        int status = (int)grpc_reader_end(&request->reader, &error);
        if (status == GRPC_OK) {
            finish(request, status, buffer_text(&request->reader.message), true);
        } else {
            fail(request, status, &error, true);
        }
    }
}

/* Ends or retries a call whose stream closed before the reply was complete. `code` is an error code of
 * HTTP/2. */
static void on_reset(struct grpc_request *request, uint32_t code)
{
    struct error error;
    int status = GRPC_INTERNAL;

    if (code == NGHTTP2_REFUSED_STREAM && (is_retired(request->connection) || !request->repeated)) {
        request->repeated = !is_retired(request->connection);
        unlink_request(request);
        enqueue(request); /* a refused stream had no effect */
        return;
    }
    if (code == NGHTTP2_REFUSED_STREAM) {
        status = GRPC_UNAVAILABLE;
    } else if (code == NGHTTP2_CANCEL) {
        status = GRPC_CANCELLED;
    } else if (code == NGHTTP2_ENHANCE_YOUR_CALM) {
        status = GRPC_RESOURCE_EXHAUSTED;
    }
    error_set(&error, ERROR_NETWORK, "the server ended the call");
    error_because(&error, nghttp2_http2_strerror(code));
    fail(request, status, &error, code != NGHTTP2_REFUSED_STREAM);
}

/* ---- connecting ---- */

/* The client resolves the name and tries each address. It backs off exponentially after failures. */

static void record_failure(struct grpc_client *client, const char *why)
{
    error_set_because(&client->last_failure, ERROR_NETWORK, why, "%s", client->target.authority);
    bind_host_explain_refusal(&client->last_failure, &client->target, why);
}

static void stop_attempts(struct grpc_client *client)
{
    uv_timer_stop(&client->hub.timer);
    uv_freeaddrinfo(client->addresses);
    client->addresses = client->next_address = nullptr;
}

static void on_attempt_over(uv_timer_t *timer)
{
    struct grpc_client *client = container_of(timer, struct grpc_client, hub.timer);
    tcp_lose(&client->connection->http2.tcp, "it does not answer");
}

static void on_pause_over(uv_timer_t *timer)
{
    struct grpc_client *client = container_of(timer, struct grpc_client, hub.timer);

    if (client->waiting != nullptr) {
        grpc_client_connect(client);
    }
}

/* Connects to the next address, or pauses if none is left. */
static void try_next(struct grpc_client *client)
{
    const struct addrinfo *address = client->next_address;

    if (address == nullptr) {
        stop_attempts(client);
        uv_timer_start(&client->hub.timer, on_pause_over, client->backoff_ms, 0);
        client->backoff_ms = MIN(client->backoff_ms * 2, BACKOFF_MAX_MS);
        return;
    }
    client->next_address = address->ai_next;
    client->connection = connection_of(tcp_connect(&client->hub, address->ai_addr));
    client->connection->client = client;
    uv_timer_start(&client->hub.timer, on_attempt_over, ATTEMPT_MS, 0);
}

static void on_resolved(void *owner, struct addrinfo *addresses, const char *failure)
{
    struct grpc_client *client = owner;

    client->lookup = nullptr;
    if (failure != nullptr) {
        record_failure(client, failure);
    }
    client->addresses = client->next_address = addresses;
    try_next(client);
}

bool grpc_client_connect(struct grpc_client *client)
{
    if (client->connection != nullptr) {
        return client->connection->ready;
    }
    bool pauses = uv_is_active((uv_handle_t *)&client->hub.timer);
    if (!pauses && client->lookup == nullptr && !client->hub.closing) {
        client->lookup = target_resolve(&client->target, client->hub.loop, on_resolved, client);
    }
    return false;
}

/* Sends the waiting calls, connecting first if necessary. */
static void wake(struct grpc_client *client)
{
    if (!client->hub.closing && grpc_client_connect(client)) {
        tcp_touch(&client->connection->http2.tcp);
    }
}

static void mark_ready(struct grpc_client_connection *connection)
{
    struct grpc_client *client = connection->client;

    connection->ready = true;
    stop_attempts(client);
    client->backoff_ms = BACKOFF_MIN_MS;
    client->last_failure.code = ERROR_NONE;
}

/* Lets the connection finish its calls. New calls get a new connection. */
static void retire(struct grpc_client_connection *connection, const char *why)
{
    struct grpc_client *client = connection->client;

    if (is_retired(connection)) {
        return;
    }
    client->connection = nullptr;
    if (!client->hub.closing) {
        record_failure(client, why != nullptr ? why : "the connection was closed");
        try_next(client);
    }
}

/* ---- requests ---- */

static ssize_t on_frame_wanted(nghttp2_session *session, int32_t stream_id, uint8_t *room, size_t length,
                               uint32_t *flags, nghttp2_data_source *, void *context)
{
    const struct http2 *http2 = context;
    struct grpc_request *request = nghttp2_session_get_stream_user_data(session, stream_id);

    if (request == nullptr) { /* the call was cancelled */
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    size_t taken = http2_take(&request->unsent, room, length);
    if (request->unsent.length == 0) {
        *flags |= NGHTTP2_DATA_FLAG_EOF;
        request->last_write = http2->tcp.writes + 1;
    }
    return (ssize_t)taken;
}

/* Passes a waiting request to nghttp2. Returns false if the connection has used up its stream numbers. */
static bool submit(struct grpc_client_connection *connection, struct grpc_request *request)
{
    struct grpc_client *client = connection->client;
    uint64_t now_ms = uv_now(client->hub.loop);
    uint64_t left_ms = request->deadline_ms > now_ms ? request->deadline_ms - now_ms : 1;
    /* Calls that did not wait all send their whole time-out: a repeated header compresses to one byte. */
    bool waited = left_ms + 1 < request->timeout_ms;
    char timeout[GRPC_TIMEOUT_LENGTH + 1];
    size_t timeout_length = grpc_timeout_write(timeout, waited ? left_ms : request->timeout_ms);
    const nghttp2_nv headers[] = {
        HTTP2_STATIC(":method", "POST"),
        HTTP2_STATIC(":scheme", "http"),
        HTTP2_HEADER(":path", request->frame + request->frame_length, request->method_length,
                     NGHTTP2_NV_FLAG_NONE),
        HTTP2_HEADER(":authority", client->target.authority, strlen(client->target.authority),
                     NGHTTP2_NV_FLAG_NO_COPY_VALUE),
        HTTP2_STATIC("content-type", "application/grpc"),
        HTTP2_STATIC("te", "trailers"),
        HTTP2_STATIC("user-agent", "ordem"),
        HTTP2_HEADER("grpc-timeout", timeout, timeout_length,
                     waited ? NGHTTP2_NV_FLAG_NO_INDEX : NGHTTP2_NV_FLAG_NONE),
    };
    nghttp2_data_provider provider = {.read_callback = on_frame_wanted};

    request->stream_id = nghttp2_submit_request(connection->http2.session, nullptr, headers,
                                                COUNT_OF(headers), &provider, request);
    if (request->stream_id < 0) {
        return false;
    }
    DL_DELETE(client->waiting, request);
    DL_APPEND(connection->requests, request);
    request->connection = connection;
    connection->open_streams++;
    return true;
}

/* Submits as many waiting calls as the server allows at once, and collects the frames. */
static void collect(struct tcp_connection *tcp, struct buffer *output)
{
    struct grpc_client_connection *connection = connection_of(tcp);
    struct grpc_client *client = connection->client;
    nghttp2_session *session = connection->http2.session;
    size_t allowed = nghttp2_session_get_remote_settings(session, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);

    while (client->waiting != nullptr && connection->ready && !is_retired(connection) &&
           connection->open_streams < MIN(allowed, STREAMS_MAX)) {
        if (!submit(connection, client->waiting)) {
            (void)nghttp2_submit_goaway(session, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, nullptr, 0);
            retire(connection, nullptr);
        }
    }
    http2_collect(tcp, output);
}

/* ---- one connection ---- */

static int on_frame(void *context, void *call, const nghttp2_frame *frame)
{
    struct grpc_client_connection *connection = context;
    const nghttp2_frame_hd *head = &frame->hd;
    bool is_reply = call != nullptr && (head->type == NGHTTP2_HEADERS || head->type == NGHTTP2_DATA);
    bool is_settings = head->type == NGHTTP2_SETTINGS && (head->flags & NGHTTP2_FLAG_ACK) == 0;

    if (is_reply && (head->flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        (void)nghttp2_session_set_stream_user_data(connection->http2.session, head->stream_id, nullptr);
        on_reply(call);
    } else if (is_settings && !connection->ready) {
        mark_ready(connection);
    } else if (head->type == NGHTTP2_GOAWAY) {
        retire(connection, "the server is shutting down");
    }
    return 0;
}

static void on_stream_closed(void *context, void *call, uint32_t code)
{
    struct grpc_client_connection *connection = context;

    connection->open_streams--;
    if (call != nullptr) {
        on_reset(call, code);
    }
    tcp_touch(&connection->http2.tcp); /* there is room for another stream */
    if (is_retired(connection)) {
        wake(connection->client);
    }
}

static void on_open(struct tcp_connection *tcp)
{
    static const struct http2_role role = {
        .settings = {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
                     {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_SIZE},
                     {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HEADERS_MAX},
                     {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}},
        .window = WINDOW_SIZE,
        .on_header = on_header,
        .on_data = on_data,
        .on_frame = on_frame,
        .on_stream_closed = on_stream_closed,
    };
    http2_open(&connection_of(tcp)->http2, &role);
}

static void on_lost(struct tcp_connection *tcp, const char *why)
{
    struct grpc_client_connection *connection = connection_of(tcp);
    struct grpc_client *client = connection->client;
    struct grpc_request *request;
    struct error error;

    error_set_because(&error, ERROR_NETWORK, why != nullptr ? why : "closed", "the connection to %s was lost",
                      client->target.authority);
    retire(connection, why);
    while ((request = connection->requests) != nullptr) {
        request->sent = was_sent(request);
        if (request->sent && !client->hub.closing) {
            fail(request, GRPC_UNAVAILABLE, &error, true);
        } else {
            unlink_request(request);
            enqueue(request);
        }
    }
    wake(client);
}

/* ---- the client ---- */

static void on_hub_closed(struct tcp_hub *hub)
{
    struct grpc_client *client = container_of(hub, struct grpc_client, hub);

    while (client->waiting != nullptr) {
        finish(client->waiting, GRPC_CANCELLED, text_of("the client closed"), client->waiting->sent);
    }
    if (client->on_closed != nullptr) {
        client->on_closed(client);
    }
}

int grpc_client_init(struct grpc_client *client, uv_loop_t *loop, const char *target, struct error *error)
{
    static const struct tcp_protocol protocol = {.on_open = on_open,
                                                 .read = http2_read,
                                                 .collect = collect,
                                                 .on_lost = on_lost,
                                                 .drain = tcp_close,
                                                 .is_done = http2_is_done,
                                                 .on_due = on_due,
                                                 .on_closed = http2_free,
                                                 .on_hub_closed = on_hub_closed,
                                                 .connection_size = sizeof(struct grpc_client_connection)};

    *client = (struct grpc_client){.on_closed = client->on_closed, .backoff_ms = BACKOFF_MIN_MS};
    int code = target_read(&client->target, target, error);
    if (code == 0) {
        tcp_hub_open(&client->hub, loop, &protocol);
    }
    return code;
}

void grpc_client_call(struct grpc_client *client, struct grpc_request *request, const char *method,
                      struct text message, uint64_t timeout_ms)
{
    uint64_t now_ms = uv_now(client->hub.loop);

    *request = (struct grpc_request){.client = client, .on_done = request->on_done, .timeout_ms = timeout_ms};
    request->deadline_ms = timeout_ms < UINT64_MAX - now_ms ? now_ms + timeout_ms : UINT64_MAX;
    request->method_length = strlen(method);
    request->frame_length = GRPC_PREFIX_LENGTH + message.length;
    request->frame = grpc_frame_new(message, request->method_length);
    memcpy(request->frame + request->frame_length, method, request->method_length);
    enqueue(request);
    alarm_add(&client->hub.alarm, &request->deadline, request->deadline_ms);
    wake(client);
}

void grpc_client_close(struct grpc_client *client)
{
    if (client->hub.closing) {
        return;
    }
    stop_attempts(client);
    uv_timer_stop(&client->hub.alarm.timer);
    target_lookup_cancel(client->lookup);
    tcp_hub_close(&client->hub, 0);
}
