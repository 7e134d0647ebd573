/* The broker forwards requests to the servers in turn, so clients need not know the servers.
 *
 *     client (REQ) ---> ROUTER [client][][request]
 *                                  [ticket][][request] ---> DEALER ---> one of the servers, each in turn
 *                              [client][][answer] <--- [ticket][][answer] <---
 *
 * The ROUTER prefixes each request with its client's address. The broker replaces that address by a ticket,
 * which returns with the answer. The answer may come from any server, so servers can forward requests to each
 * other.
 *
 * A server that disconnects or misses heartbeats gets no more requests, and its open requests are lost. Our
 * clients retry with the same request id. A REQ socket would wait for ever, so the broker repeats a request
 * that has no id (wire/ticket.h), if all servers recognise repetitions (roll_call.h). In the end it refuses a
 * request that stays unanswered. Without any server the broker queues ZMQ_WAITING_MAX requests and refuses
 * further ones. */
#include "common/base/container_of.h"
#include "common/base/random.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "parte5-chat/client/session.h"
#include "parte5-chat/process/file_limit.h"
#include "parte5-chat/roll_call.h"
#include "parte5-chat/wire/refusal.h"
#include "parte5-chat/wire/ticket.h"

#include <stdlib.h>
#include <sys/param.h>
#include <uthash.h>

#define HEARTBEAT_MS      2000
#define PENDING_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* libzmq ends a connection with a longer frame, without a word. A shorter one gets an answer from `check`. */
#define CLIENT_FRAME_MAX ((size_t)64 * 1024 * 1024)

/* A request that waits for its answer. An answer with an unknown ticket is a duplicate or is late. */
struct pending_request {
    struct ticket ticket;
    uint64_t since_ms;
    uint64_t roll_number;  /* at the time when the request was first sent */
    uint64_t repeat_at_ms; /* UINT64_MAX if the broker must not repeat it */
    bool is_repeated;
    size_t bytes; /* the size of this allocation */
    UT_hash_handle hh;
    size_t count;
    struct text frames[]; /* the bytes follow the array */
};

struct chat_broker {
    struct chat_process process;
    struct zmq_socket clients, servers;
    struct file_limit file_limit;
    struct pending_request *pending; /* a uthash table, the oldest first; owned */
    size_t pending_bytes;
    struct random random; /* draws the numbers of tickets */
    uint64_t timeout_ms;  /* REQUEST_TIMEOUT_MS: the time until a repetition */
    struct roll_call roll;
    struct ticket roll_ticket; /* of the last roll call */
    uint64_t called_roll_ms;
    bool expects_marks;       /* the last ticket returned with a mark */
    bool is_primary_ours;     /* the primary stores a write under its ticket, as far as the broker knows */
    bool awaits_first_answer; /* no server has answered yet, and the log does not say so yet */
    struct log_limit refusals;
    struct log_condition stray_client;
};

/* ---- requests ---- */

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
    (void)process_decode(&broker->process, CHAT_REQUEST, frames[count - 1], nullptr);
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

static struct ticket draw_ticket(struct chat_broker *broker)
{
    const uint64_t number[] = {random_next(&broker->random), random_next(&broker->random)};
    struct ticket ticket = {.tag = TICKET_TAG, .mark = TICKET_UNREAD};

    memcpy(ticket.number, number, sizeof ticket.number);
    return ticket;
}

/* Sends a client's frames to the next server, with the ticket in place of the client's address. */
static int send_to_server(struct chat_broker *broker, const struct ticket *ticket, const struct text *frames,
                          size_t count, struct error *error)
{
    struct text all[ZMQ_FRAMES_MAX] = {ticket_frame(ticket)};

    memcpy(all + 1, frames + 1, (count - 1) * sizeof *frames);
    return zmq_socket_send(&broker->servers, all, count, error);
}

