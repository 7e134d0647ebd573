/* A connection to RabbitMQ that reconnects by itself.
 *
 * All functions and callbacks below run on the event loop and never block.
 *
 * A list of steps declares exchanges, queues and bindings and starts the consumers. It runs at every connect.
 * Existing queues and exchanges keep their properties.
 *
 * Both directions are "at least once". After a reconnect the link republishes unconfirmed messages in order,
 * and the broker redelivers unacknowledged ones.
 *
 * A broker can also fail silently. The link reconnects if a confirm is overdue, or if a queue that it
 * consumes no longer exists. */
#ifndef ORDEM_AMQP_LINK_H
#define ORDEM_AMQP_LINK_H

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/log.h"

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* The steps run in the order of their list. A temporary queue needs two things of that order:
 *
 * - An AMQP_LOCK comes before it, so that a second process cannot empty the queue.
 * - Any AMQP_LOOK comes before it, because a temporary quorum queue expires after a few seconds without a
 *   consumer. */
enum amqp_step_type {
    AMQP_EXCHANGE,     /* declare the fanout exchange `name` */
    AMQP_LOCK,         /* take the lock `name`; connecting fails while another connection holds it */
    AMQP_QUEUE,        /* declare the queue `name` */
    AMQP_BIND,         /* bind queue `name` to exchange `exchange` */
    AMQP_LOOK,         /* read all messages of queue `name` and leave them there; it must have no consumer */
    AMQP_CONSUME,      /* consume queue `name`, alone if it is classic; starts after all other steps */
    AMQP_DELETE_QUEUE, /* delete the queue `name`, if it exists */
    AMQP_DELETE_EXCHANGE, /* delete the exchange `name`, if it exists */
};

struct amqp_step {
    enum amqp_step_type type;
    const char *name, *exchange; /* not owned; they live as long as the link */
    unsigned max_length;         /* AMQP_QUEUE: drop the oldest messages beyond this; 0: no limit */
    bool is_temporary;           /* AMQP_QUEUE: the queue is empty at each connect */
    const char
        *conflict; /* AMQP_LOCK: the message to log while another connection holds it; may be nullptr */
};

struct amqp_options {
    /* AMQP_URL: amqp:// or amqps://, several separated by commas are tried in turn; not owned */
    const char *urls;
    bool durable;        /* AMQP_DURABLE: queues, exchanges and messages that survive the broker's restart */
    bool quorum;         /* AMQP_QUEUE_TYPE=quorum, else classic */
    unsigned window;     /* AMQP_WINDOW: limit of unconfirmed publishes */
    unsigned prefetch;   /* AMQP_PREFETCH: limit of unacknowledged deliveries */
    unsigned heartbeat;  /* AMQP_HEARTBEAT: seconds */
    const char *ca_file; /* AMQP_CA_FILE, or nullptr for the system's authorities; not owned */
};

#define AMQP_NAME_MAX          255   /* bytes; the protocol's limit */
#define AMQP_PENDING_MAX       20000 /* most pending publishes */
#define AMQP_PENDING_BYTES_MAX (64 * 1024 * 1024)

/* The caller owns it and keeps it alive until on_done. Several publishes may share one. */
struct amqp_publish {
    /* The message may be lost, and never holds up one that may not. If a queue refuses it or does not confirm
     * it, it fails, and the link stays connected. */
    bool expendable;

    /* `code` is 0 if the broker confirmed the message. It is ERROR_BROKER if the broker refused it or the
     * result is unknown, and ERROR_NETWORK if the confirm of an expendable message is overdue. */
    void (*on_done)(struct amqp_publish *, int code);
};

struct amqp_delivery {
    struct text body, reply_to, queue; /* valid during the call */
    uint64_t tag, connection;          /* for amqp_link_ack */
    bool redelivered;
    bool looked_at; /* from AMQP_LOOK: must not be acknowledged */
};

/* Reported on connect, on disconnect, and when connecting fails for a new reason. */
struct amqp_connection_state {
    bool connected;
    bool queue_made;    /* this link created a lasting queue that it consumes: earlier messages are missing */
    const char *broker; /* host:port; valid during the call, as is `reason` */
    const char *reason; /* nullptr if connected */
    bool is_refused;    /* no process listens at the broker's address */
    bool is_queue_taken;   /* another connection consumes the queue of an AMQP_CONSUME */
    const char *held_lock; /* the name of an AMQP_LOCK that another connection holds, or nullptr */
    /* This machine's address in the broker's network. nullptr unless the URL has a numeric address beyond
     * loopback. */
    const char *own_host;
};

struct amqp_link {
    struct log *log;
    const char *name;           /* for the log: "publisher", "consumer", "both"; not owned */
    struct amqp_client *client; /* private; owned */
    bool connected;
    bool closing;
    /* Set before opening. On a disconnect, unconfirmed publishes then fail with ERROR_BROKER instead of being
     * republished. That happens after `connected` is cleared and before on_state. */
    bool forget;

    void (*on_state)(struct amqp_link *, const struct amqp_connection_state *); /* may be nullptr */
    void (*on_delivery)(struct amqp_link *, const struct amqp_delivery *);      /* may be nullptr */
    void (*on_closed)(struct amqp_link *); /* after amqp_link_close; may be nullptr */
};

/* Reads the AMQP_* variables. `default_urls` is the default of AMQP_URL. ERROR_CONFIG. */
int amqp_options_read(struct amqp_options *options, const char *default_urls, struct error *error);

/* Copies the steps and starts connecting. The caller has set the callbacks. The link logs `connect` and
 * `disconnect` events. After an error (ERROR_CONFIG) nothing needs closing. */
int amqp_link_open(struct amqp_link *link, uv_loop_t *loop, struct log *log, const char *name,
                   const struct amqp_options *options, const struct amqp_step *steps, size_t step_count,
                   struct error *error);

/* Publishes a copy of `body`. `exchange` and `reply_to` may be empty. Messages reach the broker in the order
 * of the calls, but expendable ones and the others may overtake each other. on_done is called later, unless
 * this fails with ERROR_FULL (too many pending, or closing) or ERROR_TOO_LONG. */
int amqp_link_publish(struct amqp_link *link, struct amqp_publish *publish, const char *exchange,
                      const char *routing_key, struct text reply_to, struct text body, struct error *error);

/* Sends the publishes now, instead of at the end of this loop iteration. */
void amqp_link_hurry(struct amqp_link *link);

/* Acknowledges a delivery. Does nothing if its connection was lost: the broker redelivers it. */
void amqp_link_ack(struct amqp_link *link, uint64_t connection, uint64_t tag);

/* Flushes and disconnects. Publishes that are not confirmed within a second fail. on_state and on_delivery
 * are no longer called. on_closed follows within two seconds; then the link may be freed. */
void amqp_link_close(struct amqp_link *link);

#endif
