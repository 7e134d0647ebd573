/* Tells the retry of a command from another command with the same message_uuid. No I/O.
 *
 * A table of recent commands has a digest beside each id. A node refuses a client's write if it knows the id
 * with another digest. In parts 2 and 3, it may not know the id yet. The second write has then got "ok", so
 * all processes treat it as a command of its own. */
#ifndef ORDEM_REPLICA_IDS_H
#define ORDEM_REPLICA_IDS_H

#include "common/base/recent.h"
#include "common/message.h"

/* A digest of what the command writes, or of the key that it reads. It is never 0. */
uint32_t ids_digest(const struct message *command);

/* True if the table has the command's id with another digest. */
bool ids_is_reused(const struct recent *table, const struct message *command);

/* The command's key in the table: that of its id, mixed with its digest if the id is reused. */
struct recent_key ids_key(const struct recent *table, const struct message *command);

/* As recent_put and recent_get, with that key and that digest. */
void ids_add(struct recent *table, const struct message *command, int64_t number);
bool ids_find(const struct recent *table, const struct message *command, int64_t *number);

#endif
