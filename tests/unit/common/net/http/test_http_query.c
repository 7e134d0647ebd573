/* common/net/http: percent-encoding in the target of a request, and the look-up of headers. */
#include "common/net/http/http_header.h"
#include "common/net/http/http_server.h"

#include "tests/unit/unit.h"

#include <string.h>

static void expect_refused(const char *encoded)
{
    struct buffer out = {};

    buffer_add_string(&out, "before:");
    assert_false(http_decode(text_of(encoded), false, &out));
    assert_string_equal(buffer_string(&out), "before:");
    buffer_free(&out);
}

static void percent_escapes_and_plus_signs_are_decoded(void **)
{
    struct buffer out = {};

    assert_true(http_decode(text_of("/a%20b%2Fc%c3%A7+"), false, &out));
    assert_true(text_equal(buffer_text(&out), text_of("/a b/c\xc3\xa7+")));

    buffer_clear(&out);
    assert_true(http_decode(text_of("a+b%2B"), true, &out));
    assert_true(text_equal(buffer_text(&out), text_of("a b+")));

    buffer_clear(&out);
    assert_true(http_decode(text_of(""), true, &out));
    assert_int_equal(out.length, 0);
    buffer_free(&out);
}

static void an_invalid_encoding_appends_nothing(void **)
{
    static const char *const wrong[] = {"%", "a%4", "%4g", "%g4", "%%", "x%ff", "%c3", "%ed%a0%80", "\xff"};

    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        expect_refused(wrong[i]);
    }
}

/* `expected` is nullptr if the query must not have that name. */
static void expect_found(const char *query, const char *name, const char *expected)
{
    struct buffer out = {};

    assert_int_equal(http_query_get(text_of(query), name, &out), expected != nullptr);
    assert_true(text_equal(buffer_text(&out), text_of(expected != nullptr ? expected : "")));
    buffer_free(&out);
}

static void a_query_yields_the_first_value_of_a_name(void **)
{
    expect_found("wait=decided", "wait", "decided");
    expect_found("a=1&wait=x+y%26z&b", "wait", "x y&z");
    expect_found("a=1&b", "b", "");
    expect_found("a=1=2", "a", "1=2");
    expect_found("a=1&a=2", "a", "1");
    expect_found("&&a=1&", "a", "1");
    expect_found("ab=1", "a", nullptr);
    expect_found("a=%zz", "a", nullptr);
    expect_found("", "a", nullptr);
    assert_false(http_query_get((struct text){}, "a", &(struct buffer){}));
}

static void a_header_is_found_by_its_whole_name_in_any_case(void **)
{
    struct text headers = TEXT("Retry-After-All-This-Time:1\nHost: a:1 \nExpect:\nhost:b\n");

    assert_text_equal(http_header_get(headers, "host"), TEXT("a:1"));
    assert_text_equal(http_header_get(headers, "HOST"), TEXT("a:1"));
    assert_null(http_header_get(headers, "hos").bytes);
    assert_null(http_header_get(headers, "retry-after-all-").bytes);
    assert_non_null(http_header_get(headers, "expect").bytes);
    assert_null(http_header_get((struct text){}, "host").bytes);
}

UNIT_MAIN(cmocka_unit_test(percent_escapes_and_plus_signs_are_decoded),
          cmocka_unit_test(an_invalid_encoding_appends_nothing),
          cmocka_unit_test(a_query_yields_the_first_value_of_a_name),
          cmocka_unit_test(a_header_is_found_by_its_whole_name_in_any_case))
