/* TCP connections for the servers and clients of HTTP/1.1 and gRPC.
 *
 * A wire is one connection. All wires of one server or client share a hub with one input and one output buffer, so an idle
 * wire needs no buffer. The hub collects a wire's output once in each turn of the loop, and writes it in one call. If the
 * kernel accepts only a part, the wire keeps the rest and collects no more until that is sent. */
#ifndef ORDEM_WIRE_H
#define ORDEM_WIRE_H

#include "common/buffer.h"
#include "common/net/alarm.h"
#include "common/net/closing.h"
#include "common/net/listener.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define WIRE_OUTPUT_SIZE 65536 /* bytes collected for one write, approximately */

struct wire;

/* The callbacks of all wires of a hub. */
struct wire_protocol {
    /* The connection is established. */
    void (*on_open)(struct wire *);
    /* Consumes all received bytes. Returns a protocol error, or NULL. */
    const char *(*read)(struct wire *, const char *bytes, size_t length);
    /* Appends pending output, up to about WIRE_OUTPUT_SIZE bytes. Returns an error, or NULL. */
    const char *(*collect)(struct wire *, struct buffer *output);
    /* The connection has failed or ended; on_closed follows. `why` is NULL after wire_close. */
    void (*on_lost)(struct wire *, const char *why);
    /* The wire may now be freed. */
    void (*on_closed)(struct wire *);

    /* The following callbacks may be NULL. */

    void (*before_flush)(struct wire *);
    void (*after_flush)(struct wire *);
    /* True if both sides have finished. Without this callback, the owner closes the wire. */
    bool (*is_done)(struct wire *);
    /* The peer has closed its sending side. Returns true if replies are still due. */
    bool (*on_end)(struct wire *);
    /* A deadline of the hub's alarm has expired. */
    void (*on_due)(struct deadline *);
};

struct wire_hub {
    const struct wire_protocol *protocol;
    uv_loop_t *loop;
    struct wire *wires; /* a list; a wire stays in it until its on_closed */
    struct alarm alarm; /* for the deadlines of the owner's calls */
    uv_timer_t timer;   /* for any use by the owner */
    bool closing;
    struct closing handles;

    /* Private. */

    struct wire *dirty; /* a list of the wires that may have output */
    uv_idle_t turn;     /* flushes these, and keeps the loop from blocking meanwhile */
    char *input;
    struct buffer output;
};

/* Initialise with zeros. */
struct wire {
    uv_tcp_t tcp;
    struct wire_hub *hub;
    struct wire *prev, *next;        /* in hub->wires */
    char peer[LISTENER_PEER_LENGTH]; /* the client's address, if the wire was accepted */
    bool connecting, closing;
    bool misused;         /* it was closed because of a protocol error */
    bool lingering;       /* it is finished, and waits for the peer to close */
    bool writing;         /* libuv is sending `unsent` */
    uint64_t writes;      /* the number of times that output was passed to the kernel or to libuv */
    uint64_t progress_ms; /* uv_now of the last successful write */

    /* Private. */

    struct wire *dirty_prev, *dirty_next;
    bool accepted, dirty, reading;
    bool ended;        /* the peer sends no more, but still gets its replies */
    int connect_error; /* of a uv_tcp_connect that failed at once */
    struct buffer unsent;
    union {
        uv_connect_t connect;
        uv_write_t write;
        uv_shutdown_t shutdown;
    } request;
};

void wire_hub_open(struct wire_hub *hub, uv_loop_t *loop, const struct wire_protocol *protocol);

/* Closes the hub as soon as its last wire has closed. `on_closed` gets &hub->handles, and must call wire_hub_free. */
void wire_hub_close(struct wire_hub *hub, void (*on_closed)(struct closing *));

void wire_hub_free(struct wire_hub *hub);

/* Starts connecting. The protocol's on_open or on_lost follows, never during this call: otherwise an owner that
 * retries in its callback would recurse without end. */
void wire_connect(struct wire *wire, struct wire_hub *hub, const struct sockaddr *address);

/* Accepts a connection and calls on_open. If that fails, or with `refuse`, closes the wire and returns a libuv error. */
int wire_accept(struct wire *wire, struct wire_hub *hub, uv_stream_t *listener, bool refuse);

/* Schedules a flush before the loop next blocks. */
void wire_touch(struct wire *wire);

/* Pauses or resumes reading. */
void wire_pause(struct wire *wire, bool pause);

/* Closes the wire at once. wire_lose passes `why` to on_lost. */
void wire_lose(struct wire *wire, const char *why);
void wire_close(struct wire *wire);

/* Writes pending output without blocking, then closes the wire. */
void wire_close_after_flush(struct wire *wire);

#endif
