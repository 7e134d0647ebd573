/* common/replica/kv_service and kv_client: requests and replies of the key-value service as JSON. */
#include "common/replica/kv_client.h"
#include "common/replica/kv_service.h"

#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

#define UUID "5F1D7A70-9f0d-4a43-bb2b-0f2f7a8b9d10"

struct fixture {
    struct kv_request request;
    struct json_object object;
    struct buffer out;
    struct error error;
};

static int setup(void **state)
{
    *state = calloc(1, sizeof(struct fixture));
    return *state == nullptr;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    buffer_free(&fixture->request.value);
    json_object_free(&fixture->object);
    buffer_free(&fixture->out);
    free(fixture);
    return 0;
}

static int read_request(struct fixture *fixture, enum command_type type, const char *json)
{
    return kv_request_read(&fixture->request, type, &fixture->object, text_of(json), &fixture->error);
}

/* Reads the request that the test has written to `out`. */
static int read_written(struct fixture *fixture, enum command_type type)
{
    return kv_request_read(&fixture->request, type, &fixture->object, buffer_text(&fixture->out),
                           &fixture->error);
}

static void requests_are_read(void **state)
{
    struct fixture *fixture = *state;
    const char *set = "{\"value\":{\"b\":1, \"a\":[null]},\"key\":\"x\",\"wait\":true,\"more\":[{}],"
                      "\"message_uuid\":\"" UUID "\"}";
    const char *get = "{\"key\":\"y\",\"wait\":false,\"message_uuid\":null}";

    assert_int_equal(read_request(fixture, COMMAND_SET, set), 0);
    assert_text_equal(fixture->request.key, TEXT("x"));
    assert_text_equal(buffer_text(&fixture->request.value), TEXT("{\"a\":[null],\"b\":1}"));
    assert_string_equal(fixture->request.uuid.text, "5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10");
    assert_true(fixture->request.wait);

    assert_int_equal(read_request(fixture, COMMAND_SET, "{\"key\":\"x\",\"value\":null,\"wait\":null}"), 0);
    assert_text_equal(buffer_text(&fixture->request.value), TEXT("null"));
    assert_string_equal(fixture->request.uuid.text, ""); /* the previous request's UUID is cleared */
    assert_false(fixture->request.wait);

    assert_int_equal(read_request(fixture, COMMAND_GET, get), 0);
    assert_text_equal(fixture->request.key, TEXT("y"));
    assert_int_equal(fixture->request.value.length, 0);

    assert_int_equal(read_request(fixture, COMMAND_PRINT, "{\"key\":7}"), 0);
    assert_int_equal(fixture->request.key.length, 0);
}

static void wrong_requests_name_the_member(void **state)
{
    struct fixture *fixture = *state;
    const struct {
        enum command_type type;
        int code;
        const char *json;
        const char *words;
    } cases[] = {
        {COMMAND_SET, ERROR_NOT_JSON, "", "empty"},
        {COMMAND_SET, ERROR_NOT_JSON, "[]", "not a JSON object"},
        {COMMAND_SET, ERROR_FIELD_MISSING, "{\"value\":1}", "key is missing"},
        {COMMAND_GET, ERROR_FIELD_MISSING, "{\"key\":null}", "key is missing"},
        {COMMAND_GET, ERROR_FIELD_TYPE, "{\"key\":[]}", "key is of type array"},
        {COMMAND_GET, ERROR_FIELD_VALUE, "{\"key\":\"\"}", "key is 0 bytes"},
        {COMMAND_GET, ERROR_FIELD_VALUE, "{\"key\":\"a\\u0000\"}", "control character"},
        {COMMAND_SET, ERROR_FIELD_MISSING, "{\"key\":\"x\"}", "value is missing"},
        {COMMAND_PRINT, ERROR_FIELD_TYPE, "{\"wait\":1}", "wait is of type number"},
        {COMMAND_PRINT, ERROR_FIELD_TYPE, "{\"message_uuid\":1}", "message_uuid is of type number"},
        {COMMAND_PRINT, ERROR_FIELD_VALUE, "{\"message_uuid\":\"x\"}", "message_uuid is \"x\""},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(read_request(fixture, cases[i].type, cases[i].json), cases[i].code);
        assert_non_null(strstr(fixture->error.text, cases[i].words));
    }
}

