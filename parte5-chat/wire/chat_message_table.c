/* The name and the fields of each service.
 *
 * Every message may also have `timestamp`, `clock` and `request_id`, and every answer `status`, `description`
 * and `outcome`. The names follow the assignment's published format. */
#include "parte5-chat/wire/chat_message_table.h"

#include "parte5-chat/rules/replication.h"

const struct field chat_fields[FIELD_COUNT] = {
#define X(code, name, kind, member, least, most)                                                             \
    [FIELD_CODE_##code] = {name, sizeof(name) - 1, kind, offsetof(struct chat_message, member), least, most},
    CHAT_FIELDS(X)
#undef X
};

#define BIT(code)    (UINT64_C(1) << FIELD_CODE_##code)
#define ALWAYS       (BIT(TIMESTAMP) | BIT(CLOCK) | BIT(REQUEST_ID))
#define ALL_ANSWERS  (BIT(STATUS) | BIT(DESCRIPTION) | BIT(OUTCOME))
#define NOTE         (BIT(FROM) | BIT(EPOCH) | BIT(SEQ) | BIT(LAST_EPOCH))
#define NOTE_CHANGES (NOTE | BIT(AFTER_SEQ) | BIT(AFTER_EPOCH) | BIT(CHANGES))

/* No receiver acts on a `timestamp`, or on the `coordinator` of an election. A chat without passwords ignores
 * `token` and `password`, and a chat with passwords refuses a request that lacks them. */
#define IGNORABLE (BIT(TIMESTAMP) | BIT(COORDINATOR) | BIT(TOKEN) | BIT(PASSWORD))

struct service_fields {
    const char *name;
    uint64_t request, request_optional;
    uint64_t answer, answer_optional;
};

static const struct service_fields services[SERVICE_COUNT] = {
    [SERVICE_LOGIN] = {"login", BIT(USER), BIT(PASSWORD), BIT(STATUS), BIT(TOKEN)},
    [SERVICE_REGISTER] = {"register", BIT(USER) | BIT(PASSWORD), 0, BIT(STATUS), 0},
    [SERVICE_USERS] = {"users", 0, BIT(AFTER) | BIT(TOKEN), BIT(USERS), BIT(MORE)},
    [SERVICE_CHANNEL] = {"channel", BIT(CHANNEL), BIT(USER) | BIT(TOKEN), BIT(STATUS), 0},
    [SERVICE_CHANNELS] = {"channels", 0, BIT(AFTER) | BIT(TOKEN), BIT(CHANNELS), BIT(MORE)},
    [SERVICE_SUBSCRIBE] = {"subscribe", BIT(CHANNEL), BIT(USER) | BIT(TOKEN), BIT(STATUS), BIT(MESSAGE)},
    [SERVICE_LEAVE] = {"leave", BIT(CHANNEL), BIT(USER) | BIT(TOKEN), BIT(STATUS), BIT(MESSAGE)},
    [SERVICE_PUBLISH] = {"publish", BIT(USER) | BIT(CHANNEL) | BIT(MESSAGE), BIT(TOKEN), BIT(STATUS),
                         BIT(MESSAGE)},
    [SERVICE_MESSAGE] = {"message", BIT(SRC) | BIT(DST) | BIT(MESSAGE), BIT(TOKEN), BIT(STATUS),
                         BIT(MESSAGE)},
    [SERVICE_HISTORY] = {"history", 0, BIT(CHANNEL) | BIT(USER) | BIT(LIMIT) | BIT(BEFORE) | BIT(TOKEN),
                         BIT(MESSAGES), 0},
    [SERVICE_TIME] = {"time", 0, BIT(TOKEN), BIT(TIME), 0},

    [SERVICE_PUBLICATION] = {"publication", BIT(USER) | BIT(CHANNEL) | BIT(MESSAGE), BIT(SEQ) | BIT(EPOCH), 0,
                             0},
    [SERVICE_PRIVATE_MESSAGE] = {"private_message", BIT(SRC) | BIT(DST) | BIT(MESSAGE), BIT(SEQ) | BIT(EPOCH),
                                 0, 0},
    [SERVICE_SERVERS] = {"servers", BIT(COORDINATOR), BIT(FROM) | BIT(EPOCH), 0, 0},

    [SERVICE_RANK] = {"rank", BIT(USER), BIT(MESSAGE), BIT(RANK), 0},
    [SERVICE_LIST] = {"list", 0, 0, BIT(LIST), 0},
    [SERVICE_HEARTBEAT] = {"heartbeat", BIT(USER), BIT(MESSAGE), 0, 0},

    [SERVICE_CLOCK] = {"clock", 0, BIT(FROM) | BIT(EPOCH) | BIT(ROUND), BIT(TIME),
                       BIT(FROM) | BIT(EPOCH) | BIT(ROUND)},
    [SERVICE_CORRECT] = {"correct", BIT(EPOCH) | BIT(ROUND) | BIT(ADD), BIT(FROM), BIT(STATUS), 0},
    [SERVICE_ELECTION] = {"election", 0, BIT(COORDINATOR) | BIT(FROM) | BIT(EPOCH), BIT(ELECTION),
                          BIT(FROM) | BIT(EPOCH)},
    [SERVICE_GIVE_UP] = {"give_up", BIT(MESSAGE), 0, BIT(STATUS), BIT(MESSAGE)},

    [SERVICE_REPLICATE_LOGIN] = {"replicate_login", NOTE_CHANGES, BIT(WHOLE), 0, 0},
    [SERVICE_REPLICATE_CHANNEL] = {"replicate_channel", NOTE_CHANGES, BIT(WHOLE), 0, 0},
    [SERVICE_REPLICATE_PUBLISH] = {"replicate_publish", NOTE_CHANGES, BIT(WHOLE), 0, 0},
    [SERVICE_REPLICATE_MESSAGE] = {"replicate_message", NOTE_CHANGES, BIT(WHOLE), 0, 0},
    [SERVICE_REPLICATE_CHANGES] = {"replicate_changes", NOTE_CHANGES, BIT(WHOLE), 0, 0},
    [SERVICE_REPLICATE_ASK] = {"replicate_ask", NOTE, 0, 0, 0},
    [SERVICE_REPLICATE_ANSWER] = {"replicate_answer", NOTE, BIT(COUNTED) | BIT(COMMITTED), 0, 0},
    [SERVICE_REPLICATE_FETCH] = {"replicate_fetch", NOTE, 0, 0, 0},
    [SERVICE_REPLICATE_ACK] = {"replicate_ack", NOTE | BIT(STATUS), BIT(SAID), 0, 0},
    [SERVICE_REPLICATE_REFUSE] = {"replicate_refuse", NOTE, 0, 0, 0},
    [SERVICE_REPLICATE_PING] = {"replicate_ping", NOTE | BIT(COMMITTED) | BIT(COUNTED), BIT(SAID), 0, 0},
    [SERVICE_ERROR] = {"error", 0, 0, BIT(STATUS), BIT(MESSAGE)},
};

const char *chat_service_name(enum chat_service service)
{
    return services[service].name;
}

struct field_sets chat_field_sets(enum chat_service service, enum chat_direction direction, bool refused)
{
    const struct service_fields *fields = &services[service];
    bool between_servers = (fields->request | fields->request_optional) & BIT(FROM);
    uint64_t common = ALWAYS | (between_servers ? BIT(TO_RANK) : 0);

    if (direction == CHAT_REQUEST) {
        return (struct field_sets){fields->request, fields->request | fields->request_optional | common,
                                   IGNORABLE & ~fields->request};
    }
    return (struct field_sets){refused ? BIT(STATUS) : fields->answer,
                               fields->answer | fields->answer_optional | common | ALL_ANSWERS,
                               BIT(TIMESTAMP)};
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
        return (struct field_sets){BIT(TYPE) | position,
                                   BIT(TYPE) | BIT(USER) | BIT(TARGET) | BIT(BODY) | ALWAYS | position};
    }
}

const char *chat_success(enum chat_service service)
{
    bool as_login = service == SERVICE_LOGIN || service == SERVICE_REGISTER || service == SERVICE_CHANNEL ||
                    service == SERVICE_SUBSCRIBE || service == SERVICE_LEAVE;

    return as_login ? "sucesso" : "OK";
}
