/* parte5-chat/wire/chat_message_change: the rules' messages, encoded and decoded again. */
#include "parte5-chat/wire/chat_message_change.h"

#include "tests/unit/unit_chat.h"

#include <string.h>

/* Encodes the message in that encoding, and decodes it into the fixture's message. */
static void round_trip(struct fixture *f, const struct chat_message *message, enum chat_direction direction,
                       enum chat_encoding encoding)
{
    buffer_clear(&f->bytes);
    int status =
        chat_message_encode(message, direction, encoding, CHAT_PEER_MESSAGE_MAX, &f->bytes, &f->error);
    assert_int_equal(status, 0);

    status =
        chat_message_decode(&f->message, direction, buffer_text(&f->bytes), CHAT_PEER_MESSAGE_MAX, &f->error);
    assert_int_equal(status, 0);
}

static struct change *make_change(enum change_type type, int64_t seq)
{
    struct change fields = {.type = type,
                            .request_id = TEXT(UUID),
                            .user = TEXT("ana"),
                            .timestamp_ms = 1763689000250,
                            .clock = 42,
                            .seq = seq,
                            .epoch = 65};

    if (type == CHANGE_IN_SYNC_SET) { /* no client requests this change */
        fields.request_id = fields.user = (struct text){};
    }
    if (type == CHANGE_CHANNEL || type == CHANGE_SUBSCRIBE || type == CHANGE_LEAVE ||
        type == CHANGE_PUBLISH) {
        fields.target = TEXT("geral");
    }
    if (type == CHANGE_MESSAGE) {
        fields.target = TEXT("rui");
    }
    if (type == CHANGE_PUBLISH || type == CHANGE_MESSAGE || type == CHANGE_REGISTER) {
        fields.body = TEXT("bom dia \xe2\x98\x95");
    }
    return change_new(&fields);
}

static void assert_changes_equal(const struct change *a, const struct change *b)
{
    assert_int_equal(a->type, b->type);
    assert_text_equal(a->request_id, b->request_id);
    assert_text_equal(a->user, b->user);
    assert_text_equal(a->target, b->target);
    assert_text_equal(a->body, b->body);
    assert_true(a->timestamp_ms == b->timestamp_ms && a->clock == b->clock);
    assert_true(a->seq == b->seq && a->epoch == b->epoch);
}

static void add_change(struct change_list *list, enum change_type type, int64_t seq)
{
    struct change *change = make_change(type, seq);

    change_list_add(list, change);
    change_unref(change);
}

static void assert_message_equal(const struct replication_message *a, const struct replication_message *b)
{
    assert_int_equal(a->type, b->type);
    assert_int_equal(a->from, b->from);
    assert_true(a->epoch == b->epoch && a->seq == b->seq && a->last_epoch == b->last_epoch);
    assert_true(a->answer.committed == b->answer.committed && a->answer.vouches == b->answer.vouches);
    assert_true(a->ping.committed == b->ping.committed && a->ping.gets_changes == b->ping.gets_changes);
    assert_true(a->ping.in_sync_at_ms == b->ping.in_sync_at_ms && a->ack.sent_ms == b->ack.sent_ms);
    assert_true(a->changes.after_seq == b->changes.after_seq &&
                a->changes.after_epoch == b->changes.after_epoch);
    assert_true(a->changes.from_start == b->changes.from_start);
    assert_true(a->changes.lacked_seq == b->changes.lacked_seq);
    assert_int_equal(a->changes.list.count, b->changes.list.count);
    for (size_t i = 0; i < a->changes.list.count; i++) {
        assert_changes_equal(a->changes.list.items[i], b->changes.list.items[i]);
    }
}

static void expect_message_round_trip(struct fixture *f, const struct replication_message *replication,
                                      enum chat_service service)
{
    for (int encoding = CHAT_MESSAGEPACK; encoding <= CHAT_JSON; encoding++) {
        struct chat_message message = message_from_replication(replication);
        struct replication_message decoded;
        assert_int_equal(message.service, service);
        round_trip(f, &message, CHAT_REQUEST, (enum chat_encoding)encoding);
        assert_true(replication_from_message(&f->message, &decoded));
        assert_message_equal(replication, &decoded);
    }
}

