/* A process's links to the broker: the names of its exchanges and queues, its connections, and the layers
 * through which a delivery passes. */
#ifndef ORDEM_REPLICA_LINKS_H
#define ORDEM_REPLICA_LINKS_H

#include "common/log/event.h"
#include "common/net/amqp/amqp_link.h"
#include "common/net/faults/fault_link.h"
#include "common/replica/recovery.h"

#define LINKS_NAME_MAX 256 /* bytes of the name of a queue or an exchange */

/* The default names of a part's exchanges and queues. */
struct links_group {
    const char *exchange; /* the exchange for commands */
    const char *variable; /* the variable that overrides `exchange` */
    const char *queue;    /* appended to a node's name to name its queue */
    const char *control;  /* the exchange for recovery, or nullptr */
    const char *sender;   /* the process that sends all commands, or nullptr if each node does */
};

/* The owner sets `group`, the callbacks below, and those that receive from `consumer`, `faults` and
 * `recovery`. */
struct links {
    struct links_group group;
    uv_loop_t *loop; /* not owned */
    struct log *log; /* not owned */

    char exchange[LINKS_NAME_MAX], queue[LINKS_NAME_MAX], lock[LINKS_NAME_MAX];
    char control_exchange[LINKS_NAME_MAX], control_queue[LINKS_NAME_MAX]; /* "" without recovery */
    char name_conflict[220]; /* logged while another process holds `lock` */

    struct amqp_options amqp;
    struct amqp_link publisher, consumer; /* two links, so that a blocked publisher still receives */
    unsigned open_count;                  /* the consumer, and perhaps the publisher */
    struct fault_link faults;             /* between the broker and the rule; off by default */
    struct recovery recovery;
    struct discards discards;
    struct buffer encoded; /* the message being published */

    bool sends_under_lock; /* set before opening: the consumer, which holds `lock`, also publishes commands */
    bool is_name_taken;    /* another process holds `lock` */
    bool not_ready_yet;    /* delays on_ready until links_make_ready */
    bool ready, closing;
    bool has_suggested_broker;

    void (*on_ready)(struct links *); /* all links are connected, for the first time */
    void (*on_state)(struct links *, const struct amqp_connection_state *); /* of the consumer */
    void (*on_closing)(struct links *);                                     /* may be nullptr */
    void (*on_closed)(struct links *);
};

/* Builds a queue or exchange name: `variable` (default: `fallback`), then QUEUE_SUFFIX. ERROR_CONFIG. */
int links_name(char out[LINKS_NAME_MAX], const char *variable, const char *fallback, struct error *error);

/* Builds the name of a node's queue: `node_id`, `ending`, then QUEUE_SUFFIX. ERROR_CONFIG. */
int links_queue(char out[LINKS_NAME_MAX], const char *node_id, const char *ending, struct error *error);

/* Builds the names for the process `id`, and starts the bad network. ERROR_CONFIG. */
int links_init(struct links *links, uv_loop_t *loop, struct log *log, const char *id, struct error *error);

/* Opens the links with these steps. Without publisher steps, only the consumer is opened. */
int links_open(struct links *links, const struct amqp_step *publisher, size_t publisher_count,
               const struct amqp_step *consumer, size_t consumer_count, struct error *error);

/* Returns the link that publishes commands. */
struct amqp_link *links_sender(struct links *links);

/* Clears `not_ready_yet`. */
void links_make_ready(struct links *links);

/* Returns the command in a delivery, or nullptr. With `ordered`, the command must have a sequence number.
 * This function handles and acknowledges notes and invalid input itself; `from` names the queue in the log.
 */
struct message *links_decode(struct links *links, const struct amqp_delivery *delivery, bool ordered,
                             struct text from);

/* Calls on_closing, and later on_closed. A second call does nothing. */
void links_close(struct links *links);

/* Call after the loop has ended. */
void links_free(struct links *links);

#endif
