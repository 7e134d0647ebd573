/* Clients of parts 2 to 4. Each calls one node by gRPC, and never repeats a request. */
#include "lab/run/clients.h"

#include "common/base/container_of.h"
#include "common/net/grpc/grpc_status.h"

/* Returns the canonical form of JSON text that a reply carries in a string, or no text if it is invalid. */
static struct text read_value(struct clients *clients, struct text text)
{
    buffer_clear(&clients->json);
    json_add_value(&clients->json, "{\"value\":", text);
    buffer_add_char(&clients->json, '}');
    if (json_object_read(&clients->value, buffer_text(&clients->json), nullptr) != 0 ||
        clients->value.count != 1) {
        return (struct text){};
    }
    buffer_clear(&clients->json);
    json_write_member(&clients->json, &clients->value.members[0]);
    return buffer_text(&clients->json);
}

struct client_outcome clients_read_reply(struct clients *clients, const struct invocation *invocation,
                                         struct text reply)
{
    struct client_outcome outcome = {.status = CLIENT_UNKNOWN};
    bool is_get = strcmp(invocation->type, "GET") == 0;

    if (json_object_read(&clients->answer, reply, &clients->unreadable) != 0) {
        outcome.prefix = "the reply is no JSON object: ";
        outcome.reason = text_of(clients->unreadable.text);
        return outcome;
    }
    struct text status = clients_answer_text(clients, "status");
    (void)json_object_int(&clients->answer, "seq", INT64_MIN, INT64_MAX, &outcome.seq);
    (void)json_object_int(&clients->answer, "epoch", INT64_MIN, INT64_MAX, &outcome.epoch);
    if (text_is(status, "error")) {
        outcome.status = CLIENT_ERROR;
        outcome.reason = clients_answer_text(clients, "message");
        return outcome;
    }
    if (is_get) {
        outcome.value = read_value(clients, clients_answer_text(clients, "local_value"));
    }
    if (!text_is(status, "ok")) {
        outcome.prefix = "the reply's status is neither ok nor error";
    } else if (is_get && outcome.value.bytes == nullptr) {
        outcome.prefix = "the reply's local_value is no JSON";
    } else {
        outcome.status = CLIENT_OK;
    }
    return outcome;
}

static void on_done_grpc(struct grpc_request *request, int status, struct text reply, bool sent)
{
    struct client_slot *slot = container_of(request, struct client_slot, request);
    /* These statuses mean that the server did not execute the request. */
    bool is_refused =
        status == GRPC_INVALID_ARGUMENT || status == GRPC_RESOURCE_EXHAUSTED || status == GRPC_UNIMPLEMENTED;
    struct client_outcome outcome;
    char prefix[64];

    if (status == GRPC_OK) {
        outcome = clients_read_reply(slot->client->clients, &slot->invocation, reply);
    } else {
        snprintf(prefix, sizeof prefix, "%s%s: ", sent ? "" : "not sent: ", grpc_status_name(status));
        outcome = (struct client_outcome){.status = !sent || is_refused ? CLIENT_ERROR : CLIENT_UNKNOWN,
                                          .prefix = prefix,
                                          .reason = reply};
    }
    clients_end_slot(slot, &outcome, status == GRPC_DEADLINE_EXCEEDED);
}

static void send_grpc(struct client_slot *slot)
{
    struct lab_client *client = slot->client;
    struct clients *clients = client->clients;
    const struct workload_command *command = &slot->invocation.command;
    unsigned node = clients_node_for(client, command);
    struct buffer *out = &clients->message;

    clients_log_invoke(clients, &slot->invocation, clients->nodes[node].name);
    buffer_clear(out);
    buffer_add_format(out, "{\"key\":\"%s\",\"message_uuid\":\"%s\"", command->key,
                      slot->invocation.uuid.text);
    if (command->is_set) {
        buffer_add_format(out, ",\"value\":\"%s\"", command->value);
    }
    buffer_add_string(out, clients->options->wait ? ",\"wait\":true}" : "}");
    struct grpc_client *connection = &client->connections[node == client->node ? 0 : 1];
    const char *method = command->is_set ? "/kv.KvService/Set" : "/kv.KvService/Get";
    slot->request.on_done = on_done_grpc;
    grpc_client_call(connection, &slot->request, method, buffer_text(out), clients->timeout_ms);
}

/* Connects in advance, so that the first latency does not include the handshake. */
static bool greet_grpc(struct lab_client *client)
{
    bool done = true;

    for (unsigned i = 0; i < client->connection_count; i++) {
        done &= grpc_client_connect(&client->connections[i]);
    }
    return done;
}

/* Connects to the client's own node and, if only node1 accepts SETs, to node1. */
static int open_grpc(struct lab_client *client, uv_loop_t *loop, struct error *error)
{
    const struct clients *clients = client->clients;
    unsigned count = clients->group->plan->first_takes_sets && client->node != 0 ? 2 : 1;

    for (unsigned i = 0; i < count; i++) {
        const char *target = clients->nodes[i == 0 ? client->node : 0].address;
        if (grpc_client_init(&client->connections[i], loop, target, error) != 0) {
            return error->code;
        }
        client->connection_count++;
    }
    return 0;
}

static void close_grpc(struct lab_client *client)
{
    for (unsigned i = 0; i < client->connection_count; i++) {
        grpc_client_close(&client->connections[i]);
    }
}

const struct clients_protocol clients_grpc = {
    .open = open_grpc, .greet = greet_grpc, .turn = clients_send_due, .send = send_grpc, .close = close_grpc};