/* Sends a new request to the servers, and keeps a copy. */
static int forward(struct chat_broker *broker, const struct text *frames, size_t count, struct error *error)
{
    struct ticket ticket = draw_ticket(broker);
    size_t bytes = sizeof(struct pending_request) + count * sizeof *frames + texts_length(frames, count);
    uint64_t now_ms = clock_monotonic_ms();

    if (broker->pending_bytes + bytes > PENDING_BYTES_MAX) {
        return error_set(error, ERROR_FULL, "too many requests are waiting for an answer");
    }
    if (send_to_server(broker, &ticket, frames, count, error) != 0) {
        return error->code;
    }
    struct pending_request *request = memory_new(bytes);
    *request = (struct pending_request){.ticket = ticket,
                                        .since_ms = now_ms,
                                        .roll_number = broker->roll.number,
                                        .repeat_at_ms = broker->is_primary_ours ? now_ms + broker->timeout_ms
                                                                                : UINT64_MAX,
                                        .bytes = bytes,
                                        .count = count};
    texts_copy(request->frames, (char *)(request->frames + count), frames, count);
    broker->pending_bytes += bytes;
    HASH_ADD(hh, broker->pending, ticket.number, sizeof ticket.number, request);
    return 0;
}

/* Idle clients keep checking for missed posts. Without a server, their checks would fill the queue. */
static bool is_check_that_must_wait(struct chat_broker *broker, struct text request)
{
    return broker->servers.waiting_count > 0 &&
           process_decode(&broker->process, CHAT_REQUEST, request, nullptr) == 0 &&
           chat_message_is_check(&broker->process.received);
}

static void on_request(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_broker *broker = container_of(socket, struct chat_broker, clients);
    struct error error;

    if (check(frames, count, &error) != 0) {
        process_discard(&broker->process, &error, "a client");
        refuse(broker, frames, count, error.text, false);
    } else if (is_check_that_must_wait(broker, frames[count - 1])) {
        refuse(broker, frames, count, CHAT_NO_SERVER, false);
    } else if (forward(broker, frames, count, &error) != 0) {
        if (log_limit_admit(&broker->refusals, uv_now(&broker->process.runtime.loop))) {
            log_say(&broker->process.log, LOG_WARNING, "discard", "a request was refused: %s", error.text);
        }
        refuse(broker, frames, count, CHAT_NO_SERVER, false);
    }
}

/* ---- which servers recognise repetitions ---- */

/* The model: the broker may repeat a request only if no server would store it twice. Our servers recognise a
 * repetition by its ticket, and say so by marking each ticket that they return. Other servers return it
 * unchanged. So the broker must know two things:
 *
 *     the first attempt reached a primary of ours    the last answer from a primary had a mark
 *     a repetition reaches a server of ours          each connected server has returned a mark
 *
 * For the second, it sends each server one read: a roll call. When a server connects or disconnects, the roll
 * gets a new number, and answers to earlier requests no longer count. */

static void watch_servers(struct chat_broker *broker)
{
    if (roll_call_update(&broker->roll, zmq_socket_connections(&broker->servers))) {
        broker->is_primary_ours = false;
    }
}

/* Sends each server a read that third-party servers know, too. */
static void call_roll(struct chat_broker *broker)
{
    struct chat_message request = {.service = SERVICE_CHANNELS, .encoding = CHAT_MESSAGEPACK};

    broker->roll.is_called = true;
    broker->roll.replies = 0;
    broker->called_roll_ms = clock_monotonic_ms();
    broker->roll_ticket = draw_ticket(broker);
    broker->roll_ticket.mark = TICKET_ROLL_CALL;
    const struct text frames[] = {ticket_frame(&broker->roll_ticket), text_of(""),
                                  process_encode(&broker->process, &request, CHAT_REQUEST)};
    for (int64_t i = 0; i < broker->roll.connected; i++) {
        (void)zmq_socket_send(&broker->servers, frames, COUNT_OF(frames), nullptr);
    }
}

/* Learns from a ticket that has returned. `request` is nullptr if no client waits for it. The broker calls
 * the roll only after a marked answer, so a chat without our servers never sees a roll call. */
