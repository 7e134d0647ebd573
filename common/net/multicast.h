/* UDP multicast: every member of a group, including the sender, receives the datagrams sent to its address.
 *
 * A datagram may be lost, duplicated or reordered; it arrives whole or not at all. */
#ifndef ORDEM_MULTICAST_H
#define ORDEM_MULTICAST_H

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/log.h"

#include <net/if.h>
#include <netinet/in.h>
#include <uv.h>

struct multicast_options {
    const char *group;     /* MULTICAST_GROUP: 224.0.0.0 to 239.255.255.255; not owned */
    uint16_t port;         /* MULTICAST_PORT */
    int ttl;               /* MULTICAST_TTL: 1 stays on the local network; each router subtracts 1 */
    const char *interface; /* MULTICAST_INTERFACE: a name (eth0) or a local address; nullptr: by route */
    int receive_buffer;    /* MULTICAST_RECEIVE_BUFFER: bytes to request from the kernel */
};

struct multicast {
    uv_poll_t readable;
    /* Two sockets. The sender has a port of its own, which distinguishes the nodes of one machine. */
    int receiver, sender;
    struct sockaddr_in group;
    int granted_buffer;    /* bytes of receive buffer that the kernel granted */
    uint32_t known_drops;  /* the kernel's count at the last multicast_take_drops */
    in_port_t own_port;    /* the sender's */
    bool awaits_own;       /* none of this node's datagrams has come back since it last sent one */
    unsigned silent_ticks; /* for which that has been so */

    const char *wanted_interface; /* as in the options; not owned */
    char interface[IF_NAMESIZE];  /* the interface on which this node has joined the group */
    unsigned interface_index;
    bool lacks_interface; /* the wanted interface, or every route to the group, is gone */
    bool has_checked_tunnel;

    /* Receives each datagram of the group. `bytes` and `from` are valid during the callback. */
    void (*on_datagram)(struct multicast *, struct text bytes, const struct sockaddr_in *from);
};

/* Reads the MULTICAST_* variables. Without MULTICAST_INTERFACE, BIND_HOST chooses the interface: lo by
 * default, and the route for all addresses. */
int multicast_options_read(struct multicast_options *options, struct error *error);

/* Joins the group and starts calling on_datagram. `multicast` is zeroed, except for that callback. After
 * ERROR_NETWORK or ERROR_CONFIG, nothing is left open. */
int multicast_open(struct multicast *multicast, uv_loop_t *loop, const struct multicast_options *options,
                   struct error *error);

/* Sends one datagram to the group. ERROR_NETWORK (no route, no buffer space) means that it was not sent. */
int multicast_send(struct multicast *multicast, struct text bytes, struct error *error);

/* Calls on_datagram now for the datagrams that have arrived. */
void multicast_receive(struct multicast *multicast);

/* Call it every RUNTIME_TICK_MS. Joins the group again if the route has moved to another interface, or if the
 * named interface was created again. Warns if the interface is gone or is a tunnel, and if this node's own
 * datagrams do not come back. */
void multicast_tick(struct multicast *multicast, struct log *log);

/* The number of datagrams that the kernel has dropped since the last call, because the receive buffer was
 * full. */
uint32_t multicast_take_drops(struct multicast *multicast);

/* Leaves the group. The handle may be freed once the loop has run its close callback. */
void multicast_close(struct multicast *multicast);

/* Writes an address as "192.0.2.7:40312". */
void multicast_format_address(const struct sockaddr_in *address, char out[32]);

#endif
