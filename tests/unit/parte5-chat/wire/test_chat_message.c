/* parte5-chat/wire/chat_message: every service and every field of the tables, both ways and in both
 * encodings. */
#include "tests/unit/unit_chat.h"

#include <string.h>

/* Checks that every field has the value that it was made with. */
static void check_fields(struct chat_message *message, uint64_t fields)
{
    for (int i = 0; i < FIELD_COUNT; i++) {
        const struct field *field = &chat_fields[i];
        if ((fields & FIELD_BIT(i)) == 0) {
            continue;
        }
        if (field->kind == FIELD_TEXT) {
            assert_text_equal(*(struct text *)field_member(field, message), TEXT("Ol\xc3\xa1!"));
        } else if (field->kind == FIELD_NAME) {
            assert_text_equal(*(struct text *)field_member(field, message), TEXT("Jo\xc3\xa3o da Silva"));
        } else if (field->kind == FIELD_UUID) {
            assert_text_equal(*(struct text *)field_member(field, message), TEXT(UUID));
        } else if (field->kind == FIELD_NUMBER || field->kind == FIELD_MOMENT) {
            assert_true(*(int64_t *)field_member(field, message) == field->most);
        } else if (field->kind == FIELD_FLAG) {
            assert_true(*(bool *)field_member(field, message));
        } else if (field->kind == FIELD_STATUS) {
            assert_int_equal(message->status, STATUS_OK);
        } else if (field->kind == FIELD_NAMES) {
            assert_int_equal(((struct chat_names *)field_member(field, message))->count, 2);
            assert_text_equal(((struct chat_names *)field_member(field, message))->items[1], TEXT("rui"));
        } else if (field->kind == FIELD_RANKS) {
            assert_int_equal(message->list.count, 2);
            assert_int_equal(message->list.items[1].rank, chat_fields[FIELD_CODE_RANK].most);
        } else {
            const struct change_list *changes = field_member(field, message);
            assert_int_equal(changes->count, 2);
            assert_int_equal(changes->items[1]->type, CHANGE_PUBLISH);
            assert_text_equal(changes->items[1]->body, TEXT("Ol\xc3\xa1!"));
            assert_true(changes->items[1]->seq == INT64_MAX);
        }
    }
}

static void check_round_trip(struct fixture *f, enum chat_service service, enum chat_direction direction,
                             const struct field_sets *sets)
{
    make_message(&f->bytes, service, sets->allowed, NO_FIELD, (struct text){});
    assert_int_equal(decode(f, direction, buffer_text(&f->bytes)), 0);
    for (int encoding = CHAT_MESSAGEPACK; encoding <= CHAT_JSON; encoding++) {
        encode(&f->again, &f->message, direction, (enum chat_encoding)encoding);
        assert_int_equal(decode(f, direction, buffer_text(&f->again)), 0);
        assert_int_equal(f->message.service, service);
        assert_int_equal(f->message.encoding, encoding);
        check_fields(&f->message, sets->allowed);

        /* The message points into `again`, which the next round overwrites. Decode it from a copy. */
        buffer_clear(&f->bytes);
        buffer_add(&f->bytes, f->again.bytes, f->again.length);
        assert_int_equal(decode(f, direction, buffer_text(&f->bytes)), 0);
    }
}

static void every_service_survives_a_round_trip(void **state)
{
    for_all_services(*state, check_round_trip);
}

/* The encoder writes only the required fields. It writes the others neither as null nor as zero. */
static void check_smallest(struct fixture *f, enum chat_service service, enum chat_direction direction,
                           const struct field_sets *sets)
{
    uint64_t clocks = FIELD_BIT(FIELD_CODE_TIMESTAMP) | FIELD_BIT(FIELD_CODE_CLOCK);

    make_message(&f->bytes, service, sets->needed | clocks, NO_FIELD, (struct text){});
    assert_int_equal(decode(f, direction, buffer_text(&f->bytes)), 0);
    encode(&f->again, &f->message, direction, CHAT_MESSAGEPACK);

    if (service == SERVICE_CHANNELS && direction == CHAT_ANSWER) { /* it repeats its list */
        make_message(&f->bytes, service, sets->needed | clocks | FIELD_BIT(FIELD_CODE_USERS), NO_FIELD,
                     (struct text){});
    }
    bool has_status = sets->needed & FIELD_BIT(FIELD_CODE_STATUS); /* make_message wrote "OK" */
    size_t more = has_status ? strlen(chat_success(service)) - strlen("OK") : 0;
    assert_int_equal(f->again.length, f->bytes.length + more);
}

static void nothing_is_written_for_fields_that_are_empty(void **state)
{
    for_all_services(*state, check_smallest);
}

