/* An HTTP/1.1 server (RFC 9110, RFC 9112) on libuv and llhttp, without TLS. Connections persist and requests
 * may be pipelined. The owner routes requests and may answer them in any order; the replies leave in the
 * order of the requests. */
#ifndef ORDEM_HTTP_SERVER_H
#define ORDEM_HTTP_SERVER_H

#include "common/net/http/http_status.h"
#include "common/net/tcp.h"

#define HTTP_BODY_MAX        (1024 * 1024) /* bytes of a request's body */
#define HTTP_CONNECTIONS_MAX 4096

/* One request and its answer; owned by the server. */
struct http_exchange;

/* A request. Valid during on_request. */
struct http_request {
    struct text method;  /* "POST" */
    struct text path;    /* "/instance/7", still percent-encoded */
    struct text query;   /* "wait=decided", without the question mark; nullptr bytes if there is none */
    struct text host;    /* the header Host: "192.168.0.10:8001"; may be empty */
    struct text headers; /* for http_header_get */
    struct text body;
    bool is_other_site; /* a browser sent it for a page of another site (http_header.h) */
};

struct http_server {
    struct tcp_hub tcp; /* tcp.port is the bound port */

    /* Called for each complete request. The owner must call http_reply or http_fail exactly once, now or
     * later, even if the client has disconnected. */
    void (*on_request)(struct http_server *, struct http_exchange *, const struct http_request *);
    void (*on_closed)(struct http_server *); /* called after http_server_close; may be nullptr */

    /* Private. */

    size_t request_bytes; /* held by unanswered requests */
    size_t reply_bytes;   /* held by unsent replies */
    int64_t date_s;       /* the second that `date` shows */
    char date[32];
};

/* Listens as tcp_hub_listen does, with the same errors. Set on_request first. */
int http_server_open(struct http_server *server, uv_loop_t *loop, struct log *log, const char *host,
                     uint16_t port, struct error *error);

/* Answers with a body (copied) of a media type ("application/json"), and frees the exchange. */
void http_reply(struct http_exchange *exchange, enum http_status status, const char *type, struct text body);

/* Answers {"error":"…"} with a sentence, and frees the exchange. */
void http_fail(struct http_exchange *exchange, enum http_status status, const char *sentence);

/* Adds a header; call it before the answer. A header with a control character in its value is left out. */
void http_add_header(struct http_exchange *exchange, const char *name, struct text value);

/* The first parameter `name`, not decoded. It has nullptr bytes if it is absent. */
struct text http_query_find(struct text query, const char *name);

/* Appends the decoded value of the first parameter `name` to `out`. Returns false if that parameter is absent
 * or wrongly encoded. */
bool http_query_get(struct text query, const char *name, struct buffer *out);

/* Appends percent-decoded text to `out`. Returns false and appends nothing for invalid escapes or invalid
 * UTF-8. With `plus`, a plus sign is a space, as in a query. */
bool http_decode(struct text encoded, bool plus, struct buffer *out);

/* Stops accepting. Connections close after their replies, at the latest after `grace_ms`. Later replies are
 * discarded. The server may be freed when its loop has ended. */
void http_server_close(struct http_server *server, uint64_t grace_ms);

#endif
