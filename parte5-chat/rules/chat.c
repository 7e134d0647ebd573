/* The question: what do the servers agree on?
 *
 * The rule: the state is the result of a sequence of changes. The same changes in the same order give the
 * same state on every server ("state machine": Lamport 1978, Schneider 1990). A repeated request is
 * recognised by its id and takes effect once.
 *
 * It guarantees: valid names; that a user and a channel never share a name, which would publish private
 * messages in the channel; and that the cost of a write or a history does not grow with the chat.
 *
 * It does not guarantee that a request is recognised after RECENT_MAX others. A refused request may still
 * take effect if a delayed copy arrives after the state has changed.
 *
 * To break it: in chat_apply, leave recent_add out. A message that a client retries then appears twice. */
#include "parte5-chat/rules/chat.h"

#include "common/base/uuid.h"
#include "common/invariant.h"
#include "parte5-chat/rules/names.h"

#include <stdlib.h>
#include <sys/param.h>

#pragma GCC diagnostic error "-Wswitch" /* a new type of change must get its case */

static void free_topics(struct chat_topic **table)
{
    struct chat_topic *topic = *table;

    HASH_CLEAR(hh, *table); /* frees only the index; the topics stay linked */
    while (topic != NULL) {
        struct chat_topic *next = topic->hh.next;
        change_list_free(&topic->messages);
        free(topic);
        topic = next;
    }
}

void chat_free(struct chat *chat)
{
    free_topics(&chat->users);
    free_topics(&chat->channels);
    recent_free(&chat->requests);
    change_list_free(&chat->changes);
    *chat = (struct chat){0};
}

/* ---- checking ---- */

static int refuse(struct error *error, const char *what, struct text name, const char *why)
{
    return error_set(error, ERROR_FIELD_VALUE, "%s %.*s %s", what, (int)name.length, name.bytes, why);
}

static int check_new_user(const struct chat *chat, const struct change *change, struct error *error)
{
    const struct chat_topic *user = chat_find(chat->users, change->user);

    if (chat_find(chat->channels, change->user) != NULL) {
        return refuse(error, "user", change->user, "has the name of a channel");
    }
    if (change->type == CHANGE_REGISTER && user != NULL) {
        return refuse(error, "user", change->user, "exists already");
    }
    return 0;
}

static int check_new_channel(const struct chat *chat, const struct change *change, struct error *error)
{
    if (chat_find(chat->users, change->target) != NULL) {
        return refuse(error, "channel", change->target, "has the name of a user");
    }
    if (chat_find(chat->channels, change->target) != NULL) {
        return refuse(error, "channel", change->target, "exists already");
    }
    return 0;
}

static int check_parties(const struct chat *chat, const struct change *change, struct error *error)
{
    if (chat_find(chat->users, change->user) == NULL) {
        return refuse(error, "user", change->user, "is not known");
    }
    if (change->type == CHANGE_MESSAGE && chat_find(chat->users, change->target) == NULL) {
        return refuse(error, "user", change->target, "is not known");
    }
    if (change->type != CHANGE_MESSAGE && chat_find(chat->channels, change->target) == NULL) {
        return refuse(error, "channel", change->target, "does not exist");
    }
    return 0;
}

static int check_texts(const struct change *change, struct error *error)
{
    bool has_target = change->type != CHANGE_LOGIN && change->type != CHANGE_REGISTER;
    bool is_anonymous = change->type == CHANGE_CHANNEL && change->user.length == 0;
    const char *target_field = change->type == CHANGE_MESSAGE ? "dst" : "channel";
    int code = 0;

    if (!uuid_is_valid(change->request_id)) {
        return error_set(error, ERROR_FIELD_VALUE, "request_id: not a UUID");
    }
    if (!is_anonymous) {
        code = name_check(change->user, "user", error);
    }
    if (code == 0 && has_target) {
        code = name_check(change->target, target_field, error);
    }
    if (code != 0) {
        return code;
    }
    if (change->body.length > CHAT_BODY_MAX) {
        return error_set(error, ERROR_TOO_LONG, "message: %zu bytes, at most %d are allowed",
                         change->body.length, CHAT_BODY_MAX);
    }
    if (!text_is_utf8(change->body)) {
        return error_set(error, ERROR_NOT_UTF8, "message: not valid UTF-8");
    }
    return 0;
}

