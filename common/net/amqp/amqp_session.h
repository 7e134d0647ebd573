/* Private to this folder: one connection to one broker, on the event loop. It opens TCP and TLS, logs in,
 * exchanges heartbeats, and turns bytes into frames and back.
 *
 * rabbitmq-c only encodes and decodes here, because all its I/O blocks. A broker that is paused, cut off or
 * short of memory stops reading. A blocked write would then stop the node's timers, including the check for a
 * silent broker. */
#ifndef ORDEM_AMQP_SESSION_H
#define ORDEM_AMQP_SESSION_H

#include "common/base/buffer.h"
#include "common/net/amqp/amqp_link.h"
#include "common/net/amqp/amqp_url.h"

#if __has_include(<rabbitmq-c/amqp.h>) /* since rabbitmq-c 0.12 */
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/framing.h>
#else
#include <amqp.h>
#include <amqp_framing.h>
#endif

/* rabbitmq-c takes non-const pointers to bytes that it only reads. */
static inline amqp_bytes_t amqp_bytes_of(struct text text)
{
    union {
        const char *read_only;
        char *bytes;
    } pointer = {text.bytes};
    return (amqp_bytes_t){text.length, pointer.bytes};
}

static inline struct text amqp_text_of(amqp_bytes_t bytes)
{
    return (struct text){bytes.bytes, bytes.len};
}

/* An entry of a field table: AMQP_ENTRY("x-expires", I64, .i64 = 2000). */
#define AMQP_ENTRY(name, type, member)                                                                       \
    ((amqp_table_entry_t){amqp_cstring_bytes(name), {AMQP_FIELD_KIND_##type, {member}}})

/* After a call or a callback has failed, `error` has the reason and the owner closes the session. */
struct amqp_session {
    /* The owner sets these once. */
    uv_loop_t *loop;
    const struct amqp_options *options;
    char name[160];                        /* shown in RabbitMQ's management page */
    int (*on_open)(struct amqp_session *); /* the login has succeeded */
    int (*on_frame)(struct amqp_session *, const amqp_frame_t *);
    void (*on_lost)(struct amqp_session *); /* reading has failed, or a callback has returned an error */

    struct error error;
    bool is_refused; /* `error` is a refused connection; the owner clears it */
    struct buffer output;
    unsigned heartbeat_ms; /* as agreed with the broker */
    bool is_uploading;     /* the socket has accepted only a part of `output`; the owner clears it */
    uint64_t heard_at_ms;  /* the last input arrived after this clock_boottime_ms() */

    /* Private. */

    enum { AMQP_DIALING, AMQP_SECURING, AMQP_GREETING, AMQP_LOGGING_IN, AMQP_LOGGED_IN } phase;
    const struct amqp_url *url;
    struct addrinfo *addresses, *next_address; /* owned */
    int socket;
    uv_poll_t *poll;                /* owned; nullptr without a socket */
    int events;                     /* the events that `poll` watches */
    struct ssl_ctx_st *tls_context; /* the trusted authorities, for all connections; owned */
    struct ssl_st *tls;
    unsigned long tls_failure; /* OpenSSL's code of the error that ended `tls`, or 0 */
    amqp_connection_state_t decoder;
    size_t written;   /* bytes of `output` that the socket has accepted */
    char request[96]; /* describes the request that waits for its answer; "" if there is none */
    /* The time since the last request, input and heartbeat. They count ticks, so a pause of this process does
     * not count. */
    unsigned waited_ms, silent_ms, beat_ms;
    uint64_t last_tick_ms, previous_tick_ms; /* clock_boottime_ms() at the last two ticks */
};

/* Loads the trusted authorities, unless they are loaded already. Reading the system's takes tens of
 * milliseconds, so call it before the loop runs. After an error, each connection with TLS tries again. */
int amqp_session_load_authorities(struct amqp_session *session);

/* Starts connecting to the first of `addresses` that answers, and takes them over. */
int amqp_session_open(struct amqp_session *session, const struct amqp_url *url, struct addrinfo *addresses);

/* Closes the socket without an AMQP handshake. Also accepts a session that is not open. */
void amqp_session_close(struct amqp_session *session);

/* Frees the authorities of a closed session. */
void amqp_session_free(struct amqp_session *session);

/* Sends heartbeats and checks the time limits. Call it periodically. */
int amqp_session_tick(struct amqp_session *session, unsigned elapsed_ms);

/* Both append frames to `output`. */
void amqp_session_send(struct amqp_session *session, amqp_channel_t channel, amqp_method_number_t id,
                       void *method);
void amqp_session_publish(struct amqp_session *session, amqp_channel_t channel, struct text exchange,
                          struct text routing_key, amqp_basic_properties_t *properties, struct text body);

/* Writes as much of `output` as the socket accepts, and returns true if that was all. Otherwise the loop
 * wakes up when the socket has room. Call it before the loop waits. */
bool amqp_session_flush(struct amqp_session *session);

/* Starts the time limit for the answer to `request`, which error messages then name. "" ends the wait. */
void amqp_session_expect(struct amqp_session *session, const char *request);

/* Reports the broker's channel.close or connection.close, under the pending request or else under `what`. */
int amqp_session_refused(struct amqp_session *session, const char *what, const amqp_method_t *close);

/* While limited, the connection fails if writing makes no progress for two heartbeats. Lift the limit during
 * connection.blocked. */
void amqp_session_limit_writes(struct amqp_session *session, bool limited);

#endif
