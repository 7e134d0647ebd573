/* Which chat a log belongs to; see identity.c. */
#ifndef ORDEM_CHAT_IDENTITY_H
#define ORDEM_CHAT_IDENTITY_H

#include "parte5-chat/rules/chat.h"
#include "parte5-chat/rules/coordination.h"

/* These numbers are the field `standing` of a greeting. */
enum chat_standing {
    STANDING_BLANK,  /* no client has written to the log */
    STANDING_STORED, /* the log has clients' writes */
    STANDING_SERVED, /* the server has been in sync since its start */
};

/* The chat that a server holds. */
struct identity {
    struct uuid id; /* empty if it is unknown */
    enum chat_standing standing;
};

/* Returns the chat's UUID, or an empty text if it has none yet. It is valid until the log is truncated. */
struct text identity_of(const struct chat *chat);

/* Returns true if both ids are known, and differ. */
bool identity_differs(struct text a, struct text b);

/* Returns a server whose chat prevails, or NO_SERVER if none has an id. `servers` is indexed from 1. */
unsigned identity_choose(const struct identity *servers, unsigned count);

#endif
