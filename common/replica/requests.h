/* A request tracks a client's command until the broker has confirmed it and the client has its reply. A retry
 * finds it by its UUID. */
#ifndef ORDEM_REPLICA_REQUESTS_H
#define ORDEM_REPLICA_REQUESTS_H

#include "common/kv_store.h"
#include "common/net/amqp/amqp_link.h"
#include "common/replica/kv_service.h"

#include <uthash.h>

#define REQUESTS_READ_MS 1500 /* how long a read waits for an empty replica to catch up */

struct request {
    struct amqp_publish publish;
    struct requests *requests;
    struct message *message; /* holds a reference */
    struct grpc_call *call;  /* nullptr once the client has its answer */
    int64_t seq, epoch;      /* set once the command is numbered */
    bool wait;               /* reply after the delivery */
    bool published;          /* the command was passed to the link */
    bool needs_confirm;      /* the request must stay until the broker confirms the command */
    uint64_t answer_by_ms;   /* the call's deadline, on the monotonic clock */
    uint64_t read_by_ms;     /* deadline of a read at an empty replica, else 0 */
    struct request *prev, *next;
    UT_hash_handle hh;
};

/* Initialise with zeros, and set `store` and `on_confirmed`. */
struct requests {
    struct request *oldest;  /* a list */
    struct request *by_uuid; /* a uthash table */
    size_t count, bytes;
    struct kv_store *store; /* has the answers to reads; not owned */

    /* The broker has answered a request's publish. `code` is that of amqp_publish.on_done. */
    void (*on_confirmed)(struct request *, int code);

    /* Returns true if the store is known to lack commands, and explains that. May be nullptr. */
    bool (*lacks_commands)(struct requests *, struct error *why);
};

/* Returns the pending request with a command's id, or nullptr. */
struct request *requests_find(const struct requests *requests, const struct message *message);

/* The same, but nullptr if that request is for another command, which reuses the id. */
struct request *requests_find_same(const struct requests *requests, const struct message *message);

/* Creates the request for a new command. If too many are pending, answers with an error and returns nullptr.
 */
struct request *requests_add(struct requests *requests, struct grpc_call *call, struct message *message,
                             bool wait);

/* A client retried a pending command: the new call replaces the old one. */
void request_take_over(struct request *request, struct grpc_call *call, bool wait);

/* Marks a request whose command is not published, so that its reply ends it. */
void request_keep_local(struct request *request);

/* Prepares a request to be published, or published again. Returns false if its confirm is still pending. */
bool request_reopen(struct request *request);

/* Lets requests_answer_reads answer this read after REQUESTS_READ_MS. */
void request_defer_read(struct request *request);

/* Answers a call. An "ok" to a GET or PRINT gets the value or the snapshot from the store. It becomes an
 * error if the store lacks commands, unless the store has the key of the GET. */
void requests_answer_call(struct requests *requests, struct grpc_call *call, const struct message *message,
                          struct kv_reply reply);

/* Answers the request's call, if that is still open, as requests_answer_call does. Frees the request unless
 * it needs a confirm. */
void request_reply(struct request *request, struct kv_reply reply);

/* Handles the broker's confirm in parts 2 and 3: answers "ok", unless the client waits for the delivery.
 * `warning` may be nullptr. */
void request_confirm(struct request *request, int code, const char *message, const char *warning);

/* Answers the deferred reads whose time has passed at `now_ms`. */
void requests_answer_reads(struct requests *requests, uint64_t now_ms, struct kv_reply reply);

/* Fails the calls whose deadline has passed at `now_ms`. Their commands stay pending until the broker
 * confirms them. */
void requests_fail_calls(struct requests *requests, uint64_t now_ms, enum grpc_status status,
                         const char *sentence);

/* Fails the call with UNAVAILABLE and frees the request. The link must not be publishing its command. */
void request_fail(struct request *request, const char *sentence);

#endif
