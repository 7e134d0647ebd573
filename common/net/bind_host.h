/* The setting BIND_HOST: the addresses on which a process listens. By default, only this computer can
 * connect. */
#ifndef ORDEM_BIND_HOST_H
#define ORDEM_BIND_HOST_H

#include "common/net/target.h"

#define BIND_LOOPBACK "localhost" /* 127.0.0.1, and ::1 if this machine has it */
#define BIND_ALL      "0.0.0.0"   /* all addresses, of IPv4 and IPv6 */

struct bind_host {
    char text[64]; /* BIND_LOOPBACK, BIND_ALL, or one numeric address without brackets */
};

/* Reads BIND_HOST. "*" and "::" also mean BIND_ALL. ERROR_CONFIG. */
int bind_host_read(struct bind_host *host, struct error *error);

/* True if no other machine can connect. */
bool bind_host_is_loopback(const struct bind_host *host);

/* Checks that this process listens on `own`, its address in the list of members `variable`. ERROR_CONFIG.
 *
 * It may block to look up a name. It accepts a name that has no address yet, and does not compare the port,
 * which a router or Docker may forward. */
int bind_host_check_own(const struct target *own, const char *variable, struct error *error);

/* True if a process at this "host:port" is reachable only with BIND_HOST. False for localhost, and under
 * Compose, whose images set it. */
bool bind_host_is_needed_at(const char *address);

/* Appends that advice to `error` if `why` is libuv's reason for a refused connection to `target`. */
void bind_host_explain_refusal(struct error *error, const struct target *target, const char *why);

#endif
