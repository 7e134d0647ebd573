/* common/base/text: valid and invalid UTF-8, control characters, and text that is safe for a terminal. */
#include "common/base/text.h"

#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

/* Encodes a code point as UTF-8, without checks. Returns the length. */
static size_t encode(uint32_t point, char out[4])
{
    size_t length = 1 + (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
    static const unsigned char lead[] = {0, 0, 0xC0, 0xE0, 0xF0};

    for (size_t i = length; i-- > 1;) {
        out[i] = (char)(0x80 | (point & 0x3F));
        point >>= 6;
    }
    out[0] = (char)(lead[length] | point);
    return length;
}

static void every_code_point_is_utf8_and_surrogates_are_not(void **)
{
    for (uint32_t point = 0; point <= 0x10FFFF; point++) {
        char bytes[4];
        size_t length = encode(point, bytes);
        bool surrogate = point >= 0xD800 && point <= 0xDFFF;
        if (text_is_utf8((struct text){bytes, length}) == surrogate) {
            fail_msg("U+%04X", (unsigned)point);
        }
        for (size_t cut = 1; cut < length; cut++) {
            assert_false(text_is_utf8((struct text){bytes, cut}));
        }
    }
}

/* A reference decoder that uses only arithmetic. A sequence is valid if encode() gives the same bytes. */
static bool is_one_character(const unsigned char *s, size_t length)
{
    static const unsigned char mask[] = {0, 0, 0x1F, 0x0F, 0x07};
    char again[4];
    uint32_t point = s[0] & mask[length];

    for (size_t i = 1; i < length; i++) {
        if ((s[i] & 0xC0) != 0x80) {
            return false;
        }
        point = point << 6 | (s[i] & 0x3F);
    }
    bool is_scalar = point <= 0x10FFFF && (point < 0xD800 || point > 0xDFFF);
    return is_scalar && encode(point, again) == length && memcmp(again, s, length) == 0;
}

static void sequences_of_two_to_four_bytes_agree_with_the_reference_decoder(void **)
{
    static const unsigned char tails[] = {0x00, 0x41, 0x7F, 0x80, 0x81, 0xBF, 0xC0, 0xFF};
    const size_t tail_count = sizeof tails;
    unsigned char s[4];

    for (unsigned first = 0xC0; first <= 0xFF; first++) {
        size_t length = 2 + (first >= 0xE0) + (first >= 0xF0);
        for (unsigned second = 0; second <= 0xFF; second++) {
            for (size_t i = 0; i < tail_count * tail_count; i++) {
                s[0] = (unsigned char)first;
                s[1] = (unsigned char)second;
                s[2] = tails[i / tail_count];
                s[3] = tails[i % tail_count];
                if (text_is_utf8((struct text){(char *)s, length}) != is_one_character(s, length)) {
                    fail_msg("%02X %02X %02X %02X, %zu bytes", s[0], s[1], s[2], s[3], length);
                }
            }
        }
    }
}

static void overlong_forms_are_refused(void **)
{
    assert_false(text_is_utf8(TEXT("\xC0\x80")));
    assert_false(text_is_utf8(TEXT("\xC1\xBF")));
    assert_false(text_is_utf8(TEXT("\xE0\x80\xAF")));
    assert_false(text_is_utf8(TEXT("\xE0\x9F\xBF")));
    assert_false(text_is_utf8(TEXT("\xF0\x8F\xBF\xBF")));
}

static void nothing_above_10ffff_is_utf8(void **)
{
    assert_true(text_is_utf8(TEXT("\xF4\x8F\xBF\xBF")));
    assert_false(text_is_utf8(TEXT("\xF4\x90\x80\x80")));
    assert_false(text_is_utf8(TEXT("\xF5\x80\x80\x80")));
    assert_false(text_is_utf8(TEXT("\xF8\x88\x80\x80\x80")));
}

static void one_bad_byte_is_found_at_any_position(void **)
{
    char text[41];

    for (size_t length = 1; length < sizeof text; length++) {
        for (size_t at = 0; at < length; at++) {
            memset(text, 'a', length);
            assert_true(text_is_utf8((struct text){text, length}));
            text[at] = (char)0x80;
            assert_false(text_is_utf8((struct text){text, length}));
            text[at] = (char)0xC3; /* the first byte of a character, without the second */
            assert_false(text_is_utf8((struct text){text, length}));
        }
    }
}

static void a_null_text_is_valid_and_empty(void **)
{
    assert_true(text_is_utf8((struct text){}));
    assert_false(text_has_control((struct text){}));
    assert_int_equal(text_trim((struct text){}).length, 0);
}

static bool is_control(uint32_t point)
{
    return point <= 0x1F || (point >= 0x7F && point <= 0x9F);
}

static void the_65_controls_are_found_and_nothing_else_is(void **)
{
    for (uint32_t point = 0; point < 0x3000; point++) {
        char bytes[6] = "a";
        size_t length = 1 + encode(point, bytes + 1);
        bytes[length++] = 'b';
        if (text_has_control((struct text){bytes, length}) != is_control(point)) {
            fail_msg("U+%04X", (unsigned)point);
        }
    }
}

static void a_printable_text_is_utf8_without_controls(void **)
{
    for (uint32_t point = 1; point < 0x3000; point++) {
        char before[8] = "a";
        char after[8];
        before[1 + encode(point, before + 1)] = 'b';
        memcpy(after, before, sizeof after);
        text_make_printable(after);
        if (text_has_control(text_of(after)) || !text_is_utf8(text_of(after))) {
            fail_msg("U+%04X is still there", (unsigned)point);
        }
        assert_int_equal(strcmp(after, before) != 0, is_control(point));
    }
}

static void a_control_becomes_one_question_mark(void **)
{
    char text[] = "\x1b[31m \xC2\x9B"
                  "31m\x7F\tç";

    text_make_printable(text);
    assert_string_equal(text, "?[31m ?31m??ç");
}

static void an_invalid_byte_becomes_a_question_mark(void **)
{
    char cut[] = "ação \xC3";

    text_make_printable(cut);
    assert_string_equal(cut, "ação ?");
    char last[] = "\xC2";
    text_make_printable(last);
    assert_string_equal(last, "?");
}

static void a_character_takes_one_column(void **)
{
    assert_int_equal(text_width(TEXT("")), 0);
    assert_int_equal(text_width(TEXT("duplicação ✓")), 12);
}

static void trimming_removes_white_space_only_at_the_ends(void **)
{
    assert_text_equal(text_trim(TEXT(" \t\r\na \t b\r\n")), TEXT("a \t b"));
    assert_text_equal(text_trim(TEXT(" \t\r\n")), TEXT(""));
    assert_text_equal(text_trim(TEXT("\0a\v")), TEXT("\0a\v"));
}

static void a_prefix_comes_first_and_bytes_are_unsigned(void **)
{
    assert_true(text_compare(TEXT("a"), TEXT("ab")) < 0);
    assert_true(text_compare(TEXT("ab"), TEXT("a")) > 0);
    assert_true(text_compare(TEXT(""), TEXT("\0")) < 0);
    assert_true(text_compare(TEXT("z"), TEXT("é")) < 0);
    /* UTF-16 would order these the other way. */
    assert_true(text_compare(TEXT("\xEF\xBF\xBF"), TEXT("\xF0\x90\x80\x80")) < 0);
    assert_int_equal(text_compare((struct text){}, TEXT("")), 0);
}

static void texts_with_a_nul_are_compared_to_their_end(void **)
{
    assert_false(text_equal(TEXT("a\0b"), TEXT("a\0c")));
    assert_false(text_equal(TEXT("a"), TEXT("a\0")));
    assert_true(text_equal(TEXT("a\0b"), TEXT("a\0b")));
    assert_true(text_equal((struct text){}, TEXT("")));
    assert_null(text_of(nullptr).bytes);
}

static void assert_number(const char *text, int64_t least, int64_t most, bool good, int64_t wanted)
{
    int64_t number = 7;

    if (text_to_int(text_of(text), least, most, &number) != good || number != (good ? wanted : 7)) {
        fail_msg("\"%s\" from %lld to %lld gave %lld", text, (long long)least, (long long)most,
                 (long long)number);
    }
}

static void a_whole_number_is_digits_and_nothing_else(void **)
{
    static const char *const wrong[] = {"",    "-",   "+1", " 1", "1 ", "1.0",  "1e3",
                                        "0x1", "--1", "1-", "/",  ":",  "\xff", "\xb1"};

    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        assert_number(wrong[i], INT64_MIN, INT64_MAX, false, 0);
        assert_number(wrong[i], 0, INT64_MAX, false, 0);
    }
    assert_number("0", 0, 0, true, 0);
    assert_number("007", 0, 9, true, 7);
    assert_number("-12", -12, 5, true, -12);
    assert_number("-13", -12, 5, false, 0);
    assert_number("6", -12, 5, false, 0);
    assert_number("-0", 0, 5, false, 0);
    assert_number("9223372036854775807", 0, INT64_MAX, true, INT64_MAX);
    assert_number("9223372036854775808", 0, INT64_MAX, false, 0);
    assert_number("18446744073709551617", 0, INT64_MAX, false, 0);
    assert_number("-9223372036854775808", INT64_MIN, 0, true, INT64_MIN);
    assert_number("-9223372036854775809", INT64_MIN, 0, false, 0);
}

