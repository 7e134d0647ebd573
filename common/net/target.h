/* The server that a client calls: "host:port". */
#ifndef ORDEM_TARGET_H
#define ORDEM_TARGET_H

#include "common/base/error.h"

#include <stdint.h>
#include <uv.h>

#define TARGET_HOST_MAX 256

struct target {
    char host[TARGET_HOST_MAX]; /* a name, or an address without brackets */
    uint16_t port;
    char authority[TARGET_HOST_MAX + 10]; /* "host:port", for HTTP headers and messages */
};

/* Parses "host:port". An IPv6 address needs brackets. ERROR_CONFIG. */
int target_read(struct target *target, const char *text, struct error *error);

/* True if the host is one that means "this machine" on every machine, such as localhost or 127.0.0.1. */
bool target_is_local(const struct target *target);

/* True if both have the same port and the same host. Looks up no name, but knows localhost. */
bool target_is_same(const struct target *a, const struct target *b);

/* Receives the addresses, and frees them with uv_freeaddrinfo. If there are none, `failure` is the reason. */
typedef void target_resolved_fn(void *owner, struct addrinfo *addresses, const char *failure);

/* Looks up the target's addresses and calls `on_resolved` in a later turn of the loop. The returned handle is
 * valid until then.
 *
 * Each name gets a thread of its own. uv_getaddrinfo runs only two look-ups at a time, so a silent name
 * server would delay all other targets, and the exit of the process. */
struct target_lookup *target_resolve(const struct target *target, uv_loop_t *loop,
                                     target_resolved_fn *on_resolved, void *owner);

/* Abandons a look-up without waiting for it; `on_resolved` is not called. Accepts nullptr. */
void target_lookup_cancel(struct target_lookup *lookup);

#endif
