/* A replica's pending requests and its store. */
#include "common/replica/replica.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"

#include <stdlib.h>
#include <utlist.h>

#define REQUESTS_MAX       10000              /* below AMQP_PENDING_MAX, so that the link accepts all */
#define REQUESTS_BYTES_MAX (32 * 1024 * 1024) /* the total size of the requests' values */
#define REQUESTS_ANSWER_MS 30000              /* an older call fails with DEADLINE_EXCEEDED */

/* ---- requests ---- */

static void on_publish_done(struct amqp_publish *publish, int code)
{
    struct request *request = container_of(publish, struct request, publish);

    request->needs_confirm = code != 0;
    request->replica->on_confirmed(request, code);
}

struct request *replica_add_request(struct replica *replica, struct grpc_call *call, struct message *message,
                                    bool wait)
{
    struct error error;

    if (replica->request_count >= REQUESTS_MAX || replica->request_bytes >= REQUESTS_BYTES_MAX) {
        error_set(&error, ERROR_FULL, "%zu commands are already waiting for the broker: try again later",
                  replica->request_count);
        replica_reply(replica, call, message, kv_error(error.text));
        return NULL;
    }
    struct request *request = memory_new_zeroed(1, sizeof *request);
    request->publish.on_done = on_publish_done;
    request->replica = replica;
    request->message = message_ref(message);
    request->call = call;
    request->seq = message->seq;
    request->wait = wait;
    request->needs_confirm = true;
    request->answer_by_ms = clock_monotonic_ms() + REQUESTS_ANSWER_MS;
    DL_APPEND(replica->requests, request);
    HASH_ADD_KEYPTR(hh, replica->requests_by_uuid, request->message->message_uuid.bytes,
                    (unsigned)request->message->message_uuid.length, request);
    replica->request_count++;
    replica->request_bytes += message->value.length;
    return request;
}

struct request *replica_find_request(const struct replica *replica, const struct message *message)
{
    struct request *request;

    if (message->command_type == COMMAND_RULE) {
        return NULL; /* it has no id */
    }
    HASH_FIND(hh, replica->requests_by_uuid, message->message_uuid.bytes, message->message_uuid.length,
              request);
    return request;
}

void request_keep_local(struct request *request)
{
    request->needs_confirm = false;
}

bool request_reopen(struct request *request)
{
    if (request->needs_confirm) {
        return false;
    }
    request->needs_confirm = true;
    request->published = false;
    return true;
}

void request_defer_read(struct request *request)
{
    request->read_by_ms = clock_monotonic_ms() + REQUESTS_READ_MS;
}

/* A client retried a pending command: the new call replaces the old one. */
static void request_take_over(struct request *request, struct grpc_call *call, bool wait)
{
    if (request->call != NULL) {
        grpc_call_fail(request->call, GRPC_CANCELLED, "the command was sent again");
    }
    request->call = call;
    if (wait) {
        request->read_by_ms = 0;
    }
    /* Keep an earlier `wait`: if the confirm has arrived already, only the delivery can still answer the
     * call. */
    request->wait |= wait;
    request->answer_by_ms = clock_monotonic_ms() + REQUESTS_ANSWER_MS;
    DL_DELETE(request->replica->requests, request);
    DL_APPEND(request->replica->requests, request);
}

static void end_request(struct request *request)
{
    struct replica *replica = request->replica;

    HASH_DEL(replica->requests_by_uuid, request);
    DL_DELETE(replica->requests, request);
    replica->request_count--;
    replica->request_bytes -= request->message->value.length;
    message_unref(request->message);
    free(request);
}

/* Frees the request if it is confirmed and answered. */
static void request_settle(struct request *request)
{
    if (!request->needs_confirm && request->call == NULL) {
        end_request(request);
    }
}

void replica_reply(struct replica *replica, struct grpc_call *call, const struct message *message,
                   struct kv_reply reply)
{
    if (reply.ok && message->command_type == COMMAND_GET) {
        reply.local_value = kv_store_get(&replica->store, message->key);
    } else if (reply.ok && message->command_type == COMMAND_PRINT) {
        reply.snapshot = replica_snapshot(replica);
    }
    kv_call_reply(call, &reply);
}

void request_reply(struct request *request, struct kv_reply reply)
{
    if (request->call != NULL) {
        replica_reply(request->replica, request->call, request->message, reply);
        request->call = NULL;
    }
    request_settle(request);
}

static void fail_call(struct request *request, enum grpc_status status, const char *sentence)
{
    if (request->call != NULL) {
        grpc_call_fail(request->call, status, sentence);
        request->call = NULL;
    }
}

void request_fail(struct request *request, const char *sentence)
{
    fail_call(request, GRPC_UNAVAILABLE, sentence);
    end_request(request);
}

void request_confirm(struct request *request, int code, const char *message, const char *warning)
{
    if (code != 0) {
        request_fail(request, "the broker did not confirm the command: it may or may not be done");
    } else if (request->wait) {
        request_settle(request);
    } else {
        request_reply(request, kv_ok(message, warning));
    }
}

void replica_answer_reads(struct replica *replica, uint64_t now_ms, struct kv_reply reply)
{
    for (struct request *request = replica->requests, *next; request != NULL; request = next) {
        next = request->next; /* an answer may end the request */
        if (request->read_by_ms != 0 && now_ms >= request->read_by_ms) {
            request_reply(request, reply);
        }
    }
}

