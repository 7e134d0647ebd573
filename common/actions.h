/* The result of an ordering rule. A rule does no I/O: it answers each event with a list of actions, and the
 * node executes them in order. */
#ifndef ORDEM_ACTIONS_H
#define ORDEM_ACTIONS_H

#include "common/message.h"

#include <stddef.h>

enum action_type {
    ACTION_SEND,      /* send the message to the whole group (parte3: to the sequencer) */
    ACTION_DELIVER,   /* apply the message to the store */
    ACTION_HOLD,      /* log that the rule holds the message back */
    ACTION_DISCARD,   /* log that the message is a duplicate, or stale */
    ACTION_RECORD,    /* write the message to disk before the next action */
    ACTION_REFUSE,    /* refuse the client's command */
    ACTION_RECOVER,   /* request the missing commands from other nodes; has no message */
    ACTION_STEP_DOWN, /* this node is no longer the leader; has no message */
};

struct action {
    enum action_type type;
    struct message *message; /* NULL, or a reference that actions_clear releases */
};

/* Initialise with zeros. Reuse the list for each event, so that it stops allocating. */
struct actions {
    struct action *items;
    size_t count, capacity;
};

/* Appends an action with a new reference to `message`, which may be NULL. The caller keeps its own. */
void actions_add(struct actions *actions, enum action_type type, struct message *message);

/* Parts 1 and 2: appends an ACTION_SEND that reaches only `node`, which may be this node. */
void actions_send_to(struct actions *actions, struct message *message, struct text node);

/* Releases the messages and empties the list. */
void actions_clear(struct actions *actions);

/* Releases the messages and frees the list. */
void actions_free(struct actions *actions);

#endif
