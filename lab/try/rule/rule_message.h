/* A rule's message may be any JSON value, and it arrives unchanged. A node knows only the fields of
 * common/message.h, so the rest travels as text in the stamp:
 *
 *     the rule sends                               the node sends
 *     {COMMAND}, with or without "stamp"           the same
 *     {"command_type":"RULE", sender and stamp}    the same
 *     {COMMAND,"vector":[1,0]}                     the command, with the stamp 'with: {"vector":[1,0]}'
 *     {"type":"ACK"}, or any other value           a RULE message, with the stamp 'as: {"type":"ACK"}'
 *
 * Text keeps the order of members, which canonical JSON would sort. */
#ifndef ORDEM_RULE_MESSAGE_H
#define ORDEM_RULE_MESSAGE_H

#include "common/message.h"

/* Makes a node's message of what the rule at `node` has written. The caller holds its only reference. An
 * empty `json` makes a message that no rule gets. */
struct message *rule_message_pack(struct text json, struct text node);

/* True for the last row of the table. */
bool rule_message_is_free(const struct message *message);

/* True if the message was packed from an empty `json`. */
bool rule_message_is_empty(const struct message *message);

/* Writes the member "message" of an event or an action. It omits the route, so a rule sees the copies of one
 * message as equal. */
void rule_add_message(struct buffer *out, const struct message *message);

#endif
