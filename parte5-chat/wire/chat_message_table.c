/* The name and the fields of each service.
 *
 * Every message may also have `timestamp`, `clock` and `request_id`, and every answer `status`, `description`
 * and `outcome`. The names follow the assignment's published format. */
#include "parte5-chat/wire/chat_message_table.h"

#include "parte5-chat/rules/identity.h"
#include "parte5-chat/rules/replication.h"

#pragma GCC diagnostic error "-Wswitch" /* a new service must get its case */

const struct field chat_fields[FIELD_COUNT] = {
#define X(code, name, kind, member, least, most)                                                             \
    [FIELD_CODE_##code] = {name, sizeof(name) - 1, kind, offsetof(struct chat_message, member), least, most},
    CHAT_FIELDS(X)
#undef X
};

#define BIT(code)           (UINT64_C(1) << FIELD_CODE_##code)
#define ALWAYS              (BIT(TIMESTAMP) | BIT(CLOCK) | BIT(REQUEST_ID))
#define ALL_ANSWERS         (BIT(STATUS) | BIT(DESCRIPTION) | BIT(OUTCOME))
#define REPLICATION         (BIT(FROM) | BIT(EPOCH) | BIT(SEQ) | BIT(LAST_EPOCH))
#define IDLE                (BIT(IDLE_EPOCH) | BIT(IDLE_SEQ) | BIT(IDLE_SET))
#define REPLICATION_CHANGES (REPLICATION | BIT(AFTER_SEQ) | BIT(AFTER_EPOCH) | BIT(CHANGES))

/* No receiver acts on a `timestamp`, or on the `coordinator` of an election. A chat without passwords ignores
 * `token` and `password`, and a chat with passwords refuses a request that lacks them. */
#define IGNORABLE (BIT(TIMESTAMP) | BIT(COORDINATOR) | BIT(TOKEN) | BIT(PASSWORD))

struct service {
    const char *name;
    uint64_t request, request_optional; /* the fields that a request must have, and those that it may have */
    uint64_t answer, answer_optional;
    bool says_sucesso; /* its status for success is "sucesso", and not "OK" */
};

/* Each decoded message searches the names. Inlined, this function builds only the fields that are used. */
__attribute__((always_inline)) static inline struct service define_service(enum chat_service service)
{
    switch (service) {
    case SERVICE_LOGIN:
        return (struct service){"login",
                                .request = BIT(USER),
                                .request_optional = BIT(PASSWORD),
                                .answer = BIT(STATUS),
                                .answer_optional = BIT(TOKEN) | BIT(SEQ) | BIT(AFTER_ID),
                                .says_sucesso = true};
    case SERVICE_REGISTER:
        return (struct service){"register", .request = BIT(USER) | BIT(PASSWORD), .answer = BIT(STATUS),
                                .says_sucesso = true};
    case SERVICE_USERS:
        return (struct service){"users", .request_optional = BIT(AFTER) | BIT(TOKEN), .answer = BIT(USERS),
                                .answer_optional = BIT(MORE)};
    case SERVICE_CHANNEL:
        return (struct service){"channel", .request = BIT(CHANNEL),
                                .request_optional = BIT(USER) | BIT(TOKEN), .answer = BIT(STATUS),
                                .says_sucesso = true};
    case SERVICE_CHANNELS:
        return (struct service){"channels", .request_optional = BIT(AFTER) | BIT(TOKEN),
                                .answer = BIT(CHANNELS), .answer_optional = BIT(MORE)};
    case SERVICE_SUBSCRIBE:
        return (struct service){"subscribe",
                                .request = BIT(CHANNEL),
                                .request_optional = BIT(USER) | BIT(TOKEN),
                                .answer = BIT(STATUS),
                                .answer_optional = BIT(MESSAGE) | BIT(SEQ) | BIT(AFTER_ID),
                                .says_sucesso = true};
    case SERVICE_LEAVE:
        return (struct service){"leave",
                                .request = BIT(CHANNEL),
                                .request_optional = BIT(USER) | BIT(TOKEN),
                                .answer = BIT(STATUS),
                                .answer_optional = BIT(MESSAGE),
                                .says_sucesso = true};
    case SERVICE_PUBLISH:
        return (struct service){"publish", .request = BIT(USER) | BIT(CHANNEL) | BIT(MESSAGE),
                                .request_optional = BIT(TOKEN), .answer = BIT(STATUS),
                                .answer_optional = BIT(MESSAGE)};
    case SERVICE_MESSAGE:
        return (struct service){"message", .request = BIT(SRC) | BIT(DST) | BIT(MESSAGE),
                                .request_optional = BIT(TOKEN), .answer = BIT(STATUS),
                                .answer_optional = BIT(MESSAGE)};
    case SERVICE_HISTORY:
        return (struct service){"history",
                                .request_optional = BIT(CHANNEL) | BIT(USER) | BIT(LIMIT) | BIT(BEFORE) |
                                                    BIT(AFTER_ID) | BIT(TOKEN),
                                .answer = BIT(MESSAGES), .answer_optional = BIT(COMMITTED)};
    case SERVICE_TIME:
        return (struct service){"time", .request_optional = BIT(TOKEN), .answer = BIT(TIME)};

    case SERVICE_PUBLICATION:
        return (struct service){"publication", .request = BIT(USER) | BIT(CHANNEL) | BIT(MESSAGE),
                                .request_optional = BIT(SEQ) | BIT(EPOCH) | BIT(AFTER_ID)};
    case SERVICE_PRIVATE_MESSAGE:
        return (struct service){"private_message", .request = BIT(SRC) | BIT(DST) | BIT(MESSAGE),
                                .request_optional = BIT(SEQ) | BIT(EPOCH) | BIT(AFTER_ID)};
    case SERVICE_PRIVATE_NOTICE:
        return (struct service){"private_notice", .request = BIT(DST)};
    case SERVICE_SERVERS:
        return (struct service){"servers", .request = BIT(COORDINATOR),
                                .request_optional = BIT(FROM) | BIT(EPOCH)};

    case SERVICE_RANK:
        return (struct service){"rank", .request = BIT(USER), .request_optional = BIT(MESSAGE),
                                .answer = BIT(RANK)};
    case SERVICE_LIST:
        return (struct service){"list", .answer = BIT(LIST), .answer_optional = BIT(TIMEOUT) | BIT(CHAT_ID)};
    case SERVICE_HEARTBEAT:
        return (struct service){"heartbeat", .request = BIT(USER), .request_optional = BIT(MESSAGE),
                                .answer_optional = BIT(FROM) | BIT(STANDING) | BIT(HAS_BROKER) |
                                                   BIT(BLOCKED) | BIT(WAITS_FOR)};

    case SERVICE_CLOCK:
        return (struct service){"clock", .request_optional = BIT(FROM) | BIT(EPOCH) | BIT(ROUND),
                                .answer = BIT(TIME), .answer_optional = BIT(FROM) | BIT(EPOCH) | BIT(ROUND)};
    case SERVICE_CORRECT:
        return (struct service){"correct", .request = BIT(EPOCH) | BIT(ROUND) | BIT(ADD),
                                .request_optional = BIT(FROM), .answer = BIT(STATUS)};
    case SERVICE_ELECTION:
        return (struct service){"election", .request_optional = BIT(COORDINATOR) | BIT(FROM) | BIT(EPOCH),
                                .answer = BIT(ELECTION), .answer_optional = BIT(FROM) | BIT(EPOCH)};
    case SERVICE_GIVE_UP:
        return (struct service){"give_up", .request = BIT(MESSAGE), .answer = BIT(STATUS),
                                .answer_optional = BIT(MESSAGE)};

    case SERVICE_REPLICATE_LOGIN:
        return (struct service){"replicate_login", .request = REPLICATION_CHANGES,
                                .request_optional = BIT(WHOLE) | BIT(LACKED_SEQ)};
    case SERVICE_REPLICATE_CHANNEL:
        return (struct service){"replicate_channel", .request = REPLICATION_CHANGES,
                                .request_optional = BIT(WHOLE) | BIT(LACKED_SEQ)};
    case SERVICE_REPLICATE_PUBLISH:
        return (struct service){"replicate_publish", .request = REPLICATION_CHANGES,
                                .request_optional = BIT(WHOLE) | BIT(LACKED_SEQ)};
    case SERVICE_REPLICATE_MESSAGE:
        return (struct service){"replicate_message", .request = REPLICATION_CHANGES,
                                .request_optional = BIT(WHOLE) | BIT(LACKED_SEQ)};
    case SERVICE_REPLICATE_CHANGES:
        return (struct service){"replicate_changes", .request = REPLICATION_CHANGES,
                                .request_optional = BIT(WHOLE) | BIT(LACKED_SEQ)};
    case SERVICE_REPLICATE_ASK:
        return (struct service){"replicate_ask", .request = REPLICATION, .request_optional = IDLE};
    case SERVICE_REPLICATE_ANSWER:
        return (struct service){"replicate_answer", .request = REPLICATION,
                                .request_optional = BIT(COUNTED) | BIT(COMMITTED) | IDLE};
    case SERVICE_REPLICATE_FETCH:
        return (struct service){"replicate_fetch", .request = REPLICATION};
    case SERVICE_REPLICATE_ACK:
        return (struct service){"replicate_ack", .request = REPLICATION | BIT(STATUS),
                                .request_optional = BIT(SAID) | BIT(LIST_DIGEST)};
    case SERVICE_REPLICATE_REFUSE:
        return (struct service){"replicate_refuse", .request = REPLICATION};
    case SERVICE_REPLICATE_PING:
        return (struct service){"replicate_ping", .request = REPLICATION | BIT(COMMITTED) | BIT(COUNTED),
                                .request_optional = BIT(SAID) | BIT(LIST_DIGEST) | IDLE};
    case SERVICE_ERROR:
    case SERVICE_COUNT:
        break;
    }
    return (struct service){"error", .answer = BIT(STATUS), .answer_optional = BIT(MESSAGE)};
}

const char *chat_service_name(enum chat_service service)
{
    return define_service(service).name;
}

struct field_sets chat_field_sets(enum chat_service service, enum chat_direction direction, bool refused)
{
    struct service fields = define_service(service);
    bool between_servers = (fields.request | fields.request_optional | fields.answer_optional) & BIT(FROM);
    uint64_t common = ALWAYS | (between_servers ? BIT(TO_RANK) | BIT(CHAT_ID) : 0);

    if ((fields.request & REPLICATION) == REPLICATION) {
        fields.request_optional |= BIT(GENERATION) | BIT(TO_GENERATION);
    }
    if (direction == CHAT_REQUEST) {
        return (struct field_sets){fields.request, fields.request | fields.request_optional | common,
                                   IGNORABLE & ~fields.request};
    }
    return (struct field_sets){refused ? BIT(STATUS) : fields.answer,
                               fields.answer | fields.answer_optional | common | ALL_ANSWERS, BIT(TIMESTAMP)};
}

struct field_sets chat_item_sets(enum field_kind kind)
{
    const uint64_t position = BIT(SEQ) | BIT(EPOCH);

    switch (kind) {
    case FIELD_RANKS:
        return (struct field_sets){BIT(NAME) | BIT(RANK), BIT(NAME) | BIT(RANK)};
    case FIELD_HISTORY:
        return (struct field_sets){BIT(MESSAGE),
                                   BIT(MESSAGE) | BIT(USER) | BIT(CHANNEL) | BIT(SRC) | BIT(DST) | ALWAYS |
                                       position,
                                   BIT(TIMESTAMP)};
    default:
        return (struct field_sets){BIT(TYPE) | position, BIT(TYPE) | BIT(USER) | BIT(TARGET) | BIT(BODY) |
                                                             BIT(MAJORITY) | ALWAYS | position};
    }
}

const char *chat_success(enum chat_service service)
{
    return define_service(service).says_sucesso ? "sucesso" : "OK";
}
