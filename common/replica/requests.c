#include "common/replica/requests.h"

#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/replica/ids.h"
#include "common/system/clock.h"

#include <stdlib.h>
#include <utlist.h>

#define REQUESTS_MAX       10000              /* below AMQP_PENDING_MAX, so that the link accepts all */
#define REQUESTS_BYTES_MAX (32 * 1024 * 1024) /* the total size of the requests' values */
#define REQUESTS_ANSWER_MS 30000              /* an older call fails with DEADLINE_EXCEEDED */

static void on_publish_done(struct amqp_publish *publish, int code)
{
    struct request *request = container_of(publish, struct request, publish);

    request->needs_confirm = code != 0;
    request->requests->on_confirmed(request, code);
}

struct request *requests_add(struct requests *requests, struct grpc_call *call, struct message *message,
                             bool wait)
{
    struct error error;

    if (requests->count >= REQUESTS_MAX || requests->bytes >= REQUESTS_BYTES_MAX) {
        error_set(&error, ERROR_FULL, "%zu commands are already waiting for the broker: try again later",
                  requests->count);
        requests_answer_call(requests, call, message, kv_error(error.text));
        return nullptr;
    }
    struct request *request = memory_new_zeroed(1, sizeof *request);
    request->publish.on_done = on_publish_done;
    request->requests = requests;
    request->message = message_ref(message);
    request->call = call;
    request->seq = message->seq;
    request->wait = wait;
    request->needs_confirm = true;
    request->answer_by_ms = clock_monotonic_ms() + REQUESTS_ANSWER_MS;
    DL_APPEND(requests->oldest, request);
    HASH_ADD_KEYPTR(hh, requests->by_uuid, request->message->message_uuid.bytes,
                    (unsigned)request->message->message_uuid.length, request);
    requests->count++;
    requests->bytes += message->value.length;
    return request;
}

struct request *requests_find(const struct requests *requests, const struct message *message)
{
    struct request *request;

    if (message->command_type == COMMAND_RULE) {
        return nullptr; /* it has no id */
    }
    HASH_FIND(hh, requests->by_uuid, message->message_uuid.bytes, message->message_uuid.length, request);
    return request;
}

struct request *requests_find_same(const struct requests *requests, const struct message *message)
{
    struct request *request = requests_find(requests, message);

    if (request == nullptr) {
        return nullptr;
    }
    /* A rule may change the value of the request's own message. */
    bool is_own = text_equal(request->message->timestamp, message->timestamp) &&
                  text_equal(request->message->sender_id, message->sender_id);
    return is_own || ids_digest(request->message) == ids_digest(message) ? request : nullptr;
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

void request_take_over(struct request *request, struct grpc_call *call, bool wait)
{
    if (request->call != nullptr) {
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
    DL_DELETE(request->requests->oldest, request);
    DL_APPEND(request->requests->oldest, request);
}

static void end_request(struct request *request)
{
    struct requests *requests = request->requests;

    HASH_DEL(requests->by_uuid, request);
    DL_DELETE(requests->oldest, request);
    requests->count--;
    requests->bytes -= request->message->value.length;
    message_unref(request->message);
    free(request);
}

/* Frees the request if it is confirmed and answered. */
static void request_settle(struct request *request)
{
    if (!request->needs_confirm && request->call == nullptr) {
        end_request(request);
    }
}

/* True if a missing write would make this read report a key as unset. */
static bool reads_absence(const struct requests *requests, const struct message *message)
{
    return message->command_type == COMMAND_PRINT ||
           (message->command_type == COMMAND_GET && !kv_store_has(requests->store, message->key));
}

void requests_answer_call(struct requests *requests, struct grpc_call *call, const struct message *message,
                          struct kv_reply reply)
{
    struct buffer snapshot = {};
    struct error why;

    if (reply.ok && requests->lacks_commands != nullptr && reads_absence(requests, message) &&
        requests->lacks_commands(requests, &why)) {
        reply = kv_error(why.text);
    }
    if (reply.ok && message->command_type == COMMAND_GET) {
        reply.local_value = kv_store_get(requests->store, message->key);
    } else if (reply.ok && message->command_type == COMMAND_PRINT) {
        kv_store_snapshot(requests->store, &snapshot);
        reply.snapshot = buffer_text(&snapshot);
    }
    kv_call_reply(call, &reply);
    buffer_free(&snapshot);
}

void request_reply(struct request *request, struct kv_reply reply)
{
    if (request->call != nullptr) {
        requests_answer_call(request->requests, request->call, request->message, reply);
        request->call = nullptr;
    }
    request_settle(request);
}

static void fail_call(struct request *request, enum grpc_status status, const char *sentence)
{
    if (request->call != nullptr) {
        grpc_call_fail(request->call, status, sentence);
        request->call = nullptr;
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

void requests_answer_reads(struct requests *requests, uint64_t now_ms, struct kv_reply reply)
{
    for (struct request *request = requests->oldest, *next; request != nullptr; request = next) {
        next = request->next; /* an answer may end the request */
        if (request->read_by_ms != 0 && now_ms >= request->read_by_ms) {
            request_reply(request, reply);
        }
    }
}

void requests_fail_calls(struct requests *requests, uint64_t now_ms, enum grpc_status status,
                         const char *sentence)
{
    struct request *request = requests->oldest;

    while (request != nullptr && request->answer_by_ms <= now_ms) {
        struct request *next = request->next;
        fail_call(request, status, sentence);
        request_settle(request);
        request = next;
    }
}
