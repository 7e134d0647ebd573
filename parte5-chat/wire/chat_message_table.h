/* The protocol as two tables: the fields (here) and the services (chat_message_table.c). */
#ifndef ORDEM_CHAT_MESSAGE_TABLE_H
#define ORDEM_CHAT_MESSAGE_TABLE_H

#include "parte5-chat/wire/chat_message.h"

enum field_kind {
    FIELD_TEXT,    /* a string of at most `most` bytes */
    FIELD_NAME,    /* a string that name_check accepts */
    FIELD_UUID,    /* a string: the text of a UUID */
    FIELD_NUMBER,  /* an integer, `least` to `most` */
    FIELD_MOMENT,  /* milliseconds since 1970: an integer, a float, or an ISO 8601 string */
    FIELD_FLAG,    /* a boolean */
    FIELD_STATUS,  /* a string, as an enum chat_status */
    FIELD_TYPE,    /* a string, as an enum change_type */
    FIELD_NAMES,   /* an array of names */
    FIELD_RANKS,   /* an array of maps with a name and a rank */
    FIELD_HISTORY, /* an array of maps with the fields of publications */
    FIELD_CHANGES, /* an array of maps with the fields of changes */
};

/* code, name on the wire, kind, member of struct chat_message, least, most */
#define CHAT_FIELDS(X)                                                                                       \
    X(TIMESTAMP, "timestamp", FIELD_MOMENT, timestamp_ms, 0, MOMENT_MAX)                                     \
    X(CLOCK, "clock", FIELD_NUMBER, clock, 0, INT64_MAX)                                                     \
    X(REQUEST_ID, "request_id", FIELD_UUID, request_id, 0, 0)                                                \
    X(TOKEN, "token", FIELD_TEXT, token, 0, CHAT_TOKEN_MAX)                                                  \
    X(USER, "user", FIELD_NAME, user, 0, 0)                                                                  \
    X(CHANNEL, "channel", FIELD_NAME, channel, 0, 0)                                                         \
    X(SRC, "src", FIELD_NAME, source, 0, 0)                                                                  \
    X(DST, "dst", FIELD_NAME, receiver, 0, 0)                                                                \
    X(PASSWORD, "password", FIELD_TEXT, password, 0, CHAT_PASSWORD_MAX)                                      \
    X(MESSAGE, "message", FIELD_TEXT, message, 0, CHAT_BODY_MAX)                                             \
    X(LIMIT, "limit", FIELD_NUMBER, limit, 1, CHAT_HISTORY_MAX)                                              \
    X(BEFORE, "before", FIELD_NUMBER, before, 0, INT64_MAX)                                                  \
    X(AFTER, "after", FIELD_NAME, after, 0, 0)                                                               \
    X(AFTER_ID, "after_id", FIELD_UUID, after_id, 0, 0)                                                      \
    X(STATUS, "status", FIELD_STATUS, status, 0, 0)                                                          \
    X(DESCRIPTION, "description", FIELD_TEXT, description, 0, CHAT_REASON_MAX)                               \
    X(OUTCOME, "outcome", FIELD_TEXT, outcome, 0, CHAT_REASON_MAX)                                           \
    X(USERS, "users", FIELD_NAMES, users, 0, 0)                                                              \
    X(CHANNELS, "channels", FIELD_NAMES, channels, 0, 0)                                                     \
    X(MORE, "more", FIELD_FLAG, more, 0, 0)                                                                  \
    X(MESSAGES, "messages", FIELD_HISTORY, messages, 0, CHAT_HISTORY_MAX)                                    \
    X(TIME, "time", FIELD_MOMENT, time, 0, MOMENT_MAX)                                                       \
    X(ROUND, "round", FIELD_NUMBER, round, 0, INT64_MAX)                                                     \
    X(ADD, "add", FIELD_NUMBER, add, -MOMENT_MAX, MOMENT_MAX)                                                \
    X(ELECTION, "election", FIELD_TEXT, election, 0, 16)                                                     \
    X(COORDINATOR, "coordinator", FIELD_NAME, coordinator, 0, 0)                                             \
    X(NAME, "name", FIELD_NAME, name, 0, 0)                                                                  \
    X(RANK, "rank", FIELD_NUMBER, rank, 1, INT32_MAX)                                                        \
    X(LIST, "list", FIELD_RANKS, list, 0, SERVERS_MAX)                                                       \
    X(FROM, "from", FIELD_NUMBER, from, 0, SERVERS_MAX)                                                      \
    X(TO_RANK, "to_rank", FIELD_NUMBER, to_rank, 0, SERVERS_MAX)                                             \
    X(EPOCH, "epoch", FIELD_NUMBER, epoch, 0, EPOCH_MAX)                                                     \
    X(SEQ, "seq", FIELD_NUMBER, seq, 0, INT64_MAX)                                                           \
    X(LAST_EPOCH, "last_epoch", FIELD_NUMBER, last_epoch, 0, EPOCH_MAX)                                      \
    X(COMMITTED, "committed", FIELD_NUMBER, committed, 0, INT64_MAX)                                         \
    X(SAID, "said", FIELD_NUMBER, ack_ms, 0, INT64_MAX)                                                      \
    X(AFTER_SEQ, "after_seq", FIELD_NUMBER, after_seq, 0, INT64_MAX)                                         \
    X(AFTER_EPOCH, "after_epoch", FIELD_NUMBER, after_epoch, 0, EPOCH_MAX)                                   \
    X(COUNTED, "counted", FIELD_FLAG, counted, 0, 0)                                                         \
    X(WHOLE, "whole", FIELD_FLAG, whole, 0, 0)                                                               \
    X(LACKED_SEQ, "lacked_seq", FIELD_NUMBER, lacked_seq, 0, INT64_MAX)                                      \
    X(CHANGES, "changes", FIELD_CHANGES, changes, 0, REPLICATION_CHANGES_MAX)                                \
    X(IDLE_EPOCH, "idle_epoch", FIELD_NUMBER, idle_epoch, 0, EPOCH_MAX)                                      \
    X(IDLE_SEQ, "idle_seq", FIELD_NUMBER, idle_seq, 0, INT64_MAX)                                            \
    X(IDLE_SET, "idle_set", FIELD_NUMBER, idle_set, 0, INT64_MAX)                                            \
    X(TIMEOUT, "list_timeout_ms", FIELD_NUMBER, timeout_ms, 0, INT32_MAX)                                    \
    X(CHAT_ID, "chat_id", FIELD_UUID, chat_id, 0, 0)                                                         \
    X(STANDING, "standing", FIELD_NUMBER, standing, 0, STANDING_SERVED)                                      \
    X(HAS_BROKER, "has_broker", FIELD_FLAG, has_broker, 0, 0)                                                \
    X(BLOCKED, "blocked", FIELD_FLAG, blocked, 0, 0)                                                         \
    X(WAITS_FOR, "waits_for", FIELD_NUMBER, waits_for, 0, INT64_MAX)                                         \
    X(GENERATION, "generation", FIELD_NUMBER, generation, 0, EPOCH_MAX)                                      \
    X(TO_GENERATION, "to_generation", FIELD_NUMBER, to_generation, 0, EPOCH_MAX)                             \
    X(LIST_DIGEST, "list_digest", FIELD_NUMBER, list_digest, 0, UINT32_MAX)                                  \
    X(TYPE, "type", FIELD_TYPE, type, 0, 0)                                                                  \
    X(TARGET, "target", FIELD_NAME, target, 0, 0)                                                            \
    X(BODY, "body", FIELD_TEXT, body, 0, CHAT_BODY_MAX)                                                      \
    X(MAJORITY, "majority", FIELD_FLAG, majority, 0, 0)