static void read_mark(struct chat_broker *broker, const struct ticket *ticket,
                      const struct pending_request *request)
{
    struct roll_call *roll = &broker->roll;
    bool is_marked = ticket->mark == TICKET_PRIMARY || ticket->mark == TICKET_BACKUP;

    broker->expects_marks = is_marked;
    if (ticket->mark != TICKET_BACKUP) {
        broker->is_primary_ours = ticket->mark == TICKET_PRIMARY;
    }
    if (!is_marked || roll_call_is_complete(roll)) {
        return;
    }
    watch_servers(broker);
    if (request != nullptr) {
        roll_call_count(roll, request->roll_number, false);
        if (!roll->is_called && !roll_call_is_complete(roll)) {
            call_roll(broker);
        }
    } else if (roll->is_called &&
               memcmp(ticket->number, broker->roll_ticket.number, sizeof ticket->number) == 0) {
        roll_call_count(roll, roll->number, true);
        broker->is_primary_ours |= roll_call_is_complete(roll); /* whichever of them will lead */
    }
}

/* Servers may restart while no client sends a request. The broker must know them before the next failover. */
static void keep_roll(struct chat_broker *broker)
{
    watch_servers(broker);
    if (broker->expects_marks && !broker->roll.is_called && !roll_call_is_complete(&broker->roll)) {
        call_roll(broker);
    }
}

/* ---- answers ---- */

/* A server that cannot serve a repetition does not know what became of the first attempt. Returns true if the
 * answer is such a refusal, which must not reach the client as it is. */
static bool intercept_outage(struct chat_broker *broker, struct pending_request *request, struct text bytes)
{
    const struct chat_message *answer = &broker->process.received;
    char reason[CHAT_REASON_MAX + 1];

    if (process_decode(&broker->process, CHAT_ANSWER, bytes, nullptr) != 0 ||
        answer->status != STATUS_ERROR || !refusal_is_outage(answer)) {
        return false;
    }
    text_copy(reason, sizeof reason, refusal_reason(answer));
    if (strcmp(reason, CHAT_NO_PRIMARY) != 0) { /* during a takeover, a later repetition may succeed */
        refuse(broker, request->frames, request->count, reason, true);
        free_request(broker, request);
    }
    return true;
}

static void on_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_broker *broker = container_of(socket, struct chat_broker, servers);
    struct pending_request *request;
    struct ticket ticket;
    struct text answer[ZMQ_FRAMES_MAX];

    if (frames[0].length == 0) { /* a request begins so, and an answer never does */
        log_condition_say(&broker->process.log, &broker->stray_client, LOG_WARNING, "discard",
                          "a client has connected to the servers' port, %u: its BROKER needs the port %u",
                          zmq_socket_port(&broker->servers), zmq_socket_port(&broker->clients));
    }
    if (!ticket_read(frames[0], &ticket)) {
        return;
    }
    broker->awaits_first_answer = false;
    HASH_FIND(hh, broker->pending, ticket.number, sizeof ticket.number, request);
    read_mark(broker, &ticket, request);
    if (request == nullptr) {
        return; /* a duplicate, a late answer, or one to a roll call */
    }
    if (request->is_repeated && intercept_outage(broker, request, frames[count - 1])) {
        return;
    }
    answer[0] = request->frames[0];
    memcpy(answer + 1, frames + 1, (count - 1) * sizeof *frames);
    (void)zmq_socket_send(&broker->clients, answer, count, nullptr); /* the client may be gone */
    free_request(broker, request);
}

/* ---- requests without an answer ---- */

/* A client that sends a request id repeats its requests itself. */
static bool has_request_id(struct chat_broker *broker, const struct pending_request *request)
{
    (void)process_decode(&broker->process, CHAT_REQUEST, request->frames[request->count - 1], nullptr);
    return broker->process.received.request_id.length > 0;
}

