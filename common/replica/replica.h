/* The shell that parts 2 to 4 share: settings, log, store, gRPC service, pending requests, links to the
 * broker, start and shutdown. A part embeds struct replica and adds its rule.
 *
 * replica.c has the requests and the store, replica_links.c the links, and replica_main.c the process. */
#ifndef ORDEM_REPLICA_H
#define ORDEM_REPLICA_H

#include "common/base/recent.h"
#include "common/config.h"
#include "common/log/event.h"
#include "common/loop/runtime.h"
#include "common/net/amqp/amqp_link.h"
#include "common/net/faults/fault_link.h"
#include "common/replica/kv_service.h"
#include "common/replica/recovery.h"

#include <uthash.h>

/* ---- requests ---- */

/* A request tracks a client's command until the broker has confirmed it and the client has its reply. A retry
 * finds it by its UUID. */

#define REQUESTS_READ_MS 1500 /* how long a read waits for an empty replica to catch up */

struct request {
    struct amqp_publish publish;
    struct replica *replica;
    struct message *message; /* holds a reference */
    struct grpc_call *call;  /* NULL once the client has its answer */
    int64_t seq, epoch;      /* set once the command is numbered */
    bool wait;               /* reply after the delivery */
    bool published;          /* the command was passed to the link */
    bool needs_confirm;      /* the request must stay until the broker confirms the command */
    uint64_t answer_by_ms;   /* the call's deadline, on the monotonic clock */
    uint64_t read_by_ms;     /* deadline of a read at an empty replica, else 0 */
    struct request *prev, *next;
    UT_hash_handle hh;
};

/* Returns the pending request for a command, or NULL. */
struct request *replica_find_request(const struct replica *replica, const struct message *message);

/* Handles a retry. Returns true, and takes over the call, if the command is already applied or pending. */
bool replica_handle_retry(struct replica *replica, struct grpc_call *call, const struct message *message,
                          bool wait);

/* Creates the request for a new command. If too many are pending, answers with an error and returns NULL. */
struct request *replica_add_request(struct replica *replica, struct grpc_call *call, struct message *message,
                                    bool wait);

/* Marks a request whose command is not published, so that its reply ends it. */
void request_keep_local(struct request *request);

/* Prepares a request to be published, or published again. Returns false if its confirm is still pending. */
bool request_reopen(struct request *request);

/* Lets replica_answer_reads answer this read after REQUESTS_READ_MS. */
void request_defer_read(struct request *request);

/* Answers a call. An "ok" to a GET or PRINT gets the value or the snapshot from the store. */
void replica_reply(struct replica *replica, struct grpc_call *call, const struct message *message,
                   struct kv_reply reply);

/* Answers the request's call, if that is still open, as replica_reply does. Frees the request unless it needs
 * a confirm. */
void request_reply(struct request *request, struct kv_reply reply);

/* Handles the broker's confirm in parts 2 and 3: answers "ok", unless the client waits for the delivery.
 * `warning` may be NULL. */
void request_confirm(struct request *request, int code, const char *message, const char *warning);

/* Answers the deferred reads whose time has passed at `now_ms`. */
void replica_answer_reads(struct replica *replica, uint64_t now_ms, struct kv_reply reply);

/* Fails the calls whose deadline has passed at `now_ms`. Their commands stay pending until the broker
 * confirms them. */
void replica_fail_calls(struct replica *replica, uint64_t now_ms, enum grpc_status status,
                        const char *sentence);

/* Fails the call with UNAVAILABLE and frees the request. The link must not be publishing its command. */
void request_fail(struct request *request, const char *sentence);

/* ---- the replica ---- */

#define REPLICA_NAME_MAX 256 /* bytes of the name of a queue or an exchange */

/* The default names of a part's exchanges and queues. */
struct replica_group {
    const char *exchange; /* the exchange for commands */
    const char *variable; /* the variable that overrides `exchange` */
    const char *queue;    /* appended to a node's name to name its queue */
    const char *control;  /* the exchange for recovery, or NULL */
    const char *sender;   /* the process that sends all commands, or NULL if each node does */
};

/* A part's own lines of --help, in English. */
struct replica_help {
    const char *usage, *settings;
};

struct replica {
    /* A part sets these, and the callbacks. */
    const char *part;       /* "parte2" */
    const char *role;       /* the default, until replica_main has read the arguments */
    const char *other_role; /* may be NULL */
    const struct replica_help *help;
    const char *default_id; /* used if NODE_ID is unset; NULL: a random name */
    uint16_t port;          /* default of RPC_PORT; 0 for a process without clients */
    struct replica_group group;

