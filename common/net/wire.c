#include "common/net/wire.h"

#include "common/container_of.h"
#include "common/memory.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <utlist.h>

#define INPUT_SIZE    65536 /* bytes read in one call */
#define KEEPALIVE_S   60    /* idle time before TCP keep-alive probes */
#define WRITES_A_TURN 16    /* of one wire; then the other wires have their turn */

/* A connection fails if sent data stays unacknowledged for this time. */
#define CLIENT_SILENCE_MS 15000
#define SERVER_SILENCE_MS 60000

/* ---- the hub ---- */

static void flush(struct wire *wire);

/* Removes the wire from the dirty list; true if it was there. */
static bool untouch(struct wire *wire)
{
    bool was_dirty = wire->dirty;

    if (was_dirty) {
        DL_DELETE2(wire->hub->dirty, wire, dirty_prev, dirty_next);
        wire->dirty = false;
    }
    return was_dirty;
}

static void on_turn(uv_idle_t *handle)
{
    struct wire_hub *hub = container_of(handle, struct wire_hub, turn);
    struct wire *wire;
    size_t count = 0;

    DL_COUNT2(hub->dirty, wire, count, dirty_next);
    for (; count > 0 && hub->dirty != NULL; count--) { /* wires touched meanwhile wait for the next turn */
        wire = hub->dirty;
        untouch(wire);
        flush(wire);
    }
    if (hub->dirty == NULL) {
        uv_idle_stop(handle);
    }
}

void wire_hub_open(struct wire_hub *hub, uv_loop_t *loop, const struct wire_protocol *protocol)
{
    *hub = (struct wire_hub){.protocol = protocol, .loop = loop, .input = memory_new(INPUT_SIZE)};
    uv_idle_init(loop, &hub->turn);
    uv_timer_init(loop, &hub->timer);
    alarm_open(&hub->alarm, loop, protocol->on_due);
}

static void close_hub_if_empty(struct wire_hub *hub)
{
    if (hub->closing && hub->wires == NULL) {
        closing_add(&hub->handles, (uv_handle_t *)&hub->turn);
        closing_add(&hub->handles, (uv_handle_t *)&hub->timer);
        closing_add(&hub->handles, (uv_handle_t *)&hub->alarm.timer);
    }
}

void wire_hub_close(struct wire_hub *hub, void (*on_closed)(struct closing *))
{
    hub->closing = true;
    hub->handles.on_closed = on_closed;
    close_hub_if_empty(hub);
}

void wire_hub_free(struct wire_hub *hub)
{
    alarm_free(&hub->alarm);
    buffer_free(&hub->output);
    free(hub->input);
}

/* ---- closing ---- */

static void on_closed(uv_handle_t *handle)
{
    struct wire *wire = container_of((uv_tcp_t *)handle, struct wire, tcp);
    struct wire_hub *hub = wire->hub;

    DL_DELETE(hub->wires, wire);
    buffer_free(&wire->unsent);
    hub->protocol->on_closed(wire);
    close_hub_if_empty(hub);
}

void wire_lose(struct wire *wire, const char *why)
{
    if (wire->closing) {
        return;
    }
    wire->closing = true;
    untouch(wire);
    uv_close((uv_handle_t *)&wire->tcp, on_closed);
    wire->hub->protocol->on_lost(wire, why);
}

void wire_close(struct wire *wire)
{
    wire_lose(wire, NULL);
}

static void on_shut_down(uv_shutdown_t *request, int status)
{
    struct wire *wire = container_of(request, struct wire, request.shutdown);
    if (status != 0) {
        wire_lose(wire, uv_strerror(status));
    }
}

/* Ends a finished connection. A server shuts down writing, and reads until the client closes: closing a socket with
 * unread bytes would reset it, and the client could lose the last replies. */
static void finish(struct wire *wire)
{
    if (!wire->accepted || wire->ended) {
        wire_lose(wire, "the connection is done");
        return;
    }
    wire->lingering = true;
    wire->progress_ms = uv_now(wire->hub->loop);
    wire_pause(wire, false);
    if (uv_shutdown(&wire->request.shutdown, (uv_stream_t *)&wire->tcp, on_shut_down) != 0) {
        wire_lose(wire, NULL);
    }
}

/* ---- reading ---- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *room)
{
    struct wire *wire = container_of((uv_tcp_t *)handle, struct wire, tcp);
    (void)suggested;
    *room = uv_buf_init(wire->hub->input, INPUT_SIZE);
}

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *bytes)
{
    struct wire *wire = container_of((uv_tcp_t *)stream, struct wire, tcp);
    const struct wire_protocol *protocol = wire->hub->protocol;

    if (length == UV_EOF && !wire->lingering && protocol->on_end != NULL && protocol->on_end(wire)) {
        wire->ended = true;
        wire->reading = false;
        return;
    }
    if (length < 0) {
        wire_lose(wire, length == UV_EOF ? "the peer closed the connection" : uv_strerror((int)length));
        return;
    }
    if (length == 0 || wire->lingering) {
        return;
    }
    const char *why = protocol->read(wire, bytes->base, (size_t)length);
    if (wire->closing) {
        return; /* a callback closed it */
    }
    if (why != NULL) {
        wire->misused = true;
        wire_lose(wire, why);
    } else {
        wire_touch(wire);
    }
}

void wire_pause(struct wire *wire, bool pause)
{
    if (pause && wire->reading) {
        uv_read_stop((uv_stream_t *)&wire->tcp);
        wire->reading = false;
    } else if (!pause && !wire->reading && !wire->closing && !wire->ended) {
        wire->reading = uv_read_start((uv_stream_t *)&wire->tcp, on_alloc, on_read) == 0;
    }
}

