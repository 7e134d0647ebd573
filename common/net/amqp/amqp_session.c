#include "common/net/amqp/amqp_session.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define FRAME_MAX  131072 /* bytes; RabbitMQ's default */
#define CONNECT_MS 5000   /* time limit for each of TCP, TLS and the broker's greeting */

/* The time limit of a request, while heartbeats show that the broker is alive. In a cluster with an
 * unreachable member, creating a quorum queue takes 7 s or more. If the link gave up before that, its
 * temporary queues would expire before its next attempt, again and again. */
#define ANSWER_MS 60000

#define PAGE_PORT_MIN 15672
#define PAGE_PORT_MAX 15690

/* ---- error messages ---- */

static int amqp_reason_status(struct error *error, const char *what, int status)
{
    const char *why = amqp_error_string2(status);

    if (status == AMQP_STATUS_TIMEOUT) {
        why = N_("the broker does not answer");
    } else if (status == AMQP_STATUS_CONNECTION_CLOSED) {
        why = N_("the broker is gone");
    }
    return error_set(error, ERROR_BROKER, "%s: %s", what, why);
}

static int amqp_reason_method(struct error *error, const char *what, const amqp_method_t *close)
{
    amqp_bytes_t text;
    int code;

    if (close->id == AMQP_CHANNEL_CLOSE_METHOD) {
        const amqp_channel_close_t *channel_close = close->decoded;
        text = channel_close->reply_text;
        code = channel_close->reply_code;
    } else if (close->id == AMQP_CONNECTION_CLOSE_METHOD) {
        const amqp_connection_close_t *connection_close = close->decoded;
        text = connection_close->reply_text;
        code = connection_close->reply_code;
    } else {
        return error_set(error, ERROR_BROKER, "%s: unexpected reply from the broker (method 0x%08x)", what,
                         (unsigned)close->id);
    }
    if (text_contains(amqp_text_of(text), text_of("transient_nonexcl_queues"))) { /* RabbitMQ 4.3's default */
        return error_set(error, ERROR_BROKER,
                         "%s: the broker refuses non-durable queues: unset AMQP_DURABLE, or put "
                         "`deprecated_features.permit.transient_nonexcl_queues = true` into rabbitmq.conf",
                         what);
    }
    return error_set(error, ERROR_BROKER, "%s: %.*s (%d)", what, (int)text.len,
                     text.len > 0 ? (char *)text.bytes : "", code);
}

static const char *request_or(const struct amqp_session *session, const char *what)
{
    return session->request[0] != '\0' ? session->request : what;
}

int amqp_session_refused(struct amqp_session *session, const char *what, const amqp_method_t *close)
{
    return amqp_reason_method(&session->error, request_or(session, what), close);
}

/* Completes the error of an attempt that has reached no broker, and returns its code. RabbitMQ's web page has
 * the broker's port with a 1 in front, also where our Compose files move both. */
static int suggest_port(struct amqp_session *session)
{
    unsigned port = session->url->port;
    struct error advice;

    if (port >= PAGE_PORT_MIN && port <= PAGE_PORT_MAX) {
        error_set(&advice, ERROR_CONFIG,
                  "%u is usually the port of RabbitMQ's web page, so try %u in AMQP_URL", port, port % 10000);
        error_because_of(&session->error, &advice);
    }
    return session->error.code;
}

/* Reports OpenSSL's reason, after `what`. */
static int report_tls_failure(struct amqp_session *session, const char *what)
{
    const char *reason = ERR_reason_error_string(session->tls_failure);

    if (ERR_GET_REASON(session->tls_failure) == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED) {
        return error_set(&session->error, ERROR_BROKER,
                         "TLS refused: the broker requires a client certificate, and Ordem sends none (%s)",
                         reason);
    }
    const char *cause = reason != nullptr ? reason : N_("the connection was closed");
    return error_set(&session->error, ERROR_BROKER, "%s: %s", what, cause);
}

