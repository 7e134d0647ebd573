/* common/json/document: large numbers, NUL bytes and ready-made JSON are written exactly. */
#include "common/json/document.h"

#include "tests/unit/unit.h"

#include <math.h>

static void values_that_cjson_would_change_stay_exact(void **)
{
    struct buffer out = {};
    cJSON *document = cJSON_CreateObject();
    cJSON *list = cJSON_AddArrayToObject(document, "list");

    document_add_int(list, nullptr, INT64_MIN + 1);
    document_add_unsigned(list, nullptr, UINT64_MAX);
    document_add_decimal(list, nullptr, 0.5, 3);
    document_add_decimal(list, nullptr, NAN, 3);
    document_add_text(document, "text", (struct text){"a\0\xC2\x9B", 4});
    document_add_json(document, "json", (struct text){"1.0 and more", 3});

    document_write(&out, document);
    buffer_add_char(&out, '\0');
    assert_string_equal(out.bytes, "{\"list\":[-9223372036854775807,18446744073709551615,0.500,null],"
                                   "\"text\":\"a\\u0000\\u009b\",\"json\":1.0}");
    buffer_free(&out);
}

static void a_member_of_another_type_or_letter_case_counts_as_missing(void **)
{
    cJSON *object = cJSON_Parse("{\"word\":\"b\",\"empty\":\"\",\"count\":-3,\"flag\":true}");

    assert_string_equal(document_string(object, "word"), "b");
    assert_string_equal(document_string_or(object, "empty", "?"), "");
    assert_int_equal(document_int(object, "count"), -3);
    assert_true(document_is(object, "word", "a b"));

    assert_string_equal(document_string(object, "WORD"), "");
    assert_string_equal(document_string(nullptr, "word"), "");
    assert_null(document_string_or(object, "count", nullptr));
    assert_int_equal(document_int(object, "flag"), 0);
    assert_false(document_is(object, "other", "a b"));
    cJSON_Delete(object);
}

UNIT_MAIN(cmocka_unit_test(a_member_of_another_type_or_letter_case_counts_as_missing),
          cmocka_unit_test(values_that_cjson_would_change_stay_exact))