void replica_fail_calls(struct replica *replica, uint64_t now_ms, enum grpc_status status,
                        const char *sentence)
{
    struct request *request = replica->requests;

    while (request != NULL && request->answer_by_ms <= now_ms) {
        struct request *next = request->next;
        fail_call(request, status, sentence);
        request_settle(request);
        request = next;
    }
}

/* ---- the store ---- */

struct text replica_snapshot(struct replica *replica)
{
    buffer_clear(&replica->snapshot);
    kv_store_snapshot(&replica->store, &replica->snapshot);
    return buffer_text(&replica->snapshot);
}

void replica_log_state(struct replica *replica, int64_t seq, int64_t epoch, struct text from)
{
    if (log_begin(&replica->log, LOG_INFO, "recover")) {
        log_int(&replica->log, "installed_seq", seq);
        if (epoch >= 0) {
            log_int(&replica->log, "epoch", epoch);
        }
        log_text(&replica->log, "from", from);
        log_int(&replica->log, "keys", (int64_t)kv_store_count(&replica->store));
        log_int(&replica->log, "ordem_local", (int64_t)replica->store.ordem_local);
        log_end(&replica->log);
    }
    event_state(&replica->log, &replica->store);
}

void replica_install(struct replica *replica, const struct recovery_note *note)
{
    struct error error;

    if (kv_store_restore(&replica->store, note->snapshot, &error) != 0) {
        replica_die(replica, &error); /* the rule has already advanced past this state */
    }
    replica->applied_seq = note->seq;
    replica_log_state(replica, note->seq, note->epoch != MESSAGE_NO_EPOCH ? note->epoch : -1, note->node);
}

void replica_deliver(struct replica *replica, const struct message *message)
{
    struct request *request = replica_find_request(replica, message);
    struct kv_reply reply = {.ok = true,
                             .message = N_("applied here"),
                             .seq = message->seq,
                             .epoch = message->epoch};
    bool logs_store = message->command_type == COMMAND_PRINT && log_wants(&replica->log, LOG_INFO);

    if (message->command_type == COMMAND_RULE) {
        return;
    }
    uint64_t ordem_local = kv_store_apply(&replica->store, message);
    recent_add(&replica->applied, message->message_uuid, message->seq);
    replica->applied_seq = message->seq;
    event_deliver(&replica->log, message, ordem_local,
                  logs_store ? replica_snapshot(replica) : (struct text){0});
    if (request != NULL && request->wait && request->call != NULL) {
        request_reply(request, reply);
    }
}

void replica_warn_of_reused_seq(struct replica *replica, int64_t seq)
{
    if (replica->has_warned_of_reuse) {
        return;
    }
    replica->has_warned_of_reuse = true;
    log_say(&replica->log, LOG_WARNING, "recover",
            "two commands have the number %lld, so replicas may differ: a short program counts from 1 "
            "at each start. To start afresh, stop all processes and restart `lab broker`, or run "
            "`docker compose down -v`",
            (long long)seq);
}

void replica_log_discard(struct replica *replica, const struct message *message)
{
    bool is_applied = recent_find(&replica->applied, message->message_uuid, NULL);

    event_repeat(&replica->log, message);
    if (!is_applied && recent_has_number(&replica->applied, message->seq)) {
        replica_warn_of_reused_seq(replica, message->seq);
    }
}

/* Answers a request whose command is part of an installed state, and so will not be delivered. */
static void answer_installed(struct replica *replica, struct request *request)
{
    struct kv_reply reply = {.ok = true, .message = N_("applied here already"), .seq = request->seq};

    recent_add(&replica->applied, request->message->message_uuid, request->seq);
    if (request->wait && request->call != NULL) {
        request_reply(request, reply);
    }
}

void replica_record_seq(struct replica *replica, const struct message *message, int64_t installed_seq)
{
    struct request *request = replica_find_request(replica, message);

    if (request != NULL) {
        request->seq = message->seq;
        if (request->seq <= installed_seq) {
            answer_installed(replica, request);
        }
    }
}

void replica_answer_installed(struct replica *replica, int64_t seq)
{
    for (struct request *request = replica->requests, *next; request != NULL; request = next) {
        next = request->next; /* an answer may end the request */
        if (request->seq != MESSAGE_NO_SEQ && request->seq <= seq) {
            answer_installed(replica, request);
        }
    }
}

bool replica_handle_retry(struct replica *replica, struct grpc_call *call, const struct message *message,
                          bool wait)
{
    struct request *request = replica_find_request(replica, message);
    struct kv_reply reply = kv_ok(NULL, NULL);
    bool applied = recent_find(&replica->applied, message->message_uuid, &reply.seq);
    bool is_read = !command_is_write(message->command_type);

    if (request != NULL) {
        /* The retry takes over the pending request, with two exceptions that get their answer at once. */
        bool wait_is_over = wait && applied;
        bool read_was_answered = !wait && is_read && request->call == NULL;
        if (!wait_is_over && !read_was_answered) {
            request_take_over(request, call, wait);
            return true;
        }
    }
    if (request == NULL && !applied) {
        return false;
    }
    reply.message = applied ? N_("applied here already") : "read here already";
    replica_reply(replica, call, message, reply);
    return true;
}