static void a_percent_escape_needs_two_digits_within_the_text(void **)
{
    size_t at = 1;
    char byte = 'x';

    assert_false(text_unescape((struct text){"a%2F", 3}, &at, &byte));
    assert_false(text_unescape(text_of("a%2G"), &at, &byte));
    assert_true(at == 1 && byte == 'x');
    assert_true(text_unescape(text_of("a%2f"), &at, &byte));
    assert_true(at == 3 && byte == '/');
}

static void a_copy_is_cut_to_its_buffer(void **)
{
    char room[4];

    text_copy(room, sizeof room, text_of("abcdef"));
    assert_string_equal(room, "abc");
    text_copy(room, sizeof room, (struct text){"abcdef", 2});
    assert_string_equal(room, "ab");
    text_copy(room, sizeof room, (struct text){});
    assert_string_equal(room, "");
}

static void a_formatted_string_shows_that_it_was_cut(void **)
{
    const char *cut = STRING_OF("%*sçççç", SHORT_STRING_MAX - 5, "");

    assert_string_equal(STRING_OF("%s %d", "node", 7), "node 7");
    assert_string_equal(cut + SHORT_STRING_MAX - 5, "…");
    assert_true(text_is_utf8(text_of(cut)));
}

UNIT_MAIN(cmocka_unit_test(a_formatted_string_shows_that_it_was_cut),
          cmocka_unit_test(a_percent_escape_needs_two_digits_within_the_text),
          cmocka_unit_test(a_copy_is_cut_to_its_buffer),
          cmocka_unit_test(a_whole_number_is_digits_and_nothing_else),
          cmocka_unit_test(every_code_point_is_utf8_and_surrogates_are_not),
          cmocka_unit_test(sequences_of_two_to_four_bytes_agree_with_the_reference_decoder),
          cmocka_unit_test(overlong_forms_are_refused), cmocka_unit_test(nothing_above_10ffff_is_utf8),
          cmocka_unit_test(one_bad_byte_is_found_at_any_position),
          cmocka_unit_test(a_null_text_is_valid_and_empty),
          cmocka_unit_test(the_65_controls_are_found_and_nothing_else_is),
          cmocka_unit_test(a_character_takes_one_column),
          cmocka_unit_test(a_printable_text_is_utf8_without_controls),
          cmocka_unit_test(a_control_becomes_one_question_mark),
          cmocka_unit_test(an_invalid_byte_becomes_a_question_mark),
          cmocka_unit_test(trimming_removes_white_space_only_at_the_ends),
          cmocka_unit_test(a_prefix_comes_first_and_bytes_are_unsigned),
          cmocka_unit_test(texts_with_a_nul_are_compared_to_their_end))