int chat_check(const struct chat *chat, const struct change *change, struct error *error)
{
    if (change->type == CHANGE_IN_SYNC_SET) {
        return 0;
    }
    int code = check_texts(change, error);
    if (code != 0) {
        return code;
    }
    switch (change->type) {
    case CHANGE_REGISTER:
    case CHANGE_LOGIN:
        return check_new_user(chat, change, error);
    case CHANGE_CHANNEL:
        return check_new_channel(chat, change, error);
    case CHANGE_SUBSCRIBE:
    case CHANGE_LEAVE:
    case CHANGE_PUBLISH:
    case CHANGE_MESSAGE:
        return check_parties(chat, change, error);
    case CHANGE_IN_SYNC_SET:
    case CHANGE_TYPE_COUNT:
        break;
    }
    return 0;
}

/* ---- applying ---- */

/* The name points into a change, which the log keeps. */
static struct chat_topic *find_or_add(struct chat_topic **table, struct text name)
{
    struct chat_topic *topic = chat_find(*table, name);

    if (topic == NULL) {
        topic = memory_new_zeroed(1, sizeof *topic);
        topic->name = name;
        HASH_ADD_KEYPTR(hh, *table, name.bytes, name.length, topic);
    }
    return topic;
}

static void take_effect(struct chat *chat, struct change *change)
{
    switch (change->type) {
    case CHANGE_REGISTER:
        find_or_add(&chat->users, change->user)->registered = change;
        break;
    case CHANGE_LOGIN:
        find_or_add(&chat->users, change->user);
        break;
    case CHANGE_CHANNEL:
        find_or_add(&chat->channels, change->target);
        break;
    case CHANGE_PUBLISH:
        change_list_add(&chat_find(chat->channels, change->target)->messages, change);
        break;
    case CHANGE_MESSAGE:
        change_list_add(&chat_find(chat->users, change->user)->messages, change);
        if (!text_equal(change->user, change->target)) {
            change_list_add(&chat_find(chat->users, change->target)->messages, change);
        }
        break;
    case CHANGE_SUBSCRIBE: /* the proxy keeps the subscriptions */
    case CHANGE_LEAVE:
    case CHANGE_IN_SYNC_SET:
    case CHANGE_TYPE_COUNT:
        break;
    }
}

void chat_apply(struct chat *chat, struct change *change)
{
    bool valid = chat_check(chat, change, NULL) == 0;

    /* The log has no gap, so equal logs give equal states. */
    INVARIANT(change->seq == chat_last_seq(chat) + 1);
    change_list_add(&chat->changes, change);
    if (change->type == CHANGE_IN_SYNC_SET) {
        chat->last_set = change;
    } else if (valid) {
        recent_add(&chat->requests, change->request_id, change->seq);
        take_effect(chat, change);
    }
}

/* Changes cannot be undone, so the state is rebuilt from the log. */
void chat_cut(struct chat *chat, int64_t seq)
{
    struct chat old = *chat;
    size_t count = change_list_below(&old.changes, seq + 1);

    *chat = (struct chat){0};
    for (size_t i = 0; i < count; i++) {
        chat_apply(chat, old.changes.items[i]);
    }
    chat_free(&old);
}

/* ---- the sequence of changes ---- */

int64_t chat_last_seq(const struct chat *chat)
{
    return chat->changes.count > 0 ? chat->changes.items[chat->changes.count - 1]->seq : CHANGE_NO_SEQ;
}

int64_t chat_last_epoch(const struct chat *chat)
{
    return chat->changes.count > 0 ? chat->changes.items[chat->changes.count - 1]->epoch : 0;
}

static struct change *find_change(const struct chat *chat, int64_t seq)
{
    const struct change_list *log = &chat->changes;
    size_t index = change_list_below(log, seq);

    return index < log->count && log->items[index]->seq == seq ? log->items[index] : NULL;
}

bool chat_has(const struct chat *chat, int64_t seq, int64_t epoch)
{
    const struct change *change = find_change(chat, seq);

    if (change == NULL) {
        return seq == CHANGE_NO_SEQ && epoch == 0;
    }
    return change->epoch == epoch;
}

struct change *chat_find_request(const struct chat *chat, struct text request_id)
{
    int64_t seq;

    return recent_find(&chat->requests, request_id, &seq) ? find_change(chat, seq) : NULL;
}

/* ---- reads ---- */

struct chat_topic *chat_find(struct chat_topic *table, struct text name)
{
    struct chat_topic *topic;

    HASH_FIND(hh, table, name.bytes, name.length, topic);
    return topic;
}

struct change *const *chat_history(const struct chat_topic *topic, size_t limit, int64_t before,
                                   size_t *count)
{
    const struct change_list *messages = topic != NULL ? &topic->messages : &(struct change_list){0};
    size_t end = before > 0 ? change_list_below(messages, before) : messages->count;

    *count = MIN(end, MIN(limit, CHAT_HISTORY_MAX));
    return *count > 0 ? messages->items + (end - *count) : NULL;
}
