/* TCP connections for the servers and clients of HTTP/1.1 and gRPC.
 *
 * All connections of one server or client share a hub with one input and one output buffer, so an idle
 * connection needs no buffer. The hub collects a connection's output once in each turn of the loop, and
 * writes it in one call. If the kernel accepts only a part, the connection keeps the rest and collects no
 * more until that is sent.
 *
 * A server's hub also accepts connections. It logs the first refused or broken ones, and counts the rest. */
#ifndef ORDEM_TCP_H
#define ORDEM_TCP_H

#include "common/log.h"
#include "common/log/log_limit.h"
#include "common/loop/alarm.h"
#include "common/loop/closing.h"

#define TCP_OUTPUT_SIZE 65536 /* bytes collected for one write, approximately */

struct tcp_connection;
struct tcp_hub;

/* The callbacks of all connections of a hub. */
struct tcp_protocol {
    /* The connection is established. */
    void (*on_open)(struct tcp_connection *);
    /* Consumes all received bytes. Returns a protocol error, or nullptr. */
    const char *(*read)(struct tcp_connection *, const char *bytes, size_t length);
    /* Appends pending output, up to about TCP_OUTPUT_SIZE bytes. */
    void (*collect)(struct tcp_connection *, struct buffer *output);
    /* The connection has failed or ended. `why` is nullptr after tcp_close. */
    void (*on_lost)(struct tcp_connection *, const char *why);
    /* The hub is closing. Ends the connection at once, or after its current requests. */
    void (*drain)(struct tcp_connection *);

    /* The following callbacks may be nullptr. */

    /* The hub has written as much output as it can in this turn. */
    void (*after_flush)(struct tcp_connection *);
    /* True if both sides have finished. Without this callback, the owner closes the connection. */
    bool (*is_done)(struct tcp_connection *);
    /* The peer has closed its sending side. Returns true if replies are still due. */
    bool (*on_end)(struct tcp_connection *);
    /* Called every second with tcp_time_ms, to close a connection that has timed out. */
    void (*check_timeouts)(struct tcp_connection *, uint64_t now_ms);
    /* A deadline of the hub's alarm has expired. */
    void (*on_due)(struct deadline *);
    /* Called after on_lost, just before the hub frees the connection. */
    void (*on_closed)(struct tcp_connection *);
    /* The hub and all its connections are closed. */
    void (*on_hub_closed)(struct tcp_hub *);

    size_t connection_size; /* the size of the owner's struct, whose first member is the connection */
    size_t connections_max; /* a server refuses further connections */
};

/* Initialise with zeros. */
struct tcp_hub {
    const struct tcp_protocol *protocol;
    uv_loop_t *loop;
    uint16_t port;                      /* the port that a server listens on */
    struct tcp_connection *connections; /* a list; a connection stays in it until it is freed */
    size_t peer_count;                  /* the number of connections */
    struct alarm alarm;                 /* holds the deadlines of the owner's calls */
    uv_timer_t timer; /* calls check_timeouts; a protocol without that callback may use it */
    bool closing;

    /* Private. */

    struct tcp_connection *dirty; /* a list of the connections that may have output */
    uv_idle_t turn; /* flushes the dirty connections, and keeps the loop from blocking meanwhile */
    char *input;
    struct buffer output;
    uv_tcp_t listener;
    uv_tcp_t loopback6_listener; /* used only for BIND_LOOPBACK */
    bool is_listening;           /* the hub is a server's */
    struct log *log;             /* only a server has one */
    struct log_limit refused, broken;
    uint64_t checked_ms;      /* tcp_time_ms at the last check of the time-outs */
    uint64_t checked_loop_ms; /* uv_now at that check */
    uv_timer_t grace;         /* ends the drain */
    struct closing handles;
};

/* A connection passes through these states from top to bottom, and may skip any but the last. It can also
 * return from TCP_WRITING to TCP_OPEN. */
enum tcp_state {
    TCP_CONNECTING, /* from its creation until on_open; the hub collects no output */
    TCP_OPEN,       /* the hub reads, and collects output */
    TCP_WRITING,    /* the hub reads, but collects no output until libuv has sent `unsent` */
    TCP_LINGERING,  /* only at a server, after is_done: writing is shut down, and the hub drops all input
                     * until the client closes, or for a second or two */
    TCP_CLOSED,     /* from tcp_lose until the hub frees the connection */
};

struct tcp_connection {
    uv_tcp_t handle;
    struct tcp_hub *hub;
    struct tcp_connection *prev, *next; /* in hub->connections */
    enum tcp_state state;
    bool accepted;        /* this end is the server's */
    uint64_t writes;      /* the number of times that output was passed to the kernel or to libuv */
    uint64_t progress_ms; /* tcp_time_ms of the last successful write */

    /* Private. */

    struct tcp_connection *dirty_prev, *dirty_next;
    char peer[64]; /* the client's address, if the connection was accepted */
    bool dirty;
    bool ended;        /* the peer sends no more, but still gets its replies */
    int connect_error; /* set if uv_tcp_connect failed at once */
    struct buffer unsent;
    union {
        uv_connect_t connect;
        uv_write_t write;
        uv_shutdown_t shutdown;
    } request;
};

/* Opens a client's hub. Like tcp_hub_listen, it makes the process ignore SIGPIPE. */
void tcp_hub_open(struct tcp_hub *hub, uv_loop_t *loop, const struct tcp_protocol *protocol);

/* Opens a server's hub, and raises the limit of open files. It listens on `port` (0: any free one) of `host`,
 * which is a numeric address, BIND_LOOPBACK or BIND_ALL (bind_host.h). After ERROR_NETWORK (for
 * example a port in use) or ERROR_CONFIG (`host` is not an address), the hub need not be closed. */
int tcp_hub_listen(struct tcp_hub *hub, uv_loop_t *loop, const struct tcp_protocol *protocol, struct log *log,
                   const char *host, uint16_t port, struct error *error);

/* Stops accepting connections, drains the open ones, and closes the remaining ones after `grace_ms`. */
void tcp_hub_close(struct tcp_hub *hub, uint64_t grace_ms);

/* Allocates a zeroed connection and starts connecting. The protocol's on_open or on_lost follows, never
 * during this call: otherwise an owner that retries in its callback would recurse without end. */
struct tcp_connection *tcp_connect(struct tcp_hub *hub, const struct sockaddr *address);

/* The clock for the time-outs of connections. It stops while the loop does not run, for example because the
 * process is paused or the machine is overloaded. A peer's bytes may be waiting in the socket all that time,
 * so it must not count as the peer's silence. The clock needs a protocol with check_timeouts. */
uint64_t tcp_time_ms(const struct tcp_hub *hub);

/* Schedules a flush before the loop next blocks. */
void tcp_touch(struct tcp_connection *connection);

/* Pauses or resumes reading. */
void tcp_pause(struct tcp_connection *connection, bool pause);

/* Closes the connection at once. tcp_lose passes `why` to on_lost. */
void tcp_lose(struct tcp_connection *connection, const char *why);
void tcp_close(struct tcp_connection *connection);

/* Logs a client's protocol error in the server's log. */
void tcp_report(struct tcp_connection *connection, const char *why);

#endif
