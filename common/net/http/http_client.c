#include "common/net/http/http_client.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/net/bind_host.h"
#include "common/net/http/http_header.h"

#include <netdb.h>
#include <sys/param.h>
#include <utlist.h>

#define CONNECTIONS_MAX 16                 /* the default limit */
#define BODY_MAX        (64 * 1024 * 1024) /* bytes of a reply's body */
#define HEADERS_MAX     (64 * 1024)        /* bytes of a reply's headers */
#define HEAD_SIZE       256                /* estimated bytes of a request's head */
#define CONNECT_MS      5000               /* time-out for each address */
#define IDLE_MS         30000

struct http_client_connection {
    struct tcp_connection tcp;
    llhttp_t parser;
    struct http_client *client;
    struct http_call *call; /* nullptr while idle */
    bool was_opened;        /* on_open has been called */
    bool used;              /* the connection has carried an earlier call */
    bool reply_began;       /* a part of the reply has arrived */
    bool done;              /* the connection carries no more calls */
    uint64_t since_ms;      /* tcp_time_ms when the connection began to connect, or became idle */
    struct buffer headers;  /* the headers of the current reply */
    size_t header_bytes;
};

static struct http_client_connection *connection_of(struct tcp_connection *tcp)
{
    return container_of(tcp, struct http_client_connection, tcp);
}

static void assign_calls(struct http_client *client);

/* ---- ending a call ---- */

/* Ends a call, and closes its connection if the reply is incomplete. The callback may free the call or close
 * the client. */
static void finish(struct http_call *call, const struct http_response *response)
{
    struct http_client *client = call->client;
    struct http_client_connection *connection = call->connection;

    alarm_remove(&client->hub.alarm, &call->deadline);
    call->connection = nullptr;
    if (connection == nullptr) {
        DL_DELETE(client->waiting, call);
        client->waiting_count--;
    } else if (connection->call == call) {
        connection->call = nullptr;
        tcp_close(&connection->tcp);
    }
    call->on_done(call, response);
}

static void fail(struct http_call *call, enum http_failure failure, const struct error *error)
{
    struct http_response response = {.status = (int)failure, .body = text_of(error->text), .failure = error};
    finish(call, &response);
}

static void on_due(struct deadline *deadline)
{
    struct http_call *call = container_of(deadline, struct http_call, deadline);
    const char *server = call->client->target.authority;
    unsigned long long timeout_ms = call->timeout_ms;
    struct error error;

    if (http_call_seen(call)) {
        error_set(&error, ERROR_NETWORK, "no answer from %s within %llu ms", server, timeout_ms);
        fail(call, HTTP_TIMED_OUT, &error);
    } else {
        error_set(&error, ERROR_NETWORK, "no connection to %s within %llu ms", server, timeout_ms);
        fail(call, HTTP_UNREACHABLE, &error);
    }
}

/* ---- parser callbacks ---- */

static struct http_client_connection *parser_connection(llhttp_t *parser)
{
    return container_of(parser, struct http_client_connection, parser);
}

static int on_message_begin(llhttp_t *parser)
{
    return parser_connection(parser)->call != nullptr ? 0
                                                      : HPE_USER; /* a reply without a request is an error */
}

/* llhttp passes the names and values of headers in pieces. */
static int on_header(llhttp_t *parser, const char *bytes, size_t length)
{
    struct http_client_connection *connection = parser_connection(parser);

    buffer_add(&connection->headers, bytes, length);
    connection->header_bytes += length > 0 ? length : 1; /* an empty value needs memory, too */
    return connection->header_bytes <= HEADERS_MAX ? 0 : HPE_USER;
}

static int on_body(llhttp_t *parser, const char *bytes, size_t length)
{
    struct http_call *call = parser_connection(parser)->call;

    if (call->body.length + length > BODY_MAX) {
        return HPE_USER;
    }
    buffer_add(&call->body, bytes, length);
    return 0;
}

