/* The state of the chat; see chat.c. */
#ifndef ORDEM_CHAT_H
#define ORDEM_CHAT_H

#include "common/base/error.h"
#include "common/base/recent.h"
#include "common/memory.h"
#include "parte5-chat/rules/change.h"

#define uthash_fatal(message) memory_exhausted()
#include <uthash.h>

#define CHAT_BODY_MAX    (16 * 1024) /* bytes */
#define CHAT_HISTORY_MAX 1000        /* changes in one answer */

/* The refusal of a write whose id belongs to an earlier write. This text is part of the protocol. */
#define CHAT_REUSED_ID "request_id: a different write has used this id; give each write a new one"

/* A user or a channel. */
struct chat_topic {
    struct text name;
    const struct change *registered; /* the user's CHANGE_REGISTER, with the password hash; may be NULL */
    struct change_list messages;     /* publications in a channel; private messages from and to a user */
    UT_hash_handle hh;
};

/* A zeroed chat is empty. */
struct chat {
    struct change_list changes;          /* the log, in sequence */
    const struct change *last_set;       /* the last CHANGE_IN_SYNC_SET in the log, or NULL */
    struct chat_topic *users, *channels; /* uthash tables by name, in order of creation; owned */
    struct recent requests;              /* maps recent request ids to seq */
};

/* Leaves the chat empty. */
void chat_free(struct chat *chat);

/* Checks that the change is valid in this state. ERROR_FIELD_VALUE, ERROR_TOO_LONG, ERROR_NOT_UTF8. */
int chat_check(const struct chat *chat, const struct change *change, struct error *error);

/* Appends the next change and applies it. Takes a reference. A change that chat_check rejects stays in the
 * log without effect. */
void chat_apply(struct chat *chat, struct change *change);

/* Rolls the state back to change `seq`. */
void chat_cut(struct chat *chat, int64_t seq);

/* Return the position and the epoch of the last change, or 0 for an empty log. */
int64_t chat_last_seq(const struct chat *chat);
int64_t chat_last_epoch(const struct chat *chat);

/* Returns true if the log has a change with this seq and this epoch. (0, 0) is the start of every log. */
bool chat_has(const struct chat *chat, int64_t seq, int64_t epoch);

/* Returns the change of a request among the last RECENT_MAX, or NULL. Adds no reference. */
struct change *chat_find_request(const struct chat *chat, struct text request_id);

/* Finds a name in `users` or `channels`, or returns NULL. */
struct chat_topic *chat_find(struct chat_topic *table, struct text name);

/* Returns the newest `limit` messages with seq below `before` (0: no bound), oldest first, and sets `*count`.
 * They are valid until the chat changes. `topic` may be NULL. */
struct change *const *chat_history(const struct chat_topic *topic, size_t limit, int64_t before,
                                   size_t *count);

#endif
