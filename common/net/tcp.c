#include "common/net/tcp.h"

#include "common/base/container_of.h"
#include "common/base/min_max.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/net/bind_host.h"
#include "common/system/program.h"

#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define INPUT_SIZE      65536 /* bytes read in one call */
#define KEEPALIVE_S     60    /* idle time before TCP keep-alive probes */
#define WRITES_A_TURN   16    /* a connection then yields to the other connections */
#define BACKLOG         1024  /* connections that may wait to be accepted */
#define HOUSEKEEPING_MS 1000
#define LINGER_MS       1000 /* time for a client to close a finished connection */

/* A connection fails if sent data stays unacknowledged for this time. */
#define CLIENT_SILENCE_MS 15000
#define SERVER_SILENCE_MS 60000

/* The port has the same offset in both families. */
union address {
    struct sockaddr_in6 ip6;
    struct sockaddr_in ip4;
    struct sockaddr any;
};

static void close_hub_if_empty(struct tcp_hub *hub);

/* ---- closing ---- */

/* Removes the connection from the dirty list; true if it was there. */
static bool untouch(struct tcp_connection *connection)
{
    bool was_dirty = connection->dirty;

    if (was_dirty) {
        DL_DELETE2(connection->hub->dirty, connection, dirty_prev, dirty_next);
        connection->dirty = false;
    }
    return was_dirty;
}

static void on_closed(uv_handle_t *handle)
{
    struct tcp_connection *connection = container_of((uv_tcp_t *)handle, struct tcp_connection, handle);
    struct tcp_hub *hub = connection->hub;

    DL_DELETE(hub->connections, connection);
    hub->peer_count--;
    if (hub->protocol->on_closed != nullptr) {
        hub->protocol->on_closed(connection);
    }
    buffer_free(&connection->unsent);
    free(connection);
    close_hub_if_empty(hub);
}

void tcp_lose(struct tcp_connection *connection, const char *why)
{
    if (connection->state == TCP_CLOSED) {
        return;
    }
    connection->state = TCP_CLOSED;
    untouch(connection);
    uv_close((uv_handle_t *)&connection->handle, on_closed);
    connection->hub->protocol->on_lost(connection, why);
}

void tcp_close(struct tcp_connection *connection)
{
    tcp_lose(connection, nullptr);
}

static void on_shut_down(uv_shutdown_t *request, int status)
{
    struct tcp_connection *connection = container_of(request, struct tcp_connection, request.shutdown);
    if (status != 0) {
        tcp_lose(connection, uv_strerror(status));
    }
}

/* Ends a finished connection. A server shuts down writing, and reads until the client closes: closing a
 * socket with unread bytes would reset it, and the client could lose the last replies. */
static void finish(struct tcp_connection *connection)
{
    if (!connection->accepted || connection->ended) {
        tcp_lose(connection, "the connection is done");
        return;
    }
    connection->state = TCP_LINGERING;
    connection->progress_ms = tcp_time_ms(connection->hub);
    tcp_pause(connection, false);
    if (uv_shutdown(&connection->request.shutdown, (uv_stream_t *)&connection->handle, on_shut_down) != 0) {
        tcp_lose(connection, nullptr);
    }
}

/* ---- reading ---- */

void tcp_report(struct tcp_connection *connection, const char *why)
{
    struct tcp_hub *hub = connection->hub;

    if (connection->accepted && log_limit_admit(&hub->broken, uv_now(hub->loop)) &&
        log_begin(hub->log, LOG_WARNING, "discard")) {
        log_string(hub->log, "reason", "connection");
        log_string(hub->log, "from", connection->peer);
        log_string(hub->log, "message", why);
        log_end(hub->log);
    }
}