/* `status` is AMQP_STATUS_CONNECTION_CLOSED, or the reason why the input is not valid. */
static int report_break(struct amqp_session *session, int status)
{
    if (session->tls_failure != 0) {
        return report_tls_failure(session, "TLS failed");
    }
    if (session->phase == AMQP_LOGGED_IN) {
        return amqp_reason_status(&session->error, request_or(session, N_("the connection broke")), status);
    }
    if (status == AMQP_STATUS_CONNECTION_CLOSED) {
        error_set(&session->error, ERROR_BROKER,
                  "the broker hung up during the login: check the user and the password, whether the port "
                  "needs amqps://, and that it speaks AMQP 0-9-1");
    } else {
        error_set(&session->error, ERROR_BROKER,
                  "the server does not speak AMQP 0-9-1 (does the port need amqps://?)");
    }
    return suggest_port(session);
}

/* ---- the socket ---- */

#define OUTPUT_CAPACITY_MAX (4 * 1024 * 1024) /* a larger buffer is freed */

static void on_poll(uv_poll_t *poll, int status, int events);

static void watch(struct amqp_session *session, int events)
{
    if (events != session->events) { /* each change costs two system calls */
        session->events = events;
        uv_poll_start(session->poll, events, on_poll);
    }
}

static void on_poll_closed(uv_handle_t *poll)
{
    free(poll);
}

static void close_socket(struct amqp_session *session)
{
    if (session->poll != nullptr) {
        uv_close((uv_handle_t *)session->poll, on_poll_closed);
        close(session->socket);
        session->poll = nullptr;
        session->events = 0;
    }
}

/* Interprets the result of a read or a write: a number of bytes, 0 if the call would block, or -1 if the
 * connection has ended. */
static ssize_t count_bytes(struct amqp_session *session, ssize_t result)
{
    if (result > 0) {
        return result;
    }
    if (session->tls == nullptr) {
        return result < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -1;
    }
    int reason = SSL_get_error(session->tls, (int)result);
    unsigned long failure = ERR_peek_error();
    /* A broker that refuses a login may hang up without ending TLS. That is no fault of TLS. */
    if (reason == SSL_ERROR_SSL && ERR_GET_REASON(failure) != SSL_R_UNEXPECTED_EOF_WHILE_READING) {
        session->tls_failure = failure;
    }
    ERR_clear_error(); /* the next SSL_get_error needs an empty queue */
    return reason == SSL_ERROR_WANT_READ || reason == SSL_ERROR_WANT_WRITE ? 0 : -1;
}

static ssize_t read_some(struct amqp_session *session, char *bytes, size_t length)
{
    if (session->tls != nullptr) {
        return count_bytes(session, SSL_read(session->tls, bytes, (int)length));
    }
    return count_bytes(session, recv(session->socket, bytes, length, 0));
}

static ssize_t write_some(struct amqp_session *session)
{
    const char *bytes = session->output.bytes + session->written;
    size_t length = session->output.length - session->written;

    if (session->tls != nullptr) {
        return count_bytes(session, SSL_write(session->tls, bytes, (int)length));
    }
    return count_bytes(session, send(session->socket, bytes, length, MSG_NOSIGNAL));
}

bool amqp_session_flush(struct amqp_session *session)
{
    if (session->output.length == 0) {
        return true;
    }
    while (session->written < session->output.length) {
        ssize_t count = write_some(session);
        if (count < 0) { /* reading reports the failure, after any reason that the broker has sent */
            (void)shutdown(session->socket, SHUT_RDWR);
        }
        if (count <= 0) {
            watch(session, UV_READABLE | UV_WRITABLE);
            return false;
        }
        session->written += (size_t)count;
        session->is_uploading |= session->written < session->output.length;
    }
    session->output.length = session->written = 0;
    if (session->output.capacity > OUTPUT_CAPACITY_MAX) {
        buffer_free(&session->output);
    }
    watch(session, UV_READABLE);
    return true;
}