/* ---- opening ---- */

static void join_hub(struct wire *wire, struct wire_hub *hub)
{
    wire->hub = hub;
    DL_APPEND(hub->wires, wire);
    uv_tcp_init(hub->loop, &wire->tcp); /* creates no socket, so it cannot fail */
}

/* Starts reading an established connection. Returns 0 or a libuv error. */
static int start(struct wire *wire)
{
    unsigned silence_ms = wire->accepted ? SERVER_SILENCE_MS : CLIENT_SILENCE_MS;
    uv_os_fd_t socket_fd;

    /* These options are not essential, so errors are ignored. */
    (void)uv_tcp_nodelay(&wire->tcp, 1);
    (void)uv_tcp_keepalive(&wire->tcp, 1, KEEPALIVE_S);
    if (uv_fileno((uv_handle_t *)&wire->tcp, &socket_fd) == 0) {
        (void)setsockopt(socket_fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
    }
    int status = uv_read_start((uv_stream_t *)&wire->tcp, on_alloc, on_read);
    if (status == 0) {
        wire->connecting = false;
        wire->reading = true;
        wire->progress_ms = uv_now(wire->hub->loop);
        wire->hub->protocol->on_open(wire);
    }
    return status;
}

static void on_connected(uv_connect_t *request, int status)
{
    struct wire *wire = container_of(request, struct wire, request.connect);

    if (status == 0 && !wire->closing) {
        status = start(wire);
    }
    if (status != 0) {
        wire_lose(wire, uv_strerror(status));
    }
}

void wire_connect(struct wire *wire, struct wire_hub *hub, const struct sockaddr *address)
{
    join_hub(wire, hub);
    wire->connecting = true;
    wire->connect_error = uv_tcp_connect(&wire->request.connect, &wire->tcp, address, on_connected);
    if (wire->connect_error != 0) {
        wire_touch(wire); /* the flush reports it */
    }
}

int wire_accept(struct wire *wire, struct wire_hub *hub, uv_stream_t *listener, bool refuse)
{
    join_hub(wire, hub);
    wire->accepted = true;
    int status = uv_accept(listener, (uv_stream_t *)&wire->tcp);
    if (status == 0) {
        listener_peer_name(&wire->tcp, wire->peer);
        status = refuse ? UV_EMFILE : start(wire);
    }
    if (status != 0) {
        wire_close(wire);
    }
    return status;
}

/* ---- writing ---- */

void wire_touch(struct wire *wire)
{
    struct wire_hub *hub = wire->hub;

    if (wire->dirty || wire->closing) {
        return;
    }
    wire->dirty = true;
    DL_APPEND2(hub->dirty, wire, dirty_prev, dirty_next);
    uv_idle_start(&hub->turn, on_turn); /* does nothing if it runs already */
}

static void on_written(uv_write_t *request, int status)
{
    struct wire *wire = container_of(request, struct wire, request.write);

    wire->writing = false;
    buffer_free(&wire->unsent);
    if (status != 0) {
        wire_lose(wire, uv_strerror(status));
        return;
    }
    wire->progress_ms = uv_now(wire->hub->loop);
    wire_touch(wire);
}

/* Writes the output. If the kernel accepts only a part, libuv sends the rest later. */
static void write_out(struct wire *wire, const struct buffer *output)
{
    uv_buf_t bytes = uv_buf_init(output->bytes, (unsigned)output->length);
    int written = uv_try_write((uv_stream_t *)&wire->tcp, &bytes, 1);

    if (written < 0 && written != UV_EAGAIN) {
        wire_lose(wire, uv_strerror(written));
        return;
    }
    size_t done = written > 0 ? (size_t)written : 0;
    wire->writes++;
    if (done > 0) {
        wire->progress_ms = uv_now(wire->hub->loop);
    }
    if (done < output->length) {
        buffer_add(&wire->unsent, output->bytes + done, output->length - done);
        bytes = uv_buf_init(wire->unsent.bytes, (unsigned)wire->unsent.length);
        int status = uv_write(&wire->request.write, (uv_stream_t *)&wire->tcp, &bytes, 1, on_written);
        wire->writing = status == 0;
        if (status != 0) {
            wire_lose(wire, uv_strerror(status));
        }
    }
}

/* Collects the output for one write, and writes it. Returns true if more can be written now. */
static bool write_once(struct wire *wire)
{
    struct buffer *output = &wire->hub->output;

    buffer_clear(output);
    const char *why = wire->hub->protocol->collect(wire, output);
    if (why != NULL) {
        wire_lose(wire, why);
    } else if (output->length > 0 && !wire->closing) {
        write_out(wire, output);
    }
    return output->length >= WIRE_OUTPUT_SIZE && !wire->writing;
}

static void flush(struct wire *wire)
{
    const struct wire_protocol *protocol = wire->hub->protocol;

    if (wire->connect_error != 0) {
        wire_lose(wire, uv_strerror(wire->connect_error));
    }
    if (wire->connecting || wire->writing || wire->lingering) {
        return;
    }
    if (protocol->before_flush != NULL) {
        protocol->before_flush(wire);
    }
    for (int writes = 1; !wire->closing && write_once(wire); writes++) {
        if (writes == WRITES_A_TURN) {
            wire_touch(wire);
            break;
        }
    }
    if (!wire->closing && protocol->after_flush != NULL) {
        protocol->after_flush(wire);
    }
    if (!wire->closing && !wire->writing && protocol->is_done != NULL && protocol->is_done(wire)) {
        finish(wire);
    }
}

void wire_close_after_flush(struct wire *wire)
{
    if (untouch(wire)) {
        flush(wire);
    }
    wire_close(wire);
}