static void on_alloc(uv_handle_t *handle, size_t, uv_buf_t *room)
{
    struct tcp_connection *connection = container_of((uv_tcp_t *)handle, struct tcp_connection, handle);
    *room = uv_buf_init(connection->hub->input, INPUT_SIZE);
}

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *bytes)
{
    struct tcp_connection *connection = container_of((uv_tcp_t *)stream, struct tcp_connection, handle);
    const struct tcp_protocol *protocol = connection->hub->protocol;

    if (length == UV_EOF && connection->state != TCP_LINGERING && protocol->on_end != nullptr &&
        protocol->on_end(connection)) {
        connection->ended = true;
        return;
    }
    if (length < 0) {
        tcp_lose(connection,
                 length == UV_EOF ? N_("the peer closed the connection") : uv_strerror((int)length));
        return;
    }
    if (length == 0 || connection->state == TCP_LINGERING) {
        return;
    }
    const char *why = protocol->read(connection, bytes->base, (size_t)length);
    if (connection->state == TCP_CLOSED) {
        return; /* a callback has closed the connection */
    }
    if (why != nullptr) {
        tcp_report(connection, why);
        tcp_lose(connection, why);
    } else {
        tcp_touch(connection);
    }
}

/* libuv ignores the call if nothing changes, or if the connection is closing. */
void tcp_pause(struct tcp_connection *connection, bool pause)
{
    if (pause) {
        uv_read_stop((uv_stream_t *)&connection->handle);
    } else if (!connection->ended) {
        (void)uv_read_start((uv_stream_t *)&connection->handle, on_alloc, on_read);
    }
}

/* ---- connecting and accepting ---- */

static struct tcp_connection *new_connection(struct tcp_hub *hub)
{
    struct tcp_connection *connection = memory_new_zeroed(1, hub->protocol->connection_size);

    connection->hub = hub;
    connection->state = TCP_CONNECTING;
    DL_APPEND(hub->connections, connection);
    hub->peer_count++;
    uv_tcp_init(hub->loop, &connection->handle); /* creates no socket, so it cannot fail */
    return connection;
}

