/* A client's command, as a learner applies it. paxos/wire/command_json.h reads it. */
#ifndef ORDEM_PAXOS_OPERATION_H
#define ORDEM_PAXOS_OPERATION_H

#include "common/message.h"

#define OPERATION_CLIENT_MAX    256 /* bytes of clientId and sender_id */
#define OPERATION_TIMESTAMP_MAX 32  /* characters */
#define OPERATION_NOTIFY_MAX    256 /* bytes */

/* The content of a command. It does not own its texts; a missing one has no bytes. */
struct paxos_operation {
    enum command_type type;
    struct text resource;     /* SET and GET have one */
    struct text data;         /* the value of a SET, as canonical JSON */
    struct text client;       /* clientId or sender_id, decoded */
    struct text timestamp;    /* a JSON number, as it was written */
    struct text message_uuid; /* only a CommandMessage has one */
    struct text notify;       /* the "host:port" to notify when the command is applied */
};

#endif