void amqp_session_limit_writes(struct amqp_session *session, bool limited)
{
    unsigned limit_ms = limited ? 2 * session->heartbeat_ms : 0;

    (void)setsockopt(session->socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof limit_ms);
}

/* ---- writing frames (AMQP 0-9-1, 4.2) ---- */

#define FRAME_OVERHEAD 8    /* bytes: type, channel, size and end mark */
#define FIELDS_MAX     2048 /* bytes of a method's arguments or a message's properties */

/* Appends a big-endian number of `size` bytes. */
static void add_number(struct buffer *output, uint64_t number, unsigned size)
{
    char *bytes = buffer_reserve(output, size);

    for (unsigned i = 0; i < size; i++) {
        bytes[i] = (char)(number >> 8 * (size - 1 - i));
    }
    output->length += size;
}

static void begin_frame(struct buffer *output, uint8_t type, amqp_channel_t channel, size_t size)
{
    add_number(output, type, 1);
    add_number(output, channel, 2);
    add_number(output, size, 4);
}

/* Appends the rest of the payload and the end mark. */
static void end_frame(struct buffer *output, const char *bytes, size_t length)
{
    buffer_add(output, bytes, length);
    add_number(output, AMQP_FRAME_END, 1);
}

void amqp_session_send(struct amqp_session *session, amqp_channel_t channel, amqp_method_number_t id,
                       void *method)
{
    char fields[FIELDS_MAX];
    int length = amqp_encode_method(id, method, (amqp_bytes_t){sizeof fields, fields});

    assert(length >= 0); /* no name is longer than AMQP_NAME_MAX */
    begin_frame(&session->output, AMQP_FRAME_METHOD, channel, 4 + (size_t)length);
    add_number(&session->output, id, 4);
    end_frame(&session->output, fields, (size_t)length);
}

void amqp_session_publish(struct amqp_session *session, amqp_channel_t channel, struct text exchange,
                          struct text routing_key, amqp_basic_properties_t *properties, struct text body)
{
    struct buffer *output = &session->output;
    amqp_basic_publish_t publish = {.exchange = amqp_bytes_of(exchange),
                                    .routing_key = amqp_bytes_of(routing_key)};
    size_t piece_max = (size_t)amqp_get_frame_max(session->decoder) - FRAME_OVERHEAD;
    char fields[FIELDS_MAX];
    int length = amqp_encode_properties(AMQP_BASIC_CLASS, properties, (amqp_bytes_t){sizeof fields, fields});

    assert(length >= 0);
    amqp_session_send(session, channel, AMQP_BASIC_PUBLISH_METHOD, &publish);
    begin_frame(output, AMQP_FRAME_HEADER, channel, 12 + (size_t)length);
    add_number(output, AMQP_BASIC_CLASS, 2);
    add_number(output, 0, 2); /* unused */
    add_number(output, body.length, 8);
    end_frame(output, fields, (size_t)length);
    for (size_t at = 0; at < body.length; at += piece_max) {
        size_t piece = body.length - at < piece_max ? body.length - at : piece_max;
        begin_frame(output, AMQP_FRAME_BODY, channel, piece);
        end_frame(output, body.bytes + at, piece);
    }
}

void amqp_session_expect(struct amqp_session *session, const char *request)
{
    snprintf(session->request, sizeof session->request, "%s", request);
    session->waited_ms = 0;
}

/* ---- the login (AMQP 0-9-1, 2.2.4) ---- */

static void greet(struct amqp_session *session)
{
    session->phase = AMQP_GREETING;
    session->waited_ms = 0;
    buffer_add(&session->output, "AMQP\0\0\x09\x01", 8);
}