static void repeat(struct chat_broker *broker, struct pending_request *request, uint64_t now_ms)
{
    if (has_request_id(broker, request)) {
        request->repeat_at_ms = UINT64_MAX;
        return;
    }
    if (!roll_call_is_complete(&broker->roll)) {
        /* The last call may be unanswered, as when a server has died before it read its copy. */
        bool may_be_lost =
            broker->roll.confirmed > 0 && now_ms >= broker->called_roll_ms + broker->timeout_ms;
        if (!broker->roll.is_called || may_be_lost) {
            call_roll(broker);
        }
        return; /* the next tick tries again */
    }
    request->repeat_at_ms = now_ms + broker->timeout_ms;
    request->is_repeated = true;
    (void)send_to_server(broker, &request->ticket, request->frames, request->count, nullptr);
}

/* The wait for an answer begins anew while requests queue up here: no server is connected, or all are busy.
 */
static void repeat_unanswered(struct chat_broker *broker, uint64_t now_ms)
{
    for (struct pending_request *request = broker->pending; request != nullptr; request = request->hh.next) {
        if (broker->servers.waiting_count > 0) {
            request->repeat_at_ms = MAX(request->repeat_at_ms, now_ms + broker->timeout_ms);
        } else if (now_ms >= request->repeat_at_ms) {
            repeat(broker, request, now_ms);
        }
    }
}

/* Refuses the requests that no server answered in time. */
static void refuse_overdue(struct chat_broker *broker, uint64_t now_ms)
{
    uint64_t answer_ms = SESSION_TRIES * broker->timeout_ms;
    struct pending_request *request;

    while ((request = broker->pending) != nullptr && now_ms - request->since_ms >= answer_ms) {
        const char *why = has_request_id(broker, request) ? CHAT_NO_PRIMARY : CHAT_NO_ANSWER;
        refuse(broker, request->frames, request->count, why, true);
        free_request(broker, request);
        if (broker->awaits_first_answer) {
            broker->awaits_first_answer = false;
            log_say(&broker->process.log, LOG_WARNING, "discard",
                    "no server has answered yet: start one; if it first asks for its rank, also start "
                    "parte5 reference");
        }
    }
}

static void on_tick(struct chat_process *process, uint64_t now_ms)
{
    struct chat_broker *broker = container_of(process, struct chat_broker, process);
    uint64_t suppressed = log_limit_take_suppressed(&broker->refusals, now_ms, false);

    process_watch_servers(process, &broker->servers, N_("no server is connected: requests wait for one"));
    refuse_overdue(broker, now_ms);
    keep_roll(broker);
    repeat_unanswered(broker, now_ms);
    if (suppressed > 0) {
        log_say(&process->log, LOG_WARNING, "discard", "%llu more requests were refused",
                (unsigned long long)suppressed);
    }
}

static void on_leave(struct chat_process *process)
{
    file_limit_stop(&container_of(process, struct chat_broker, process)->file_limit);
}

int broker_main(void)
{
    static struct chat_broker broker = {.process = {.role = "broker",
                                                    .on_tick = on_tick,
                                                    .on_leave = on_leave},
                                        .clients = {.on_message = on_request, .on_malformed = on_request},
                                        .servers = {.on_message = on_answer},
                                        .awaits_first_answer = true};
    const struct zmq_options clients = {.type = ZMQ_ROUTER,
                                        .frame_max = CLIENT_FRAME_MAX,
                                        .linger_ms = PROCESS_LINGER_MS};
    const struct zmq_options servers = {.type = ZMQ_DEALER,
                                        .linger_ms = PROCESS_LINGER_MS,
                                        .heartbeat_ms = HEARTBEAT_MS,
                                        .is_watched = true};
    struct chat_process *process = &broker.process;

    broker.timeout_ms = (uint64_t)process_read_int(process, "REQUEST_TIMEOUT_MS", 10, 3600000, 1000);
    broker.random = (struct random){random_hash(text_of(uuid_new().text))};
    process_open(process);
    zmq_hub_copy_received(&process->hub);
    process_listen(process, &broker.clients, clients, "CLIENTS_PORT", 5555);
    file_limit_watch(&broker.file_limit, process, &broker.clients);
    process_listen(process, &broker.servers, servers, "SERVERS_PORT", 5556);
    process_run(process);
    while (broker.pending != nullptr) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer misses that HASH_DEL advances the head */
        free_request(&broker, broker.pending);
    }
    return EXIT_SUCCESS;
}