static int on_message_complete(llhttp_t *parser)
{
    struct http_client_connection *connection = parser_connection(parser);
    struct http_call *call = connection->call;

    if (parser->status_code / 100 == 1) { /* an interim answer: the real one follows */
        return 0;
    }
    struct http_response response = {.status = parser->status_code, .body = buffer_text(&call->body)};
    if (response.status / 100 == 3) {
        response.location = http_header_get(buffer_text(&connection->headers), "location");
    }
    /* A server that answers early may mistake the rest of this request for the next one. */
    connection->done = llhttp_should_keep_alive(parser) == 0 || call->taken < call->request.length;
    connection->call = nullptr;
    connection->used = true;
    connection->since_ms = tcp_time_ms(connection->tcp.hub);
    finish(call, &response);
    return connection->tcp.state == TCP_CLOSED || connection->done ? HPE_USER : 0;
}

static const llhttp_settings_t parser_callbacks = {
    .on_message_begin = on_message_begin,
    .on_header_field = on_header,
    .on_header_field_complete = http_header_end_name,
    .on_header_value = on_header,
    .on_header_value_complete = http_header_end_value,
    .on_body = on_body,
    .on_message_complete = on_message_complete,
};

/* ---- callbacks of the TCP connection ---- */

static void await_next_part(struct http_call *call)
{
    struct http_client *client = call->client;

    client->parts++;
    alarm_remove(&client->hub.alarm, &call->deadline);
    alarm_add(&client->hub.alarm, &call->deadline, uv_now(client->loop) + call->timeout_ms);
}

static const char *read_bytes(struct tcp_connection *tcp, const char *bytes, size_t length)
{
    struct http_client_connection *connection = connection_of(tcp);

    connection->reply_began = true;
    llhttp_errno_t code = llhttp_execute(&connection->parser, bytes, length);
    if (tcp->state == TCP_CLOSED) {
        return nullptr;
    }
    if (connection->done) {
        tcp_close(tcp);
        return nullptr;
    }
    if (code != HPE_OK) {
        return N_("its reply is not HTTP, or is too long");
    }
    if (connection->call != nullptr && connection->call->body.length > 0) {
        await_next_part(connection->call);
    }
    assign_calls(connection->client); /* this connection may be idle now */
    return nullptr;
}

static void collect(struct tcp_connection *tcp, struct buffer *output)
{
    struct http_call *call = connection_of(tcp)->call;

    if (call != nullptr) {
        size_t length = MIN(call->request.length - call->taken, TCP_OUTPUT_SIZE);

        buffer_add(output, call->request.bytes + call->taken, length);
        call->taken += length;
    }
}

/* Starts a waiting call on an idle connection. */
static void start_call(struct http_client_connection *connection, struct http_call *call)
{
    DL_DELETE(call->client->waiting, call);
    call->client->waiting_count--;
    connection->call = call;
    connection->reply_began = false;
    call->connection = connection;
    call->taken = connection->header_bytes = 0;
    buffer_clear(&call->body);
    buffer_clear(&connection->headers);
    tcp_touch(&connection->tcp);
}

/* ---- connecting ---- */

static void fail_waiting(struct http_client *client, const char *why)
{
    size_t count = client->waiting_count; /* A callback may add calls. Only the current ones fail. */
    struct http_call *call;
    struct error error;

    uv_freeaddrinfo(client->addresses);
    client->addresses = client->address = nullptr;
    error_set_because(&error, ERROR_NETWORK, why, "%s cannot be reached", client->target.authority);
    bind_host_explain_refusal(&error, &client->target, why);
    for (; count > 0 && (call = client->waiting) != nullptr && !client->closing; count--) {
        fail(call, http_call_seen(call) ? HTTP_LOST : HTTP_UNREACHABLE, &error);
    }
}

static void on_resolved(void *owner, struct addrinfo *addresses, const char *failure)
{
    struct http_client *client = owner;

    client->lookup = nullptr;
    if (failure != nullptr) {
        fail_waiting(client, failure);
    } else {
        client->addresses = client->address = addresses;
        assign_calls(client);
    }
}