#define MOMENT_MAX INT64_C(253402300799999) /* milliseconds since 1970: the end of the year 9999 */

enum field_code {
#define X(code, name, kind, member, least, most) FIELD_CODE_##code,
    CHAT_FIELDS(X)
#undef X
        FIELD_COUNT,
};

/* Sets of fields are bit masks. */
#define FIELD_BIT(code) (UINT64_C(1) << (code))

struct field {
    const char *name;
    size_t name_length;
    enum field_kind kind;
    size_t offset; /* where its member is in struct chat_message */
    int64_t least, most;
};

extern const struct field chat_fields[FIELD_COUNT];

struct field_sets {
    uint64_t needed, allowed; /* `allowed` includes `needed` */
    uint64_t ignorable;       /* these count as absent if they are unreadable; limits of size still hold */
};

/* Returns the fields of a request or an answer. `refused`: the answer has STATUS_ERROR. */
struct field_sets chat_field_sets(enum chat_service service, enum chat_direction direction, bool refused);

/* Returns the fields of a list's items. */
struct field_sets chat_item_sets(enum field_kind kind);

/* Returns the service's status for success: "sucesso" or "OK". */
const char *chat_success(enum chat_service service);

/* Returns the field's member of the message. The field's kind gives its type. */
static inline void *field_member(const struct field *field, const struct chat_message *message)
{
    return (char *)message + field->offset;
}

#endif
