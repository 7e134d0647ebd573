/* A gRPC client for unary calls, over HTTP/2 (nghttp2 on libuv) with prior knowledge and without TLS. It
 * connects at the first call, and again after the connection is lost. Calls wait for the connection until
 * their deadline. */
#ifndef ORDEM_GRPC_CLIENT_H
#define ORDEM_GRPC_CLIENT_H

#include "common/net/grpc/grpc_frame.h"
#include "common/net/target.h"
#include "common/net/tcp.h"

struct grpc_client {
    void (*on_closed)(struct grpc_client *); /* called after grpc_client_close; may be nullptr */

    /* Private. */

    struct target target;
    struct tcp_hub hub;                        /* its timer ends an attempt to connect, or a pause */
    struct grpc_client_connection *connection; /* the connection that gets new calls, or nullptr */
    struct grpc_request *waiting;              /* a list of the calls that are on no connection */
    struct target_lookup *lookup;
    struct addrinfo *addresses, *next_address; /* nullptr unless the client is connecting */
    uint64_t backoff_ms;
    struct error last_failure; /* why there is no connection */
};

/* A call in progress. The caller owns it, and keeps it until on_done. */
struct grpc_request {
    /* The call has ended. `reply` is the message if `status` is GRPC_OK, else a sentence; it is valid during
     * the callback. If `sent` is false, the server has not seen the request. The callback may reuse or free
     * the request. */
    void (*on_done)(struct grpc_request *, int status, struct text reply, bool sent);
    const struct error *error; /* during on_done: the local error, or nullptr */

    /* Private. */

    struct grpc_client *client;
    struct grpc_client_connection *connection; /* nullptr while the call waits */
    struct grpc_request *prev, *next;          /* in the client's list, or the connection's */
    struct deadline deadline;
    uint64_t timeout_ms, deadline_ms;
    char *frame; /* the length-prefixed message, followed by the method; owned */
    size_t frame_length, method_length;
    struct text unsent;  /* the part of the frame that nghttp2 has not read yet */
    uint64_t last_write; /* the value of tcp.writes once the last byte is written; 0 until known */
    int32_t stream_id;
    bool repeated; /* the call was retried after a refused stream */
    bool sent;     /* the call was sent on a connection that grpc_client_close has closed */

    /* The reply. */
    int http_status, grpc_status; /* 0 and -1 until they arrive */
    bool is_grpc;                 /* the content type is that of gRPC */
    size_t header_bytes;
    struct grpc_reader reader;
    struct buffer sentence; /* the decoded header grpc-message */
};

/* `target` is "host:port", with an IPv6 address in brackets. Set on_closed first. After ERROR_CONFIG the
 * client need not be closed. */
int grpc_client_init(struct grpc_client *client, uv_loop_t *loop, const char *target, struct error *error);

/* Starts connecting before the first call. Returns true once the connection is ready; poll it until then. */
bool grpc_client_connect(struct grpc_client *client);

/* Calls `method` ("/kv.KvService/Set") with `message`; both are copied. request->on_done runs after this
 * function has returned, at the latest after `timeout_ms` with GRPC_DEADLINE_EXCEEDED. If the connection
 * breaks, a call that was sent ends with GRPC_UNAVAILABLE, and an unsent one waits for a reconnect. */
void grpc_client_call(struct grpc_client *client, struct grpc_request *request, const char *method,
                      struct text message, uint64_t timeout_ms);

/* Closes the connections. Pending calls end with GRPC_CANCELLED in a later turn of the loop, before
 * on_closed. */
void grpc_client_close(struct grpc_client *client);

#endif