static void every_replication_message_survives_a_round_trip(void **state)
{
    static const enum chat_service services[] = {[MESSAGE_ASK] = SERVICE_REPLICATE_ASK,
                                                 [MESSAGE_ANSWER] = SERVICE_REPLICATE_ANSWER,
                                                 [MESSAGE_FETCH] = SERVICE_REPLICATE_FETCH,
                                                 [MESSAGE_CHANGES] = SERVICE_REPLICATE_CHANGES,
                                                 [MESSAGE_ACK] = SERVICE_REPLICATE_ACK,
                                                 [MESSAGE_REFUSE] = SERVICE_REPLICATE_REFUSE,
                                                 [MESSAGE_PING] = SERVICE_REPLICATE_PING};
    static const struct replication_message own_fields[] = {
        [MESSAGE_ANSWER] = {.answer = {9, true}},
        [MESSAGE_CHANGES] = {.changes = {.after_seq = 7, .after_epoch = 66, .lacked_seq = 9}},
        [MESSAGE_ACK] = {.ack = {8}},
        [MESSAGE_PING] = {.ping = {9, true, 8}}};

    for (enum replication_message_type type = MESSAGE_ASK; type <= MESSAGE_PING; type++) {
        struct replication_message replication = own_fields[type];
        replication.type = type;
        replication.from = 63;
        replication.epoch = EPOCH_MAX;
        replication.seq = INT64_MAX;
        replication.last_epoch = 130;
        expect_message_round_trip(*state, &replication, services[type]);

        /* The same message with all fields zero. */
        expect_message_round_trip(*state, &(struct replication_message){type}, services[type]);
    }
}

static void the_lowest_bit_of_an_idle_set_on_the_wire_is_the_first_server(void **)
{
    const struct replication_message sent = {.type = MESSAGE_PING,
                                             .idle_set.servers = SERVER_BIT(1) | SERVER_BIT(SERVERS_MAX)};
    struct chat_message wire = message_from_replication(&sent);
    struct replication_message received;

    assert_int_equal(wire.idle_set, 0x4000000000000001);
    assert_true(replication_from_message(&wire, &received));
    assert_int_equal(received.idle_set.servers, sent.idle_set.servers);
}

static void a_message_with_one_change_uses_the_service_of_its_type(void **state)
{
    static const enum chat_service services[CHANGE_TYPE_COUNT] = {
        [CHANGE_REGISTER] = SERVICE_REPLICATE_CHANGES, [CHANGE_LOGIN] = SERVICE_REPLICATE_LOGIN,
        [CHANGE_CHANNEL] = SERVICE_REPLICATE_CHANNEL,  [CHANGE_SUBSCRIBE] = SERVICE_REPLICATE_CHANGES,
        [CHANGE_LEAVE] = SERVICE_REPLICATE_CHANGES,    [CHANGE_PUBLISH] = SERVICE_REPLICATE_PUBLISH,
        [CHANGE_MESSAGE] = SERVICE_REPLICATE_MESSAGE,  [CHANGE_IN_SYNC_SET] = SERVICE_REPLICATE_CHANGES};

    for (int type = 0; type < CHANGE_TYPE_COUNT; type++) {
        struct replication_message replication = {.type = MESSAGE_CHANGES, .from = 1, .epoch = 65};
        add_change(&replication.changes.list, (enum change_type)type, 8);
        expect_message_round_trip(*state, &replication, services[type]);
        change_list_free(&replication.changes.list);
    }
}

/* The largest message: the most changes, each of the greatest length. */
static void the_longest_message_fits(void **state)
{
    struct replication_message replication = {.type = MESSAGE_CHANGES,
                                              .from = 1,
                                              .epoch = 65,
                                              .changes.from_start = true};
    static char body[CHAT_BODY_MAX];

    memset(body, 'x', sizeof body);
    for (int i = 0; i < REPLICATION_CHANGES_MAX; i++) {
        struct change fields = {.type = CHANGE_PUBLISH,
                                .request_id = TEXT(UUID),
                                .user = TEXT("ana"),
                                .target = TEXT("geral"),
                                .body = {body, sizeof body},
                                .seq = i + 1,
                                .epoch = 65};
        struct change *change = change_new(&fields);
        change_list_add(&replication.changes.list, change);
        change_unref(change);
    }
    expect_message_round_trip(*state, &replication, SERVICE_REPLICATE_CHANGES);
    change_list_free(&replication.changes.list);
}

static void an_invalid_message_is_refused(void **)
{
    struct chat_message message = {.service = SERVICE_LOGIN};
    struct replication_message replication;

    assert_false(replication_from_message(&message, &replication));
    message = (struct chat_message){.service = SERVICE_REPLICATE_ACK, .status = STATUS_ERROR};
    assert_false(replication_from_message(&message, &replication));
}