/* Starts reading an established connection. Returns 0 or a libuv error. */
static int start(struct tcp_connection *connection)
{
    unsigned silence_ms = connection->accepted ? SERVER_SILENCE_MS : CLIENT_SILENCE_MS;
    uv_os_fd_t socket_fd;

    /* These options are not essential, so errors are ignored. */
    (void)uv_tcp_nodelay(&connection->handle, 1);
    (void)uv_tcp_keepalive(&connection->handle, 1, KEEPALIVE_S);
    if (uv_fileno((uv_handle_t *)&connection->handle, &socket_fd) == 0) {
        (void)setsockopt(socket_fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
    }
    int status = uv_read_start((uv_stream_t *)&connection->handle, on_alloc, on_read);
    if (status == 0) {
        connection->state = TCP_OPEN;
        connection->progress_ms = tcp_time_ms(connection->hub);
        connection->hub->protocol->on_open(connection);
    }
    return status;
}

static void on_connected(uv_connect_t *request, int status)
{
    struct tcp_connection *connection = container_of(request, struct tcp_connection, request.connect);

    if (status == 0 && connection->state != TCP_CLOSED) {
        status = start(connection);
    }
    if (status != 0) {
        tcp_lose(connection, uv_strerror(status));
    }
}

struct tcp_connection *tcp_connect(struct tcp_hub *hub, const struct sockaddr *address)
{
    struct tcp_connection *connection = new_connection(hub);

    connection->connect_error =
        uv_tcp_connect(&connection->request.connect, &connection->handle, address, on_connected);
    if (connection->connect_error != 0) {
        tcp_touch(connection); /* the flush reports the error */
    }
    return connection;
}

/* Sets `peer` to "127.0.0.1:40312" or "[fe80::1]:40312", or to "?:0" if the address is unknown. */
static void name_peer(struct tcp_connection *connection)
{
    union address address = {};
    int length = sizeof address;
    char text[INET6_ADDRSTRLEN] = "?";

    if (uv_tcp_getpeername(&connection->handle, &address.any, &length) == 0) {
        uv_ip_name(&address.any, text, sizeof text);
    }
    /* A dual-stack socket shows an IPv4 peer with this prefix. */
    struct text host = text_of(text);
    text_skip(&host, "::ffff:");
    bool is_ipv6 = strchr(host.bytes, ':') != nullptr;
    snprintf(connection->peer, sizeof connection->peer, is_ipv6 ? "[%s]:%u" : "%s:%u", host.bytes,
             (unsigned)ntohs(address.ip4.sin_port));
}

/* Returns 0 or a libuv error. A connection beyond the limit is accepted and closed. */
static int accept_connection(struct tcp_hub *hub, uv_stream_t *listener)
{
    struct tcp_connection *connection = new_connection(hub);
    int status = uv_accept(listener, (uv_stream_t *)&connection->handle);

    connection->accepted = true;
    if (status == 0) {
        name_peer(connection);
        status = hub->peer_count > hub->protocol->connections_max ? UV_EMFILE : start(connection);
    }
    if (status != 0) {
        tcp_close(connection);
    }
    return status;
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct tcp_hub *hub = listener->data;

    if (status == 0) {
        status = accept_connection(hub, listener);
    }
    if (status != 0 && log_limit_admit(&hub->refused, uv_now(hub->loop))) {
        log_say(hub->log, LOG_WARNING, "discard",
                "a connection was refused: %s (%zu are open; the limit is %zu)", uv_strerror(status),
                hub->peer_count, hub->protocol->connections_max);
    }
}

/* ---- writing ---- */

static void on_written(uv_write_t *request, int status)
{
    struct tcp_connection *connection = container_of(request, struct tcp_connection, request.write);

    buffer_free(&connection->unsent);
    if (connection->state == TCP_CLOSED) {
        return;
    }
    connection->state = TCP_OPEN;
    if (status != 0) {
        tcp_lose(connection, uv_strerror(status));
        return;
    }
    connection->progress_ms = tcp_time_ms(connection->hub);
    tcp_touch(connection);
}

/* Writes the output. If the kernel accepts only a part, libuv sends the rest later. */
static void write_out(struct tcp_connection *connection, const struct buffer *output)
{
    uv_buf_t bytes = uv_buf_init(output->bytes, (unsigned)output->length);
    int written = uv_try_write((uv_stream_t *)&connection->handle, &bytes, 1);

    if (written < 0 && written != UV_EAGAIN) {
        tcp_lose(connection, uv_strerror(written));
        return;
    }
    size_t done = written > 0 ? (size_t)written : 0;
    connection->writes++;
    if (done > 0) {
        connection->progress_ms = tcp_time_ms(connection->hub);
    }
    if (done < output->length) {
        buffer_add(&connection->unsent, output->bytes + done, output->length - done);
        bytes = uv_buf_init(connection->unsent.bytes, (unsigned)connection->unsent.length);
        int status =
            uv_write(&connection->request.write, (uv_stream_t *)&connection->handle, &bytes, 1, on_written);
        connection->state = TCP_WRITING;
        if (status != 0) {
            tcp_lose(connection, uv_strerror(status));
        }
    }
}

/* Collects the output for one write, and writes it. Returns true if more can be written now. */
static bool write_once(struct tcp_connection *connection)
{
    struct buffer *output = &connection->hub->output;

    buffer_clear(output);
    connection->hub->protocol->collect(connection, output);
    if (output->length > 0 && connection->state != TCP_CLOSED) {
        write_out(connection, output);
    }
    return output->length >= TCP_OUTPUT_SIZE && connection->state == TCP_OPEN;
}

static void flush(struct tcp_connection *connection)
{
    const struct tcp_protocol *protocol = connection->hub->protocol;

    if (connection->connect_error != 0) {
        tcp_lose(connection, uv_strerror(connection->connect_error));
    }
    if (connection->state != TCP_OPEN) {
        return;
    }
    for (int writes = 1; write_once(connection); writes++) {
        if (writes == WRITES_A_TURN) {
            tcp_touch(connection);
            break;
        }
    }
    if (connection->state != TCP_CLOSED && protocol->after_flush != nullptr) {
        protocol->after_flush(connection);
    }
    if (connection->state == TCP_OPEN && protocol->is_done != nullptr && protocol->is_done(connection)) {
        finish(connection);
    }
}

static void on_turn(uv_idle_t *handle)
{
    struct tcp_hub *hub = container_of(handle, struct tcp_hub, turn);
    struct tcp_connection *connection;
    size_t count = 0;

    /* Connections that are touched meanwhile wait for the next turn. */
    DL_COUNT2(hub->dirty, connection, count, dirty_next);
    for (; count > 0 && hub->dirty != nullptr; count--) {
        connection = hub->dirty;
        untouch(connection);
        flush(connection);
    }
    if (hub->dirty == nullptr) {
        uv_idle_stop(handle);
    }
}

void tcp_touch(struct tcp_connection *connection)
{
    struct tcp_hub *hub = connection->hub;

    if (connection->dirty || connection->state == TCP_CLOSED) {
        return;
    }
    connection->dirty = true;
    DL_APPEND2(hub->dirty, connection, dirty_prev, dirty_next);
    uv_idle_start(&hub->turn, on_turn); /* does nothing if it runs already */
}

/* ---- the hub ---- */

static void log_suppressed(struct tcp_hub *hub, bool at_once)
{
    uint64_t refused = log_limit_take_suppressed(&hub->refused, uv_now(hub->loop), at_once);
    uint64_t broken = log_limit_take_suppressed(&hub->broken, uv_now(hub->loop), at_once);

    if (refused > 0) {
        log_say(hub->log, LOG_WARNING, "discard", "%llu more connections were refused",
                (unsigned long long)refused);
    }
    if (broken > 0) {
        log_say(hub->log, LOG_WARNING, "discard", "%llu more bad connections were closed",
                (unsigned long long)broken);
    }
}

/* However late a check comes, only one interval counts. */
uint64_t tcp_time_ms(const struct tcp_hub *hub)
{
    return hub->checked_ms + MIN(uv_now(hub->loop) - hub->checked_loop_ms, HOUSEKEEPING_MS);
}

static void on_housekeeping(uv_timer_t *timer)
{
    struct tcp_hub *hub = container_of(timer, struct tcp_hub, timer);

    hub->checked_ms = tcp_time_ms(hub);
    hub->checked_loop_ms = uv_now(hub->loop);
    for (struct tcp_connection *connection = hub->connections; connection != nullptr;
         connection = connection->next) {
        uint64_t now_ms = tcp_time_ms(hub); /* a callback may have updated the time and added a connection */
        if (connection->state == TCP_LINGERING && now_ms - connection->progress_ms >= LINGER_MS) {
            tcp_close(connection);
        } else if (connection->state < TCP_LINGERING) {
            hub->protocol->check_timeouts(connection, now_ms);
        }
    }
    log_suppressed(hub, false);
}

void tcp_hub_open(struct tcp_hub *hub, uv_loop_t *loop, const struct tcp_protocol *protocol)
{
    hub->protocol = protocol;
    hub->loop = loop;
    hub->input = memory_new(INPUT_SIZE);
    hub->checked_loop_ms = uv_now(loop);
    signal(SIGPIPE, SIG_IGN); /* a write to a peer that has left must fail, not kill the process */
    uv_idle_init(loop, &hub->turn);
    uv_timer_init(loop, &hub->timer);
    uv_timer_init(loop, &hub->grace);
    alarm_open(&hub->alarm, loop, protocol->on_due);
    if (protocol->check_timeouts != nullptr) {
        uv_timer_start(&hub->timer, on_housekeeping, HOUSEKEEPING_MS, HOUSEKEEPING_MS);
        uv_unref((uv_handle_t *)&hub->timer); /* an idle client does not keep the loop running */
    }
}

/* Binds one socket for IPv4 and IPv6; on a machine without IPv6, one for IPv4. */
static int bind_all(uv_tcp_t *listener, uint16_t port)
{
    struct sockaddr_in6 ip6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    struct sockaddr_in ip4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    int status = uv_tcp_bind(listener, (const struct sockaddr *)&ip6, 0);

    if (status == UV_EAFNOSUPPORT || status == UV_EADDRNOTAVAIL || status == UV_EINVAL) {
        status = uv_tcp_bind(listener, (const struct sockaddr *)&ip4, 0);
    }
    return status;
}

static int start_listening(struct tcp_hub *hub, uv_tcp_t *listener)
{
    listener->data = hub;
    return uv_listen((uv_stream_t *)listener, BACKLOG, on_connection);
}

/* Some clients try only ::1 for localhost. A machine may lack that address, which is no error. But if another
 * process has the wanted port there, those clients would reach that process. */
static int listen_on_loopback6(struct tcp_hub *hub, bool is_any_port)
{
    const struct sockaddr_in6 address = {.sin6_family = AF_INET6,
                                         .sin6_port = htons(hub->port),
                                         .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    int status = uv_tcp_bind(&hub->loopback6_listener, (const struct sockaddr *)&address, 0);

    if (status == 0) {
        status = start_listening(hub, &hub->loopback6_listener);
    }
    return status == UV_EADDRINUSE && !is_any_port ? status : 0;
}

static void close_listeners(struct tcp_hub *hub)
{
    uv_close((uv_handle_t *)&hub->listener, nullptr);
    uv_close((uv_handle_t *)&hub->loopback6_listener, nullptr);
}

int tcp_hub_listen(struct tcp_hub *hub, uv_loop_t *loop, const struct tcp_protocol *protocol, struct log *log,
                   const char *host, uint16_t port, struct error *error)
{
    uv_tcp_t *listener = &hub->listener;
    bool is_loopback = strcmp(host, BIND_LOOPBACK) == 0;
    union address address = {};
    int length = sizeof address;

    if (uv_ip4_addr(is_loopback ? "127.0.0.1" : host, port, &address.ip4) != 0 &&
        uv_ip6_addr(host, port, &address.ip6) != 0) {
        return error_set(error, ERROR_CONFIG,
                         "the host is \"%.60s\": it must be an IPv4 or IPv6 address of this machine", host);
    }
    program_raise_file_limit();
    uv_tcp_init(loop, listener);
    uv_tcp_init(loop, &hub->loopback6_listener);
    int status =
        strcmp(host, BIND_ALL) == 0 ? bind_all(listener, port) : uv_tcp_bind(listener, &address.any, 0);
    if (status == 0) {
        status = start_listening(hub, listener);
    }
    if (status == 0) {
        (void)uv_tcp_getsockname(listener, &address.any, &length);
        hub->port = ntohs(address.ip4.sin_port);
        status = is_loopback ? listen_on_loopback6(hub, port == 0) : 0;
    }
    if (status == 0) {
        hub->is_listening = true;
        hub->log = log;
        tcp_hub_open(hub, loop, protocol);
        return 0;
    }
    close_listeners(hub);
    if (status == UV_EADDRNOTAVAIL) {
        return error_set_because(error, ERROR_CONFIG, uv_strerror(status), "cannot listen on %.60s", host);
    }
    if (status == UV_EADDRINUSE) {
        return error_set(error, ERROR_NETWORK,
                         "cannot listen on port %u: address already in use (find the other process with ss "
                         "-ltnp and stop it, or choose another port)",
                         (unsigned)port);
    }
    return error_set_because(error, ERROR_NETWORK, uv_strerror(status), "cannot listen on port %u",
                             (unsigned)port);
}

static void on_hub_closed(struct closing *handles)
{
    struct tcp_hub *hub = container_of(handles, struct tcp_hub, handles);

    log_suppressed(hub, true);
    alarm_free(&hub->alarm);
    buffer_free(&hub->output);
    free(hub->input);
    if (hub->protocol->on_hub_closed != nullptr) {
        hub->protocol->on_hub_closed(hub);
    }
}

static void close_hub_if_empty(struct tcp_hub *hub)
{
    if (hub->closing && hub->connections == nullptr) {
        hub->handles.on_closed = on_hub_closed;
        closing_add(&hub->handles, (uv_handle_t *)&hub->turn);
        closing_add(&hub->handles, (uv_handle_t *)&hub->timer);
        closing_add(&hub->handles, (uv_handle_t *)&hub->grace);
        closing_add(&hub->handles, (uv_handle_t *)&hub->alarm.timer);
    }
}

/* Flushes first: if the process was paused, a reply may have been made in this very turn. */
static void on_grace_over(uv_timer_t *timer)
{
    struct tcp_hub *hub = container_of(timer, struct tcp_hub, grace);

    for (struct tcp_connection *connection = hub->connections; connection != nullptr;
         connection = connection->next) {
        if (untouch(connection)) {
            flush(connection);
        }
        tcp_close(connection);
    }
}

void tcp_hub_close(struct tcp_hub *hub, uint64_t grace_ms)
{
    if (hub->closing) {
        return;
    }
    hub->closing = true;
    log_suppressed(hub, true);
    if (hub->is_listening) {
        close_listeners(hub);
    }
    for (struct tcp_connection *connection = hub->connections; connection != nullptr;
         connection = connection->next) {
        if (connection->state < TCP_LINGERING) {
            hub->protocol->drain(connection);
        }
    }
    uv_timer_start(&hub->grace, on_grace_over, grace_ms, 0);
    close_hub_if_empty(hub);
}
