/* A call lives until both its stream and its owner have released it. */
#include "common/net/grpc/grpc_server.h"

#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/net/grpc/grpc_frame.h"
#include "common/net/grpc/http2.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#define CONNECTIONS_MAX 4096
#define STREAMS_MAX     1000               /* concurrent calls on one connection */
#define METHOD_MAX      128                /* bytes of a method's path */
#define HEADERS_MAX     (16 * 1024)        /* bytes of a request's headers, counted as HTTP/2 does */
#define HEADER_OVERHEAD 32                 /* bytes that HTTP/2 counts for each header besides its text */
#define MESSAGE_MAX     (1024 * 1024)      /* bytes of a request */
#define REQUESTS_MAX    (64 * 1024 * 1024) /* bytes of all incomplete requests */
#define REPLIES_MAX     (1024 * 1024)      /* bytes of unread replies at which a client's calls wait */
#define PREFACE_MS      10000              /* time-out for the connection preface */
#define STALL_MS        60000              /* time-out for a client that does not read its replies */

struct grpc_connection {
    struct http2 http2;
    struct grpc_server *server;
    struct grpc_call *calls;    /* a list of the calls with an open stream */
    struct grpc_call *deferred; /* a list of complete requests that wait until the client reads its replies */
    size_t reply_bytes;         /* bytes of replies that nghttp2 has not read yet */
    uint64_t read_ms;           /* tcp_time_ms when flow control last let reply bytes pass */
    uint64_t opened_ms;         /* tcp_time_ms when the connection was accepted */
    bool has_preface;
    bool notice_sent; /* the first GOAWAY of a drain was sent */
};

enum grpc_call_state { CALL_RECEIVING, CALL_DEFERRED, CALL_DISPATCHED, CALL_ANSWERED };

struct grpc_call {
    struct grpc_connection *connection; /* nullptr once the stream is closed */
    struct grpc_call *prev, *next;      /* in connection->calls */
    struct grpc_call *deferred_prev, *deferred_next;
    enum grpc_call_state state;
    bool with_owner; /* stays true after a time-out, until the owner answers */
    int32_t stream_id;

    /* The request. */
    bool is_post, is_grpc, has_te, bad_timeout; /* set by on_header */
    bool ended;                                 /* the client will send no more */
    size_t header_bytes;
    size_t method_length; /* may exceed METHOD_MAX */
    char method[METHOD_MAX];
    struct grpc_reader reader; /* the capacity of its message counts in request_bytes */
    struct deadline deadline;
    uint64_t deadline_ms; /* UINT64_MAX: none */

    /* The reply. */
    char *reply;        /* the length-prefixed message; owned */
    struct text unsent; /* the part that nghttp2 has not read yet */
};

static struct grpc_connection *connection_of(struct tcp_connection *tcp)
{
    return container_of(tcp, struct grpc_connection, http2.tcp);
}

static uint64_t loop_time(const struct grpc_connection *connection)
{
    return uv_now(connection->http2.tcp.hub->loop);
}

/* ---- releasing a call ---- */

/* Removes the request's message from the call. The caller frees it. */
static struct buffer take_message(struct grpc_call *call)
{
    struct buffer message = call->reader.message;

    call->connection->server->request_bytes -= message.capacity;
    call->reader.message = (struct buffer){};
    return message;
}

static void mark_answered(struct grpc_call *call)
{
    alarm_remove(&call->connection->http2.tcp.hub->alarm, &call->deadline);
    if (call->state == CALL_DEFERRED) {
        DL_DELETE2(call->connection->deferred, call, deferred_prev, deferred_next);
    }
    free(take_message(call).bytes);
    call->state = CALL_ANSWERED;
}

/* Separates a call from its closed stream, and frees it unless the owner still holds it. */
static void detach(struct grpc_connection *connection, struct grpc_call *call)
{
    mark_answered(call);
    connection->reply_bytes -= call->unsent.length;
    free(call->reply);
    DL_DELETE(connection->calls, call);
    call->connection = nullptr;
    if (!call->with_owner) {
        free(call);
    }
}