static void a_write_request_becomes_a_change(void **state)
{
    static const struct {
        const char *json;
        enum change_type type;
        const char *user, *target, *body;
    } cases[] = {
        {"{\"service\":\"login\",\"data\":{\"user\":\"ana\"}}", CHANGE_LOGIN, "ana", "", ""},
        {"{\"service\":\"register\",\"data\":{\"user\":\"ana\",\"password\":\"p\"}}", CHANGE_REGISTER, "ana",
         "", ""},
        {"{\"service\":\"channel\",\"data\":{\"channel\":\"geral\"}}", CHANGE_CHANNEL, "", "geral", ""},
        {"{\"service\":\"subscribe\",\"data\":{\"channel\":\"geral\",\"user\":\"ana\"}}", CHANGE_SUBSCRIBE,
         "ana", "geral", ""},
        {"{\"service\":\"leave\",\"data\":{\"channel\":\"geral\",\"user\":\"ana\"}}", CHANGE_LEAVE, "ana",
         "geral", ""},
        {"{\"service\":\"publish\",\"data\":{\"channel\":\"geral\",\"user\":\"ana\",\"message\":\"oi\"}}",
         CHANGE_PUBLISH, "ana", "geral", "oi"},
        {"{\"service\":\"message\",\"data\":{\"src\":\"ana\",\"dst\":\"rui\",\"message\":\"oi\"}}",
         CHANGE_MESSAGE, "ana", "rui", "oi"},
    };
    struct fixture *f = *state;
    struct change change;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(decode(f, CHAT_REQUEST, text_of(cases[i].json)), 0);
        assert_true(change_from_request(&f->message, &change));
        assert_int_equal(change.type, cases[i].type);
        assert_text_equal(change.user, text_of(cases[i].user));
        assert_text_equal(change.target, text_of(cases[i].target));
        assert_text_equal(change.body, text_of(cases[i].body));
    }
    assert_int_equal(decode(f, CHAT_REQUEST, TEXT("{\"service\":\"users\",\"data\":{}}")), 0);
    assert_false(change_from_request(&f->message, &change));
}

static void a_message_is_published_on_the_topic_of_its_target(void **state)
{
    static const struct {
        enum change_type type;
        enum chat_service service;
        const char *topic;
    } cases[] = {{CHANGE_PUBLISH, SERVICE_PUBLICATION, "geral"},
                 {CHANGE_MESSAGE, SERVICE_PRIVATE_MESSAGE, "rui"}};

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct change *change = make_change(cases[i].type, 8);
        struct chat_message message = message_from_change(change);
        assert_true(change_is_message(change));
        assert_text_equal(change->target, text_of(cases[i].topic));
        round_trip(*state, &message, CHAT_REQUEST, CHAT_MESSAGEPACK);
        struct chat_message *decoded = &((struct fixture *)*state)->message;
        assert_int_equal(decoded->service, cases[i].service);
        assert_text_equal(decoded->message, change->body);
        assert_text_equal(decoded->request_id, change->request_id);
        assert_true(decoded->clock == 42 && decoded->timestamp_ms == 1763689000250 && decoded->seq == 8);
        change_unref(change);
    }

    struct change *login = make_change(CHANGE_LOGIN, 8);
    assert_false(change_is_message(login));
    change_unref(login);
}

static void a_history_survives_a_round_trip(void **state)
{
    struct fixture *f = *state;
    struct chat_message answer = {.service = SERVICE_HISTORY, .status = STATUS_OK};

    add_change(&answer.messages, CHANGE_PUBLISH, 8);
    add_change(&answer.messages, CHANGE_MESSAGE, 9);
    for (int encoding = CHAT_MESSAGEPACK; encoding <= CHAT_JSON; encoding++) {
        round_trip(f, &answer, CHAT_ANSWER, (enum chat_encoding)encoding);
        assert_int_equal(f->message.messages.count, 2);
        assert_changes_equal(f->message.messages.items[0], answer.messages.items[0]);
        assert_changes_equal(f->message.messages.items[1], answer.messages.items[1]);
    }
    chat_message_free(&answer);
}