static int answer_start(struct amqp_session *session, const amqp_connection_start_t *start)
{
    amqp_table_entry_t flags[] = {
        AMQP_ENTRY("authentication_failure_close", BOOLEAN, .boolean = 1),
        AMQP_ENTRY("consumer_cancel_notify", BOOLEAN, .boolean = 1),
        AMQP_ENTRY("connection.blocked", BOOLEAN, .boolean = 1),
        AMQP_ENTRY("publisher_confirms", BOOLEAN, .boolean = 1),
        AMQP_ENTRY("basic.nack", BOOLEAN, .boolean = 1),
    };
    amqp_table_t capabilities = {COUNT_OF(flags), flags};
    amqp_table_entry_t entries[] = {
        AMQP_ENTRY("product", UTF8, .bytes = amqp_cstring_bytes("rabbitmq-c")),
        AMQP_ENTRY("connection_name", UTF8, .bytes = amqp_cstring_bytes(session->name)),
        AMQP_ENTRY("capabilities", TABLE, .table = capabilities),
    };
    char login[2 * AMQP_URL_PART + 1];
    int length = snprintf(login, sizeof login, "%c%s%c%s", 0, session->url->user, 0, session->url->password);
    amqp_connection_start_ok_t answer = {.client_properties = {COUNT_OF(entries), entries},
                                         .mechanism = amqp_cstring_bytes("PLAIN"),
                                         .response = {(size_t)length, login},
                                         .locale = amqp_cstring_bytes("en_US")};

    if (start->version_major != AMQP_PROTOCOL_VERSION_MAJOR ||
        start->version_minor != AMQP_PROTOCOL_VERSION_MINOR) {
        return report_break(session, AMQP_STATUS_INCOMPATIBLE_AMQP_VERSION);
    }
    if (start->mechanisms.len == 0 ||
        memmem(start->mechanisms.bytes, start->mechanisms.len, "PLAIN", 5) == nullptr) {
        return amqp_reason_status(&session->error, "login", AMQP_STATUS_BROKER_UNSUPPORTED_SASL_METHOD);
    }
    amqp_session_send(session, 0, AMQP_CONNECTION_START_OK_METHOD, &answer);
    return 0;
}

/* A limit of 0 from the broker means none. */
static unsigned agree(unsigned ours, unsigned brokers)
{
    return brokers != 0 && brokers < ours ? brokers : ours;
}

static int answer_tune(struct amqp_session *session, const amqp_connection_tune_t *tune)
{
    unsigned heartbeat = agree(session->options->heartbeat, tune->heartbeat);
    amqp_connection_tune_ok_t answer = {.channel_max = (uint16_t)agree(UINT16_MAX, tune->channel_max),
                                        .frame_max = agree(FRAME_MAX, tune->frame_max),
                                        .heartbeat = (uint16_t)heartbeat};
    amqp_connection_open_t open = {.virtual_host = amqp_cstring_bytes(session->url->vhost)};

    if (answer.frame_max < AMQP_FRAME_MIN_SIZE ||
        amqp_tune_connection(session->decoder, answer.channel_max, (int)answer.frame_max, 0) != 0) {
        return report_break(session, AMQP_STATUS_BAD_AMQP_DATA);
    }
    session->phase = AMQP_LOGGING_IN;
    session->heartbeat_ms = 1000 * heartbeat;
    amqp_session_limit_writes(session, true);
    amqp_session_send(session, 0, AMQP_CONNECTION_TUNE_OK_METHOD, &answer);
    amqp_session_send(session, 0, AMQP_CONNECTION_OPEN_METHOD, &open);
    amqp_session_expect(session, "login");
    return 0;
}

