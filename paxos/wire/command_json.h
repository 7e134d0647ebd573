/* Clients' commands, as JSON. Two forms are accepted:
 *
 *     {"clientId": "c1", "timestamp": 17, "operation": "SET", "resource": "x", "data": 1, "notify": "client-1:8080"}
 *     {"command_type": "SET", "key": "x", "value": 1, "sender_id": "node1", "message_uuid": "5f1d…", "timestamp": 0.5}
 *
 * The second is the CommandMessage of parts 1 to 4 (common/message.h). The operation is SET (or WRITE), GET (or READ) or
 * PRINT, in any letter case; `data` may be any JSON; unknown members are ignored. A timestamp may be any number: with its
 * clientId it names the command. `notify` may be left out.
 *
 * In the cluster a command is the same object in its canonical form: no white space, members sorted by name, only those
 * that are known. The proposer makes these bytes once, and the acceptors pass them on unread. */
#ifndef ORDEM_PAXOS_COMMAND_JSON_H
#define ORDEM_PAXOS_COMMAND_JSON_H

#include "common/json.h"
#include "common/message.h"
#include "paxos/rules/messages.h"

#define OPERATION_CLIENT_MAX    256 /* bytes of clientId and sender_id */
#define OPERATION_TIMESTAMP_MAX 32  /* characters */
#define OPERATION_NOTIFY_MAX    256 /* bytes */

/* The content of a command. It does not own its texts; a missing one has no bytes. */
struct paxos_operation {
    enum command_type type;
    struct text resource;     /* of SET and GET */
    struct text data;         /* of SET, canonical JSON */
    struct text client;       /* clientId or sender_id, decoded */
    struct text timestamp;    /* a JSON number, as it was written */
    struct text message_uuid; /* of a CommandMessage */
    struct text notify;       /* the "host:port" to notify when it is applied */
};

/* Reads a client's body, and replaces the content of `bytes` by its canonical form. `command` and `operation` point
 * into `bytes` and `object`. Errors: ERROR_FIELD_MISSING, ERROR_FIELD_TYPE, ERROR_FIELD_VALUE, ERROR_TOO_LONG. */
int command_json_read(const struct json_object *object, struct buffer *bytes,
                      struct paxos_operation *operation, struct client_command *command, struct error *error);

/* Fills `command` from a canonical form, without a full parse. Returns false if `bytes` is not canonical. */
bool command_json_identify(struct text bytes, struct client_command *command);

/* A fast path for the commonest commands, with unescaped ASCII strings and a whole timestamp:
 *
 *     {"clientId":"c1","data":"1","operation":"SET","resource":"x","timestamp":17}
 *
 * If `text` begins with one, returns its length and fills `operation` and `command`, which point into it. Otherwise
 * returns 0. */
size_t command_json_read_plain(struct text text, struct paxos_operation *operation,
                               struct client_command *command);

/* Converts a command for the log (common/event.h). A missing message_uuid is derived from client and timestamp, so
 * it is the same in every process. The texts point into `operation` and `uuid`. */
struct message command_json_message(const struct paxos_operation *operation,
                                    const struct client_command *command, struct uuid *uuid);

#endif
