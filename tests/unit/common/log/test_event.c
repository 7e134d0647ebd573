/* common/log/event: all events about a command have the same fields in the same order, and discards are
 * rate-limited. */
#include "common/log/event.h"

#include "tests/unit/unit_log.h"

/* A whole line of node1's JSON log, with these fields after the event's name. */
#define LINE(level, event, fields) HEAD(level, event) "," fields "}\n"
#define HEAD(level, event)                                                                                   \
    "{\"ts\":\"TIME\",\"level\":\"" level "\",\"node\":\"node1\",\"event\":\"" event "\""

/* The fields of each command that command() returns. */
#define NAMES        "\"message_uuid\":\"u-1\",\"sender_id\":\"node2\","
#define SET_FIELDS   NAMES "\"command_type\":\"SET\",\"key\":\"x\",\"value\":{\"a\":1}"
#define GET_FIELDS   NAMES "\"command_type\":\"GET\",\"key\":\"x\""
#define PRINT_FIELDS NAMES "\"command_type\":\"PRINT\""

static struct message command(enum command_type type, int64_t seq)
{
    struct message message = {.command_type = type,
                              .value = TEXT("{\"a\":1}"),
                              .sender_id = TEXT("node2"),
                              .message_uuid = TEXT("u-1"),
                              .seq = seq};
    if (type != COMMAND_PRINT) {
        message.key = TEXT("x");
    }
    return message;
}

static void open_json(struct unit_log *unit, enum log_level level)
{
    unit_log_open(unit, (struct log_options){.node = "node1", .screen_json = true, .level = level});
}

/* Expects the log to consist of these lines. nullptr ends the list. */
static void assert_lines(struct unit_log *unit, const char *const *lines)
{
    struct buffer wanted = {};

    for (; *lines != nullptr; lines++) {
        buffer_add_string(&wanted, *lines);
    }
    assert_string_equal(unit_log_flushed(unit), buffer_string(&wanted));
    buffer_free(&wanted);
}

static void a_send_logs_only_the_fields_of_its_command_type(void **)
{
    struct unit_log unit;
    struct message messages[] = {command(COMMAND_SET, MESSAGE_NO_SEQ), command(COMMAND_GET, MESSAGE_NO_SEQ),
                                 command(COMMAND_PRINT, MESSAGE_NO_SEQ)};
    static const char *const wanted[] = {
        LINE("info", "send", SET_FIELDS),
        LINE("info", "send", GET_FIELDS),
        LINE("info", "send", PRINT_FIELDS),
        nullptr,
    };

    open_json(&unit, LOG_INFO);
    for (size_t i = 0; i < 3; i++) {
        event_send(&unit.log, &messages[i]);
    }
    assert_lines(&unit, wanted);
    unit_log_close(&unit);
}

/* Returns the value of "machine" in the `start` event, and checks the fields before it. */
static void read_machine(const char *role, const char *wanted, char machine[32])
{
    struct unit_log unit;
    char head[256];

    open_json(&unit, LOG_INFO);
    event_start(&unit.log, "parte9", role);
    const char *shown = unit_log_flushed(&unit);
    snprintf(head, sizeof head, HEAD("info", "start") ",\"part\":\"parte9\"%s,\"pid\":%d,\"machine\":\"",
             wanted, (int)getpid());
    assert_int_equal(strncmp(shown, head, strlen(head)), 0);
    assert_int_equal(sscanf(shown + strlen(head), "%16[0-9a-f]\"}\n", machine), 1);
    assert_int_equal(strlen(machine), 16);
    unit_log_close(&unit);
}

static void every_start_on_one_machine_logs_the_same_machine(void **)
{
    char first[32];
    char second[32];

    read_machine(nullptr, "", first);
    read_machine("server", ",\"role\":\"server\"", second);
    assert_string_equal(first, second);
}

