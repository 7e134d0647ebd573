/* common/net/grpc/grpc_frame: messages that arrive in pieces, and the time-outs and sentences in headers. */
#include "common/net/grpc/grpc_frame.h"

#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

/* Feeds bytes in pieces of one size. Returns the first error, or else the status at the end of the input. */
static enum grpc_status feed(struct grpc_reader *reader, struct text bytes, size_t piece, struct error *error)
{
    for (size_t at = 0; at < bytes.length; at += piece) {
        size_t length = bytes.length - at < piece ? bytes.length - at : piece;
        enum grpc_status status = grpc_reader_feed(reader, (const uint8_t *)bytes.bytes + at, length, error);
        if (status != GRPC_OK) {
            return status;
        }
    }
    return grpc_reader_end(reader, error);
}

static void a_message_is_read_from_any_pieces(void **)
{
    const struct text bytes = TEXT("\0\0\0\0\x0bhello world");
    struct grpc_reader reader = {};
    struct error error;

    for (size_t piece = 1; piece <= bytes.length; piece++) {
        grpc_reader_start(&reader, 11);
        assert_int_equal(feed(&reader, bytes, piece, &error), GRPC_OK);
        assert_text_equal(buffer_text(&reader.message), TEXT("hello world"));
    }
    buffer_free(&reader.message);
}

static void an_empty_message_is_a_message(void **)
{
    struct grpc_reader reader = {};
    struct error error;

    grpc_reader_start(&reader, 0);
    assert_int_equal(feed(&reader, TEXT("\0\0\0\0\0"), 2, &error), GRPC_OK);
    assert_int_equal(reader.message.length, 0);
    buffer_free(&reader.message);
}

static void anything_but_one_plain_message_is_refused(void **)
{
    const struct {
        struct text bytes;
        enum grpc_status status;
    } cases[] = {
        {TEXT(""), GRPC_UNIMPLEMENTED},
        {TEXT("\0\0"), GRPC_INTERNAL},
        {TEXT("\0\0\0\0\2a"), GRPC_INTERNAL},
        {TEXT("\0\0\0\0\1ab"), GRPC_UNIMPLEMENTED},
        {TEXT("\0\0\0\0\0\0\0\0\0\0"), GRPC_UNIMPLEMENTED},
        {TEXT("\1\0\0\0\1a"), GRPC_UNIMPLEMENTED},
        {TEXT("\2\0\0\0\1a"), GRPC_INTERNAL},
        {TEXT("\0\0\0\0\7abcdefg"), GRPC_RESOURCE_EXHAUSTED},
        {TEXT("\0\xff\xff\xff\xff"), GRPC_RESOURCE_EXHAUSTED},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        for (size_t piece = 1; piece <= 10; piece++) {
            struct grpc_reader reader = {};
            struct error error = {};
            grpc_reader_start(&reader, 6);
            assert_int_equal(feed(&reader, cases[i].bytes, piece, &error), cases[i].status);
            assert_true(strlen(error.text) > 0);
            buffer_free(&reader.message);
        }
    }
}

static void an_announced_length_allocates_no_memory(void **)
{
    struct grpc_reader reader = {};
    struct error error;
    const struct text begun = TEXT("\0\x3f\xff\xff\xffxyz"); /* three bytes of a gibibyte */

    grpc_reader_start(&reader, 1 << 30);
    assert_int_equal(grpc_reader_feed(&reader, (const uint8_t *)begun.bytes, begun.length, &error), GRPC_OK);
    assert_true(reader.message.capacity < 1024);
    buffer_free(&reader.message);
}

static void a_frame_starts_with_its_length_in_big_endian(void **)
{
    static char message[0x01020304];
    char *frame = grpc_frame_new((struct text){message, sizeof message}, 0);

    assert_memory_equal(frame, "\0\1\2\3\4", GRPC_PREFIX_LENGTH);
    free(frame);
}

