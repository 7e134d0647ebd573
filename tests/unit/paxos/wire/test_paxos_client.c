/* paxos/wire: a client's requests, results, history and latencies. */
#include "paxos/wire/client_request.h"

#include "common/net/http/http_cluster.h"
#include "paxos/client/latencies.h"
#include "paxos/wire/client_history.h"
#include "tests/unit/unit.h"

#include <stdio.h>

static const struct uuid some_uuid = {"5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10"};

/* ---- requests ---- */

static void a_client_never_repeats_a_timestamp(void **)
{
    struct client_identity identity;
    const struct client_operation operation = {.operation = TEXT("PRINT")};
    struct buffer out = {};

    client_identity_init(&identity, "client-1", &some_uuid);
    client_operation_write(&out, &identity, &operation, 1000);
    const struct text first =
        TEXT("{\"clientId\":\"client-1.5f1d7a70\",\"timestamp\":1000,\"operation\":\"PRINT\"}");
    assert_text_equal(buffer_text(&out), first);

    /* The next operation comes in the same microsecond, and two more after the clock was set back. */
    for (int i = 0; i < 3; i++) {
        client_operation_write(&out, &identity, &operation, i == 0 ? 1000 : -5);
        assert_int_equal(identity.last_stamp, 1001 + i);
    }
    buffer_free(&out);
}

static void an_operation_is_forwarded_with_the_clients_identity(void **)
{
    const struct text json =
        TEXT("{\"operation\":\"s\\\"t\",\"resource\":[7],\"data\":{\"b\":1,\"a\":null}}");
    struct json_object object = {};
    struct buffer scratch = {};
    struct buffer out = {};
    struct client_identity identity;
    struct client_operation operation;

    client_identity_init(&identity, "c", &some_uuid);
    identity.notify = "c:8080";
    assert_int_equal(json_object_read(&object, json, nullptr), 0);
    assert_int_equal(client_operation_read(&operation, &object, &scratch, nullptr), 0);
    assert_string_equal(client_operation_path(&operation), "/propose?wait=decided");

    client_operation_write(&out, &identity, &operation, 7);
    assert_text_equal(buffer_text(&out),
                      TEXT("{\"clientId\":\"c.5f1d7a70\",\"timestamp\":7,\"operation\":\"s\\\"t\","
                           "\"resource\":[7],\"data\":{\"a\":null,\"b\":1},\"notify\":\"c:8080\"}"));
    json_object_free(&object);
    buffer_free(&scratch);
    buffer_free(&out);
}

static void a_wrong_operation_is_refused(void **)
{
    static const struct {
        const char *text;
        int code;
    } cases[] = {{"{}", ERROR_FIELD_MISSING},
                 {"{\"operation\":null}", ERROR_FIELD_TYPE},
                 {"{\"operation\":[\"SET\"]}", ERROR_FIELD_TYPE},
                 {"{\"operation\":\"GET\",\"stale\":1}", ERROR_FIELD_TYPE},
                 {"{\"operation\":\"GET\",\"stale\":\"true\"}", ERROR_FIELD_TYPE}};
    struct json_object object = {};
    struct buffer scratch = {};
    struct client_operation operation;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(json_object_read(&object, text_of(cases[i].text), nullptr), 0);
        assert_int_equal(client_operation_read(&operation, &object, &scratch, nullptr), cases[i].code);
    }
    json_object_free(&object);
    buffer_free(&scratch);
}

/* ---- results ---- */

static void check_result(const struct cluster_answer *result, enum answer_form form, bool succeeded,
                         struct text wanted)
{
    struct buffer out = {};
    struct json_object object = {};

    assert_int_equal(client_answer_write(&out, result, form, &object), succeeded);
    assert_text_equal(buffer_text(&out), wanted);
    buffer_free(&out);
    json_object_free(&object);
}

static void a_result_has_the_answer_or_the_error_and_the_attempts(void **)
{
    const struct cluster_answer decided = {.status = 200,
                                           .body = TEXT("{\"value\": {\"b\":1, \"a\":2}, \"instanceId\":9}"),
                                           .proposer = "p:1",
                                           .tries = 2,
                                           .latency_us = 77};
    const struct cluster_answer refused = {.status = 400,
                                           .body = TEXT("{\"error\":\"no\"}"),
                                           .proposer = "p:1"};
    const struct cluster_answer garbled = {.status = 200, .body = TEXT("<html>"), .proposer = "p:1"};
    const struct cluster_answer failed = {.status = 503,
                                          .error = &(struct error){.text = "it was \"not\" done"},
                                          .tries = 3};

    check_result(&decided, ANSWER_WHOLE, true,
                 TEXT("{\"value\":{\"a\":2,\"b\":1},\"instanceId\":9,\"proposer\":\"p:1\",\"tries\":2,"
                      "\"latencyUs\":77}"));
    check_result(&refused, ANSWER_WHOLE, false,
                 TEXT("{\"error\":\"no\",\"proposer\":\"p:1\",\"tries\":0,\"latencyUs\":0}"));
    check_result(&garbled, ANSWER_WHOLE, false,
                 TEXT("{\"error\":\"the proposer's answer is invalid\",\"proposer\":\"p:1\",\"tries\":0,"
                      "\"latencyUs\":0}"));
    check_result(&failed, ANSWER_BRIEF, false,
                 TEXT("{\"error\":\"it was \\\"not\\\" done\",\"tries\":3,\"latencyUs\":0}"));
}

