/* The broker forwards requests to the servers in turn, so clients need not know the servers.
 *
 *     client (REQ) ---> ROUTER [client][][request]
 *                                  [number][][request] ---> DEALER ---> one of the servers, each in turn
 *                              [client][][answer] <--- [number][][answer] <---
 *
 * The ROUTER prefixes each request with its client's address. The broker replaces that address by a request
 * number, which returns with the answer. The answer may come from any server, so servers can forward requests
 * to each other.
 *
 * A server that disconnects or misses heartbeats gets no more requests, and its open requests are lost. Our
 * clients retry with the same request id. A REQ socket would wait for ever, so the broker itself refuses
 * requests that stay unanswered. Without any server the broker queues ZMQ_WAITING_MAX requests and refuses
 * further ones. */
#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "parte5-chat/client/session.h"
#include "parte5-chat/wire/refusal.h"

#include <stdlib.h>
#include <uthash.h>

#define PENDING_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* A request that waits for its answer. An answer with an unknown number is a duplicate or is late. */
struct pending_request {
    uint64_t number, since_ms;
    size_t bytes; /* the size of this allocation */
    UT_hash_handle hh;
    size_t count;
    struct text frames[]; /* the bytes follow the array */
};

struct chat_broker {
    struct chat_process process;
    struct zmq_socket clients, servers;
    struct pending_request *pending; /* a uthash table, the oldest first; owned */
    size_t pending_bytes;
    uint64_t last_number; /* starts at the wall clock, so no number repeats after a restart */
    uint64_t answer_ms;   /* the time that servers have for an answer */
    struct log_limit refusals;
};

static void free_request(struct chat_broker *broker, struct pending_request *request)
{
    broker->pending_bytes -= request->bytes;
    HASH_DEL(broker->pending, request);
    free(request);
}

/* `forwarded`: a server may have received the request. */
static void refuse(struct chat_broker *broker, const struct text *frames, size_t count, const char *why,
                   bool forwarded)
{
    (void)process_decode(&broker->process, CHAT_REQUEST, frames[count - 1], NULL);
    struct chat_message answer = chat_message_refusal(&broker->process.received, why);
    refusal_set_outcome(&answer, forwarded);
    process_answer(&broker->clients, frames, count, process_encode(&broker->process, &answer, CHAT_ANSWER));
}

/* Rejects malformed and oversized requests before they occupy the queue. */
static int check(const struct text *frames, size_t count, struct error *error)
{
    int code = envelope_check(frames, count, error);

    if (code == 0 && frames[count - 1].length > CHAT_QUESTION_MAX) {
        code = error_set(error, ERROR_TOO_LONG, "%zu bytes long, at most %zu are allowed",
                         frames[count - 1].length, (size_t)CHAT_QUESTION_MAX);
    }
    return code;
}

/* Sends the request to the servers, with its number as the address, and keeps a copy. */
static int forward(struct chat_broker *broker, const struct text *frames, size_t count, struct error *error)
{
    uint64_t number = ++broker->last_number;
    struct text numbered[ZMQ_FRAMES_MAX] = {{(const char *)&number, sizeof number}};
    size_t bytes = sizeof(struct pending_request) + count * sizeof *frames + texts_length(frames, count);

    if (broker->pending_bytes + bytes > PENDING_BYTES_MAX) {
        return error_set(error, ERROR_FULL, "too many requests are waiting for an answer");
    }
    memcpy(numbered + 1, frames + 1, (count - 1) * sizeof *frames);
    if (zmq_socket_send(&broker->servers, numbered, count, error) != 0) {
        return error->code;
    }
    struct pending_request *request = memory_new(bytes);
    *request = (struct pending_request){.number = number,
                                        .since_ms = clock_monotonic_ms(),
                                        .bytes = bytes,
                                        .count = count};
    texts_copy(request->frames, (char *)(request->frames + count), frames, count);
    broker->pending_bytes += bytes;
    HASH_ADD(hh, broker->pending, number, sizeof number, request);
    return 0;
}

static void on_request(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_broker *broker = container_of(socket, struct chat_broker, clients);
    struct error error;

    if (check(frames, count, &error) != 0) {
        process_discard(&broker->process, &error, "a client");
        refuse(broker, frames, count, error.text, false);
    } else if (forward(broker, frames, count, &error) != 0) {
        if (log_limit_admit(&broker->refusals, uv_now(&broker->process.runtime.loop))) {
            log_say(&broker->process.log, LOG_WARNING, "discard", "a question is refused: %s", error.text);
        }
        refuse(broker, frames, count, CHAT_NO_SERVER, false);
    }
}

static void on_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_broker *broker = container_of(socket, struct chat_broker, servers);
    struct pending_request *request;
    struct text answer[ZMQ_FRAMES_MAX];

    HASH_FIND(hh, broker->pending, frames[0].bytes, frames[0].length, request);
    if (request == NULL) {
        return; /* a duplicate or late answer */
    }
    answer[0] = request->frames[0];
    memcpy(answer + 1, frames + 1, (count - 1) * sizeof *frames);
    (void)zmq_socket_send(&broker->clients, answer, count, NULL); /* the client may be gone */
    free_request(broker, request);
}

/* Refuses the requests that no server answered in time. A client may repeat one that has a request id. */
static void refuse_overdue(struct chat_broker *broker, uint64_t now_ms)
{
    struct pending_request *request;

    while ((request = broker->pending) != NULL && now_ms - request->since_ms >= broker->answer_ms) {
        (void)process_decode(&broker->process, CHAT_REQUEST, request->frames[request->count - 1], NULL);
        bool may_repeat = broker->process.received.request_id.length > 0;
        refuse(broker, request->frames, request->count, may_repeat ? CHAT_NO_PRIMARY : CHAT_NO_ANSWER, true);
        free_request(broker, request);
    }
}

static void on_tick(struct chat_process *process, uint64_t now_ms)
{
    struct chat_broker *broker = container_of(process, struct chat_broker, process);
    uint64_t suppressed = log_limit_take_suppressed(&broker->refusals, now_ms, false);

    refuse_overdue(broker, now_ms);
    if (suppressed > 0) {
        log_say(&process->log, LOG_WARNING, "discard", "%llu more questions were refused",
                (unsigned long long)suppressed);
    }
}

int broker_main(void)
{
    static struct chat_broker broker = {.process = {.role = "broker", .on_tick = on_tick},
                                        .clients = {.on_message = on_request, .on_malformed = on_request},
                                        .servers = {.on_message = on_answer}};
    const struct zmq_options clients = {.type = ZMQ_ROUTER, .linger_ms = PROCESS_LINGER_MS};
    const struct zmq_options servers = {.type = ZMQ_DEALER,
                                        .linger_ms = PROCESS_LINGER_MS,
                                        .heartbeat_ms = PROCESS_HEARTBEAT_MS};
    struct chat_process *process = &broker.process;

    broker.answer_ms =
        SESSION_TRIES * (uint64_t)process_read_int(process, "REQUEST_TIMEOUT_MS", 10, 3600000, 1000);
    broker.last_number = (uint64_t)clock_wall_us();
    process_open(process);
    zmq_hub_copy_received(&process->hub);
    process_listen(process, &broker.clients, clients, "CLIENTS_PORT", 5555);
    process_listen(process, &broker.servers, servers, "SERVERS_PORT", 5556);
    process_run(process);
    while (broker.pending != NULL) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer misses that HASH_DEL advances the head */
        free_request(&broker, broker.pending);
    }
    return EXIT_SUCCESS;
}
