/* Private to this folder: the peers that one ZeroMQ socket connects to, and their addresses.
 *
 * libzmq resolves a name in its only I/O thread, at every reconnect, so one slow look-up would stall all
 * sockets of the process. It also tries only a name's first address. So libzmq gets one numeric address for
 * each peer, and this module chooses it:
 *
 * - It looks up a name every second, because a restarted container may have a new address. A failed look-up
 *   keeps the last addresses.
 * - If a name has several addresses, it goes on to the next one whenever libzmq fails to connect.
 * - It reconnects if this machine's own address has changed. TCP would first wait for its timeout.
 *
 * libzmq reconnects silently. For an owner that asks, this module also watches the connections. */
#ifndef ORDEM_ZMQ_PEERS_H
#define ORDEM_ZMQ_PEERS_H

#include "common/net/target.h"

#define ZMQ_RECONNECT_MS 100 /* the first delay before a reconnect */

struct zmq_connections {
    /* For a socket that connects to one peer. */
    bool is_up;      /* the peer has completed ZeroMQ's handshake */
    uint64_t losses; /* how often the connection has ended after that */

    /* For a socket that listens: totals since it was opened. */
    uint64_t accepted, handshakes, closed;
};

struct zmq_peers {
    /* The owner sets these once. */
    uv_loop_t *loop;
    void *context, *socket;              /* libzmq's; not owned */
    void (*on_used)(struct zmq_peers *); /* this module has called libzmq with the socket */

    /* Private. */

    struct zmq_peer *list; /* owned */
    void *monitor;         /* receives the socket's connect events; nullptr until they are needed */
    bool tries_addresses;  /* a peer has several addresses */
    struct zmq_connections connections;
};

/* Starts connecting to a target. Returns 0, or libzmq's errno for a numeric address that it refuses. */
int zmq_peers_add(struct zmq_peers *peers, const struct target *target);

/* Call the first before zmq_peers_add, if you will call the second. */
void zmq_peers_watch(struct zmq_peers *peers);
struct zmq_connections zmq_peers_connections(struct zmq_peers *peers);

/* Disconnects from the target with this "host:port", if there is one. */
void zmq_peers_remove(struct zmq_peers *peers, const char *authority);

/* Frees all peers without disconnecting, so that sent messages can linger. Call it before zmq_close. */
void zmq_peers_close(struct zmq_peers *peers);

#endif