/* Takes the call back from the owner. Returns true if the client still waits for the answer. */
static bool take_back(struct grpc_call *call)
{
    call->with_owner = false;
    if (call->connection == nullptr) {
        free(call);
        return false;
    }
    return call->state == CALL_DISPATCHED; /* otherwise the call has timed out */
}

struct grpc_server *grpc_call_server(const struct grpc_call *call)
{
    return call->connection != nullptr ? call->connection->server : nullptr;
}

/* ---- answers ---- */

/* Queues the response; resets the stream if that fails. */
static void respond(struct grpc_call *call, const nghttp2_nv *headers, size_t count,
                    const nghttp2_data_provider *provider)
{
    struct http2 *http2 = &call->connection->http2;

    mark_answered(call);
    if (nghttp2_submit_response(http2->session, call->stream_id, headers, count, provider) != 0) {
        (void)nghttp2_submit_rst_stream(http2->session, NGHTTP2_FLAG_NONE, call->stream_id,
                                        NGHTTP2_INTERNAL_ERROR);
    }
    tcp_touch(&http2->tcp);
}

static void refuse(struct grpc_call *call, enum grpc_status status, const char *sentence)
{
    char number[8];
    struct buffer encoded = {};
    int digits = snprintf(number, sizeof number, "%d", (int)status);

    grpc_sentence_encode(&encoded, text_of(sentence));
    /* Sentences vary, so they are kept out of the header compression table. */
    nghttp2_nv headers[] = {HTTP2_STATIC(":status", "200"), HTTP2_STATIC("content-type", "application/grpc"),
                            HTTP2_HEADER("grpc-status", number, (size_t)digits, NGHTTP2_NV_FLAG_NONE),
                            HTTP2_HEADER("grpc-message", encoded.bytes, encoded.length,
                                         NGHTTP2_NV_FLAG_NO_INDEX),
                            HTTP2_STATIC("grpc-accept-encoding", "identity")};
    /* Only UNIMPLEMENTED, which may refuse a compressed message, needs the last header. */
    size_t count = status == GRPC_UNIMPLEMENTED ? COUNT_OF(headers) : COUNT_OF(headers) - 1;
    respond(call, headers, count, nullptr);
    buffer_free(&encoded);
}

static ssize_t on_reply_wanted(nghttp2_session *session, int32_t stream_id, uint8_t *room, size_t length,
                               uint32_t *flags, nghttp2_data_source *source, void *context)
{
    static const nghttp2_nv trailer = HTTP2_STATIC("grpc-status", "0");
    struct grpc_connection *connection = context;
    struct grpc_call *call = source->ptr;
    size_t taken = http2_take(&call->unsent, room, length);

    connection->reply_bytes -= taken;
    connection->read_ms = tcp_time_ms(connection->http2.tcp.hub);
    if (call->unsent.length == 0) {
        *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (nghttp2_submit_trailer(session, stream_id, &trailer, 1) != 0) {
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
        }
    }
    return (ssize_t)taken;
}

void grpc_call_reply(struct grpc_call *call, struct text message)
{
    static const nghttp2_nv headers[] = {HTTP2_STATIC(":status", "200"),
                                         HTTP2_STATIC("content-type", "application/grpc")};
    struct grpc_connection *connection = call->connection;
    const nghttp2_data_provider provider = {.source.ptr = call, .read_callback = on_reply_wanted};

    if (!take_back(call)) {
        return;
    }
    if (message.length > UINT32_MAX) {
        refuse(call, GRPC_RESOURCE_EXHAUSTED, "the reply is longer than a message can be");
        return;
    }
    call->reply = grpc_frame_new(message, 0);
    call->unsent = (struct text){call->reply, GRPC_PREFIX_LENGTH + message.length};
    if (connection->reply_bytes == 0) {
        connection->read_ms =
            tcp_time_ms(connection->http2.tcp.hub); /* the time-out for reading starts now */
    }
    connection->reply_bytes += call->unsent.length;
    respond(call, headers, COUNT_OF(headers), &provider);
}

