/* rabbitmq-c, whose headers moved in its version 0.12. */
#ifndef ORDEM_AMQP_LIBRARY_H
#define ORDEM_AMQP_LIBRARY_H

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/framing.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_framing.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif

#include "common/error.h"
#include "common/text.h"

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

/* ---- error messages (amqp_session.c) ---- */

/* These set `error` to "`what`: the reason of the broker or the library" and return ERROR_BROKER. */
int amqp_reason_reply(struct error *error, const char *what, amqp_rpc_reply_t reply);
int amqp_reason_status(struct error *error, const char *what, int status);

#endif
