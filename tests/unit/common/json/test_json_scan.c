/* common/json/json_scan: the scanner accepts exactly valid JSON, and finds members and items. */
#include "common/json/json_scan.h"
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

/* True if the scanner can skip the whole text as one object. */
static bool passes(struct text text)
{
    struct json_scan scan = json_scan_of(text);
    struct text name;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name)) {
        json_scan_skip(&scan, nullptr);
    }
    return json_scan_end(&scan);
}

static void only_one_valid_object_is_accepted(void **)
{
    /* The scanner accepts what Python's json does, except NaN, Infinity and halves of surrogate pairs. */
    static const char *const good[] = {"{}",
                                       " { } ",
                                       "{\"a\":1}",
                                       "{\"a\":[]}",
                                       "{\"a\":[1,2]}",
                                       "{\"a\":0}",
                                       "{\"a\":-0}",
                                       "{\"a\":1.5}",
                                       "{\"a\":1e5}",
                                       "{\"a\":1E+05}",
                                       "{\"a\":true}",
                                       "{\"a\":false}",
                                       "{\"a\":null}",
                                       "{\"a\":\"\"}",
                                       "{\"a\":\"\\n\\/\\\"\\\\\"}",
                                       "{\"a\":\"\\u00e9\"}",
                                       "{\"a\":\"\\ud83d\\ude00\"}",
                                       "{\"a\":\"\x7F\"}",
                                       "{\"a\":\"\xC3\xA9\"}",
                                       "{\"a\":[[[[1]]],{\"b\":{}}]}",
                                       "{\"a\":[1,2,3,{\"b\":[]},\"]\"]}"};
    static const char *const wrong[] = {"{\"a\":1,}",
                                        "{,}",
                                        "{\"a\"}",
                                        "{\"a\":}",
                                        "{a:1}",
                                        "{\"a\":1 \"b\":2}",
                                        "{\"a\":[1,]}",
                                        "{\"a\":[,1]}",
                                        "{\"a\":[1 2]}",
                                        "{\"a\":[1}",
                                        "{\"a\":{]}",
                                        "{\"a\":01}",
                                        "{\"a\":-}",
                                        "{\"a\":+1}",
                                        "{\"a\":1.}",
                                        "{\"a\":.5}",
                                        "{\"a\":1e}",
                                        "{\"a\":1e-}",
                                        "{\"a\":0x1}",
                                        "{\"a\":1_0}",
                                        "{\"a\":NaN}",
                                        "{\"a\":tru}",
                                        "{\"a\":nulll}",
                                        "{\"a\":True}",
                                        "{\"a\":\"\\x\"}",
                                        "{\"a\":\"\\u00g9\"}",
                                        "{\"a\":\"\\u12\"}",
                                        "{\"a\":\"\\ud83d\"}",
                                        "{\"a\":\"\\ude00\"}",
                                        "{\"a\":\"\\ud83dx\"}",
                                        "{\"a\":\"\\ud83d\\u0041\"}",
                                        "{\"a\":\"\t\"}",
                                        "{\"a\":\"x",
                                        "{\"a\":\"x\\",
                                        "{\"a\":1}}",
                                        "{\"a\":1}{}",
                                        "{\"a\":1} x",
                                        "{",
                                        "[]",
                                        "1",
                                        "",
                                        " ",
                                        "\"a\"",
                                        "{\"a\":1",
                                        "{\"a\":'x'}",
                                        "{'a':1}",
                                        "{\"a\":1}//",
                                        "\xEF\xBB\xBF{}"};

    for (size_t i = 0; i < COUNT_OF(good); i++) {
        if (!passes(text_of(good[i]))) {
            fail_msg("%s is refused", good[i]);
        }
    }
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        if (passes(text_of(wrong[i]))) {
            fail_msg("%s is accepted", wrong[i]);
        }
    }
    assert_false(passes(TEXT("{}\0")));
    assert_false(passes(TEXT("{\"a\":\0}")));
}

static void depth_is_bounded(void **)
{
    struct buffer text = {};

    for (int levels = JSON_SCAN_DEPTH_MAX - 1; levels <= JSON_SCAN_DEPTH_MAX; levels++) {
        buffer_clear(&text);
        buffer_add_string(&text, "{\"a\":");
        for (int i = 0; i < levels; i++) {
            buffer_add_char(&text, '[');
        }
        for (int i = 0; i < levels; i++) {
            buffer_add_char(&text, ']');
        }
        buffer_add_char(&text, '}');
        assert_true(passes(buffer_text(&text)) == (levels < JSON_SCAN_DEPTH_MAX));
    }
    buffer_free(&text);
}

static void only_whole_numbers_are_consumed(void **)
{
    static const struct {
        const char *text;
        bool whole;
        uint64_t number;
    } cases[] = {{"0", true, 0},
                 {"7", true, 7},
                 {"1234567890123456789", true, 1234567890123456789U},
                 {"12345678901234567890", false, 0},
                 {"-1", false, 0},
                 {"1.0", false, 0},
                 {"1e3", false, 0},
                 {"01", false, 0},
                 {"\"1\"", false, 0},
                 {"null", false, 0},
                 {"", false, 0}};

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct json_scan scan = json_scan_of(text_of(cases[i].text));
        uint64_t number = 0;
        assert_true(json_scan_number(&scan, &number) == cases[i].whole);
        assert_true(number == cases[i].number);
        assert_true(cases[i].whole || scan.at == scan.start);
    }
}

static void skipping_a_value_returns_its_text(void **)
{
    struct json_scan scan = json_scan_of(text_of(" { \"a\" : [ 1 , {\"b\":\"]\"} ] , \"c\":\"x\\\"\" }"));
    struct text name;
    struct text value;

    assert_true(json_scan_enter(&scan, '{'));
    assert_true(json_scan_member(&scan, &name));
    assert_text_equal(name, TEXT("a"));
    assert_int_equal(json_scan_peek(&scan), '[');
    assert_true(json_scan_skip(&scan, &value));
    assert_text_equal(value, TEXT("[ 1 , {\"b\":\"]\"} ]"));
    assert_true(json_scan_member(&scan, &name));
    assert_true(json_scan_skip(&scan, &value));
    assert_text_equal(value, TEXT("\"x\\\"\""));
    assert_false(json_scan_member(&scan, &name));
    assert_true(json_scan_end(&scan));
}

/* The text ends at the end of its allocation, so AddressSanitizer catches an over-read. */
static void nothing_behind_the_text_is_read(void **)
{
    static const char whole[] = "{\"a\":[-1.5e+3,true,\"\\ud83d\\ude00x\"],\"b\":null}";

    for (size_t length = 0; length < sizeof whole; length++) {
        char *bytes = malloc(length > 0 ? length : 1);
        assert_non_null(bytes);
        memcpy(bytes, whole, length);
        assert_true(passes((struct text){bytes, length}) == (length == sizeof whole - 1));
        free(bytes);
    }
}

UNIT_MAIN(cmocka_unit_test(only_one_valid_object_is_accepted), cmocka_unit_test(depth_is_bounded),
          cmocka_unit_test(only_whole_numbers_are_consumed),
          cmocka_unit_test(skipping_a_value_returns_its_text),
          cmocka_unit_test(nothing_behind_the_text_is_read))
