/* An exchange lives until both its connection and its owner have released it. */
#include "common/net/http/http_server.h"

#include "common/base/container_of.h"
#include "common/json/json.h"
#include "common/memory.h"
#include "common/net/http/http_header.h"

#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <utlist.h>

#define TARGET_MAX   4096                /* bytes of a path with its query */
#define HEADERS_MAX  (16 * 1024)         /* bytes of a request's headers */
#define PIPELINE_MAX 256                 /* unanswered requests at which reading a connection pauses */
#define REQUESTS_MAX (64 * 1024 * 1024)  /* bytes of all unanswered requests */
#define REPLIES_MAX  (256 * 1024 * 1024) /* bytes of all unsent replies; beyond it the answer is 503 */
#define SMALL_REPLY  4096                /* bytes; replies up to this size are exempt from REPLIES_MAX */
#define HEAD_SIZE    256                 /* estimated bytes of the head of a request or a reply */
#define REQUEST_MS   10000               /* time-out for an incomplete request */
#define STALL_MS     60000               /* time-out for a client that does not read its replies */
#define IDLE_MS      120000              /* time-out for an idle connection */

struct http_connection {
    struct tcp_connection tcp;
    llhttp_t parser;
    struct http_server *server;
    struct http_exchange *exchanges; /* a list, in the order of their requests */
    size_t exchange_count;
    struct http_exchange *parsing; /* the incomplete request, or nullptr; it is not in the list yet */
    uint64_t since_ms;             /* tcp_time_ms when `parsing` began, or the last request ended */
    bool used;                     /* at least one request has begun */
    bool last;                     /* no more requests are read; the connection closes after its replies */
};

struct http_exchange {
    struct http_connection *connection; /* nullptr once the connection is lost */
    struct http_exchange *prev, *next;
    bool with_owner;

    /* The request. */
    struct buffer target, headers, body;
    size_t header_bytes;
    size_t counted;   /* the bytes that this request adds to request_bytes */
    bool expects;     /* the client waits for 100 Continue */
    bool is_head;     /* the answer to HEAD has no body */
    bool keeps_alive; /* the client wants a persistent connection */

    /* The answer. */
    struct buffer added; /* the owner's headers */
    struct buffer reply; /* head and body; empty until the request is answered */
    size_t taken;        /* bytes of `reply` that the TCP connection has collected */
};

static struct http_connection *connection_of(struct tcp_connection *tcp)
{
    return container_of(tcp, struct http_connection, tcp);
}

/* ---- exchanges ---- */

static void begin_exchange(struct http_connection *connection)
{
    connection->parsing = memory_new_zeroed(1, sizeof *connection->parsing);
    connection->parsing->connection = connection;
}

static void free_request(struct http_exchange *exchange)
{
    exchange->connection->server->request_bytes -= exchange->counted;
    exchange->counted = 0;
    buffer_free(&exchange->target);
    buffer_free(&exchange->headers);
    buffer_free(&exchange->body);
}

static void free_exchange(struct http_exchange *exchange)
{
    buffer_free(&exchange->added);
    buffer_free(&exchange->reply);
    free(exchange);
}

/* Separates the exchange from its connection, and frees it unless the owner still holds it. */
static void detach(struct http_exchange *exchange)
{
    free_request(exchange);
    exchange->connection->server->reply_bytes -= exchange->reply.length;
    exchange->connection = nullptr;
    if (!exchange->with_owner) {
        free_exchange(exchange);
    }
}

/* Passes a complete request to the owner. The callback may free the exchange. */
static void dispatch(struct http_exchange *exchange, struct text method)
{
    struct http_server *server = exchange->connection->server;
    struct http_request request = {.method = method, .body = buffer_text(&exchange->body)};
    struct text target = buffer_text(&exchange->target);

    if (text_skip(&target, "http://")) { /* the absolute form: "http://host:80/path" */
        const char *slash = memchr(target.bytes, '/', target.length);
        if (slash == nullptr) {
            target = text_of("/");
        } else {
            target = (struct text){slash, target.length - (size_t)(slash - target.bytes)};
        }
    }
    struct text query = target;
    request.path = text_take(&query, '?');
    if (request.path.length < target.length) {
        request.query = query;
    }
    request.headers = buffer_text(&exchange->headers);
    request.host = http_header_get(request.headers, "host");
    request.is_other_site = http_is_cross_site(request.headers, method);
    exchange->with_owner = true;
    server->on_request(server, exchange, &request);
}

