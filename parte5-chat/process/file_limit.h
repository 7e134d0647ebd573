/* Keeps the broker and the proxy below their limit of open files.
 *
 * At that limit, libzmq can neither accept a waiting connection nor stop trying, so its thread spins. Servers
 * could not connect either. So this module ends each new connection of a client that takes one of the last
 * descriptors. The client's libzmq connects again a moment later. */
#ifndef ORDEM_CHAT_FILE_LIMIT_H
#define ORDEM_CHAT_FILE_LIMIT_H

#include "parte5-chat/process/process.h"

/* Initialise with zeros. */
struct file_limit {
    struct chat_process *process;
    struct zmq_socket *clients; /* not owned */
    struct zmq_socket events;   /* ZMQ_PAIR: libzmq reports each connection that `clients` accepts */
    uint64_t reached_ms;        /* when a client was last turned away */
    struct log_condition reached;
};

/* `clients` listens, and has no `is_watched`. Exits on errors. */
void file_limit_watch(struct file_limit *limit, struct chat_process *process, struct zmq_socket *clients);

/* Call it before the process closes its sockets. */
void file_limit_stop(struct file_limit *limit);

#endif