/* A page holds the newest changes that are sure to fit. */
static void a_history_is_cut_where_it_would_not_fit(void **state)
{
    struct fixture *f = *state;
    struct change *items[100];
    static char body[CHAT_BODY_MAX];

    memset(body, '\x01', sizeof body); /* six bytes in JSON */
    for (int i = 0; i < 100; i++) {
        struct change fields = {.type = CHANGE_PUBLISH,
                                .user = TEXT("ana"),
                                .target = TEXT("geral"),
                                .body = {body, sizeof body},
                                .seq = i + 1};
        items[i] = change_new(&fields);
    }
    for (int encoding = CHAT_MESSAGEPACK; encoding <= CHAT_JSON; encoding++) {
        size_t fits = history_that_fits(items, 100, (enum chat_encoding)encoding, CHAT_MESSAGE_MAX);
        struct chat_message answer = {.service = SERVICE_HISTORY};
        assert_in_range(fits, encoding == CHAT_JSON ? 8 : 50, 99);
        for (size_t i = 100 - fits; i < 100; i++) {
            change_list_add(&answer.messages, items[i]);
        }
        encode(&f->bytes, &answer, CHAT_ANSWER, (enum chat_encoding)encoding); /* fails if it is too long */
        chat_message_free(&answer);
    }
    assert_int_equal(history_that_fits(items, 0, CHAT_JSON, CHAT_MESSAGE_MAX), 0);
    for (int i = 0; i < 100; i++) {
        change_unref(items[i]);
    }
}

static void every_election_message_survives_a_round_trip(void **state)
{
    static const enum coordination_message_type types[] = {MESSAGE_ELECTION, MESSAGE_ELECTION_OK,
                                                           MESSAGE_COORDINATOR};

    for (size_t i = 0; i < COUNT_OF(types); i++) {
        struct coordination_message coordination = {.type = types[i], .from = 3, .epoch = 67};
        struct coordination_message decoded;
        struct chat_message message = message_from_coordination(&coordination, TEXT("server3"));
        enum chat_direction direction = coordination.type == MESSAGE_ELECTION_OK ? CHAT_ANSWER : CHAT_REQUEST;
        round_trip(*state, &message, direction, CHAT_MESSAGEPACK);
        assert_true(coordination_from_message(&((struct fixture *)*state)->message, direction, &decoded));
        assert_int_equal(decoded.type, coordination.type);
        assert_int_equal(decoded.from, 3);
        assert_true(decoded.epoch == 67);
    }
}

static void the_reference_servers_list_is_converted(void **state)
{
    struct fixture *f = *state;
    const struct text names[] = {{0}, TEXT("s1"), TEXT("s2"), TEXT("s9")};
    const struct text list = TEXT("{\"service\":\"list\",\"data\":{\"list\":[{\"name\":\"s1\",\"rank\":1},"
                                  "{\"name\":\"s9\",\"rank\":63}]}}");

    assert_int_equal(decode(f, CHAT_ANSWER, list), 0);
    struct coordination_message coordination = coordination_from_list(&f->message.list, names, 3, 1);
    assert_int_equal(coordination.type, MESSAGE_LIST);
    assert_true(coordination.servers == (SERVER_BIT(1) | SERVER_BIT(3)) && coordination.swapped == 0);

    f->message.list.items[0].rank = 64; /* s1 has returned, and got a new rank */
    assert_true(coordination_from_list(&f->message.list, names, 3, 1).swapped == SERVER_BIT(3));
    assert_true(coordination_from_list(&f->message.list, names, 3, 3).swapped == SERVER_BIT(1));
    assert_true(coordination_from_list(&f->message.list, names, 3, 2).swapped == 0);
}

/* Other authors' servers announce a name without a number. The rules ignore such a message. */
static void a_message_without_a_sender_is_ignored(void **state)
{
    struct fixture *f = *state;
    struct coordination_message coordination;
    const struct text announcement = TEXT("{\"service\":\"servers\",\"data\":{\"coordinator\":\"s1\"}}");

    assert_int_equal(decode(f, CHAT_REQUEST, announcement), 0);
    assert_false(coordination_from_message(&f->message, CHAT_REQUEST, &coordination));
    assert_int_equal(decode(f, CHAT_REQUEST, TEXT("{\"service\":\"users\",\"data\":{}}")), 0);
    assert_false(coordination_from_message(&f->message, CHAT_REQUEST, &coordination));
}

UNIT_MAIN(TEST(every_replication_message_survives_a_round_trip),
          TEST(the_lowest_bit_of_an_idle_set_on_the_wire_is_the_first_server),
          TEST(a_message_with_one_change_uses_the_service_of_its_type), TEST(the_longest_message_fits),
          TEST(an_invalid_message_is_refused), TEST(a_write_request_becomes_a_change),
          TEST(a_message_is_published_on_the_topic_of_its_target), TEST(a_history_survives_a_round_trip),
          TEST(a_history_is_cut_where_it_would_not_fit), TEST(every_election_message_survives_a_round_trip),
          TEST(the_reference_servers_list_is_converted), TEST(a_message_without_a_sender_is_ignored))
