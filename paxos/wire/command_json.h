/* Clients' commands, as JSON. Two forms are accepted:
 *
 *     {"clientId": "c1", "timestamp": 17, "operation": "SET", "resource": "x", "data": 1,
 *      "notify": "client-1:8080"}
 *     {"command_type": "SET", "key": "x", "value": 1, "sender_id": "node1", "message_uuid": "5f1d…",
 *      "timestamp": 0.5}
 *
 * The second is the CommandMessage of parts 1 to 4 (common/message.h). The operation is SET (or WRITE), GET
 * (or READ) or PRINT, in any letter case; `data` may be any JSON; unknown members are ignored. A timestamp
 * may be any number. Together with the clientId it identifies the command. `notify` may be left out.
 *
 * In the cluster a command is the same object in its canonical form: no white space, members sorted by name,
 * no unknown members. The proposer makes these bytes once, and the acceptors pass them on unread. */
#ifndef ORDEM_PAXOS_COMMAND_JSON_H
#define ORDEM_PAXOS_COMMAND_JSON_H

#include "common/json/json.h"
#include "paxos/rules/messages.h"
#include "paxos/rules/operation.h"

/* A command that was read, and the memory that it points into. Initialise with zeros, and reuse it. */
struct command_reader {
    struct paxos_operation operation;
    struct client_command command;
    struct buffer canonical;
    struct json_object object;
    struct uuid uuid;
};

/* Reads a command of either form, and makes its canonical form. Errors: those of json_object_read, and
 * ERROR_FIELD_MISSING, ERROR_FIELD_TYPE, ERROR_FIELD_VALUE, ERROR_TOO_LONG. */
int command_json_read(struct command_reader *reader, struct text text, struct error *error);

/* Fills `command` from a canonical form, without a full parse. Returns false if `bytes` is not canonical. */
bool command_json_identify(struct text bytes, struct client_command *command);

/* Reads a command of an instance. Correct proposers never let an unreadable one through. If one is decided
 * anyway, this function fails as command_json_read does, and leaves a read in `reader`: that takes its place
 * in the order, and changes nothing. */
int command_json_read_decided(struct command_reader *reader, const struct client_command *command,
                              struct error *error);

/* Returns the digest of what the reader's command writes, for sessions_set_digest. It is never 0. */
uint32_t command_json_digest(const struct command_reader *reader);

/* Explains why the reader's command has no effect: an earlier one has the same identity. */
const char *command_json_explain_clash(const struct command_reader *reader);

/* A fast path for the commonest commands, with unescaped ASCII strings and a whole timestamp:
 *
 *     {"clientId":"c1","data":"1","operation":"SET","resource":"x","timestamp":17}
 *
 * If `text` begins with one, returns its length and fills `operation` and `command`, which point into it.
 * Otherwise returns 0. */
size_t command_json_read_plain(struct text text, struct paxos_operation *operation,
                               struct client_command *command);

/* Converts the reader's command for the log (common/log/event.h). A missing message_uuid is derived from
 * client and timestamp, so it is the same in every process. The texts point into the reader. */
struct message command_json_message(struct command_reader *reader);

#endif