void grpc_call_fail(struct grpc_call *call, enum grpc_status status, const char *sentence)
{
    if (take_back(call)) {
        refuse(call, status, sentence);
    }
}

static void on_due(struct deadline *deadline)
{
    refuse(container_of(deadline, struct grpc_call, deadline), GRPC_DEADLINE_EXCEEDED,
           "the call's deadline has passed");
}

/* ---- requests ---- */

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    struct grpc_connection *connection = context;

    if (connection->http2.tcp.state == TCP_CLOSED) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) {
        return 0;
    }
    struct grpc_call *call = memory_new_zeroed(1, sizeof *call);
    call->connection = connection;
    call->stream_id = frame->hd.stream_id;
    call->deadline_ms = UINT64_MAX;
    grpc_reader_start(&call->reader, MESSAGE_MAX);
    DL_APPEND(connection->calls, call);
    return nghttp2_session_set_stream_user_data(session, call->stream_id, call);
}

static int on_header(void *context, struct text name, struct text value)
{
    struct grpc_call *call = context;
    uint64_t timeout_ms;

    call->header_bytes += name.length + value.length + HEADER_OVERHEAD;
    if (call->header_bytes > 4 * HEADERS_MAX) {
        tcp_report(&call->connection->http2.tcp, "headers without end");
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    if (text_is(name, ":path")) {
        call->method_length = value.length;
        memcpy(call->method, value.bytes, MIN(value.length, METHOD_MAX));
    } else if (text_is(name, ":method")) {
        call->is_post = text_is(value, "POST");
    } else if (text_is(name, "content-type")) {
        call->is_grpc = grpc_content_type_is_grpc(value);
    } else if (text_is(name, "te")) {
        call->has_te = text_is(value, "trailers");
    } else if (text_is(name, "grpc-timeout")) {
        call->bad_timeout = !grpc_timeout_read(value, &timeout_ms);
        call->deadline_ms = call->bad_timeout ? UINT64_MAX : loop_time(call->connection) + timeout_ms;
    }
    return 0;
}

static void check_headers(struct grpc_call *call)
{
    static const nghttp2_nv not_post[] = {HTTP2_STATIC(":status", "405"), HTTP2_STATIC("allow", "POST")};
    static const nghttp2_nv not_grpc[] = {HTTP2_STATIC(":status", "415")};
    const struct grpc_server *server = call->connection->server;
    struct tcp_hub *hub = call->connection->http2.tcp.hub;
    struct text method = {call->method, call->method_length};
    struct error error;

    if (call->header_bytes > HEADERS_MAX) {
        refuse(call, GRPC_RESOURCE_EXHAUSTED, "the headers are too long: the limit is 16 KiB");
    } else if (!call->is_post) {
        respond(call, not_post, COUNT_OF(not_post), nullptr);
    } else if (!call->is_grpc) {
        respond(call, not_grpc, COUNT_OF(not_grpc), nullptr);
    } else if (!call->has_te) {
        refuse(call, GRPC_INTERNAL, "the header \"te: trailers\" is missing: a proxy may have removed it");
    } else if (call->bad_timeout) {
        refuse(call, GRPC_INTERNAL, "grpc-timeout must be 1 to 8 digits and one of H M S m u n");
    } else if (call->method_length > METHOD_MAX) {
        refuse(call, GRPC_UNIMPLEMENTED, "there is no such method");
    } else if (server->check_method != nullptr && server->check_method(method, &error) != 0) {
        refuse(call, GRPC_UNIMPLEMENTED, error.text);
    } else if (hub->closing) {
        refuse(call, GRPC_UNAVAILABLE, "the server is shutting down");
    } else if (call->deadline_ms != UINT64_MAX) {
        alarm_add(&hub->alarm, &call->deadline, call->deadline_ms);
    }
}

static void on_data(void *context, const uint8_t *bytes, size_t length)
{
    struct grpc_call *call = context;
    struct grpc_server *server = call->connection->server;
    size_t capacity = call->reader.message.capacity;
    struct error error;

    if (call->state != CALL_RECEIVING) {
        return; /* the call was refused already */
    }
    enum grpc_status status = grpc_reader_feed(&call->reader, bytes, length, &error);
    server->request_bytes += call->reader.message.capacity - capacity;
    if (status == GRPC_OK && server->request_bytes > REQUESTS_MAX) {
        status = GRPC_RESOURCE_EXHAUSTED;
        error_set(&error, ERROR_TOO_LONG, "too many requests are being received at once");
    }
    if (status != GRPC_OK) {
        refuse(call, status, error.text);
    }
}

/* Passes the call to the owner. The texts are moved out of the call, because it may be freed before on_call
 * returns. */
static void dispatch(struct grpc_call *call)
{
    struct grpc_server *server = call->connection->server;
    struct buffer message = take_message(call);
    char method[METHOD_MAX];

    memcpy(method, call->method, sizeof method);
    call->state = CALL_DISPATCHED;
    call->with_owner = true;
    server->on_call(server, call, (struct text){method, call->method_length},
                    message.bytes != nullptr ? buffer_text(&message) : text_of(""));
    buffer_free(&message);
}

/* Dispatches a complete request, or defers it while the client has too many unread replies. */
static void end_request(struct grpc_call *call)
{
    struct grpc_connection *connection = call->connection;
    struct error error;

    call->ended = true;
    if (call->state != CALL_RECEIVING) {
        return;
    }
    enum grpc_status status = grpc_reader_end(&call->reader, &error);
    if (status != GRPC_OK) {
        refuse(call, status, error.text);
    } else if (connection->deferred == nullptr && connection->reply_bytes < REPLIES_MAX) {
        dispatch(call);
    } else {
        call->state = CALL_DEFERRED;
        DL_APPEND2(connection->deferred, call, deferred_prev, deferred_next);
        tcp_pause(&connection->http2.tcp, connection->http2.tcp.state == TCP_WRITING);
    }
}

/* Dispatches deferred requests once the client has read its replies. */
static void after_flush(struct tcp_connection *tcp)
{
    struct grpc_connection *connection = connection_of(tcp);

    while (connection->deferred != nullptr && connection->reply_bytes < REPLIES_MAX) {
        struct grpc_call *call = connection->deferred;
        DL_DELETE2(connection->deferred, call, deferred_prev, deferred_next);
        dispatch(call);
    }
    /* Back pressure: the server stops reading while the client does not read its replies. */
    tcp_pause(tcp, connection->deferred != nullptr && tcp->state == TCP_WRITING);
}

/* ---- one connection ---- */

/* A drain has three steps, so that no call in flight is lost: a GOAWAY as a notice, a PING, and after its
 * acknowledgement a GOAWAY with the last accepted stream. */
static void drain(struct tcp_connection *tcp)
{
    struct grpc_connection *connection = connection_of(tcp);

    if (connection->has_preface && nghttp2_submit_shutdown_notice(connection->http2.session) == 0) {
        tcp_touch(tcp);
    } else {
        tcp_close(tcp);
    }
}

static int on_frame(void *context, void *call, const nghttp2_frame *frame)
{
    struct grpc_connection *connection = context;
    nghttp2_session *session = connection->http2.session;
    const nghttp2_frame_hd *head = &frame->hd;
    bool is_ping_ack = head->type == NGHTTP2_PING && (head->flags & NGHTTP2_FLAG_ACK) != 0;

    if (call != nullptr && (head->type == NGHTTP2_HEADERS || head->type == NGHTTP2_DATA)) {
        if (head->type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
            check_headers(call);
        }
        if ((head->flags & NGHTTP2_FLAG_END_STREAM) != 0) {
            end_request(call);
        }
    } else if (head->type == NGHTTP2_SETTINGS) {
        connection->has_preface = true;
    } else if (is_ping_ack && connection->notice_sent) {
        int32_t last_stream = nghttp2_session_get_last_proc_stream_id(session);
        return nghttp2_submit_goaway(session, NGHTTP2_FLAG_NONE, last_stream, NGHTTP2_NO_ERROR, nullptr, 0);
    }
    return 0;
}

static int on_bad_frame(nghttp2_session *, const nghttp2_frame *, int code, void *context)
{
    struct grpc_connection *connection = context;

    tcp_report(&connection->http2.tcp, nghttp2_strerror(code));
    return 0;
}

/* Sends the PING of a drain, and cancels the rest of a request that was answered early. */
static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    struct grpc_connection *connection = context;
    const nghttp2_frame_hd *head = &frame->hd;

    if (head->type == NGHTTP2_GOAWAY && connection->http2.tcp.hub->closing && !connection->notice_sent) {
        connection->notice_sent = true;
        return nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, nullptr);
    }
    if (head->type == NGHTTP2_HEADERS && (head->flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        const struct grpc_call *call = nghttp2_session_get_stream_user_data(session, head->stream_id);
        if (call != nullptr && !call->ended) {
            return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, head->stream_id, NGHTTP2_NO_ERROR);
        }
    }
    return 0;
}

