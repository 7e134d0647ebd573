/* parte5-chat/wire/chat_message_change: the rules' notes and notices, encoded and decoded again. */
#include "parte5-chat/wire/chat_message_change.h"

#include "tests/unit/unit_chat.h"

#include <string.h>

/* Encodes the message in that encoding, and decodes it into the fixture's message. */
static void round_trip(struct fixture *f, const struct chat_message *message, enum chat_direction direction,
                       enum chat_encoding encoding)
{
    buffer_clear(&f->bytes);
    int status = chat_message_encode(message, direction, encoding, CHAT_NOTE_MAX, &f->bytes, &f->error);
    assert_int_equal(status, 0);

    status = chat_message_decode(&f->message, direction, buffer_text(&f->bytes), CHAT_NOTE_MAX, &f->error);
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

    if (type == CHANGE_REIGN) { /* no client requests this change */
        fields.request_id = fields.user = (struct text){0};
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

static void assert_notes_equal(const struct replication_note *a, const struct replication_note *b)
{
    assert_int_equal(a->type, b->type);
    assert_int_equal(a->from, b->from);
    assert_true(a->epoch == b->epoch && a->seq == b->seq && a->last_epoch == b->last_epoch);
    if (a->type == NOTE_PING) {
        assert_true(a->committed == b->committed && a->counted == b->counted);
    }
    if (a->type == NOTE_PING || a->type == NOTE_ACK) {
        assert_true(a->ack_ms == b->ack_ms);
    }
    if (a->type == NOTE_CHANGES) {
        assert_true(a->whole == b->whole && a->after_seq == b->after_seq && a->after_epoch == b->after_epoch);
    }
    assert_int_equal(a->changes.count, b->changes.count);
    for (size_t i = 0; i < a->changes.count; i++) {
        assert_changes_equal(a->changes.items[i], b->changes.items[i]);
    }
}

static void expect_note_round_trip(struct fixture *f, const struct replication_note *note,
                                   enum chat_service service)
{
    for (int encoding = CHAT_MESSAGEPACK; encoding <= CHAT_JSON; encoding++) {
        struct chat_message message = message_from_note(note);
        struct replication_note decoded;
        assert_int_equal(message.service, service);
        round_trip(f, &message, CHAT_REQUEST, (enum chat_encoding)encoding);
        assert_true(note_from_message(&f->message, &decoded));
        assert_notes_equal(note, &decoded);
    }
}

static void every_note_survives_a_round_trip(void **state)
{
    static const enum chat_service services[] = {
        [NOTE_ASK] = SERVICE_REPLICATE_ASK,     [NOTE_ANSWER] = SERVICE_REPLICATE_ANSWER,
        [NOTE_FETCH] = SERVICE_REPLICATE_FETCH, [NOTE_CHANGES] = SERVICE_REPLICATE_CHANGES,
        [NOTE_ACK] = SERVICE_REPLICATE_ACK,     [NOTE_REFUSE] = SERVICE_REPLICATE_REFUSE,
        [NOTE_PING] = SERVICE_REPLICATE_PING};

    for (int type = NOTE_ASK; type <= NOTE_PING; type++) {
        struct replication_note note = {.type = (enum replication_note_type)type,
                                        .from = 63,
                                        .epoch = EPOCH_MAX,
                                        .seq = INT64_MAX,
                                        .last_epoch = 130,
                                        .committed = 9,
                                        .counted = true,
                                        .ack_ms = 8,
                                        .after_seq = 7,
                                        .after_epoch = 66};
        expect_note_round_trip(*state, &note, services[type]);

        /* The same note with all fields zero. */
        note.from = VOLUME;
        note.epoch = note.seq = note.last_epoch = note.committed = note.after_seq = note.after_epoch = 0;
        note.counted = false;
        note.ack_ms = 0;
        expect_note_round_trip(*state, &note, services[type]);
    }
}

static void a_note_with_one_change_uses_the_service_of_its_type(void **state)
{
    static const enum chat_service services[CHANGE_TYPE_COUNT] = {
        [CHANGE_REGISTER] = SERVICE_REPLICATE_CHANGES, [CHANGE_LOGIN] = SERVICE_REPLICATE_LOGIN,
        [CHANGE_CHANNEL] = SERVICE_REPLICATE_CHANNEL,  [CHANGE_SUBSCRIBE] = SERVICE_REPLICATE_CHANGES,
        [CHANGE_LEAVE] = SERVICE_REPLICATE_CHANGES,    [CHANGE_PUBLISH] = SERVICE_REPLICATE_PUBLISH,
        [CHANGE_MESSAGE] = SERVICE_REPLICATE_MESSAGE,  [CHANGE_REIGN] = SERVICE_REPLICATE_CHANGES};

    for (int type = 0; type < CHANGE_TYPE_COUNT; type++) {
        struct replication_note note = {.type = NOTE_CHANGES, .from = 1, .epoch = 65};
        add_change(&note.changes, (enum change_type)type, 8);
        expect_note_round_trip(*state, &note, services[type]);
        change_list_free(&note.changes);
    }
}

/* The largest note: the most changes, each of the greatest length. */
static void the_longest_note_fits(void **state)
{
    struct replication_note note = {.type = NOTE_CHANGES, .from = 1, .epoch = 65, .whole = true};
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
        change_list_add(&note.changes, change);
        change_unref(change);
    }
    expect_note_round_trip(*state, &note, SERVICE_REPLICATE_CHANGES);
    change_list_free(&note.changes);
}

static void an_invalid_note_is_refused(void **state)
{
    (void)state;
    struct chat_message message = {.service = SERVICE_LOGIN};
    struct replication_note note;

    assert_false(note_from_message(&message, &note));
    message = (struct chat_message){.service = SERVICE_REPLICATE_ACK, .status = STATUS_ERROR};
    assert_false(note_from_message(&message, &note));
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

static void every_notice_survives_a_round_trip(void **state)
{
    static const enum notice_type types[] = {NOTICE_ELECTION, NOTICE_ELECTION_OK, NOTICE_COORDINATOR};

    for (size_t i = 0; i < COUNT_OF(types); i++) {
        struct notice notice = {.type = types[i], .from = 3, .epoch = 67};
        struct notice decoded;
        struct chat_message message = message_from_notice(&notice, TEXT("server3"));
        enum chat_direction direction = notice.type == NOTICE_ELECTION_OK ? CHAT_ANSWER : CHAT_REQUEST;
        round_trip(*state, &message, direction, CHAT_MESSAGEPACK);
        assert_true(notice_from_message(&((struct fixture *)*state)->message, direction, &decoded));
        assert_int_equal(decoded.type, notice.type);
        assert_int_equal(decoded.from, 3);
        assert_true(decoded.epoch == 67);
    }
}

static void the_reference_servers_list_is_a_notice(void **state)
{
    struct fixture *f = *state;
    const struct text names[] = {{0}, TEXT("s1"), TEXT("s2"), TEXT("s9")};
    const struct text list = TEXT("{\"service\":\"list\",\"data\":{\"list\":[{\"name\":\"s1\",\"rank\":1},"
                                  "{\"name\":\"s9\",\"rank\":63}]}}");

    assert_int_equal(decode(f, CHAT_ANSWER, list), 0);
    struct notice notice = notice_from_list(&f->message.list, names, 3, 1);
    assert_int_equal(notice.type, NOTICE_LIST);
    assert_true(notice.servers == (SERVER_BIT(1) | SERVER_BIT(3)) && notice.swapped == 0);

    f->message.list.items[0].rank = 64; /* s1 has returned, and got a new rank */
    assert_true(notice_from_list(&f->message.list, names, 3, 1).swapped == SERVER_BIT(3));
    assert_true(notice_from_list(&f->message.list, names, 3, 3).swapped == SERVER_BIT(1));
    assert_true(notice_from_list(&f->message.list, names, 3, 2).swapped == 0);
}

/* Other authors' servers announce a name without a number. The rules ignore such a notice. */
static void a_message_without_a_sender_is_ignored(void **state)
{
    struct fixture *f = *state;
    struct notice notice;
    const struct text announcement = TEXT("{\"service\":\"servers\",\"data\":{\"coordinator\":\"s1\"}}");

    assert_int_equal(decode(f, CHAT_REQUEST, announcement), 0);
    assert_false(notice_from_message(&f->message, CHAT_REQUEST, &notice));
    assert_int_equal(decode(f, CHAT_REQUEST, TEXT("{\"service\":\"users\",\"data\":{}}")), 0);
    assert_false(notice_from_message(&f->message, CHAT_REQUEST, &notice));
}

UNIT_MAIN(TEST(every_note_survives_a_round_trip), TEST(a_note_with_one_change_uses_the_service_of_its_type),
          TEST(the_longest_note_fits), TEST(an_invalid_note_is_refused),
          TEST(a_write_request_becomes_a_change), TEST(a_message_is_published_on_the_topic_of_its_target),
          TEST(a_history_survives_a_round_trip), TEST(a_history_is_cut_where_it_would_not_fit),
          TEST(every_notice_survives_a_round_trip), TEST(the_reference_servers_list_is_a_notice),
          TEST(a_message_without_a_sender_is_ignored))
