/* Reads the messages of a student's program, which may have any fields, and puts them into words. */
#ifndef ORDEM_SHORT_CONTENT_H
#define ORDEM_SHORT_CONTENT_H

#include "common/json/document.h"

#define CONTENT_WORDS_SIZE 256

/* Reads JSON or MessagePack. The fields of a chat message's "data" become fields of the message. The caller
 * frees the result, which is nullptr for other bytes. */
cJSON *content_parse(struct text bytes);

/* Returns a word such as SET, prepare or heartbeat; "" if the message has none. */
const char *content_kind(const cJSON *message);

/* True for the heartbeat of a server of the chat. */
bool content_is_heartbeat(const cJSON *message);

/* Describes a value or a post: A, "A bom dia", or "Aaaaaaaa…" (600 bytes) */
const char *content_quote(const char *text, char words[CONTENT_WORDS_SIZE]);

/* Remembers the commands in a message by their ids, until the next run. content_words then writes a command
 * in the place of its id. */
void content_learn_ids(struct text bytes);
void content_forget_ids(void);

/* Describes a message, with each field that the student has added: promise #1 ballot=12 (SET x A) */
const char *content_words(struct text bytes, char words[CONTENT_WORDS_SIZE]);

#endif
