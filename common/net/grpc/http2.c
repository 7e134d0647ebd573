#include "common/net/grpc/http2.h"

#include "common/base/container_of.h"
#include "common/memory.h"

#include <sys/param.h>

/* ---- nghttp2 callbacks ---- */

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_length, const uint8_t *value, size_t value_length, uint8_t, void *context)
{
    const struct http2 *http2 = context;
    void *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    if (http2->tcp.state == TCP_CLOSED) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    if (call == nullptr) {
        return 0;
    }
    return http2->role->on_header(call, (struct text){(const char *)name, name_length},
                                  (struct text){(const char *)value, value_length});
}

static int on_data(nghttp2_session *session, uint8_t, int32_t stream_id, const uint8_t *bytes, size_t length,
                   void *context)
{
    const struct http2 *http2 = context;
    void *call = nghttp2_session_get_stream_user_data(session, stream_id);

    if (http2->tcp.state == TCP_CLOSED) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    if (call != nullptr) {
        http2->role->on_data(call, bytes, length);
    }
    return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    struct http2 *http2 = context;
    void *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    if (http2->tcp.state == TCP_CLOSED) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    return http2->role->on_frame(http2, call, frame);
}

static int on_stream_closed(nghttp2_session *session, int32_t stream_id, uint32_t code, void *context)
{
    struct http2 *http2 = context;

    if (http2->tcp.state != TCP_CLOSED) {
        http2->role->on_stream_closed(http2, nghttp2_session_get_stream_user_data(session, stream_id), code);
    }
    return 0;
}

/* ---- the session ---- */

static void or_exit(int status)
{
    if (status != 0) { /* with our fixed arguments, nghttp2 can only run out of memory */
        memory_exhausted();
    }
}

void http2_open(struct http2 *http2, const struct http2_role *role)
{
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *option;

    or_exit(nghttp2_session_callbacks_new(&callbacks));
    or_exit(nghttp2_option_new(&option));
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, role->on_begin_headers);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(callbacks, role->on_bad_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, role->on_frame_sent);
    if (http2->tcp.accepted) {
        nghttp2_option_set_no_closed_streams(option, 1); /* only priorities would need them */
        /* A small compression table suffices for replies, and saves memory for each connection. The table for
         * requests keeps its default size, because some clients ignore a smaller one. */
        nghttp2_option_set_max_deflate_dynamic_table_size(option, 512);
        or_exit(nghttp2_session_server_new2(&http2->session, callbacks, http2, option));
    } else {
        nghttp2_option_set_max_reserved_remote_streams(option, 0);
        or_exit(nghttp2_session_client_new2(&http2->session, callbacks, http2, option));
    }
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(option);

    http2->role = role;
    or_exit(
        nghttp2_submit_settings(http2->session, NGHTTP2_FLAG_NONE, role->settings, COUNT_OF(role->settings)));
    or_exit(nghttp2_session_set_local_window_size(http2->session, NGHTTP2_FLAG_NONE, 0, role->window));
    tcp_touch(&http2->tcp);
}

static nghttp2_session *session_of(struct tcp_connection *tcp)
{
    return container_of(tcp, struct http2, tcp)->session;
}

const char *http2_read(struct tcp_connection *tcp, const char *bytes, size_t length)
{
    ssize_t used = nghttp2_session_mem_recv(session_of(tcp), (const uint8_t *)bytes, length);
    return used < 0 ? nghttp2_strerror((int)used) : nullptr;
}

void http2_collect(struct tcp_connection *tcp, struct buffer *output)
{
    const uint8_t *bytes;
    ssize_t length;

    do {
        length = nghttp2_session_mem_send(session_of(tcp), &bytes);
        if (length < 0) {
            tcp_lose(tcp, nghttp2_strerror((int)length));
            return;
        }
        buffer_add(output, (const char *)bytes, (size_t)length);
    } while (length > 0 && tcp->state != TCP_CLOSED && output->length < TCP_OUTPUT_SIZE);
}

bool http2_is_done(struct tcp_connection *tcp)
{
    return !nghttp2_session_want_read(session_of(tcp)) && !nghttp2_session_want_write(session_of(tcp));
}

void http2_free(struct tcp_connection *tcp)
{
    nghttp2_session_del(session_of(tcp));
}

size_t http2_take(struct text *unsent, uint8_t *room, size_t length)
{
    size_t taken = MIN(unsent->length, length);

    memcpy(room, unsent->bytes, taken);
    *unsent = (struct text){unsent->bytes + taken, unsent->length - taken};
    return taken;
}
