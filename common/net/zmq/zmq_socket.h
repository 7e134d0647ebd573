/* ZeroMQ sockets in libuv's loop. They send and receive whole messages and never block.
 *
 * libzmq does its I/O in its own thread and signals through an edge-triggered descriptor. Any call on the
 * socket may consume that signal. So the descriptor only wakes the loop, and every socket that was woken or
 * used is polled until it has no work left.
 *
 * Queues, frame sizes, frame counts and the work per turn are bounded (but see `heartbeat_ms`). Two
 * weaknesses of libzmq remain. It buffers all frames of a message, so an endless message exhausts memory. And
 * it aborts if a ZMTP 1.0 peer connects just while the socket closes. */
#ifndef ORDEM_ZMQ_SOCKET_H
#define ORDEM_ZMQ_SOCKET_H

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/loop/closing.h"
#include "common/net/zmq/zmq_peers.h"

#include <uv.h>
#include <zmq.h>

#define ZMQ_FRAMES_MAX      16            /* per message, including the envelope */
#define ZMQ_TURN_MAX        256           /* messages per socket and direction in one turn of the loop */
#define ZMQ_FRAME_MAX       (1024 * 1024) /* bytes */
#define ZMQ_ENDPOINT_LENGTH 256           /* with the NUL */
#define ZMQ_HIGH_WATER      1000
#define ZMQ_WAITING_MAX     1000

/* The libzmq context of a process. */
struct zmq_hub {
    uv_loop_t *loop;
    void *context;
};

struct zmq_options {
    int type;           /* ZMQ_ROUTER, ZMQ_DEALER, ZMQ_PUB, and so on */
    size_t frame_max;   /* bytes; a longer frame disconnects its sender. 0: ZMQ_FRAME_MAX */
    int high_water;     /* libzmq queues at least so many per peer and direction; 0: ZMQ_HIGH_WATER */
    size_t waiting_max; /* the limit of the queue `waiting`; 0: ZMQ_WAITING_MAX */
    bool immediate;     /* without a connection, messages stay in `waiting` instead of in libzmq */
    int linger_ms;      /* how long sent messages may take to leave after the close */
    /* TCP ends a connection after the peer's machine has been unreachable for this long. That machine's
     * kernel answers even for a slow or paused process. 0: it takes minutes, and reconnects back off. */
    int outage_ms;
    /* ZeroMQ disconnects a peer after three missed heartbeats, so this also detects a paused process. libzmq
     * can abort if a socket with heartbeats has a full receive queue (its issue 3937). That queue therefore
     * gets no limit: use heartbeats only on a socket that receives nothing but answers. 0: none. */
    int heartbeat_ms;
    bool is_watched; /* the owner calls zmq_socket_connections */
};

struct zmq_socket;

/* The frames are valid during the call. The callback may use and close the socket. */
typedef void zmq_frames_fn(struct zmq_socket *, const struct text *frames, size_t count);

struct zmq_socket {
    struct zmq_hub *hub;
    struct zmq_options options;
    void *raw; /* libzmq's socket; nullptr once it is closed */
    /* ZMQ_PUB, ZMQ_XPUB: how often a subscriber's queue was full. The owner may reset it. */
    uint64_t overflows;
    bool closing;

    /* Each callback may be nullptr. */
    zmq_frames_fn *on_message;
    zmq_frames_fn *on_malformed;            /* gets the first ZMQ_FRAMES_MAX frames of a longer message */
    void (*on_closed)(struct zmq_socket *); /* may free the socket */

    /* Private. */

    uv_poll_t poll;              /* watches libzmq's descriptor */
    uv_idle_t turn;              /* active while the socket needs polling */
    struct zmq_message *waiting; /* the messages that libzmq has not taken yet; owned */
    size_t waiting_count;
    struct zmq_peers peers;
    struct closing handles;
};

/* Also raises the soft limit of open files. ERROR_PROCESS. */
int zmq_hub_open(struct zmq_hub *hub, uv_loop_t *loop, struct error *error);

/* Makes libzmq copy each received message. That saves a page of memory per connection, which suits many quiet
 * peers. Call it before opening sockets. */
void zmq_hub_copy_received(struct zmq_hub *hub);

/* Call it after all sockets are closed and the loop has ended. Blocks for at most their linger time. */
void zmq_hub_close(struct zmq_hub *hub);

/* The caller has set the callbacks. After ERROR_PROCESS nothing is open, and on_closed is not called. */
int zmq_socket_open(struct zmq_socket *socket, struct zmq_hub *hub, const struct zmq_options *options,
                    struct error *error);

/* Binds or connects to an endpoint such as "tcp://127.0.0.1:5555"; a star means all addresses, or any free
 * port. A socket may have several endpoints. Name look-ups and reconnects run in the background.
 * ERROR_CONFIG: invalid endpoint; ERROR_NETWORK. */
int zmq_socket_bind(struct zmq_socket *socket, const char *endpoint, struct error *error);
int zmq_socket_connect(struct zmq_socket *socket, const char *endpoint, struct error *error);

/* Does nothing if the socket is not connected to the endpoint. Messages that are queued for this peer are
 * lost. */
void zmq_socket_disconnect(struct zmq_socket *socket, const char *endpoint);

/* For a socket with `is_watched` and one endpoint. Call it regularly: events queue up meanwhile. */
struct zmq_connections zmq_socket_connections(struct zmq_socket *socket);

/* Returns the port of the last endpoint, or 0. */
unsigned zmq_socket_port(const struct zmq_socket *socket);

/* For ZMQ_SUB. A topic matches as a prefix. ERROR_PROCESS. */
int zmq_socket_subscribe(struct zmq_socket *socket, struct text topic, struct error *error);
int zmq_socket_unsubscribe(struct zmq_socket *socket, struct text topic, struct error *error);

/* Sends a message of 1 to ZMQ_FRAMES_MAX frames, or queues a copy. Messages keep their order. A ZMQ_ROUTER
 * queues only inside libzmq. ERROR_FULL: the queue is full. ERROR_NETWORK: the peer is gone, or a ZMQ_REQ or
 * ZMQ_REP must receive first. */
int zmq_socket_send(struct zmq_socket *socket, const struct text *frames, size_t count, struct error *error);

/* Drops the queue `waiting`; messages inside libzmq linger. on_closed follows. */
void zmq_socket_close(struct zmq_socket *socket);

#endif