static int take_login_method(struct amqp_session *session, amqp_method_number_t id,
                             const amqp_method_t *method)
{
    char what[96];

    if (id == AMQP_CONNECTION_START_METHOD && session->phase == AMQP_GREETING) {
        return answer_start(session, method->decoded);
    }
    if (id == AMQP_CONNECTION_TUNE_METHOD && session->phase == AMQP_GREETING) {
        return answer_tune(session, method->decoded);
    }
    if (id == AMQP_CONNECTION_OPEN_OK_METHOD && session->phase == AMQP_LOGGING_IN) {
        session->phase = AMQP_LOGGED_IN;
        return session->on_open(session);
    }
    if (id == AMQP_CONNECTION_CLOSE_METHOD) {
        snprintf(what, sizeof what, N_("the broker refuses user \"%.60s\""), session->url->user);
        return amqp_reason_method(&session->error, what, method);
    }
    return report_break(session, AMQP_STATUS_WRONG_METHOD);
}

/* ---- reading frames ---- */

static int take_frame(struct amqp_session *session, const amqp_frame_t *frame)
{
    amqp_method_number_t id = frame->frame_type == AMQP_FRAME_METHOD ? frame->payload.method.id : 0;

    if (session->phase != AMQP_LOGGED_IN) {
        return take_login_method(session, id, &frame->payload.method);
    }
    if (id == AMQP_CONNECTION_CLOSE_METHOD) {
        amqp_session_send(session, 0, AMQP_CONNECTION_CLOSE_OK_METHOD, &(amqp_connection_close_ok_t){});
        (void)amqp_session_flush(session);
        return amqp_session_refused(session, N_("the broker closed the connection"), &frame->payload.method);
    }
    return session->on_frame(session, frame);
}

/* Reads only once, so that a busy connection cannot starve the rest of the loop. */
static int take_input(struct amqp_session *session)
{
    char input[FRAME_MAX];
    ssize_t count = read_some(session, input, sizeof input);
    int code = 0;

    if (count < 0) {
        return report_break(session, AMQP_STATUS_CONNECTION_CLOSED);
    }
    for (ssize_t at = 0; at < count && code == 0;) {
        amqp_frame_t frame;
        int used =
            amqp_handle_input(session->decoder, (amqp_bytes_t){(size_t)(count - at), input + at}, &frame);
        if (used < 0) {
            return report_break(session, used);
        }
        at += used;
        session->silent_ms = 0;
        /* After a pause of this process, the input may be old. The loop has polled between any two ticks. */
        session->heard_at_ms = session->previous_tick_ms;
        if (frame.frame_type == 0) {
            continue; /* the frame is not complete yet */
        }
        if (frame.frame_type != AMQP_FRAME_HEARTBEAT) {
            code = take_frame(session, &frame);
        }
        amqp_maybe_release_buffers_on_channel(session->decoder, frame.channel);
    }
    return code;
}

/* ---- TLS ---- */

static bool is_address(const char *host)
{
    struct in6_addr address;

    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

static int refuse_tls(struct amqp_session *session)
{
    struct error *error = &session->error;
    const char *host = session->url->host;
    long verdict = SSL_get_verify_result(session->tls);

    switch (verdict) {
    case X509_V_OK:
        return report_tls_failure(session, "TLS refused: the handshake failed (a port without TLS is reached "
                                           "by amqp://; a broker may also require a client certificate)");
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return error_set(error, ERROR_BROKER,
                         "TLS refused: the broker's certificate is not for the address %s", host);
    case X509_V_ERR_HOSTNAME_MISMATCH:
        return error_set(error, ERROR_BROKER, "TLS refused: the broker's certificate is not for the name %s",
                         host);
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        error_set(error, ERROR_BROKER,
                  "TLS refused: no trusted authority has signed the broker's certificate (set AMQP_CA_FILE "
                  "to trust another)");
        break;
    default:
        error_set(error, ERROR_BROKER, "TLS refused: the broker's certificate is not valid");
        break;
    }
    error_because(error, X509_verify_cert_error_string(verdict));
    return ERROR_BROKER;
}

static int shake_hands(struct amqp_session *session)
{
    ssize_t done = count_bytes(session, SSL_connect(session->tls));

    if (done < 0) {
        return refuse_tls(session);
    }
    if (done > 0) {
        greet(session);
    }
    watch(session, SSL_want_write(session->tls) ? UV_WRITABLE : UV_READABLE);
    return 0;
}

/* Makes the handshake fail unless the broker has a trusted certificate for `host`. */
static bool require_certificate(SSL *tls, const char *host)
{
    SSL_set_verify(tls, SSL_VERIFY_PEER, nullptr);
    if (is_address(host)) {
        return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls), host) == 1;
    }
    return SSL_set1_host(tls, host) == 1 && SSL_set_tlsext_host_name(tls, host) == 1;
}