static void messages_packed_by_python_are_decoded(void **state)
{
    const struct text login = TEXT("\x82\xa7service\xa5login\xa4"
                                   "data\x83\xa4user\xa3"
                                   "ana\xa9timestamp\xcf\x00\x00\x01\x9a\xa4\x0e\x6d\x3a\xa5"
                                   "clock\x01");
    /* The timestamp is a float with a fraction. */
    const struct text publish =
        TEXT("\x82\xa7service\xa7publish\xa4"
             "data\x85\xa4user\xa3"
             "ana\xa7"
             "channel\xa5geral\xa7message\xb2"
             "bom dia, Jo\xc3\xa3o \xe2\x98\x95\xa9timestamp\xcb\x42\x79\xaa\x40\xe6\xd3\xa8\x00\xa5"
             "clock\x2a");
    const struct text list = TEXT("\x82\xa7service\xa4list\xa4"
                                  "data\x83\xa4list\x92\x82\xa4name\xa7server1\xa4rank\x01\x82\xa4"
                                  "name\xa7server2\xa4rank\x02\xa9timestamp\xcf\x00\x00\x01\x9a\xa4\x0e"
                                  "\x6d\x3a\xa5"
                                  "clock\x07");
    struct fixture *f = *state;

    assert_int_equal(decode(f, CHAT_REQUEST, login), 0);
    assert_int_equal(f->message.service, SERVICE_LOGIN);
    assert_text_equal(f->message.user, TEXT("ana"));
    assert_true(f->message.timestamp_ms == 1763689000250 && f->message.clock == 1);

    assert_int_equal(decode(f, CHAT_REQUEST, publish), 0);
    assert_text_equal(f->message.message, TEXT("bom dia, Jo\xc3\xa3o \xe2\x98\x95"));
    assert_true(f->message.timestamp_ms == 1763689000250 && f->message.clock == 42);

    assert_int_equal(decode(f, CHAT_ANSWER, list), 0);
    assert_int_equal(f->message.list.count, 2);
    assert_text_equal(f->message.list.items[1].name, TEXT("server2"));
    assert_int_equal(f->message.list.items[1].rank, 2);
}

static void unknown_fields_are_skipped(void **state)
{
    /* python: {"service": "users", "data": {"extra": {"a": [1, 2.5, None, True, b"\0\xff", ExtType(5,
     * b"abc")]}, 7: {}, "channel": 5, "users": None}, "more": [[]]} */
    const struct text packed =
        TEXT("\x83\xa7service\xa5users\xa4"
             "data\x84\xa5"
             "extra\x81\xa1"
             "a\x96\x01\xcb\x40\x04\x00\x00\x00\x00\x00\x00\xc0\xc3\xc4\x02\x00\xff\xc7\x03\x05"
             "abc\x07\x80\xa7"
             "channel\x05\xa5users\xc0\xa4more\x91\x90");
    struct fixture *f = *state;

    assert_int_equal(decode(f, CHAT_REQUEST, packed), 0);
    assert_int_equal(f->message.service, SERVICE_USERS);
    assert_int_equal(f->message.channel.length, 0);

    const struct text json =
        TEXT(" {\"more\":[[]],\"data\":{\"extra\":{\"a\":[1,2.5,null]}},\"service\":\"users\"}");
    assert_int_equal(decode(f, CHAT_REQUEST, json), 0);
    assert_int_equal(f->message.encoding, CHAT_JSON);
}

static void the_last_of_two_equal_keys_wins(void **state)
{
    struct fixture *f = *state;
    const struct text json = TEXT("{\"service\":\"login\",\"data\":{\"user\":\"ana\",\"user\":\"rui\"},"
                                  "\"service\":\"heartbeat\"}");

    assert_int_equal(decode(f, CHAT_REQUEST, json), 0);
    assert_int_equal(f->message.service, SERVICE_HEARTBEAT);
    assert_text_equal(f->message.user, TEXT("rui"));
}

static void json_is_written_compactly(void **state)
{
    struct fixture *f = *state;
    struct chat_message message = {.service = SERVICE_PUBLISH,
                                   .timestamp_ms = 1763689000250,
                                   .clock = 42,
                                   .user = TEXT("ana"),
                                   .channel = TEXT("geral"),
                                   .message = TEXT("bom dia\n")};

    encode(&f->bytes, &message, CHAT_REQUEST, CHAT_JSON);
    assert_text_equal(buffer_text(&f->bytes),
                      TEXT("{\"service\":\"publish\",\"data\":{\"timestamp\":1763689000250,\"clock\":42,"
                           "\"user\":\"ana\",\"channel\":\"geral\",\"message\":\"bom dia\\n\"}}"));

    struct chat_message answer = {.service = SERVICE_LOGIN, .status = STATUS_OK};
    encode(&f->bytes, &answer, CHAT_ANSWER, CHAT_JSON);
    assert_text_equal(
        buffer_text(&f->bytes),
        TEXT("{\"service\":\"login\",\"data\":{\"timestamp\":0,\"clock\":0,\"status\":\"sucesso\"}}"));
}

UNIT_MAIN(TEST(every_service_survives_a_round_trip), TEST(nothing_is_written_for_fields_that_are_empty),
          TEST(messages_packed_by_python_are_decoded), TEST(unknown_fields_are_skipped),
          TEST(the_last_of_two_equal_keys_wins), TEST(json_is_written_compactly))
