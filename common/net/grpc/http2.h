/* HTTP/2 on a TCP connection: the nghttp2 session that the gRPC server and the gRPC client both need. */
#ifndef ORDEM_HTTP2_H
#define ORDEM_HTTP2_H

#include "common/net/tcp.h"

#include <nghttp2/nghttp2.h>

/* The first field of an allocated connection. nghttp2 passes that connection to its callbacks as their
 * context. */
struct http2 {
    struct tcp_connection tcp;
    nghttp2_session *session;
    const struct http2_role *role;
};

/* The differences between the server and the client. `call` is the user data of a stream. No callback runs
 * once the TCP connection is closing. A callback that returns an nghttp2 error ends the connection. */
struct http2_role {
    nghttp2_settings_entry settings[4];
    int32_t window; /* bytes of flow control, for all streams together */

    int (*on_header)(void *call, struct text name, struct text value);
    void (*on_data)(void *call, const uint8_t *bytes, size_t length);
    /* In on_frame and on_stream_closed, `call` may be nullptr. */
    int (*on_frame)(void *connection, void *call, const nghttp2_frame *);
    void (*on_stream_closed)(void *connection, void *call, uint32_t code);

    /* Only the server has these. */
    nghttp2_on_begin_headers_callback on_begin_headers;
    nghttp2_on_invalid_frame_recv_callback on_bad_frame;
    nghttp2_on_frame_send_callback on_frame_sent;
};

/* Creates the session and sends the settings. */
void http2_open(struct http2 *http2, const struct http2_role *role);

/* Callbacks for a tcp_protocol. */
const char *http2_read(struct tcp_connection *tcp, const char *bytes, size_t length);
void http2_collect(struct tcp_connection *tcp, struct buffer *output);
bool http2_is_done(struct tcp_connection *tcp);
void http2_free(struct tcp_connection *tcp);

/* For a data provider: moves up to `length` bytes from `unsent` into `room`, and returns their number. */
size_t http2_take(struct text *unsent, uint8_t *room, size_t length);

/* A header with a static name, which nghttp2 does not copy. HTTP2_STATIC has a static value, too. */
#define HTTP2_HEADER(name, value, value_length, flags)                                                       \
    {(uint8_t *)(uintptr_t)(name), (uint8_t *)(uintptr_t)(value), sizeof(name) - 1, (value_length),          \
     NGHTTP2_NV_FLAG_NO_COPY_NAME | (flags)}
#define HTTP2_STATIC(name, value) HTTP2_HEADER(name, value, sizeof(value) - 1, NGHTTP2_NV_FLAG_NO_COPY_VALUE)

#endif
