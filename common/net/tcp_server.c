#include "common/net/tcp_server.h"

#include "common/container_of.h"
#include "common/memory.h"

#include <inttypes.h>

#define HOUSEKEEPING_MS 1000
#define LINGER_MS       1000 /* time for a client to close a finished connection */

void tcp_server_report(struct wire *wire, const char *why)
{
    struct tcp_server *server = container_of(wire->hub, struct tcp_server, hub);

    if (log_limit_admit(&server->broken, uv_now(server->hub.loop)) &&
        log_begin(server->log, LOG_WARNING, "discard")) {
        log_string(server->log, "reason", "connection");
        log_string(server->log, "from", wire->peer);
        log_string(server->log, "message", why);
        log_end(server->log);
    }
}

static void log_suppressed(struct tcp_server *server, bool at_once)
{
    uint64_t refused = log_limit_take_suppressed(&server->refused, uv_now(server->hub.loop), at_once);
    uint64_t broken = log_limit_take_suppressed(&server->broken, uv_now(server->hub.loop), at_once);

    if (refused > 0) {
        log_say(server->log, LOG_WARNING, "discard", "%" PRIu64 " more connections were refused", refused);
    }
    if (broken > 0) {
        log_say(server->log, LOG_WARNING, "discard", "%" PRIu64 " more bad connections were closed", broken);
    }
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct tcp_server *server = container_of((uv_tcp_t *)listener, struct tcp_server, listener);
    const struct tcp_service *service = server->service;

    if (status == 0) {
        bool is_full = ++server->peer_count > service->connections_max;
        status = wire_accept(memory_new_zeroed(1, service->connection_size), &server->hub, listener, is_full);
    }
    if (status != 0 && log_limit_admit(&server->refused, uv_now(server->hub.loop))) {
        log_say(server->log, LOG_WARNING, "discard",
                "a connection was refused: %s (%zu are open, at most %zu are taken)", uv_strerror(status),
                server->peer_count, service->connections_max);
    }
}

void tcp_server_release(struct wire *wire)
{
    container_of(wire->hub, struct tcp_server, hub)->peer_count--;
}

static void on_housekeeping(uv_timer_t *timer)
{
    struct tcp_server *server = container_of(timer, struct tcp_server, hub.timer);
    uint64_t now_ms = uv_now(server->hub.loop);

    for (struct wire *wire = server->hub.wires; wire != NULL; wire = wire->next) {
        if (wire->lingering && now_ms - wire->progress_ms >= LINGER_MS) {
            wire_close(wire);
        } else if (!wire->lingering && !wire->closing) {
            server->service->check_timeouts(wire, now_ms);
        }
    }
    log_suppressed(server, false);
}

int tcp_server_open(struct tcp_server *server, const struct tcp_service *service, uv_loop_t *loop,
                    struct log *log, const char *host, uint16_t port, struct error *error)
{
    *server = (struct tcp_server){.service = service, .log = log};
    int code = listener_open(&server->listener, loop, host, port, on_connection, &server->port, error);
    if (code == 0) {
        wire_hub_open(&server->hub, loop, &service->protocol);
        uv_timer_start(&server->hub.timer, on_housekeeping, HOUSEKEEPING_MS, HOUSEKEEPING_MS);
        uv_timer_init(loop, &server->grace);
    }
    return code;
}

static void on_grace_closed(uv_handle_t *timer)
{
    struct tcp_server *server = container_of((uv_timer_t *)timer, struct tcp_server, grace);

    if (server->service->on_closed != NULL) {
        server->service->on_closed(server);
    }
}

static void on_hub_closed(struct closing *handles)
{
    struct tcp_server *server = container_of(handles, struct tcp_server, hub.handles);

    log_suppressed(server, true);
    wire_hub_free(&server->hub);
    uv_close((uv_handle_t *)&server->grace, on_grace_closed);
}

/* Flushes first: if the process was paused, a reply may have been made in this very turn. */
static void on_grace_over(uv_timer_t *timer)
{
    struct tcp_server *server = container_of(timer, struct tcp_server, grace);

    for (struct wire *wire = server->hub.wires; wire != NULL; wire = wire->next) {
        wire_close_after_flush(wire);
    }
}

void tcp_server_close(struct tcp_server *server, uint64_t grace_ms)
{
    if (server->hub.closing) {
        return;
    }
    log_suppressed(server, true);
    uv_close((uv_handle_t *)&server->listener, NULL);
    wire_hub_close(&server->hub, on_hub_closed);
    for (struct wire *wire = server->hub.wires; wire != NULL; wire = wire->next) {
        server->service->drain(wire);
    }
    uv_timer_start(&server->grace, on_grace_over, grace_ms, 0);
}
