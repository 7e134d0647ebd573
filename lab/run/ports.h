/* Ports and addresses for the servers that the lab starts. */
#ifndef ORDEM_PORTS_H
#define ORDEM_PORTS_H

#include "common/base/error.h"

#include <netinet/in.h>

/* Consecutive reserved TCP ports. Zeroed at first. */
struct ports {
    int *holders; /* sockets, owned; as many as `held` */
    unsigned held;
    uint16_t first;
};

/* Reserves `count` random ports on 127.0.0.1 to 127.0.0.`hosts`. A server that sets SO_REUSEADDR can listen
 * on them. They lie below the ephemeral range, where an outgoing connection could take the port of a dead
 * server, or connect to itself. */
int ports_hold(struct ports *ports, unsigned count, unsigned hosts, struct error *error);

void ports_release(struct ports *ports);

/* Returns 0 if a server can bind a socket of that type (SOCK_STREAM, SOCK_DGRAM) there, or else an errno. */
int ports_try(int type, struct in_addr host, unsigned port);

/* The IPv4 address at which other machines reach this one: that of its first interface, or 127.0.0.1. */
struct in_addr ports_public_address(void);

#endif