/* ---- the answer ---- */

void http_add_header(struct http_exchange *exchange, const char *name, struct text value)
{
    for (size_t i = 0; i < value.length; i++) {
        if ((unsigned char)value.bytes[i] < ' ' || value.bytes[i] == 0x7F) {
            return; /* a control character could inject another header */
        }
    }
    buffer_add_string(&exchange->added, name);
    buffer_add_string(&exchange->added, ": ");
    buffer_add_text(&exchange->added, value);
    buffer_add_string(&exchange->added, "\r\n");
}

/* "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, section 5.6.7). The names are English, because Ordem never sets
 * LC_TIME. */
static const char *date_of(struct http_server *server)
{
    time_t now = time(nullptr);
    struct tm day;

    if (server->date_s != now && gmtime_r(&now, &day) != nullptr) {
        strftime(server->date, sizeof server->date, "%a, %d %b %Y %H:%M:%S GMT", &day);
        server->date_s = now;
    }
    return server->date;
}

static const char *phrase_of(enum http_status status)
{
    switch (status) {
#define X(name, code, phrase)                                                                                \
    case name:                                                                                               \
        return phrase;
        HTTP_STATUSES(X)
#undef X
    }
    return "";
}

static void write_head(struct http_exchange *exchange, enum http_status status, const char *type,
                       size_t length)
{
    struct http_server *server = exchange->connection->server;
    struct buffer *out = &exchange->reply;
    bool closes = !exchange->keeps_alive || (server->tcp.closing && exchange->next == nullptr);

    buffer_reserve(out, HEAD_SIZE + exchange->added.length + length); /* one allocation */
    buffer_add_string(out, "HTTP/1.1 ");
    buffer_add_int(out, status);
    buffer_add_char(out, ' ');
    buffer_add_string(out, phrase_of(status));
    buffer_add_string(out, "\r\nDate: ");
    buffer_add_string(out, date_of(server));
    if (status != HTTP_NO_CONTENT) {
        buffer_add_string(out, "\r\nContent-Type: ");
        buffer_add_string(out, type);
        buffer_add_string(out, "\r\nContent-Length: ");
        buffer_add_int(out, (int64_t)length);
    }
    buffer_add_string(out, closes ? "\r\nConnection: close\r\n" : "\r\n");
    buffer_add_text(out, buffer_text(&exchange->added));
    buffer_add_string(out, "\r\n");
}

void http_reply(struct http_exchange *exchange, enum http_status status, const char *type, struct text body)
{
    struct http_connection *connection = exchange->connection;

    exchange->with_owner = false;
    if (connection == nullptr) {
        free_exchange(exchange);
        return;
    }
    if (body.length > SMALL_REPLY && connection->server->reply_bytes + body.length > REPLIES_MAX) {
        status = HTTP_UNAVAILABLE;
        type = "application/json";
        body = text_of("{\"error\":\"too many replies wait for clients that do not read\"}\n");
    }
    write_head(exchange, status, type, body.length);
    if (!exchange->is_head && status != HTTP_NO_CONTENT) {
        buffer_add_text(&exchange->reply, body);
    }
    connection->server->reply_bytes += exchange->reply.length;
    free_request(exchange);
    tcp_touch(&connection->tcp);
}

void http_fail(struct http_exchange *exchange, enum http_status status, const char *sentence)
{
    struct buffer body = {};

    json_add_string(&body, "{\"error\":", text_of(sentence));
    buffer_add_string(&body, "}\n");
    http_reply(exchange, status, "application/json", buffer_text(&body));
    buffer_free(&body);
}

/* ---- parser callbacks ---- */

