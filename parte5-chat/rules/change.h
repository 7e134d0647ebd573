/* A change is one write, as the servers store and replicate it.
 *
 * It is immutable and reference-counted: the state, the messages to backups and the store share one copy. */
#ifndef ORDEM_CHANGE_H
#define ORDEM_CHANGE_H

#include "common/base/text.h"

#define CHANGE_NO_SEQ 0 /* sequence numbers start at 1 */

/* To add a write, put it before CHANGE_IN_SYNC_SET. The compiler then names each place that must know it. */
enum change_type {
    CHANGE_REGISTER,
    CHANGE_LOGIN,
    CHANGE_CHANNEL,
    CHANGE_SUBSCRIBE,
    CHANGE_LEAVE,
    CHANGE_PUBLISH,
    CHANGE_MESSAGE,
    CHANGE_IN_SYNC_SET, /* from the primary: the new set of in-sync servers */
    CHANGE_TYPE_COUNT
};

struct change {
    unsigned references;
    enum change_type type;
    struct text request_id; /* a UUID, the same in every retry; CHANGE_IN_SYNC_SET has none */
    struct text user;       /* the sender; optional for CHANGE_CHANNEL */
    struct text target;     /* the channel or the receiver; in the first change, the chat's id */
    struct text body;     /* the text; CHANGE_REGISTER: the password hash; CHANGE_IN_SYNC_SET: server names */
    int64_t timestamp_ms; /* since 1970, by the primary's clock; no rule reads it */
    int64_t clock;        /* the primary's Lamport time */
    bool majority;        /* CHANGE_IN_SYNC_SET: its primary acknowledges only what a majority has stored */

    int64_t seq;   /* its position in the log, or CHANGE_NO_SEQ */
    int64_t epoch; /* the epoch of the primary that numbered it */
};

static inline bool change_is_message(const struct change *change)
{
    return change->type == CHANGE_PUBLISH || change->type == CHANGE_MESSAGE;
}

/* Compares what two requests write, and not when they were made. */
static inline bool change_writes_same(const struct change *a, const struct change *b)
{
    return a->type == b->type && text_equal(a->user, b->user) && text_equal(a->target, b->target) &&
           text_equal(a->body, b->body);
}

/* Returns the type's name in files and logs: "login", "publish" … */
const char *change_type_name(enum change_type type);

/* Returns a copy of `fields` and its texts, with one reference. */
struct change *change_new(const struct change *fields);

/* Adds a reference, and returns the change. */
struct change *change_ref(struct change *change);

/* Frees the change with its last reference. Accepts NULL. */
void change_unref(struct change *change);

/* A list of changes that holds a reference to each. Initialise with zeros. */
struct change_list {
    struct change **items;
    size_t count, capacity;
};

void change_list_add(struct change_list *list, struct change *change);

/* Appends the changes of `from`, starting at index `first`. */
void change_list_copy(struct change_list *to, const struct change_list *from, size_t first);

/* Counts the changes below `seq` in a sorted list. */
size_t change_list_below(const struct change_list *list, int64_t seq);

void change_list_free(struct change_list *list);

#endif
