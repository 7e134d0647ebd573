/* A listening TCP socket. */
#ifndef ORDEM_LISTENER_H
#define ORDEM_LISTENER_H

#include "common/error.h"

#include <stdint.h>
#include <uv.h>

#define LISTENER_PEER_LENGTH 64

/* Listens on `port` (0: any free one) of the numeric address `host`, or of all IPv4 and IPv6 addresses if `host` is
 * NULL. Stores the port in `bound`, and raises the limit of open files. On an error the listener is already closed:
 * ERROR_NETWORK (for example a port in use) or ERROR_CONFIG (`host` is not an address). */
int listener_open(uv_tcp_t *listener, uv_loop_t *loop, const char *host, uint16_t port,
                  uv_connection_cb on_connection, uint16_t *bound, struct error *error);

/* Raises the soft limit of open files, which is often 1024, to the hard limit. */
void listener_raise_file_limit(void);

/* The address of the other end: "127.0.0.1:40312", "[fe80::1]:40312", or "?:0" if it is unknown. */
void listener_peer_name(const uv_tcp_t *tcp, char out[LISTENER_PEER_LENGTH]);

#endif