static struct http_connection *parser_connection(llhttp_t *parser)
{
    return container_of(parser, struct http_connection, parser);
}

/* Queues the request, so that replies leave in the order of the requests. */
static void enqueue_request(struct http_connection *connection)
{
    DL_APPEND(connection->exchanges, connection->parsing);
    connection->exchange_count++;
    connection->parsing = nullptr;
    connection->since_ms = tcp_time_ms(connection->tcp.hub);
}

/* Answers the incomplete request with an error, and reads no further requests. */
static int refuse(struct http_connection *connection, enum http_status status, const char *sentence)
{
    if (connection->parsing == nullptr) {
        begin_exchange(connection);
    }
    struct http_exchange *exchange = connection->parsing;

    tcp_report(&connection->tcp, sentence);
    connection->last = true;
    enqueue_request(connection);
    http_fail(exchange, status, sentence);
    return HPE_USER;
}

static int on_message_begin(llhttp_t *parser)
{
    struct http_connection *connection = parser_connection(parser);

    begin_exchange(connection);
    connection->since_ms = tcp_time_ms(connection->tcp.hub);
    connection->used = true;
    parser->data = &connection->parsing->headers;
    buffer_reserve(parser->data, HEAD_SIZE); /* usually the only allocation */
    return 0;
}

/* Stores bytes of a request, unless all requests together are too large. */
static int store_bytes(struct http_connection *connection, struct buffer *out, const char *bytes,
                       size_t length)
{
    struct http_server *server = connection->server;

    if (server->request_bytes + length > REQUESTS_MAX) {
        return refuse(connection, HTTP_UNAVAILABLE, "too many requests are under way");
    }
    server->request_bytes += length;
    connection->parsing->counted += length;
    buffer_add(out, bytes, length);
    return 0;
}

static int on_url(llhttp_t *parser, const char *bytes, size_t length)
{
    struct http_connection *connection = parser_connection(parser);

    if (connection->parsing->target.length + length > TARGET_MAX) {
        return refuse(connection, HTTP_URI_TOO_LONG, "the request's URL is longer than 4096 bytes");
    }
    return store_bytes(connection, &connection->parsing->target, bytes, length);
}

/* llhttp passes the names and values of headers in pieces. */
static int on_header(llhttp_t *parser, const char *bytes, size_t length)
{
    struct http_connection *connection = parser_connection(parser);

    connection->parsing->header_bytes += length > 0 ? length : 1; /* an empty value needs memory, too */
    if (connection->parsing->header_bytes > HEADERS_MAX) {
        return refuse(connection, HTTP_HEADERS_TOO_LARGE, "the headers are longer than 16 KiB");
    }
    return store_bytes(connection, &connection->parsing->headers, bytes, length);
}

static int on_headers_complete(llhttp_t *parser)
{
    struct http_connection *connection = parser_connection(parser);
    struct text headers = buffer_text(&connection->parsing->headers);
    bool is_chunked = (parser->flags & F_CHUNKED) != 0;

    if (parser->http_major != 1) {
        return refuse(connection, HTTP_BAD_REQUEST, "only HTTP/1.1 and HTTP/1.0 are supported");
    }
    if (parser->http_minor != 0 && http_header_get(headers, "host").bytes == nullptr) {
        return refuse(connection, HTTP_BAD_REQUEST, "the Host header is missing");
    }
    if (!is_chunked && parser->content_length > HTTP_BODY_MAX) {
        return refuse(connection, HTTP_CONTENT_TOO_LARGE, "the body is longer than 1 MiB");
    }
    if (http_header_get(headers, "expect").bytes != nullptr) {
        connection->parsing->expects = is_chunked || parser->content_length > 0;
        tcp_touch(&connection->tcp);
    }
    return 0;
}

static int on_body(llhttp_t *parser, const char *bytes, size_t length)
{
    struct http_connection *connection = parser_connection(parser);

    if (connection->parsing->body.length + length > HTTP_BODY_MAX) {
        return refuse(connection, HTTP_CONTENT_TOO_LARGE, "the body is longer than 1 MiB");
    }
    return store_bytes(connection, &connection->parsing->body, bytes, length);
}

