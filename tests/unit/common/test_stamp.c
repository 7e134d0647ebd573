/* common/stamp: the numbers that rules send to each other, on commands and in messages of their own. */
#include "common/stamp.h"

#include "tests/unit/unit.h"

#define PLAIN                                                                                                \
    "{\"command_type\":\"SET\",\"key\":\"x\",\"value\":\"1\",\"sender_id\":\"node1\","                       \
    "\"message_uuid\":\"5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10\",\"timestamp\":1763689000.25}"

static struct message *decode(struct text wire)
{
    struct error error = {};
    struct message *message = message_decode(wire, MESSAGE_STREAM_MAX, &error);
    assert_int_equal(error.code, ERROR_NONE);
    return message;
}

static void assert_encoded(const struct message *message, const char *expected)
{
    struct buffer wire = {};
    message_encode(message, &wire);
    assert_text_equal(buffer_text(&wire), text_of(expected));
    buffer_free(&wire);
}

static void a_stamp_travels_with_its_command(void **)
{
    int64_t numbers[4];
    struct message *plain = decode(TEXT(PLAIN));
    struct message *stamped = stamp_put(plain, (const int64_t[]){3, 0, -1}, 3);
    struct buffer wire = {};

    assert_encoded(plain, PLAIN);
    assert_int_equal(stamp_read(plain, numbers, 4), 0);
    message_encode(stamped, &wire);
    struct message *received = decode(buffer_text(&wire));
    assert_text_equal(received->key, TEXT("x"));
    assert_text_equal(received->stamp, TEXT("[3,0,-1]"));
    assert_int_equal(stamp_read(received, numbers, 4), 3);
    assert_true(numbers[0] == 3 && numbers[1] == 0 && numbers[2] == -1);
    assert_int_equal(stamp_read(received, numbers, 2), 2);
    buffer_free(&wire);
    message_unref(received);
    message_unref(stamped);
    message_unref(plain);
}

static void a_stamp_may_be_any_json(void **)
{
    static const char *const stamps[] = {
        "{\"clock\":[1,2]}", "\"a\"", "[]", "[[1]]", "[1.5]", "7", "[\"]\"]"};
    int64_t numbers[4];
    for (size_t i = 0; i < COUNT_OF(stamps); i++) {
        struct buffer wire = {};
        buffer_add_format(&wire, "%.*s,\"stamp\":%s}", (int)sizeof PLAIN - 2, PLAIN, stamps[i]);
        struct message *message = decode(buffer_text(&wire));
        assert_text_equal(message->stamp, text_of(stamps[i]));
        assert_int_equal(stamp_read(message, numbers, 4), 0);
        message_unref(message);
        buffer_free(&wire);
    }
}

static void a_message_between_rules_has_only_a_sender_and_a_stamp(void **)
{
    struct message *message = stamp_alone(TEXT("node2"), (const int64_t[]){5}, 1);

    assert_encoded(message, "{\"command_type\":\"RULE\",\"sender_id\":\"node2\",\"stamp\":[5]}");
    struct message *received =
        decode(TEXT("{\"command_type\":\"RULE\",\"sender_id\":\"node2\",\"stamp\":[ 5 ],\"key\":7}"));
    assert_int_equal(received->command_type, COMMAND_RULE);
    assert_text_equal(received->sender_id, TEXT("node2"));
    assert_text_equal(received->stamp, TEXT("[5]"));
    message_unref(received);
    message_unref(message);
}

UNIT_MAIN(cmocka_unit_test(a_stamp_travels_with_its_command), cmocka_unit_test(a_stamp_may_be_any_json),
          cmocka_unit_test(a_message_between_rules_has_only_a_sender_and_a_stamp))
