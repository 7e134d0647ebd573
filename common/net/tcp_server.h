/* The base of the HTTP and gRPC servers. It accepts connections up to a limit, checks each one every second, and
 * drains them on shutdown. It logs the first few refused or broken connections, and counts the rest. */
#ifndef ORDEM_TCP_SERVER_H
#define ORDEM_TCP_SERVER_H

#include "common/error.h"
#include "common/log.h"
#include "common/log_limit.h"
#include "common/net/wire.h"

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct tcp_server;

struct tcp_service {
    struct wire_protocol protocol; /* its on_closed must call tcp_server_release */
    size_t connection_size;        /* of the struct, zeroed, that begins with an accepted wire */
    size_t connections_max;

    /* Called every second, to close a connection that has timed out. */
    void (*check_timeouts)(struct wire *, uint64_t now_ms);
    /* Called on shutdown, to end a connection after its current requests. */
    void (*drain)(struct wire *);
    /* The shutdown is complete. May be NULL. */
    void (*on_closed)(struct tcp_server *);
};

struct tcp_server {
    const struct tcp_service *service;
    uint16_t port;     /* the bound port */
    size_t peer_count; /* open connections */
    uv_tcp_t listener;
    struct wire_hub hub;
    uv_timer_t grace; /* ends the drain */
    struct log *log;
    struct log_limit refused, broken;
};

/* Listens as listener_open does, with the same errors. */
int tcp_server_open(struct tcp_server *server, const struct tcp_service *service, uv_loop_t *loop,
                    struct log *log, const char *host, uint16_t port, struct error *error);

/* Logs a protocol error of a client. */
void tcp_server_report(struct wire *wire, const char *why);

/* Stops counting a closed connection. */
void tcp_server_release(struct wire *wire);

/* Stops accepting connections, drains the open ones, and closes the remaining ones after `grace_ms`. */
void tcp_server_close(struct tcp_server *server, uint64_t grace_ms);

#endif