static int on_message_complete(llhttp_t *parser)
{
    struct http_connection *connection = parser_connection(parser);
    struct http_exchange *exchange = connection->parsing;

    exchange->is_head = parser->method == HTTP_HEAD;
    /* With HTTP/1.0, a persistent connection would need a further header in the reply. */
    exchange->keeps_alive = parser->http_minor != 0 && llhttp_should_keep_alive(parser) != 0;
    connection->last = !exchange->keeps_alive || connection->tcp.hub->closing;
    enqueue_request(connection);
    dispatch(exchange, text_of(llhttp_method_name((llhttp_method_t)parser->method)));
    return connection->tcp.state == TCP_CLOSED || connection->last ? HPE_USER : 0;
}

static const llhttp_settings_t parser_callbacks = {
    .on_message_begin = on_message_begin,
    .on_url = on_url,
    .on_header_field = on_header,
    .on_header_field_complete = http_header_end_name,
    .on_header_value = on_header,
    .on_header_value_complete = http_header_end_value,
    .on_headers_complete = on_headers_complete,
    .on_body = on_body,
    .on_message_complete = on_message_complete,
};

/* ---- callbacks of the TCP connection ---- */

static void pause_if_full(struct tcp_connection *tcp)
{
    tcp_pause(tcp, connection_of(tcp)->exchange_count >= PIPELINE_MAX);
}

static const char *read_bytes(struct tcp_connection *tcp, const char *bytes, size_t length)
{
    struct http_connection *connection = connection_of(tcp);
    llhttp_t *parser = &connection->parser;

    if (connection->last) {
        return nullptr; /* ignore bytes after the last request */
    }
    llhttp_errno_t code = llhttp_execute(parser, bytes, length);
    while (code == HPE_PAUSED_UPGRADE && !connection->last) {
        /* A server may ignore an Upgrade (RFC 9110, section 7.8). */
        const char *rest = llhttp_get_error_pos(parser);
        llhttp_resume_after_upgrade(parser);
        code = llhttp_execute(parser, rest, (size_t)(bytes + length - rest));
    }
    if (code != HPE_OK && !connection->last && tcp->state != TCP_CLOSED) {
        refuse(connection, HTTP_BAD_REQUEST, "this is not an HTTP/1.1 request");
    }
    pause_if_full(tcp);
    return nullptr;
}

/* Removes the first exchange, after its reply was sent or the connection was lost. */
static void remove_first(struct http_connection *connection)
{
    struct http_exchange *first = connection->exchanges;

    DL_DELETE(connection->exchanges, first);
    connection->exchange_count--;
    detach(first);
}

static void collect(struct tcp_connection *tcp, struct buffer *output)
{
    struct http_connection *connection = connection_of(tcp);
    struct http_exchange *exchange = connection->exchanges;

    while (exchange != nullptr && exchange->reply.length > 0 && output->length < TCP_OUTPUT_SIZE) {
        size_t length = MIN(exchange->reply.length - exchange->taken, TCP_OUTPUT_SIZE);

        buffer_add(output, exchange->reply.bytes + exchange->taken, length);
        exchange->taken += length;
        if (exchange->taken == exchange->reply.length) {
            remove_first(connection);
        }
        exchange = connection->exchanges;
    }
    if (exchange == nullptr && connection->parsing != nullptr && connection->parsing->expects) {
        connection->parsing->expects = false;
        buffer_add_string(output, "HTTP/1.1 100 Continue\r\n\r\n");
    }
}

static bool is_done(struct tcp_connection *tcp)
{
    const struct http_connection *connection = connection_of(tcp);
    return connection->last && connection->exchanges == nullptr;
}

/* A client that closes its sending side still gets its replies. */
static bool on_end(struct tcp_connection *tcp)
{
    struct http_connection *connection = connection_of(tcp);

    connection->last = true;
    return connection->exchanges != nullptr;
}

