/* paxos/wire/state_json and fields: the batches of writes and reads that a learner sends to a store. */
#include "paxos/rules/learner_state.h"
#include "paxos/wire/fields.h"
#include "paxos/wire/state_json.h"

#include "tests/unit/unit.h"

static void read_object(struct json_object *object, const char *json)
{
    assert_int_equal(json_object_read(object, text_of(json), nullptr), 0);
}

static int read_writes(struct writes *writes, const char *json, bool with_data, struct error *error)
{
    struct json_object object = {};

    read_object(&object, json);
    int code = writes_read(writes, &object, with_data, error);
    json_object_free(&object);
    return code;
}

/* ---- fields ---- */

static void an_array_yields_its_items_of_any_type(void **)
{
    static const char *const wanted[] = {"[1,[2,{\"a\":\"]\"}]]", "\"a\\\\\\\",b\"", "{}", "-1.5e3", "null"};
    struct json_object object = {};
    struct json_scan items;
    struct text item;
    struct error error;
    size_t count = 0;

    read_object(&object, "{\"a\":[ [1,[2,{\"a\":\"]\"}]], \"a\\\\\\\",b\", {}, -1.5e3, null ],"
                         "\"b\":[],\"c\":{}}");
    assert_int_equal(field_array(&object, "a", &items, &error), 0);
    while (field_next(&items, &item)) {
        assert_text_equal(item, text_of(wanted[count++]));
    }
    assert_int_equal(count, 5);

    assert_int_equal(field_array(&object, "b", &items, &error), 0);
    assert_false(field_next(&items, &item));

    assert_int_equal(field_array(&object, "c", &items, &error), ERROR_FIELD_TYPE);
    assert_string_equal(error.text, "c must be of type array, not object");
    assert_int_equal(field_array(&object, "d", &items, &error), ERROR_FIELD_MISSING);
    json_object_free(&object);
}

static void a_number_is_whole_and_has_at_most_64_bits(void **)
{
    static const char *const bad[] = {"-1", "01", "1.0", "1e3", "18446744073709551616", "", "x"};
    uint64_t number = 5;

    assert_true(field_item_number(TEXT("18446744073709551615"), &number));
    assert_true(number == UINT64_MAX);
    assert_true(field_item_number(TEXT("0"), &number));
    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        assert_false(field_item_number(text_of(bad[i]), &number));
    }
    assert_int_equal(number, 0);
}

/* ---- writes ---- */

static void a_batch_has_its_range_and_its_writes(void **)
{
    const char *batch = "{\"first\":2,\"last\":4,\"writes\":["
                        "{\"number\":3,\"resource\":\"x\",\"data\":{\"a\":[1,\"],{\\\"\"]},\"timestamp\":5},"
                        "{\"number\":4,\"resource\":\"\\u00e9\",\"data\":null}]}";
    struct writes writes = {};
    struct error error;

    assert_int_equal(read_writes(&writes, batch, true, &error), 0);
    assert_int_equal(writes.first, 2);
    assert_int_equal(writes.last, 4);
    assert_int_equal(writes.count, 2);

    assert_text_equal(writes.items[0].name, TEXT("x"));
    assert_text_equal(writes.items[0].data, TEXT("{\"a\":[1,\"],{\\\"\"]}"));
    assert_int_equal(writes.items[0].timestamp, 5);

    assert_int_equal(writes.items[1].version, 4);
    assert_text_equal(writes.items[1].name, TEXT("\xC3\xA9"));
    assert_text_equal(writes.items[1].data, TEXT("null"));
    writes_free(&writes);
}

static void the_short_form_is_one_write(void **)
{
    const char *without_data = "{\"number\":7,\"resource\":\"x\"}";
    struct writes writes = {};
    struct error error;

    assert_int_equal(read_writes(&writes, without_data, false, &error), 0);
    assert_int_equal(writes.first, 7);
    assert_int_equal(writes.last, 7);
    assert_int_equal(writes.count, 1);

    assert_int_equal(read_writes(&writes, without_data, true, &error), ERROR_FIELD_MISSING);
    assert_string_equal(error.text, "data is missing");
    writes_free(&writes);
}

static void timestamps_become_milliseconds(void **)
{
    struct paxos_operation native = {.timestamp = TEXT("1763689000250")};
    struct paxos_operation message = {.timestamp = TEXT("1763689000.25"), .message_uuid = TEXT("5f1d")};
    struct paxos_operation negative = {.timestamp = TEXT("-1")};
    struct paxos_operation huge = {.timestamp = TEXT("1e300")};

    assert_int_equal(learner_state_timestamp(&native), 1763689000250);
    assert_int_equal(learner_state_timestamp(&message), 1763689000250);
    assert_int_equal(learner_state_timestamp(&negative), 0);
    assert_int_equal(learner_state_timestamp(&huge), 0);
}

/* ---- reads ---- */

static void several_reads_are_answered_in_their_order(void **)
{
    struct resources resources = {};
    struct json_object question = {};
    struct json_object item = {};
    struct buffer out = {};
    struct error error;

    resources_set(&resources, &(struct resource){TEXT("b"), TEXT("[1]"), 1, 10});
    resources_set(&resources, &(struct resource){TEXT("a\""), TEXT("\"v\""), 2, 20});

    read_object(&question, "{\"reads\":[{\"resource\":\"b\"},{\"resource\":\"c\"},{\"all\":true}]}");
    assert_int_equal(reads_answer(&resources, &question, &item, &out, &error), 0);
    assert_text_equal(buffer_text(&out), TEXT("[{\"data\":[1],\"version\":1,\"timestamp\":10},"
                                              "{\"data\":null,\"version\":0,\"timestamp\":0},"
                                              "{\"snapshot\":{\"a\\\"\": \"v\", \"b\": [1]}}]"));

    read_object(&question, "{\"reads\":[{\"all\":1}]}");
    assert_int_equal(reads_check(&question, &item, &error), ERROR_FIELD_MISSING);
    buffer_free(&out);
    json_object_free(&question);
    json_object_free(&item);
    resources_free(&resources);
}

UNIT_MAIN(cmocka_unit_test(an_array_yields_its_items_of_any_type),
          cmocka_unit_test(a_number_is_whole_and_has_at_most_64_bits),
          cmocka_unit_test(a_batch_has_its_range_and_its_writes),
          cmocka_unit_test(the_short_form_is_one_write), cmocka_unit_test(timestamps_become_milliseconds),
          cmocka_unit_test(several_reads_are_answered_in_their_order))