static void on_stream_closed(void *connection, void *call, uint32_t)
{
    if (call != nullptr) {
        detach(connection, call);
    }
}

static void on_open(struct tcp_connection *tcp)
{
    static const struct http2_role role = {
        .settings = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, STREAMS_MAX},
                     {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, MESSAGE_MAX},
                     {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HEADERS_MAX},
                     {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}},
        .window = MESSAGE_MAX,
        .on_header = on_header,
        .on_data = on_data,
        .on_frame = on_frame,
        .on_stream_closed = on_stream_closed,
        .on_begin_headers = on_begin_headers,
        .on_bad_frame = on_bad_frame,
        .on_frame_sent = on_frame_sent,
    };
    struct grpc_connection *connection = connection_of(tcp);

    connection->server = container_of(tcp->hub, struct grpc_server, tcp);
    connection->opened_ms = tcp_time_ms(tcp->hub);
    http2_open(&connection->http2, &role);
}

static void on_lost(struct tcp_connection *tcp, const char *)
{
    struct grpc_connection *connection = connection_of(tcp);

    for (struct grpc_call *call = connection->calls, *next; call != nullptr; call = next) {
        next = call->next;
        detach(connection, call);
    }
}

static void check_timeouts(struct tcp_connection *tcp, uint64_t now_ms)
{
    const struct grpc_connection *connection = connection_of(tcp);
    bool socket_stalls = tcp->state == TCP_WRITING && now_ms - tcp->progress_ms >= STALL_MS;
    bool window_stalls = connection->reply_bytes > 0 && now_ms - connection->read_ms >= STALL_MS;

    if (!connection->has_preface && now_ms - connection->opened_ms >= PREFACE_MS) {
        tcp_report(tcp, "no HTTP/2 preface came");
        tcp_close(tcp);
    } else if (socket_stalls || window_stalls) {
        tcp_report(tcp, "its replies are not read");
        tcp_close(tcp);
    }
}

/* ---- the server ---- */

int grpc_server_open(struct grpc_server *server, uv_loop_t *loop, struct log *log, const char *host,
                     uint16_t port, struct error *error)
{
    static const struct tcp_protocol protocol = {.on_open = on_open,
                                                 .read = http2_read,
                                                 .collect = http2_collect,
                                                 .on_lost = on_lost,
                                                 .drain = drain,
                                                 .after_flush = after_flush,
                                                 .is_done = http2_is_done,
                                                 .check_timeouts = check_timeouts,
                                                 .on_due = on_due,
                                                 .on_closed = http2_free,
                                                 .connection_size = sizeof(struct grpc_connection),
                                                 .connections_max = CONNECTIONS_MAX};

    *server = (struct grpc_server){.on_call = server->on_call, .check_method = server->check_method};
    return tcp_hub_listen(&server->tcp, loop, &protocol, log, host, port, error);
}

void grpc_server_close(struct grpc_server *server, uint64_t grace_ms)
{
    tcp_hub_close(&server->tcp, grace_ms);
}
