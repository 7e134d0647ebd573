/* An HTTP/1.1 client for one server: libuv and llhttp, no TLS. Each concurrent call gets a persistent
 * connection, up to a limit; further calls wait.
 *
 * The client retries a call only if the server had closed its idle connection. The owner handles all other
 * failures. A reply needs a Content-Length or chunked encoding.
 *
 * Why not libcurl: a POST of 200 bytes takes its multi interface 33 µs of processor time on the same loop,
 * and this client 10 µs (libcurl 7.88, 8 calls at once). Paxos makes several such calls for each batch of
 * writes. */
#ifndef ORDEM_HTTP_CLIENT_H
#define ORDEM_HTTP_CLIENT_H

#include "common/net/target.h"
#include "common/net/tcp.h"

/* Failures, reported in place of an HTTP status. */
enum http_failure {
    HTTP_UNREACHABLE = -1, /* no connection: the server has not seen the call */
    HTTP_LOST = -2,        /* broken connection or invalid reply: the server may have seen it */
    HTTP_TIMED_OUT = -3,   /* no answer in time: the server may have seen it */
    HTTP_CANCELLED = -4    /* the client was closed: see http_call_seen */
};

/* Valid during on_done. */
struct http_response {
    int status;                  /* 200, …, or one of enum http_failure */
    struct text body;            /* after a failure, a sentence with the reason */
    struct text location;        /* the Location header of a redirect */
    const struct error *failure; /* that reason, also in the user's language; nullptr with an HTTP status */
};

struct http_client {
    uv_loop_t *loop;
    struct target target;
    const char *header; /* "name: value" for each request; not owned; may be nullptr or empty */
    uint64_t parts;     /* how often a part of a body has arrived without completing its reply */
    bool closing;
    void (*on_closed)(struct http_client *); /* called after http_client_close; may be nullptr */

    /* Private. */

    struct tcp_hub hub;
    size_t connections_max, connection_count, connecting_count;
    struct http_call *waiting; /* a list of the calls that are on no connection */
    size_t waiting_count;
    struct target_lookup *lookup;
    struct addrinfo *addresses, *address; /* all addresses, and the current one */
};

/* A call in progress. The caller owns it, zeroes it before its first use, and keeps it until on_done. */
struct http_call {
    /* The call has ended. The callback may reuse or free it. */
    void (*on_done)(struct http_call *, const struct http_response *);

    /* Private. */

    struct http_client *client;
    struct http_client_connection *connection; /* nullptr while the call waits */
    struct http_call *prev, *next;
    struct deadline deadline;
    uint64_t timeout_ms;
    struct buffer request;
    size_t taken;       /* bytes of the request that the TCP connection has collected */
    struct buffer body; /* the body of the reply */
    bool repeated;      /* the call was retried on a new connection */
};

/* `target` is "host:port" or "http://host:port", with an IPv6 address in brackets. If `connections_max`
 * is 0, the limit is 16. Set on_closed first. After ERROR_CONFIG the client need not be closed. */
int http_client_init(struct http_client *client, uv_loop_t *loop, const char *target, size_t connections_max,
                     struct error *error);

/* Sends `method` ("POST") to the encoded `path` with an optional JSON `body`; both are copied. call->on_done
 * runs after this function has returned, at the latest after `timeout_ms`. That time begins again whenever a
 * part of the reply's body arrives, so that a long reply can cross a slow link. */
void http_client_call(struct http_client *client, struct http_call *call, const char *method,
                      const char *path, struct text body, uint64_t timeout_ms);

/* Returns the number of unanswered calls with this body. With an empty `body`, it counts all of them. */
size_t http_client_count_calls(const struct http_client *client, struct text body);

/* Closes the idle connections, so that the next call needs a new one. */
void http_client_close_idle(struct http_client *client);

/* For a failed call: true if any of it was sent, so that the server may have executed it. */
bool http_call_seen(const struct http_call *call);

/* Frees the buffers of a call that has ended. */
void http_call_free(struct http_call *call);

/* Ends pending calls with HTTP_CANCELLED (before on_closed) and closes the connections. */
void http_client_close(struct http_client *client);

#endif