static void a_delivery_logs_the_local_order_after_the_command(void **)
{
    struct unit_log unit;
    struct message set = command(COMMAND_SET, 0);
    struct message print = command(COMMAND_PRINT, MESSAGE_NO_SEQ);
    static const char *const wanted[] = {
        LINE("info", "deliver", SET_FIELDS ",\"seq\":0,\"ordem_local\":1"),
        LINE("info", "deliver", PRINT_FIELDS ",\"ordem_local\":2,\"snapshot\":{\"x\":{\"a\":1}}"),
        nullptr,
    };

    open_json(&unit, LOG_INFO);
    event_deliver(&unit.log, &set, 1, (struct text){});
    event_deliver(&unit.log, &print, 2, TEXT("{\"x\":{\"a\":1}}"));
    assert_lines(&unit, wanted);
    unit_log_close(&unit);
}

static void a_set_logs_what_it_has_stored_only_if_that_is_another_value(void **)
{
    struct unit_log unit;
    struct message set = command(COMMAND_SET, MESSAGE_NO_SEQ);
    static const char *const wanted[] = {
        LINE("info", "deliver", SET_FIELDS ",\"ordem_local\":1"),
        LINE("info", "deliver", SET_FIELDS ",\"ordem_local\":2,\"stored\":null"),
        nullptr,
    };

    open_json(&unit, LOG_INFO);
    event_deliver(&unit.log, &set, 1, set.value);
    event_deliver(&unit.log, &set, 2, TEXT("null"));
    assert_lines(&unit, wanted);
    unit_log_close(&unit);
}

static void a_snapshot_above_a_mebibyte_is_logged_as_its_size(void **)
{
    struct message print = command(COMMAND_PRINT, MESSAGE_NO_SEQ);
    char *snapshot = memory_new(EVENT_SNAPSHOT_MAX + 1);

    memset(snapshot, '1', EVENT_SNAPSHOT_MAX + 1);
    for (size_t more = 0; more <= 1; more++) {
        struct unit_log unit;
        open_json(&unit, LOG_INFO);
        event_deliver(&unit.log, &print, 1, (struct text){snapshot, EVENT_SNAPSHOT_MAX + more});
        const char *shown = unit_log_flushed(&unit);
        assert_int_equal(strlen(shown) > EVENT_SNAPSHOT_MAX, more == 0);
        assert_int_equal(strstr(shown, "\"snapshot_bytes\":1048577}\n") != nullptr, more == 1);
        unit_log_close(&unit);
    }
    free(snapshot);
}

static void a_receive_is_logged_only_at_level_debug(void **)
{
    struct unit_log unit;
    struct message get = command(COMMAND_GET, 5);

    open_json(&unit, LOG_INFO);
    event_receive(&unit.log, &get);
    assert_string_equal(unit_log_flushed(&unit), "");
    unit_log_close(&unit);

    open_json(&unit, LOG_DEBUG);
    event_receive(&unit.log, &get);
    assert_string_equal(unit_log_flushed(&unit), LINE("debug", "receive", GET_FIELDS ",\"seq\":5"));
    unit_log_close(&unit);
}

static void a_fault_logs_its_kind_and_its_delay(void **)
{
    struct unit_log unit;
    struct message get = command(COMMAND_GET, MESSAGE_NO_SEQ);
    static const char *const wanted[] = {
        LINE("info", "fault", "\"fault\":\"loss\"," GET_FIELDS),
        LINE("info", "fault", "\"fault\":\"duplicate\"," GET_FIELDS ",\"delay_ms\":0"),
        nullptr,
    };

    open_json(&unit, LOG_INFO);
    event_fault(&unit.log, &get, "loss", -1);
    event_fault(&unit.log, &get, "duplicate", 0);
    assert_lines(&unit, wanted);
    unit_log_close(&unit);
}