int amqp_session_load_authorities(struct amqp_session *session)
{
    const char *ca_file = session->options->ca_file;

    if (session->tls_context != nullptr) {
        return 0;
    }
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    if (context == nullptr) {
        return error_set(&session->error, ERROR_BROKER, "OpenSSL could not be set up");
    }
    if (ca_file == nullptr) {
        (void)SSL_CTX_set_default_verify_paths(context); /* without any, the handshake fails */
    }
    bool is_invalid = ca_file != nullptr && SSL_CTX_load_verify_locations(context, ca_file, nullptr) != 1;
    ERR_clear_error();
    if (is_invalid) {
        SSL_CTX_free(context);
        return error_set(&session->error, ERROR_BROKER,
                         "TLS refused: AMQP_CA_FILE %.100s contains no PEM certificates", ca_file);
    }
    session->tls_context = context;
    return 0;
}

static int start_tls(struct amqp_session *session)
{
    if (amqp_session_load_authorities(session) != 0) {
        return ERROR_BROKER;
    }
    session->tls = SSL_new(session->tls_context);
    if (session->tls == nullptr || SSL_set_fd(session->tls, session->socket) != 1 ||
        SSL_set_min_proto_version(session->tls, TLS1_2_VERSION) != 1 ||
        !require_certificate(session->tls, session->url->host)) {
        return error_set(&session->error, ERROR_BROKER, "OpenSSL could not be set up");
    }
    SSL_set_mode(session->tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    session->phase = AMQP_SECURING;
    session->waited_ms = 0;
    return shake_hands(session);
}

/* Sends close_notify if the socket has room for it, and does not wait for the broker's. */
static void end_tls(struct amqp_session *session)
{
    if (session->tls != nullptr && SSL_is_init_finished(session->tls) && session->tls_failure == 0) {
        (void)SSL_shutdown(session->tls);
        ERR_clear_error();
    }
    SSL_free(session->tls);
    session->tls = nullptr;
    session->tls_failure = 0;
}

/* ---- TCP ---- */

/* Starts connecting. Returns 0 or an errno. */
static int dial(struct amqp_session *session, const struct addrinfo *address)
{
    int one = 1;

    session->socket = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (session->socket < 0) {
        return errno;
    }
    (void)setsockopt(session->socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    session->poll = memory_new(sizeof *session->poll);
    int reason = connect(session->socket, address->ai_addr, address->ai_addrlen) == 0 ? 0 : errno;
    if (reason == 0 || reason == EINPROGRESS) {
        reason = -uv_poll_init_socket(session->loop, session->poll, session->socket);
    }
    if (reason != 0) {
        free(session->poll);
        session->poll = nullptr;
        close(session->socket);
        return reason;
    }
    session->poll->data = session;
    session->waited_ms = 0;
    watch(session, UV_WRITABLE);
    return 0;
}

/* Goes on with the next address. `reason` is the errno of the one before it. */
static int dial_next(struct amqp_session *session, int reason)
{
    close_socket(session);
    while (reason != 0 && session->next_address != nullptr) {
        reason = dial(session, session->next_address);
        session->next_address = session->next_address->ai_next;
    }
    if (reason != 0) {
        session->is_refused = reason == ECONNREFUSED;
        error_set_errno(&session->error, ERROR_NETWORK, reason, "no connection");
        return suggest_port(session);
    }
    return 0;
}

static int finish_dialing(struct amqp_session *session)
{
    int reason = ENOTCONN;
    socklen_t length = sizeof reason;

    (void)getsockopt(session->socket, SOL_SOCKET, SO_ERROR, &reason, &length);
    if (reason != 0) {
        return dial_next(session, reason);
    }
    if (session->url->tls) {
        return start_tls(session);
    }
    greet(session);
    return 0;
}

/* ---- events ---- */

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct amqp_session *session = poll->data;
    int code = 0;

    if (status < 0) { /* libuv has stopped `poll`; the calls below find the cause */
        int watched = session->events;
        session->events = 0;
        watch(session, watched);
    }
    if (session->phase == AMQP_DIALING) {
        code = finish_dialing(session);
    } else if (session->phase == AMQP_SECURING) {
        code = shake_hands(session);
    } else if (status < 0 || (events & UV_READABLE) != 0) {
        code = take_input(session);
    }
    if (code != 0) {
        session->on_lost(session);
    }
}

int amqp_session_tick(struct amqp_session *session, unsigned elapsed_ms)
{
    session->previous_tick_ms = session->last_tick_ms;
    session->last_tick_ms = clock_boottime_ms();
    session->waited_ms += elapsed_ms;
    if (session->phase < AMQP_LOGGING_IN && session->waited_ms <= CONNECT_MS) {
        return 0;
    }
    if (session->phase == AMQP_DIALING) {
        return dial_next(session, ETIMEDOUT);
    }
    if (session->phase == AMQP_SECURING) {
        return error_set(&session->error, ERROR_BROKER,
                         "TLS refused: the broker does not answer the handshake");
    }
    if (session->phase == AMQP_GREETING) {
        amqp_reason_status(&session->error, "login", AMQP_STATUS_TIMEOUT);
        return suggest_port(session);
    }
    if (session->request[0] != '\0' && session->waited_ms > ANSWER_MS) {
        return amqp_reason_status(&session->error, session->request, AMQP_STATUS_TIMEOUT);
    }
    session->silent_ms += elapsed_ms;
    if (session->silent_ms > 2 * session->heartbeat_ms) {
        return error_set(&session->error, ERROR_BROKER,
                         "the broker has been silent for %u s (AMQP_HEARTBEAT)",
                         2 * session->heartbeat_ms / 1000);
    }
    session->beat_ms += elapsed_ms;
    if (session->beat_ms >= session->heartbeat_ms / 2) {
        session->beat_ms = 0;
        begin_frame(&session->output, AMQP_FRAME_HEARTBEAT, 0, 0);
        end_frame(&session->output, nullptr, 0);
    }
    return 0;
}

/* ---- opening and closing ---- */

int amqp_session_open(struct amqp_session *session, const struct amqp_url *url, struct addrinfo *addresses)
{
    session->phase = AMQP_DIALING;
    session->previous_tick_ms = session->last_tick_ms = clock_boottime_ms();
    session->url = url;
    session->addresses = session->next_address = addresses;
    session->decoder = amqp_new_connection();
    if (session->decoder == nullptr) {
        return error_set(&session->error, ERROR_BROKER, "rabbitmq-c is out of memory");
    }
    return dial_next(session, EDESTADDRREQ);
}

void amqp_session_close(struct amqp_session *session)
{
    end_tls(session);
    close_socket(session);
    uv_freeaddrinfo(session->addresses);
    session->addresses = nullptr;
    (void)amqp_destroy_connection(session->decoder);
    session->decoder = nullptr;
    buffer_free(&session->output);
    session->written = 0;
    session->request[0] = '\0';
}

void amqp_session_free(struct amqp_session *session)
{
    SSL_CTX_free(session->tls_context);
    session->tls_context = nullptr;
}