static void timeouts_have_a_number_and_a_unit(void **)
{
    const struct {
        struct text text;
        uint64_t milliseconds;
    } good[] = {{TEXT("1H"), 3600000}, {TEXT("2M"), 120000}, {TEXT("10S"), 10000},
                {TEXT("1500m"), 1500}, {TEXT("1u"), 1},      {TEXT("1001u"), 2},
                {TEXT("1n"), 1},       {TEXT("0S"), 0},      {TEXT("99999999H"), UINT64_C(359999996400000)}};
    const struct text bad[] = {TEXT(""),     TEXT("S"),          TEXT("1"),   TEXT("10"),
                               TEXT("1s"),   TEXT("-1S"),        TEXT("1 S"), TEXT("+1S"),
                               TEXT("1.5S"), TEXT("123456789S"), TEXT("1S ")};
    uint64_t milliseconds;

    for (size_t i = 0; i < COUNT_OF(good); i++) {
        assert_true(grpc_timeout_read(good[i].text, &milliseconds));
        assert_int_equal(milliseconds, good[i].milliseconds);
    }
    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        assert_false(grpc_timeout_read(bad[i], &milliseconds));
    }
}

static void a_timeout_survives_a_round_trip(void **)
{
    const uint64_t values[] = {0, 1, 999, 1000, 1001, 10000, 99999999, 100000000, UINT64_C(99999999000)};
    char text[GRPC_TIMEOUT_LENGTH + 1];
    uint64_t milliseconds;

    for (size_t i = 0; i < COUNT_OF(values); i++) {
        size_t length = grpc_timeout_write(text, values[i]);
        assert_int_equal(length, strlen(text));
        assert_true(grpc_timeout_read((struct text){text, length}, &milliseconds));
        assert_int_equal(milliseconds, values[i]);
    }
    grpc_timeout_write(text, UINT64_MAX);
    assert_string_equal(text, "99999999S");
}

static void status_messages_are_percent_encoded(void **)
{
    struct buffer encoded = {};
    struct buffer decoded = {};

    grpc_sentence_encode(&encoded, TEXT("100% n\xc3\xa3o\n\x7f~ "));
    assert_text_equal(buffer_text(&encoded), TEXT("100%25 n%C3%A3o%0A%7F~ "));
    grpc_sentence_decode(&decoded, buffer_text(&encoded));
    assert_text_equal(buffer_text(&decoded),
                      TEXT("100% n\xc3\xa3o??~ ")); /* control characters are replaced */
    buffer_clear(&decoded);
    grpc_sentence_decode(&decoded, TEXT("%zz%4%41%00%1b[2J%"));
    assert_text_equal(buffer_text(&decoded), TEXT("%zz%4A??[2J%"));
    buffer_clear(&decoded);
    grpc_sentence_decode(&decoded, TEXT("a%C2%9Bb")); /* two bytes, one control character */
    assert_text_equal(buffer_text(&decoded), TEXT("a?b"));
    buffer_clear(&encoded);
    char *endless = malloc(5000);
    memset(endless, 'a', 5000);
    grpc_sentence_encode(&encoded, (struct text){endless, 5000});
    assert_int_equal(encoded.length, GRPC_SENTENCE_MAX);
    free(endless);
    buffer_free(&encoded);
    buffer_free(&decoded);
}

static void only_the_content_types_of_grpc_are_accepted(void **)
{
    assert_true(grpc_content_type_is_grpc(TEXT("application/grpc")));
    assert_true(grpc_content_type_is_grpc(TEXT("application/grpc+json")));
    assert_true(grpc_content_type_is_grpc(TEXT("Application/gRPC;x=y")));
    assert_false(grpc_content_type_is_grpc(TEXT("application/grpc-web")));
    assert_false(grpc_content_type_is_grpc(TEXT("application/grp")));
    assert_false(grpc_content_type_is_grpc(TEXT("")));
}

static void statuses_have_names(void **)
{
    assert_string_equal(grpc_status_name(GRPC_OK), "OK");
    assert_string_equal(grpc_status_name(GRPC_DEADLINE_EXCEEDED), "DEADLINE_EXCEEDED");
    assert_string_equal(grpc_status_name(16), "UNAUTHENTICATED");
    assert_string_equal(grpc_status_name(99), "STATUS_99");
}

UNIT_MAIN(cmocka_unit_test(a_message_is_read_from_any_pieces),
          cmocka_unit_test(an_empty_message_is_a_message),
          cmocka_unit_test(anything_but_one_plain_message_is_refused),
          cmocka_unit_test(an_announced_length_allocates_no_memory),
          cmocka_unit_test(a_frame_starts_with_its_length_in_big_endian),
          cmocka_unit_test(timeouts_have_a_number_and_a_unit),
          cmocka_unit_test(a_timeout_survives_a_round_trip),
          cmocka_unit_test(status_messages_are_percent_encoded),
          cmocka_unit_test(only_the_content_types_of_grpc_are_accepted),
          cmocka_unit_test(statuses_have_names))
