/* A replica of Parte 1: settings, log, store, prompt, socket, start and shutdown.
 *
 * It does over UDP what common/replica/replica.h does over RabbitMQ. Its functions have the same names, so
 * that a diff of two main.c shows only what the parts do differently. No program links both. */
#ifndef ORDEM_UDP_REPLICA_H
#define ORDEM_UDP_REPLICA_H

#include "common/base/recent.h"
#include "common/base/uuid.h"
#include "common/config.h"
#include "common/log/event.h"
#include "common/loop/runtime.h"
#include "common/net/faults/fault_link.h"
#include "common/net/multicast.h"
#include "common/term/prompt.h"

/* The part's own lines of --help, in English. */
struct udp_replica_help {
    const char *usage, *settings;
};

struct udp_replica {
    const struct udp_replica_help *help;
    char id[CONFIG_NODE_ID_MAX + 1];
    struct text members[CONFIG_MEMBERS_MAX]; /* all nodes' names */
    size_t member_count;
    struct runtime runtime;
    struct log log;
    struct multicast multicast;
    struct fault_link faults; /* between multicast and the rule; off by default */
    struct prompt prompt;
    struct kv_store store;

    struct buffer encoded; /* the datagram being sent */
    struct buffer snapshot;
    struct discards discards;

    struct recent sent; /* this node's commands; they reveal another node with the same name */
    bool name_conflict;

    struct uuid awaited; /* this node's last command, until it comes back; otherwise "" */
    bool leaving, left;
    uint64_t waited_ms; /* since EXIT; it counts ticks, so a pause of this process does not count */

    /* main.c sets these, and `help`. */
    void (*on_start)(struct udp_replica *);
    void (*on_request)(struct udp_replica *, struct message *); /* a user has typed a command */
    void (*on_message)(struct udp_replica *, struct message *); /* a datagram has arrived */
    void (*on_tick)(struct udp_replica *, uint64_t now_ms);
    void (*on_stop)(struct udp_replica *);
};

/* Runs the process until it is stopped, or prints the usage. Returns the exit status. */
int replica_main(struct udp_replica *replica, int argc, char **argv);

/* Sends a message to all nodes, in one datagram. */
void replica_send(struct udp_replica *replica, struct message *message);

/* Applies a command to the store, and logs it. */
void replica_deliver(struct udp_replica *replica, const struct message *message);

#endif