/* Tries the next address, unless another connection to the current one works. */
static void on_refused(struct http_client *client, const char *why)
{
    if (client->connection_count > client->connecting_count) {
        return;
    }
    if (client->address != nullptr && client->address->ai_next != nullptr) {
        client->address = client->address->ai_next;
        assign_calls(client);
    } else if (client->connecting_count == 0) {
        fail_waiting(client, why);
    }
}

/* ---- calls and connections ---- */

static void on_lost(struct tcp_connection *tcp, const char *why)
{
    struct http_client_connection *connection = connection_of(tcp);
    struct http_client *client = connection->client;
    struct http_call *call = connection->call;
    struct error error;

    client->connection_count--;
    if (!connection->was_opened) {
        client->connecting_count--;
        if (!client->closing) {
            on_refused(client, why != nullptr ? why : "closed");
        }
        return;
    }
    /* If a reused connection ends before any reply, the server had probably closed it while it was idle. */
    bool was_stale = connection->used && !connection->reply_began;
    connection->call = nullptr;
    if (call != nullptr && was_stale && !call->repeated && !client->closing) {
        call->repeated = true;
        call->connection = nullptr;
        DL_PREPEND(client->waiting, call);
        client->waiting_count++;
    } else if (call != nullptr) {
        error_set_because(&error, ERROR_NETWORK, why != nullptr ? why : "closed",
                          "the connection to %s was lost", client->target.authority);
        fail(call, client->closing ? HTTP_CANCELLED : HTTP_LOST, &error);
    }
    if (!client->closing) {
        assign_calls(client);
    }
}

static void on_closed(struct tcp_connection *tcp)
{
    buffer_free(&connection_of(tcp)->headers);
}

static void on_open(struct tcp_connection *tcp)
{
    struct http_client_connection *connection = connection_of(tcp);

    connection->since_ms = tcp_time_ms(tcp->hub);
    connection->was_opened = true;
    connection->client->connecting_count--;
    assign_calls(connection->client);
}

static void open_connection(struct http_client *client)
{
    struct http_client_connection *connection =
        connection_of(tcp_connect(&client->hub, client->address->ai_addr));

    connection->client = client;
    connection->since_ms = tcp_time_ms(&client->hub);
    llhttp_init(&connection->parser, HTTP_RESPONSE, &parser_callbacks);
    connection->parser.data = &connection->headers;
    client->connection_count++;
    client->connecting_count++;
}

static bool is_idle(const struct http_client_connection *connection)
{
    return connection->call == nullptr && !connection->done && connection->tcp.state != TCP_CONNECTING &&
           connection->tcp.state != TCP_CLOSED;
}

/* True if more calls wait than connections are being opened, and the limit allows another one. */
static bool needs_connection(const struct http_client *client)
{
    return client->waiting_count > client->connecting_count &&
           client->connection_count < client->connections_max;
}

/* Assigns waiting calls to idle connections, and opens more connections if needed. */
static void assign_calls(struct http_client *client)
{
    for (struct tcp_connection *tcp = client->hub.connections; tcp != nullptr && client->waiting != nullptr;
         tcp = tcp->next) {
        struct http_client_connection *connection = connection_of(tcp);
        if (is_idle(connection)) {
            start_call(connection, client->waiting);
        }
    }
    while (needs_connection(client) && client->lookup == nullptr && !client->closing) {
        if (client->address == nullptr) {
            client->lookup = target_resolve(&client->target, client->loop, on_resolved, client);
            return;
        }
        open_connection(client);
    }
}

static void check_timeouts(struct tcp_connection *tcp, uint64_t now_ms)
{
    const struct http_client_connection *connection = connection_of(tcp);

    if (tcp->state == TCP_CONNECTING && now_ms - connection->since_ms >= CONNECT_MS) {
        tcp_lose(tcp, N_("it does not answer"));
    } else if (connection->call == nullptr && now_ms - connection->since_ms >= IDLE_MS) {
        tcp_close(tcp);
    }
}

/* ---- the client ---- */

static void on_hub_closed(struct tcp_hub *hub)
{
    struct http_client *client = container_of(hub, struct http_client, hub);

    uv_freeaddrinfo(client->addresses);
    if (client->on_closed != nullptr) {
        client->on_closed(client);
    }
}