    char id[CONFIG_NODE_ID_MAX + 1];
    struct text members[CONFIG_MEMBERS_MAX]; /* the names in MEMBERS */
    size_t member_count;
    char exchange[REPLICA_NAME_MAX], queue[REPLICA_NAME_MAX], lock[REPLICA_NAME_MAX];
    char control_exchange[REPLICA_NAME_MAX], control_queue[REPLICA_NAME_MAX]; /* "" without recovery */
    char member_queues[CONFIG_MEMBERS_MAX][REPLICA_NAME_MAX]; /* only in a part without recovery */
    char name_conflict[160];                                  /* logged while another process uses `id` */
    struct amqp_options amqp;
    struct runtime runtime;
    struct log log;
    struct kv_store store;
    struct kv_service service;
    struct amqp_link publisher, consumer; /* two links, so that a blocked publisher still receives */
    struct fault_link faults;             /* between the broker and the rule; off by default */
    struct recovery recovery;
    struct request *requests;         /* a list, oldest first */
    struct request *requests_by_uuid; /* a uthash table */
    size_t request_count, request_bytes;
    struct recent applied; /* commands in the store, with their seq */
    int64_t applied_seq;   /* parts 3 and 4: the number of the last of them */
    bool has_warned_of_reuse;
    struct discards discards;
    struct buffer encoded; /* the message being published */
    struct buffer snapshot;

    unsigned links;     /* the number of open links: the consumer, and perhaps the publisher */
    bool not_ready_yet; /* delays the `ready` event until replica_make_ready */
    bool ready, leaving, closing;
    bool has_suggested_broker;
    uint64_t leave_by_ms; /* when the links close, even if requests are pending */

    /* Initialises the rule and opens the links, once the settings are read. */
    int (*on_start)(struct replica *, struct error *);
    /* The broker has answered a request's publish. `code` is that of amqp_publish.on_done. */
    void (*on_confirmed)(struct request *, int code);
    /* Passes a message from the group to the rule. */
    void (*on_message)(struct replica *, struct message *);
    void (*on_tick)(struct replica *, uint64_t now_ms);
    void (*on_stop)(struct replica *); /* frees the part's own state, after the loop has ended */
    /* The others may be NULL. `queue_made`: the node's queue is new and lacks earlier commands. */
    void (*on_connected)(struct replica *, bool queue_made);
    void (*on_disconnected)(struct replica *);
    void (*on_closed)(struct replica *); /* closes the part's own handles */
};

/* Returns the role that the arguments or ROLE name. The part need not have that role. */
const char *replica_role(const struct replica *replica, int argc, char **argv);

/* Runs the process in that role until it is stopped, or runs the client, or prints the usage. Returns the
 * exit status. */
int replica_main(struct replica *replica, int argc, char **argv);

/* Builds a queue or exchange name: `variable` (default: `fallback`), then QUEUE_SUFFIX. ERROR_CONFIG. */
int replica_name(char out[REPLICA_NAME_MAX], const char *variable, const char *fallback, struct error *error);

/* Builds the name of a node's queue: `node_id`, `ending`, then QUEUE_SUFFIX. ERROR_CONFIG. */
int replica_queue(char out[REPLICA_NAME_MAX], const char *node_id, const char *ending, struct error *error);

/* Opens a node's links. The node publishes to `target`, which may be NULL. With `listens`, the group's
 * commands arrive at on_message. */
int replica_join(struct replica *replica, const struct amqp_step *target, bool listens, struct error *error);

/* Opens the links with custom steps. Without publisher steps, only the consumer is opened. */
int replica_open_links(struct replica *replica, const struct amqp_step *publisher, size_t publisher_count,
                       const struct amqp_step *consumer, size_t consumer_count, struct error *error);

/* Fails all open calls and closes the links. The loop ends when they are closed. */
void replica_close_links(struct replica *replica);

/* Clears `not_ready_yet`, and logs `ready` once the links are connected. */
void replica_make_ready(struct replica *replica);

/* Publishes a message, and fails its request if the link refuses it. In a part with recovery, the message
 * must be a client's command. A command for a sequencer also gets the member "after", with `applied_seq`. */
void replica_send(struct replica *replica, struct message *message, const char *exchange,
                  const char *routing_key);

/* Applies a command to the store, logs it, and answers the client that waits for it. */
void replica_deliver(struct replica *replica, const struct message *message);

/* Logs that the rule has discarded a numbered command. Warns if the store has another one with that number.
 */
void replica_log_discard(struct replica *replica, const struct message *message);

/* Warns once that two commands have this number. A short sequencer or leader counts from 1 at each start,
 * while the broker's queues keep the commands of earlier runs. */
void replica_warn_of_reused_seq(struct replica *replica, int64_t seq);

/* Records the number of a held or discarded command. The store contains all commands up to `installed_seq`;
 * if this one is among them, its client gets an answer. */
void replica_record_seq(struct replica *replica, const struct message *message, int64_t installed_seq);

/* Answers the clients whose commands are part of a state installed up to `seq`. */
void replica_answer_installed(struct replica *replica, int64_t seq);

/* Returns the store as JSON, valid until the next call. */
struct text replica_snapshot(struct replica *replica);

/* Replaces the store by a peer's state. */
void replica_install(struct replica *replica, const struct recovery_note *note);

/* Logs that the store now has the state after command `seq`. A negative `epoch` is left out. */
void replica_log_state(struct replica *replica, int64_t seq, int64_t epoch, struct text from);

/* Returns the command in a delivery, or NULL. With `ordered`, the command must have a sequence number. This
 * function handles and acknowledges notes and invalid input itself; `from` names the queue in the log. */
struct message *replica_decode(struct replica *replica, const struct amqp_delivery *delivery, bool ordered,
                               struct text from);

/* Logs a fatal error and exits with status 1. */
void replica_die(struct replica *replica, const struct error *error) __attribute__((noreturn));

#endif