static void a_value_that_grows_too_long_as_json_is_refused(void **state)
{
    struct fixture *fixture = *state;
    buffer_add_string(&fixture->out, "{\"key\":\"x\",\"value\":\"");
    for (int i = 0; i < MESSAGE_STREAM_MAX / 6; i++) {
        buffer_add_char(&fixture->out, '\x7f'); /* six bytes where it is escaped */
    }
    buffer_add_string(&fixture->out, "\"}");
    assert_int_equal(read_written(fixture, COMMAND_SET), ERROR_TOO_LONG);
}

static void replies_have_their_members_in_order(void **state)
{
    struct fixture *fixture = *state;
    struct kv_reply reply = {.ok = true,
                             .message = "a \"b\"",
                             .seq = MESSAGE_NO_SEQ,
                             .epoch = MESSAGE_NO_EPOCH};

    kv_reply_write(&fixture->out, TEXT("n1"), &reply);
    assert_text_equal(buffer_text(&fixture->out),
                      TEXT("{\"status\":\"ok\",\"message\":\"a \\\"b\\\"\",\"node\":\"n1\"}"));
    buffer_clear(&fixture->out);
    reply = (struct kv_reply){.message = "m",
                              .seq = 0,
                              .epoch = 3,
                              .leader = "n2",
                              .local_value = TEXT("\"v\""),
                              .snapshot = TEXT("{}")};
    kv_reply_write(&fixture->out, TEXT("n1"), &reply);
    assert_text_equal(buffer_text(&fixture->out),
                      TEXT("{\"status\":\"error\",\"message\":\"m\",\"node\":\"n1\",\"seq\":0,\"epoch\":3,"
                           "\"leader\":\"n2\",\"local_value\":\"\\\"v\\\"\",\"snapshot\":\"{}\"}"));
}

static void the_service_reads_the_clients_requests(void **state)
{
    struct fixture *fixture = *state;
    const struct uuid uuid = uuid_new();
    struct command command;

    assert_int_equal(command_parse(TEXT("set k\xc3\xa9 some \"text\" "), &command, &fixture->error), 0);
    kv_client_request(&fixture->out, &command, &uuid, true);
    assert_int_equal(read_written(fixture, COMMAND_SET), 0);
    assert_text_equal(fixture->request.key, TEXT("k\xc3\xa9"));
    assert_text_equal(buffer_text(&fixture->request.value), TEXT("\"some \\\"text\\\"\""));
    assert_string_equal(fixture->request.uuid.text, uuid.text);
    assert_true(fixture->request.wait);
    assert_string_equal(kv_method(command.type), "/kv.KvService/Set");

    command.type = COMMAND_PRINT;
    buffer_clear(&fixture->out);
    kv_client_request(&fixture->out, &command, &uuid, false);
    assert_int_equal(read_written(fixture, COMMAND_PRINT), 0);
    assert_false(fixture->request.wait);
}

static void a_reply_is_shown_unchanged_unless_it_has_control_characters(void **state)
{
    struct fixture *fixture = *state;
    assert_true(kv_client_reply(&fixture->out, TEXT("{\"status\": \"ok\", \"a\": 1.0}"), &fixture->object));
    assert_text_equal(buffer_text(&fixture->out), TEXT("{\"status\": \"ok\", \"a\": 1.0}\n"));
    buffer_clear(&fixture->out);
    assert_true(
        kv_client_reply(&fixture->out, TEXT("{\n\"status\":\"ok\",\"b\":\"\xc2\x9b\"}"), &fixture->object));
    assert_text_equal(buffer_text(&fixture->out), TEXT("{\"status\":\"ok\",\"b\":\"\\u009b\"}\n"));
    buffer_clear(&fixture->out);
    assert_false(kv_client_reply(&fixture->out, TEXT("{\"status\":\"error\"}"), &fixture->object));
    assert_false(kv_client_reply(&fixture->out, TEXT("{\"status\":[\"ok\"]}"), &fixture->object));
    buffer_clear(&fixture->out);
    assert_false(kv_client_reply(&fixture->out, TEXT("\x1b[2J"), &fixture->object));
    assert_false(text_has_control((struct text){fixture->out.bytes, fixture->out.length - 1}));
    assert_int_equal(json_object_read(&fixture->object, buffer_text(&fixture->out), &fixture->error), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN(TEST(requests_are_read), TEST(wrong_requests_name_the_member),
          TEST(a_value_that_grows_too_long_as_json_is_refused), TEST(replies_have_their_members_in_order),
          TEST(the_service_reads_the_clients_requests),
          TEST(a_reply_is_shown_unchanged_unless_it_has_control_characters))