int http_client_init(struct http_client *client, uv_loop_t *loop, const char *target, size_t connections_max,
                     struct error *error)
{
    static const struct tcp_protocol protocol = {.on_open = on_open,
                                                 .read = read_bytes,
                                                 .collect = collect,
                                                 .on_lost = on_lost,
                                                 .drain = tcp_close,
                                                 .check_timeouts = check_timeouts,
                                                 .on_due = on_due,
                                                 .on_closed = on_closed,
                                                 .on_hub_closed = on_hub_closed,
                                                 .connection_size = sizeof(struct http_client_connection)};
    struct text authority = text_of(target);

    *client = (struct http_client){.loop = loop, .on_closed = client->on_closed};
    client->connections_max = connections_max != 0 ? connections_max : CONNECTIONS_MAX;
    text_skip(&authority, "http://");
    int code = target_read(&client->target, authority.bytes, error);
    if (code == 0) {
        tcp_hub_open(&client->hub, loop, &protocol);
    }
    return code;
}

void http_client_call(struct http_client *client, struct http_call *call, const char *method,
                      const char *path, struct text body, uint64_t timeout_ms)
{
    struct buffer *out = &call->request;

    call->client = client;
    call->connection = nullptr;
    call->taken = 0;
    call->repeated = false;
    call->timeout_ms = timeout_ms;
    buffer_clear(out);
    buffer_reserve(out, HEAD_SIZE + body.length); /* one allocation */
    buffer_add_string(out, method);
    buffer_add_char(out, ' ');
    buffer_add_string(out, path);
    buffer_add_string(out, " HTTP/1.1\r\nHost: ");
    buffer_add_string(out, client->target.authority);
    if (client->header != nullptr && client->header[0] != '\0') {
        buffer_add_string(out, "\r\n");
        buffer_add_string(out, client->header);
    }
    if (body.bytes != nullptr) {
        buffer_add_string(out, "\r\nContent-Type: application/json\r\nContent-Length: ");
        buffer_add_int(out, (int64_t)body.length);
    }
    buffer_add_string(out, "\r\n\r\n");
    buffer_add_text(out, body);
    DL_APPEND(client->waiting, call);
    client->waiting_count++;
    alarm_add(&client->hub.alarm, &call->deadline, uv_now(client->loop) + timeout_ms);
    assign_calls(client);
}

static bool ends_with(const struct buffer *request, struct text body)
{
    return request->length >= body.length &&
           text_equal((struct text){request->bytes + request->length - body.length, body.length}, body);
}

size_t http_client_count_calls(const struct http_client *client, struct text body)
{
    size_t count = 0;

    for (struct tcp_connection *tcp = client->hub.connections; tcp != nullptr; tcp = tcp->next) {
        const struct http_call *call = connection_of(tcp)->call;
        count += call != nullptr && ends_with(&call->request, body);
    }
    for (const struct http_call *call = client->waiting; call != nullptr; call = call->next) {
        count += ends_with(&call->request, body);
    }
    return count;
}

void http_client_close_idle(struct http_client *client)
{
    struct tcp_connection *tcp;
    struct tcp_connection *next;

    DL_FOREACH_SAFE(client->hub.connections, tcp, next)
    {
        if (is_idle(connection_of(tcp))) {
            tcp_close(tcp);
        }
    }
}

bool http_call_seen(const struct http_call *call)
{
    return call->taken > 0 || call->repeated;
}

void http_call_free(struct http_call *call)
{
    buffer_free(&call->request);
    buffer_free(&call->body);
}

void http_client_close(struct http_client *client)
{
    if (client->closing) {
        return;
    }
    client->closing = true;
    while (client->waiting != nullptr) {
        struct error error;
        error_set(&error, ERROR_NETWORK, "the client is closing");
        fail(client->waiting, HTTP_CANCELLED, &error);
    }
    target_lookup_cancel(client->lookup);
    tcp_hub_close(&client->hub, 0);
}
