#include "paxos/client/client.h"

#include "common/base/container_of.h"
#include "common/memory.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- the log ---- */

static void log_outcome(struct client_process *client, struct log *log, const struct cluster_answer *answer)
{
    struct buffer value = {};
    bool ok = answer->status == HTTP_OK && json_object_read(&client->object, answer->body, nullptr) == 0;
    bool refused = answer->status >= HTTP_BAD_REQUEST && answer->status != HTTP_GATEWAY_TIMEOUT;
    const char *failure = refused ? "error" : "unknown";

    log_string(log, "status", ok ? "ok" : failure);
    if (ok && json_object_get(&client->object, "value") != nullptr) {
        json_write_member(&value, json_object_get(&client->object, "value"));
        log_json(log, "value", buffer_text(&value));
    }
    log_int(log, "latency_us", (int64_t)answer->latency_us);
    if (answer->error != nullptr) {
        log_string(log, "reason", answer->error->text);
    }
    buffer_free(&value);
}

/* Logs the clientId as the line's `node`, because the judge finds a sender's log by that name. */
static void log_event(struct client_process *client, struct log *log, const struct message *message,
                      const struct cluster_answer *answer)
{
    const char *node = log->options.node;
    char sender[OPERATION_CLIENT_MAX + 1];

    text_copy(sender, sizeof sender, message->sender_id);
    log->options.node = sender;
    if (log_begin(log, LOG_INFO, answer == nullptr ? "invoke" : "complete")) {
        log_text(log, "message_uuid", message->message_uuid);
        log_text(log, "sender_id", message->sender_id);
        log_string(log, "command_type", command_type_name(message->command_type));
        log_text(log, "key", message->key);
        if (answer != nullptr) {
            log_outcome(client, log, answer);
        } else if (command_traits(message->command_type).has_value) {
            log_json(log, "value", message->value);
        }
        log_end(log);
    }
    log->options.node = node;
}

/* Logs the start of a SET or GET (`answer` is nullptr), or its end. Parses the request as a proposer does, so
 * that the command has the same message_uuid in all logs. */
static void log_operation(struct client_process *client, struct text command,
                          const struct cluster_answer *answer)
{
    if (!log_wants(&client->process.log, LOG_INFO) ||
        command_json_read(&client->reader, command, nullptr) != 0) {
        return;
    }
    if (command_traits(client->reader.operation.type).has_key) {
        const struct message message = command_json_message(&client->reader);
        log_event(client, &client->process.log, &message, answer);
    }
}

/* ---- sending ---- */

static void on_answer(struct cluster_ask *ask, const struct cluster_answer *answer)
{
    struct client_call *call = container_of(ask, struct client_call, ask);
    struct client_process *client = call->client;

    if (!call->operation.stale) {
        log_operation(client, buffer_text(&ask->body), answer);
    }
    call->identity->busy[call->operation.lane] = false;
    call->on_done(call, answer);
    cluster_ask_free(ask);
    free(call);
}

/* Copies a text to `*room`, and advances `*room` past it. A missing text stays missing. */
static void copy_text(struct text *text, char **room)
{
    if (text->bytes != nullptr) {
        text->bytes = memcpy(*room, text->bytes, text->length);
        *room += text->length;
    }
}

/* Reserves the first free lane. Each lane has at most one operation under way. */
static unsigned take_lane(struct client_identity *identity)
{
    unsigned lane = 0;

    while (lane < CLIENT_LANES - 1 && identity->busy[lane]) {
        lane++;
    }
    identity->busy[lane] = true;
    return lane;
}

void client_send(const struct client_call *given)
{
    struct client_process *client = given->client;
    size_t length =
        given->operation.operation.length + given->operation.resource.length + given->operation.data.length;
    struct client_call *call = memory_new(sizeof *call + length);
    struct client_operation *operation = &call->operation;
    char *room = (char *)(call + 1);

    *call = *given;
    call->ask = (struct cluster_ask){.any_proposer = operation->stale, .on_done = on_answer};
    copy_text(&operation->operation, &room);
    copy_text(&operation->resource, &room);
    copy_text(&operation->data, &room);
    operation->lane = take_lane(call->identity);
    buffer_clear(&client->request);
    client_operation_write(&client->request, call->identity, operation, clock_wall_us());
    if (!operation->stale) { /* the judge must not check a stale read */
        log_operation(client, buffer_text(&client->request), nullptr);
    }
    http_cluster_ask(&client->cluster, &call->ask, client_operation_path(operation),
                     buffer_text(&client->request), client->timeout_ms);
}

/* ---- the history ---- */

static void add_json(struct buffer *out, const char *name, struct text json)
{
    if (json.bytes != nullptr) {
        buffer_add_format(out, ",\"%s\":", name);
        client_write_brief(out, json);
    }
}

void client_remember(struct client_process *client, const char *from,
                     const struct client_operation *operation, const struct cluster_answer *answer)
{
    struct buffer *out = process_body(&client->process);
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(clock_wall_us(), time);
    buffer_add_format(out, "{\"number\":%" PRIu64 ",\"ts\":\"%s\",\"from\":\"%s\",\"operation\":",
                      client->history.count + 1, time, from);
    buffer_clear(&client->scratch);
    json_write_string(&client->scratch, operation->operation);
    client_write_brief(out, buffer_text(&client->scratch));
    add_json(out, "resource", operation->resource);
    add_json(out, "data", operation->data);
    buffer_add_format(out, ",\"stale\":%s,\"status\":%d,\"result\":", operation->stale ? "true" : "false",
                      answer->status);
    client_write_result(client, answer, ANSWER_BRIEF, out);
    buffer_add_char(out, '}');
    client_history_add(&client->history, buffer_text(out));
}
