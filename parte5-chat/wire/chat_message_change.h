/* Conversions between the messages on the wire and the types of the rules: changes, and the messages of the
 * replication and the coordination. A converted value borrows the texts and changes of its source, and must
 * not be freed. */
#ifndef ORDEM_CHAT_MESSAGE_CHANGE_H
#define ORDEM_CHAT_MESSAGE_CHANGE_H

#include "parte5-chat/rules/replication.h"
#include "parte5-chat/wire/chat_message.h"

/* Extracts a client's write, or returns false for a read. The leader adds the timestamp, the clock and the
 * body of a CHANGE_REGISTER. */
bool change_from_request(const struct chat_message *request, struct change *fields);

/* Returns the publication of a change for which change_is_message is true. Its topic is `target`. */
struct chat_message message_from_change(const struct change *change);

/* The inverse, also for an item of a history. */
struct change change_from_publication(const struct chat_message *publication);

/* Returns the `after_id` of a change: the id of the last earlier message in the topic that the change writes
 * to, joins or logs in to. */
struct text id_before_change(const struct chat *chat, const struct change *change);

/* Returns how many of the newest changes fit into an answer of `limit` bytes. */
size_t history_that_fits(struct change *const *changes, size_t count, enum chat_encoding encoding,
                         size_t limit);

/* Convert a change to and from a line of the data files, without the newline. The texts point into
 * `unpacked`. Errors as for chat_message_decode. */
void change_to_json(const struct change *change, struct buffer *out);
int change_from_json(struct text json, struct change *fields, struct buffer *unpacked, struct error *error);

/* Servers are numbered from 1, so a set never uses its bit 0. The wire leaves that bit out: a set with server
 * 63 then still fits into a signed number. */
int64_t servers_to_wire(uint64_t servers);
uint64_t servers_from_wire(int64_t number);

struct chat_message message_from_replication(const struct replication_message *source);

/* Returns false if the message is not for the replication. */
bool replication_from_message(const struct chat_message *message, struct replication_message *result);

/* Converts MESSAGE_ELECTION, MESSAGE_ELECTION_OK (a CHAT_ANSWER) or MESSAGE_COORDINATOR. `self` is the
 * sender's name. */
struct chat_message message_from_coordination(const struct coordination_message *source, struct text self);

/* Converts those three messages and MESSAGE_LIST. Returns false for other messages, and without `from`. */
bool coordination_from_message(const struct chat_message *message, enum chat_direction direction,
                               struct coordination_message *result);

/* Adds one page of users or channels to the answer, and sets `more`. The caller frees the answer.
 * ERROR_FIELD_VALUE: `after` is unknown. */
int names_answer(const struct chat *chat, const struct chat_message *request, struct chat_message *answer,
                 struct error *error);

/* Reads the reference server's list for server `self`. `names` are those of the servers 1 to `count`. */
struct coordination_message coordination_from_list(const struct chat_ranks *list, const struct text *names,
                                                   unsigned count, unsigned self);

#endif
