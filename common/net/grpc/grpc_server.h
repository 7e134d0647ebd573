/* A gRPC server for unary calls: HTTP/2 (nghttp2) on libuv, without TLS. The owner interprets the messages.
 * Protocol: "gRPC over HTTP2" (grpc/doc/PROTOCOL-HTTP2.md). */
#ifndef ORDEM_GRPC_SERVER_H
#define ORDEM_GRPC_SERVER_H

#include "common/net/grpc/grpc_status.h"
#include "common/net/tcp.h"

/* One call, from its request to its reply; owned by the server. */
struct grpc_call;

struct grpc_server {
    struct tcp_hub tcp; /* tcp.port is the bound port */

    /* Called for each complete request. `method` is the path ("/kv.KvService/Set"); both texts are valid
     * during the callback. The owner must call grpc_call_reply or grpc_call_fail exactly once, now or later,
     * even if the client has disconnected or timed out. */
    void (*on_call)(struct grpc_server *, struct grpc_call *, struct text method, struct text request);

    /* Called for the headers of each request; may be nullptr. After an error, the server answers
     * UNIMPLEMENTED at once: the client of a streaming method may wait for an answer before it ends its
     * request. */
    int (*check_method)(struct text method, struct error *error);

    size_t request_bytes; /* private: the memory of all requests that have not reached on_call yet */
};

/* Listens as tcp_hub_listen does, with the same errors. Set the callbacks first. */
int grpc_server_open(struct grpc_server *server, uv_loop_t *loop, struct log *log, const char *host,
                     uint16_t port, struct error *error);

/* Returns the call's server, or nullptr after the client has disconnected. */
struct grpc_server *grpc_call_server(const struct grpc_call *call);

/* Answers with one message (copied) and status OK, and frees the call. */
void grpc_call_reply(struct grpc_call *call, struct text message);

/* Answers with a status that is not OK and a sentence, and frees the call. */
void grpc_call_fail(struct grpc_call *call, enum grpc_status status, const char *sentence);

/* Stops accepting connections and calls (GOAWAY, then UNAVAILABLE). Connections close after their replies, at
 * the latest after `grace_ms`. Later replies are discarded. Free the server after its loop has ended. */
void grpc_server_close(struct grpc_server *server, uint64_t grace_ms);

#endif
