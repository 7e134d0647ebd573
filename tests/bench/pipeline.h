/* A pipelined HTTP/1.1 connection (RFC 9112, section 9.3.2). It sends all requests of one turn of the loop
 * together, so a request costs the benchmark little more than its bytes. The answers arrive in the order of
 * the requests.
 *
 * Any error ends the program, because it would make the measurement invalid. */
#ifndef ORDEM_BENCH_PIPELINE_H
#define ORDEM_BENCH_PIPELINE_H

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/net/tcp.h"

#include <llhttp.h>
#include <uv.h>

/* A request under way. Owned by the caller, alive until on_answer. */
struct pipeline_ask {
    struct pipeline_ask *next;
    /* `body` is valid during the call. */
    void (*on_answer)(struct pipeline_ask *, int status, struct text body);
};

struct pipeline {
    struct tcp_connection *tcp;
    llhttp_t parser;
    const char *target;                /* not owned */
    struct buffer requests, body;      /* the unsent requests, and the body of the current answer */
    struct pipeline_ask *first, *last; /* a list of the unanswered requests */
};

/* Opens the hub that all pipelines of a loop share. */
void pipeline_hub_open(struct tcp_hub *hub, uv_loop_t *loop);

/* Starts connecting to an IPv4 address, "127.0.0.1:8001". The pipeline must be zeroed, and must not move. */
void pipeline_open(struct pipeline *pipeline, struct tcp_hub *hub, const char *target);

/* POSTs a body (copied) to a path. */
void pipeline_post(struct pipeline *pipeline, struct pipeline_ask *ask, const char *path, struct text body);

#endif
