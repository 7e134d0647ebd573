/* The client of parts 2 to 4: a prompt for a node's KvService.
 *
 * It sends one command at a time. After UNAVAILABLE, DEADLINE_EXCEEDED or a lost connection it retries with
 * the same message_uuid until the time-out. */
#ifndef ORDEM_KV_CLIENT_H
#define ORDEM_KV_CLIENT_H

#include "common/base/uuid.h"
#include "common/command.h"
#include "common/json/json.h"

/* Runs the client. `program` is its name in messages; argv[1] may be "client". Returns the exit status: 0, 1
 * if a command from a pipe or file failed, or 2 for bad arguments. */
int kv_client_main(const char *program, int argc, char **argv);

/* ---- requests and replies as JSON ---- */

/* Appends the request for a command. Its value becomes a JSON string. */
void kv_client_request(struct buffer *out, const struct command *command, const struct uuid *uuid, bool wait);

/* Appends a reply as one line with control characters escaped, or an error line if it is not a JSON object.
 * `object` is scratch space. Returns true if the status is "ok". */
bool kv_client_reply(struct buffer *out, struct text reply, struct json_object *object);

#endif