/* A long value is cut between two characters, and becomes a string. */
static void long_values_are_cut(void **)
{
    struct buffer json = {};
    struct buffer out = {};

    buffer_add_string(&json, "[\"");
    while (json.length < CLIENT_SHORT_MAX - 1) {
        buffer_add_char(&json, 'x');
    }
    buffer_add_string(&json, "çççççç\"]");
    client_write_brief(&out, buffer_text(&json));
    assert_true(out.length < json.length + 10);
    assert_memory_equal(out.bytes, "\"[\\\"xxx", 7);
    assert_memory_equal(out.bytes + out.length - 5, "x…\"", 5);
    buffer_clear(&out);
    client_write_brief(&out, TEXT("[1,2]"));
    assert_text_equal(buffer_text(&out), TEXT("[1,2]"));
    buffer_free(&json);
    buffer_free(&out);
}

/* ---- the history ---- */

static void check_history(const struct client_history *history, uint64_t after, size_t most,
                          const char *wanted)
{
    struct buffer out = {};

    document_write(&out, client_history_page(history, after, most));
    assert_text_equal(buffer_text(&out), text_of(wanted));
    buffer_free(&out);
}

static void a_history_returns_only_newer_items(void **)
{
    static struct client_history history;
    char number[24];

    check_history(&history, 0, 10, "{\"next\":0,\"items\":[]}");
    check_history(&history, 99, 10, "{\"next\":0,\"items\":[]}");
    for (int i = 1; i <= 3 * HISTORY_MAX + 1; i++) {
        snprintf(number, sizeof number, "%d", i);
        client_history_add(&history, text_of(number));
    }
    check_history(&history, 1536, 10, "{\"next\":1537,\"items\":[1537]}");
    check_history(&history, 1537, 10, "{\"next\":1537,\"items\":[]}");
    check_history(&history, 0, 2, "{\"next\":1537,\"items\":[1536,1537]}");
    check_history(&history, 1538, 1, "{\"next\":1537,\"items\":[1537]}"); /* a number from before a restart */
    check_history(&history, 0, 0, "{\"next\":1537,\"items\":[]}");
}

/* ---- latencies ---- */

static void percentiles_are_at_most_one_part_in_32_too_low(void **)
{
    static struct latency_histogram latencies;

    assert_int_equal(latencies_percentile(&latencies, 50), 0);
    for (uint64_t us = 1; us <= 100000; us++) {
        latencies_add(&latencies, us);
    }
    for (unsigned percent = 1; percent <= 100; percent++) {
        uint64_t exact = percent * 1000;
        uint64_t estimate = latencies_percentile(&latencies, percent);
        assert_true(estimate <= exact && estimate >= exact - exact / 32 - 1);
    }

    latencies_add(&latencies, 0);
    latencies_add(&latencies, UINT64_MAX);
    assert_int_equal(latencies.count, 100002);
    assert_true(latencies_percentile(&latencies, 100) > 3600000000);
}

static void short_times_are_exact(void **)
{
    for (uint64_t us = 0; us < 2 * LATENCY_STEPS; us++) {
        static struct latency_histogram latencies;
        latencies = (struct latency_histogram){};
        latencies_add(&latencies, us);
        assert_int_equal(latencies_percentile(&latencies, 50), us);
    }
}

UNIT_MAIN(cmocka_unit_test(a_client_never_repeats_a_timestamp),
          cmocka_unit_test(an_operation_is_forwarded_with_the_clients_identity),
          cmocka_unit_test(a_wrong_operation_is_refused),
          cmocka_unit_test(a_result_has_the_answer_or_the_error_and_the_attempts),
          cmocka_unit_test(long_values_are_cut), cmocka_unit_test(a_history_returns_only_newer_items),
          cmocka_unit_test(percentiles_are_at_most_one_part_in_32_too_low),
          cmocka_unit_test(short_times_are_exact))
