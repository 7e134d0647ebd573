/* Feeds any bytes to an AMQP link, as if a broker had sent them. The link delivers only complete messages of
 * its own queues, completes each publish once, and reports the end of the connection in printable text. The
 * first byte of an input chooses the link's steps, and the size of the pieces in which the rest arrives. */
#include "common/memory.h"
#include "common/net/amqp/amqp_link.h"
#include "common/net/target.h"
#include "tests/fuzz/fuzz.h"

#include <netdb.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/un.h>
#include <unistd.h>

/* The bits of the first byte. */
enum { WITH_QUEUES = 1, WITH_QUORUM = 2, IN_PIECES = 4 };

#define SMALL_PIECE 7     /* bytes */
#define LARGE_PIECE 16384 /* bytes; fits into an empty socket buffer */
#define PUBLISHES   3

/* Without WITH_QUEUES, the link runs only the first step. */
static const struct amqp_step steps[] = {
    {.type = AMQP_CONSUME, .name = "queue"},     {.type = AMQP_LOCK, .name = "lock"},
    {.type = AMQP_EXCHANGE, .name = "exchange"}, {.type = AMQP_QUEUE, .name = "queue"},
    {.type = AMQP_LOOK, .name = "queue"},
};

static struct {
    uv_loop_t loop;
    struct log log;
    int listener; /* the broker: a Unix socket, so that the fuzzer needs no port */
    struct sockaddr_un address;
    socklen_t address_size;

    target_resolved_fn *on_resolved;
    void *owner;
    bool lost;
    unsigned completed;
} fuzzer;

/* ---- in place of the name service ---- */

struct target_lookup *target_resolve(const struct target *target, uv_loop_t *loop,
                                     target_resolved_fn *on_resolved, void *owner)
{
    (void)target, (void)loop;
    fuzzer.on_resolved = on_resolved;
    fuzzer.owner = owner;
    return nullptr;
}

void target_lookup_cancel(struct target_lookup *)
{
}

/* The link frees the address. */
static void finish_lookup(void)
{
    struct addrinfo *address = memory_new(sizeof *address);

    *address = (struct addrinfo){.ai_family = AF_UNIX,
                                 .ai_addr = (struct sockaddr *)&fuzzer.address,
                                 .ai_addrlen = fuzzer.address_size};
    fuzzer.on_resolved(fuzzer.owner, address, nullptr);
}

/* ---- the link's callbacks ---- */

static void on_state(struct amqp_link *link, const struct amqp_connection_state *state)
{
    assert(state->connected == link->connected);
    if (!state->connected) {
        struct text reason = text_of(state->reason);
        assert(reason.length > 0 && is_printable(reason));
        fuzzer.lost = true;
    }
}

static void on_delivery(struct amqp_link *link, const struct amqp_delivery *delivery)
{
    assert(text_is_one_of(delivery->queue, "queue lock exchange"));
    /* Copying lets the sanitizer check every byte. */
    free(memory_copy_text(delivery->body.bytes, delivery->body.length));
    free(memory_copy_text(delivery->reply_to.bytes, delivery->reply_to.length));
    if (!delivery->looked_at) {
        amqp_link_ack(link, delivery->connection, delivery->tag);
    }
}

static void on_done(struct amqp_publish *, int code)
{
    assert(code == 0 || code == ERROR_BROKER);
    fuzzer.completed++;
}

/* ---- one connection ---- */

static void start_once(void)
{
    if (fuzzer.address_size > 0) {
        return;
    }
    struct sockaddr *address = (struct sockaddr *)&fuzzer.address;
    fuzzer.address.sun_family = AF_UNIX;
    fuzzer.address_size = sizeof fuzzer.address;
    fuzzer.listener = socket(AF_UNIX, SOCK_STREAM, 0);
    assert(bind(fuzzer.listener, address, sizeof(sa_family_t)) == 0); /* the kernel picks a name */
    assert(getsockname(fuzzer.listener, address, &fuzzer.address_size) == 0);
    assert(listen(fuzzer.listener, 1) == 0);
    assert(uv_loop_init(&fuzzer.loop) == 0);
    assert(log_open(&fuzzer.log, &(struct log_options){.node = "node1", .screen = -1}, nullptr) == 0);
}

static void open_link(struct amqp_link *link, uint8_t choice)
{
    static struct amqp_publish publish = {.on_done = on_done};
    const struct amqp_options options = {.urls = "amqp://broker",
                                         .durable = true,
                                         .quorum = (choice & WITH_QUORUM) != 0,
                                         .window = PUBLISHES - 1,
                                         .prefetch = 8,
                                         .heartbeat = 10};
    size_t step_count = (choice & WITH_QUEUES) != 0 ? COUNT_OF(steps) : 1;
    struct error error;

    int code = amqp_link_open(link, &fuzzer.loop, &fuzzer.log, "link", &options, steps, step_count, &error);
    for (int i = 0; i < PUBLISHES && code == 0; i++) {
        code = amqp_link_publish(link, &publish, "exchange", "", text_of(""), text_of("{}"), &error);
    }
    assert(code == 0);
}

/* Sends the bytes and hangs up. The link's own output is read and dropped. */
static void play_broker(const uint8_t *data, size_t size, size_t piece)
{
    int connection = accept4(fuzzer.listener, nullptr, nullptr, SOCK_NONBLOCK);
    char output[LARGE_PIECE];

    assert(connection >= 0);
    uv_run(&fuzzer.loop, UV_RUN_NOWAIT);
    for (size_t at = 0; at < size && !fuzzer.lost; at += piece) {
        (void)send(connection, data + at, MIN(piece, size - at), MSG_NOSIGNAL);
        uv_run(&fuzzer.loop, UV_RUN_NOWAIT);
        (void)recv(connection, output, sizeof output, 0);
    }
    close(connection);
    while (!fuzzer.lost) {
        uv_run(&fuzzer.loop, UV_RUN_NOWAIT);
    }
}

/* A closing link waits a second for its confirms. This function ends the wait. */
static void expire_timer(uv_handle_t *handle, void *)
{
    if (handle->type == UV_TIMER && uv_is_active(handle)) {
        uv_timer_t *timer = (uv_timer_t *)handle;
        uv_timer_start(timer, timer->timer_cb, 0, 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct amqp_link link = {.on_state = on_state, .on_delivery = on_delivery};

    if (size == 0) {
        return 0;
    }
    start_once();
    fuzzer.lost = false;
    fuzzer.completed = 0;
    open_link(&link, data[0]);
    finish_lookup();
    play_broker(data + 1, size - 1, (data[0] & IN_PIECES) != 0 ? SMALL_PIECE : LARGE_PIECE);
    amqp_link_close(&link);
    uv_walk(&fuzzer.loop, expire_timer, nullptr);
    uv_run(&fuzzer.loop, UV_RUN_DEFAULT);
    assert(link.client == nullptr && fuzzer.completed == PUBLISHES);
    return 0;
}