static void on_lost(struct tcp_connection *tcp, const char *why)
{
    struct http_connection *connection = connection_of(tcp);

    (void)why; /* clients disconnect often, so this is not logged */
    if (connection->parsing != nullptr) {
        detach(connection->parsing);
        connection->parsing = nullptr;
    }
    while (connection->exchanges != nullptr) {
        remove_first(connection);
    }
}

static void on_open(struct tcp_connection *tcp)
{
    struct http_connection *connection = connection_of(tcp);

    connection->server = container_of(tcp->hub, struct http_server, tcp);
    connection->since_ms = tcp_time_ms(tcp->hub);
    llhttp_init(&connection->parser, HTTP_REQUEST, &parser_callbacks);
}

static void check_timeouts(struct tcp_connection *tcp, uint64_t now_ms)
{
    struct http_connection *connection = connection_of(tcp);
    uint64_t elapsed_ms = now_ms - connection->since_ms;
    uint64_t idle_max_ms = connection->used ? IDLE_MS : REQUEST_MS;
    bool is_stalled = tcp->state == TCP_WRITING && now_ms - tcp->progress_ms >= STALL_MS;
    bool is_idle =
        tcp->state != TCP_WRITING && connection->exchanges == nullptr && connection->parsing == nullptr;

    if (is_stalled || (is_idle && elapsed_ms >= idle_max_ms)) {
        tcp_close(tcp);
    } else if (connection->parsing != nullptr && elapsed_ms >= REQUEST_MS) {
        refuse(connection, HTTP_REQUEST_TIMEOUT, "the request was incomplete after 10 seconds");
    }
}

static void drain(struct tcp_connection *tcp)
{
    struct http_connection *connection = connection_of(tcp);

    if (connection->parsing == nullptr) {
        connection->last = true;
        tcp_touch(tcp);
    }
}

/* ---- the server ---- */

static void on_hub_closed(struct tcp_hub *hub)
{
    struct http_server *server = container_of(hub, struct http_server, tcp);

    if (server->on_closed != nullptr) {
        server->on_closed(server);
    }
}

int http_server_open(struct http_server *server, uv_loop_t *loop, struct log *log, const char *host,
                     uint16_t port, struct error *error)
{
    static const struct tcp_protocol protocol = {.on_open = on_open,
                                                 .read = read_bytes,
                                                 .collect = collect,
                                                 .on_lost = on_lost,
                                                 .drain = drain,
                                                 .after_flush = pause_if_full,
                                                 .is_done = is_done,
                                                 .on_end = on_end,
                                                 .check_timeouts = check_timeouts,
                                                 .on_hub_closed = on_hub_closed,
                                                 .connection_size = sizeof(struct http_connection),
                                                 .connections_max = HTTP_CONNECTIONS_MAX};

    *server = (struct http_server){.on_request = server->on_request, .on_closed = server->on_closed};
    return tcp_hub_listen(&server->tcp, loop, &protocol, log, host, port, error);
}

void http_server_close(struct http_server *server, uint64_t grace_ms)
{
    tcp_hub_close(&server->tcp, grace_ms);
}

/* ---- percent-encoding (RFC 3986, section 2.1) ---- */

bool http_decode(struct text encoded, bool plus, struct buffer *out)
{
    size_t start = out->length;

    for (size_t i = 0; i < encoded.length; i++) {
        char c = encoded.bytes[i];
        if (c == '+' && plus) {
            c = ' ';
        } else if (c == '%' && !text_unescape(encoded, &i, &c)) {
            out->length = start;
            return false;
        }
        buffer_add_char(out, c);
    }
    if (encoded.length > 0 && !text_is_utf8((struct text){out->bytes + start, out->length - start})) {
        out->length = start;
        return false;
    }
    return true;
}

struct text http_query_find(struct text query, const char *name)
{
    while (query.length > 0) {
        struct text value = text_take(&query, '&');
        if (text_is(text_take(&value, '='), name)) {
            return value;
        }
    }
    return text_of(nullptr);
}

bool http_query_get(struct text query, const char *name, struct buffer *out)
{
    struct text value = http_query_find(query, name);

    return value.bytes != nullptr && http_decode(value, true, out);
}
