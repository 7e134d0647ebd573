/* kv.KvService of parts 2 to 4: Set, Get and Print over gRPC. Each message is a JSON object.
 *
 *     Set   {"key": "x", "value": 1}   → {"status": "ok", "message": "…", "node": "node1"}
 *     Get   {"key": "x"}               → … "local_value": "1"
 *     Print {}                         → … "snapshot": "{\"x\":1}"
 *
 * Parte 4 adds "seq" to the reply to Set. A value and a snapshot are JSON text inside a JSON string, and the
 * keys of a snapshot are sorted.
 *
 * A request may add "wait": true to get its reply after the node has applied the command, and a
 * "message_uuid" so that the node recognises a retry. */
#ifndef ORDEM_KV_SERVICE_H
#define ORDEM_KV_SERVICE_H

#include "common/json/json.h"
#include "common/message.h"
#include "common/net/bind_host.h"
#include "common/net/grpc/grpc_server.h"

/* ---- requests and replies as JSON ---- */

/* The gRPC method of a client's command, such as "/kv.KvService/Set". It follows from the command's name. */
const char *kv_method(enum command_type type);

/* A valid request. `key` points into the json_object that it was parsed with. */
struct kv_request {
    struct text key;     /* absent for Print */
    struct buffer value; /* canonical JSON, only for Set; the owner frees it */
    struct uuid uuid;    /* message_uuid in lower case; "" where the client gave none */
    bool wait;
};

/* Parses into `request`, which starts zeroed and can be reused. Ignores unknown members. Errors: those of
 * json_object_read and message_check_key, ERROR_FIELD_…, and ERROR_TOO_LONG beyond MESSAGE_STREAM_MAX. */
int kv_request_read(struct kv_request *request, enum command_type type, struct json_object *object,
                    struct text text, struct error *error);

struct kv_reply {
    bool ok;                           /* status "ok", else "error" */
    const char *message;               /* a sentence for the user */
    struct text local_value, snapshot; /* JSON text; optional */
    int64_t seq;                       /* left out if it is MESSAGE_NO_SEQ */
    int64_t epoch;                     /* left out if it is MESSAGE_NO_EPOCH */
    const char *leader;                /* may be nullptr */
    const char *leader_address;        /* may be nullptr */
    const char *warning;               /* a caveat that comes with an "ok"; usually nullptr */
};

/* Programs compare these sentences of a reply, so they never change. kv_client.c words them for people. */
#define KV_APPLIED_ALREADY   "applied here already"
#define KV_SENT_TO_SEQUENCER "sent to the sequencer"

/* Replies without a sequence number. `warning` may be nullptr. */
struct kv_reply kv_ok(const char *message, const char *warning);
struct kv_reply kv_error(const char *message);

/* Appends the reply as a JSON object. */
void kv_reply_write(struct buffer *out, struct text node, const struct kv_reply *reply);

/* ---- the service ---- */

#define KV_SERVICE_GRACE_MS 3000 /* time for open calls when the service closes */
#define KV_ADDRESS_MAX      264  /* bytes, with the NUL */
#define KV_SERVICE_UUIDS    64   /* UUIDs that one system call draws */

struct kv_service {
    struct grpc_server server;
    struct text node; /* this node's name; not owned */
    struct bind_host host;
    char address[KV_ADDRESS_MAX]; /* "HOST:PORT", for people; empty before kv_service_open */
    struct json_object object;    /* scratch space */
    struct kv_request request;
    struct buffer reply;
    uint8_t random[KV_SERVICE_UUIDS][16];
    size_t random_left;

    const char *refusal; /* unless it is nullptr, each valid request gets this error; not owned */

    /* Called with the command of each valid request; take a reference to keep it. Answer the call exactly
     * once, now or later, with kv_call_reply or grpc_call_fail. */
    void (*on_request)(struct kv_service *, struct grpc_call *, struct message *message, bool wait);
};

/* Listens on BIND_HOST and RPC_PORT (default: `default_port`). The service is zeroed, except for on_request.
 * ERROR_NETWORK, ERROR_CONFIG. */
int kv_service_open(struct kv_service *service, uv_loop_t *loop, struct log *log, struct text node,
                    uint16_t default_port, struct error *error);

/* Puts this name or address of the machine into `address`, if the service listens on all addresses. It
 * begins as the host name. */
void kv_service_set_host(struct kv_service *service, const char *machine);

void kv_call_reply(struct grpc_call *call, const struct kv_reply *reply);

/* Answers new requests with UNAVAILABLE. Open calls get KV_SERVICE_GRACE_MS. */
void kv_service_close(struct kv_service *service);

/* Call after the loop has ended. Also accepts a service that was never opened. */
void kv_service_free(struct kv_service *service);

#endif