static void a_discard_logs_its_reason_and_its_origin(void **)
{
    struct unit_log unit;
    struct discards discards = {};
    struct error error;
    const char *wanted = LINE("warning", "discard",
                              "\"reason\":\"field_value\",\"from\":\"127.0.0.1:5007\","
                              "\"message\":\"command_type is \\\"??\\\": it must be SET, GET or PRINT\"");

    open_json(&unit, LOG_INFO);
    assert_null(message_decode(TEXT("{\"command_type\":\"\\u001b\\u009b\"}"), MESSAGE_DATAGRAM_MAX, &error));
    event_discard(&unit.log, &discards, &error, "127.0.0.1:5007", 0);
    assert_string_equal(unit_log_flushed(&unit), wanted);
    unit_log_close(&unit);
}

static size_t count_lines(const char *text)
{
    size_t lines = 0;
    for (; *text != '\0'; text++) {
        lines += *text == '\n';
    }
    return lines;
}

static void discards_are_limited_for_each_reason_separately(void **)
{
    struct unit_log unit;
    struct discards discards = {};
    struct error long_ones = {.code = ERROR_TOO_LONG, .text = "too long"};
    struct error wrong_ones = {.code = ERROR_NOT_JSON, .text = "not JSON"};

    open_json(&unit, LOG_INFO);
    for (int i = 0; i < 1000; i++) {
        event_discard(&unit.log, &discards, &long_ones, "a", 0);
    }
    event_discard(&unit.log, &discards, &wrong_ones, "a", 0);
    assert_int_equal(count_lines(unit_log_flushed(&unit)), LOG_LIMIT_BURST + 1);

    event_discard_summary(&unit.log, &discards, LOG_LIMIT_WINDOW_MS - 1, false);
    assert_int_equal(count_lines(unit_log_flushed(&unit)), LOG_LIMIT_BURST + 1);
    event_discard_summary(&unit.log, &discards, LOG_LIMIT_WINDOW_MS, false);
    const char *shown = unit_log_flushed(&unit);
    assert_int_equal(count_lines(shown), LOG_LIMIT_BURST + 2);
    assert_non_null(strstr(shown, "\"reason\":\"too_long\",\"count\":995,"));

    event_discard_summary(&unit.log, &discards, LOG_LIMIT_WINDOW_MS, true);
    assert_int_equal(count_lines(unit_log_flushed(&unit)), LOG_LIMIT_BURST + 2);
    unit_log_close(&unit);
}

static void every_reason_has_a_limit_and_a_name(void **)
{
    struct unit_log unit;
    struct discards discards = {};

    open_json(&unit, LOG_INFO);
    for (int code = 1; code < ERROR_COUNT; code++) {
        struct error error = {.code = (enum error_code)(-code), .text = "why"};
        assert_string_not_equal(error_name(-code), "none");
        assert_string_not_equal(error_text(-code), "no error");
        for (int i = 0; i < LOG_LIMIT_BURST + 1; i++) {
            event_discard(&unit.log, &discards, &error, "a", 0);
        }
    }

    event_discard_summary(&unit.log, &discards, 1, true);
    assert_int_equal(count_lines(unit_log_flushed(&unit)), (ERROR_COUNT - 1) * (LOG_LIMIT_BURST + 1));
    unit_log_close(&unit);
}

UNIT_MAIN(cmocka_unit_test(every_start_on_one_machine_logs_the_same_machine),
          cmocka_unit_test(a_send_logs_only_the_fields_of_its_command_type),
          cmocka_unit_test(a_delivery_logs_the_local_order_after_the_command),
          cmocka_unit_test(a_set_logs_what_it_has_stored_only_if_that_is_another_value),
          cmocka_unit_test(a_snapshot_above_a_mebibyte_is_logged_as_its_size),
          cmocka_unit_test(a_receive_is_logged_only_at_level_debug),
          cmocka_unit_test(a_fault_logs_its_kind_and_its_delay),
          cmocka_unit_test(a_discard_logs_its_reason_and_its_origin),
          cmocka_unit_test(discards_are_limited_for_each_reason_separately),
          cmocka_unit_test(every_reason_has_a_limit_and_a_name))
