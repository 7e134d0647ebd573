#include "lab/judge/logs/log_message.h"

#include "common/base/words.h"

/* ---- fields ---- */

void log_message_append(char *out, size_t size, const char *string)
{
    strncat(out, string, text_cut(text_of(string), size - strlen(out) - 1).length);
}

static void append_item(char list[MESSAGE_TEXT_MAX], const char *item)
{
    if (list[0] != '\0') {
        log_message_append(list, MESSAGE_TEXT_MAX, ", ");
    }
    log_message_append(list, MESSAGE_TEXT_MAX, item);
}

/* ---- commands ---- */

void log_message_add_assignment(struct log_message *message, const char *key, const cJSON *value)
{
    APPEND(message->text, key);
    APPEND(message->text, " = ");
    if (cJSON_IsString(value)) {
        APPEND(message->text, cJSON_GetStringValue(value));
    } else if (value != nullptr) {
        char *json = cJSON_PrintUnformatted(value);
        APPEND(message->text, json);
        cJSON_free(json);
    }
}

static void add_command(struct log_message *message, const cJSON *command)
{
    if (document_is(command, "operation", "SET WRITE")) { /* as the client of Paxos sends it */
        log_message_add_assignment(message, document_string(command, "resource"),
                                   document_member(command, "data"));
    } else if (document_is(command, "command_type", "SET")) {
        log_message_add_assignment(message, document_string(command, "key"),
                                   document_member(command, "value"));
    } else if (document_is(command, "command_type", "publish")) {
        APPEND(message->text, document_string(command, "value"));
    } else {
        APPEND(message->text, document_string(command, "command_type"));
        APPEND(message->text, document_member(command, "key") != nullptr ? " " : "");
        APPEND(message->text, document_string(command, "key"));
    }
}

/* ---- Paxos; the formats are in paxos/wire/message_json.h ---- */

static void read_ballot(struct log_message *message, const cJSON *object)
{
    if (document_int(object, "proposalNumber") > 0) {
        snprintf(message->label, sizeof message->label, "%d.%d", document_int(object, "proposalNumber"),
                 document_int(object, "proposerId"));
    }
}

struct log_message log_message_of_proposal(const cJSON *proposal)
{
    struct log_message message = {.number = document_int(proposal, "instanceId")};
    const cJSON *commands = document_member(proposal, "value");

    read_ballot(&message, proposal);
    for (int i = 0; i < cJSON_GetArraySize(commands); i++) {
        append_item(message.text, "");
        add_command(&message, cJSON_GetArrayItem(commands, i));
    }
    if (message.number > 0 && message.text[0] == '\0') {
        APPEND(message.text, "no-op");
    }
    return message;
}

static void add_proposal(struct log_message *message, const cJSON *object)
{
    struct log_message proposal = log_message_of_proposal(object);

    message->number = proposal.number;
    read_ballot(message, object);
    append_item(message->text, proposal.text);
    append_item(message->detail, STRING_OF("#%d %s", (int)proposal.number, proposal.text));
    if (strcmp(message->kind, "promise") == 0) { /* a promise has two ballots */
        APPEND(message->detail, STRING_OF(" (%s)", proposal.label));
    }
}

static void read_paxos_body(struct log_message *message, const cJSON *body)
{
    const cJSON *proposals =
        document_member(body, document_member(body, "proposals") != nullptr ? "proposals" : "accepted");
    const cJSON *instances = document_member(body, "instances");

    for (int i = 0; i < cJSON_GetArraySize(proposals); i++) {
        add_proposal(message, cJSON_GetArrayItem(proposals, i));
    }
    for (int i = 0; i < cJSON_GetArraySize(instances); i++) {
        message->number = cJSON_GetArrayItem(instances, i)->valueint;
        append_item(message->detail, STRING_OF("#%d", (int)message->number));
    }
    /* Phase 1 is about all instances from one on. */
    if (message->detail[0] == '\0' && text_is_one_of(text_of(message->kind), "prepare promise")) {
        append_item(message->detail, STRING_OF("#%d…", document_int(body, "instanceId")));
    }
    read_ballot(message, body);
}

/* ---- the chat; its services are in parte5-chat/protocol.md ---- */

const char *log_message_chat_step(struct text service, bool is_to_server)
{
    if (text_is_one_of(service, "login channel publish message")) {
        return is_to_server ? N_("request") : N_("answer");
    }
    if (text_is_one_of(service, "publication private_message")) {
        return N_("publication");
    }
    if (text_is(service, "replicate_ack")) {
        return N_("ack");
    }
    bool is_copy =
        text_skip(&service, "replicate_") && text_is_one_of(service, "login channel publish message changes");
    return is_copy ? N_("copy") : nullptr;
}

/* ---- a line ---- */

struct log_message log_message_of_line(const cJSON *line)
{
    struct log_message message = {};

    message.number = document_int(line, document_member(line, "up_to") != nullptr ? "up_to" : "seq");
    if (message.number > 0) {
        snprintf(message.label, sizeof message.label, "%d", (int)message.number);
    }
    APPEND(message.kind, document_string(line, "kind"));
    APPEND(message.uuid, document_string(line, "message_uuid"));
    APPEND(message.from, document_string(line, "sender_id"));
    add_command(&message, line);
    if (document_member(line, "body") != nullptr) {
        cJSON *body = cJSON_Parse(document_string(line, "body"));
        read_paxos_body(&message, body);
        cJSON_Delete(body);
    }
    return message;
}
