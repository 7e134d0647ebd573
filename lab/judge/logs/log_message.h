/* Reads the message that a log line is about, for people: the cards of `lab live`, and sequence diagrams.
 * cJSON is enough here, because only short texts are shown. */
#ifndef ORDEM_LOG_MESSAGE_H
#define ORDEM_LOG_MESSAGE_H

#include "common/json/document.h"

#define MESSAGE_NAME_MAX 32 /* bytes, with the NUL */
#define MESSAGE_TEXT_MAX 128

/* Fields that the line does not give are empty, or 0. */
struct log_message {
    char kind[MESSAGE_NAME_MAX];   /* as NET_HOLD names it */
    char from[MESSAGE_NAME_MAX];   /* the node or the user whose command it is */
    char uuid[40];                 /* of the command */
    char label[MESSAGE_NAME_MAX];  /* its seq, or its ballot: "2.1" */
    char text[MESSAGE_TEXT_MAX];   /* its commands: "x = 1" */
    char detail[MESSAGE_TEXT_MAX]; /* Paxos: the commands with their instances, "#1 x = 1 (1.1)" */
    int64_t number;                /* its seq, or its last instance */
};

struct log_message log_message_of_line(const cJSON *line);

/* Reads a proposal of Paxos, or an object that has only a ballot. */
struct log_message log_message_of_proposal(const cJSON *proposal);

/* Names a message of the chat by its job in a write: "request", "copy", "ack", "answer" or "publication". The
 * result is not translated yet. It is nullptr for other messages, such as those of an election. */
const char *log_message_chat_step(struct text service, bool is_to_server);

/* Appends "KEY = VALUE" to the message's text. */
void log_message_add_assignment(struct log_message *message, const char *key, const cJSON *value);

/* Appends as many whole characters as fit into an array of char. */
#define APPEND(array, string) log_message_append(array, sizeof(array), string)
void log_message_append(char *out, size_t size, const char *string);

#endif
