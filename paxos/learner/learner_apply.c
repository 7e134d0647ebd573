/* Applies decided commands to the state, logs them, and notifies their clients. */
#include "paxos/learner/learner_process.h"

#include "common/log/event.h"

#include <inttypes.h>

/* ---- logging and notifying ---- */

/* Returns the number of the client with this address, or 0. Only addresses in CLIENTS are notified. */
static uint32_t find_client(struct learner_process *learner, struct text address)
{
    for (uint32_t i = 1; address.length > 0 && i <= learner->process.peers.of[ROLE_CLIENT].count; i++) {
        if (text_is(address, learner->process.peers.of[ROLE_CLIENT].items[i].client.target.authority)) {
            return i;
        }
    }
    return 0;
}

/* Sends POST /notification to the client that the operation names, if any. */
static void notify(struct learner_process *learner, const struct paxos_operation *operation,
                   uint64_t instance, uint64_t version)
{
    uint32_t client = find_client(learner, operation->notify);

    if (client == 0) {
        return;
    }
    struct buffer *body = process_format(&learner->process, "{\"learnerId\":%u,\"instanceId\":%" PRIu64,
                                         learner->process.id, instance);
    json_add_string(body, ",\"clientId\":", operation->client);
    json_add_value(body, ",\"timestamp\":",
                   operation->timestamp.bytes != nullptr ? operation->timestamp : text_of("0"));
    buffer_add_format(body, ",\"operation\":\"%s\"", command_type_name(operation->type));
    if (command_traits(operation->type).has_key) {
        json_add_string(body, ",\"resource\":", operation->resource);
    }
    buffer_add_format(body, ",\"version\":%" PRIu64 "}", version);
    peers_post(&learner->process.peers, ROLE_CLIENT, members_bit(client), "/notification", body, 0);
}

/* Warns if the command differs from the first one with its client and timestamp. */
static void log_repeat(struct learner_process *learner, const struct client_command *command)
{
    const struct session name = {command->client, command->timestamp};
    const struct message message = command_json_message(&learner->reader);
    uint32_t first = sessions_get_digest(&learner->rule.sessions, name);

    if (first == 0 || first == command_json_digest(&learner->reader)) {
        event_repeat(&learner->process.log, &message);
    } else {
        event_clash(&learner->process.log, &message, "repeated",
                    command_json_explain_clash(&learner->reader));
    }
}

static void log_delivery(struct learner_process *learner)
{
    struct text snapshot = {};

    if (!log_wants(&learner->process.log, LOG_INFO)) {
        return;
    }
    struct message message = command_json_message(&learner->reader);
    if (learner->reader.operation.type == COMMAND_PRINT) {
        struct buffer *all = process_body(&learner->process);
        reads_snapshot(&learner->state.resources, all);
        snapshot = buffer_text(all);
    }
    message.seq = (int64_t)learner->state.commands;
    event_deliver(&learner->process.log, &message, learner->stats.delivered, snapshot);
}

static void log_hold(struct learner_process *learner, const struct proposal *decided)
{
    struct log *log = &learner->process.log;
    struct error unreadable; /* learner_apply reports it */

    for (size_t i = 0; decided->value != nullptr && i < decided->value->count; i++) {
        struct text text = {decided->value->commands[i].bytes, decided->value->commands[i].length};
        if (command_json_read(&learner->reader, text, &unreadable) == 0 &&
            log_begin(log, LOG_DEBUG, "hold")) {
            const struct message message = command_json_message(&learner->reader);
            event_add_command(log, &message);
            log_int(log, "instance", (int64_t)decided->instance);
            log_end(log);
        }
    }
}

void learner_log_holds(struct learner_process *learner, const struct paxos_message *votes)
{
    if (!log_wants(&learner->process.log, LOG_DEBUG)) {
        return;
    }
    for (size_t i = 0; i < votes->count; i++) {
        uint64_t instance = votes->proposals[i].instance;
        if (instance > learner->logged_hold && learner_holds_back(&learner->rule, instance)) {
            learner->logged_hold = instance;
            log_hold(learner, proposal_map_find(&learner->rule.tallies, instance));
        }
    }
}

/* ---- applying ---- */

static bool read_command(struct learner_process *learner, const struct client_command *command)
{
    struct error error;

    if (command_json_read_decided(&learner->reader, command, &error) != 0) {
        log_say(&learner->process.log, LOG_WARNING, "discard", "a decided command: %s", error.text);
        return false;
    }
    return true;
}

void learner_apply(struct learner_process *learner, const struct paxos_action *action)
{
    bool is_repeat = action->type == PAXOS_REPEATED;
    const struct client_command *command = &action->value->commands[action->command];
    bool is_readable = read_command(learner, command);
    uint64_t version = 0;

    /* Keep the value once, at its first command. The map requires a ballot; any one will do. */
    if (action->command == 0) {
        proposal_map_put(&learner->recent, action->instance, (struct ballot){1, 1}, action->value);
    }
    if (is_repeat) {
        learner->stats.repeated++;
    } else {
        version = learner_state_apply(&learner->state, &learner->reader.operation);
        learner->stats.delivered++;
        sessions_set_digest(&learner->rule.sessions, (struct session){command->client, command->timestamp},
                            command_json_digest(&learner->reader));
    }
    if (!is_readable) {
        return;
    }
    if (is_repeat) {
        log_repeat(learner, command);
    } else {
        log_delivery(learner);
    }
    notify(learner, &learner->reader.operation, action->instance, version);
}
