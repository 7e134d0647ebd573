/* common/net/faults: the order in which messages reach a node under NET_REORDER, NET_HOLD and NET_NEXT. */
#include "common/net/faults/fault_link.h"

#include "tests/unit/unit_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct unit_link {
    struct fault_link link;
    uv_loop_t loop;
    struct unit_log log;
    char arrived[128]; /* "key/tag " of each message, in the order of arrival */
    size_t wanted;     /* the loop ends after this many messages */
};

static void on_message(struct fault_link *link, struct message *message, struct receipt receipt)
{
    struct unit_link *unit = (struct unit_link *)link;
    size_t length = strlen(unit->arrived);

    snprintf(unit->arrived + length, sizeof unit->arrived - length, "%.*s/%d ", (int)message->key.length,
             message->key.bytes, (int)receipt.tag);
    if (--unit->wanted == 0) {
        uv_stop(&unit->loop);
    }
}

/* Digits come from the receiver itself, capitals from a second node, and other letters from a third. */
static struct text sender_of(char key)
{
    if (key <= '9') {
        return TEXT("node1");
    }
    return key < 'a' ? TEXT("NODE2") : TEXT("node3");
}

static void open_link(struct unit_link *unit, enum fault_transport transport, bool keeps_order)
{
    struct error error = {};

    *unit = (struct unit_link){.link.on_message = on_message, .link.keeps_order = keeps_order};
    unit_log_open(&unit->log, (struct log_options){.node = "node1", .screen_json = true});
    uv_loop_init(&unit->loop);
    int code = fault_link_open(&unit->link, transport, &unit->loop, &unit->log.log, TEXT("node1"), &error);
    assert_int_equal(code, 0);
}

/* Sends one message for each of `keys`. All arrive at once. */
static void send_keys(struct unit_link *unit, const char *keys)
{
    unit->wanted = strlen(keys);
    for (size_t i = 0; keys[i] != '\0'; i++) {
        struct message *message = message_new(&(struct message){.key = {&keys[i], 1},
                                                                .value = TEXT("1"),
                                                                .sender_id = sender_of(keys[i]),
                                                                .message_uuid = {&keys[i], 1},
                                                                .timestamp = TEXT("0"),
                                                                .seq = MESSAGE_NO_SEQ});
        struct receipt receipt = {1, unit->link.transport == FAULT_STREAMS ? i + 1 : 0};
        fault_link_receive(&unit->link, message->sender_id, message, receipt);
        message_unref(message);
    }
}

static void send_all(struct unit_link *unit, enum fault_transport transport, bool keeps_order,
                     const char *keys)
{
    open_link(unit, transport, keeps_order);
    send_keys(unit, keys);
    while (unit->wanted > 0) {
        uv_run(&unit->loop, UV_RUN_DEFAULT);
    }
}

static size_t count_faults(struct unit_link *unit, const char *fault)
{
    char wanted[64];
    size_t count = 0;

    snprintf(wanted, sizeof wanted, "\"event\":\"fault\",\"fault\":\"%s\"", fault);
    for (const char *at = unit_log_flushed(&unit->log); (at = strstr(at, wanted)) != nullptr; at++) {
        count++;
    }
    return count;
}

static void close_all(struct unit_link *unit)
{
    fault_link_close(&unit->link);
    while (uv_run(&unit->loop, UV_RUN_DEFAULT) != 0) {
        /* The first turn may end at once, because on_message has stopped the loop. */
    }
    assert_int_equal(uv_loop_close(&unit->loop), 0);
    unit_log_close(&unit->log);
}

static void reordering_swaps_pairs_of_messages(void **)
{
    struct unit_link unit;

    setenv("NET_REORDER", "1", 1);
    send_all(&unit, FAULT_STREAMS, false, "ABCD");
    assert_string_equal(unit.arrived, "B/2 A/1 D/4 C/3 "); /* each with its own receipt */
    assert_int_equal(count_faults(&unit, "reorder"), 2);
    close_all(&unit);

    send_all(&unit, FAULT_DATAGRAMS, false, "ABCD");
    assert_string_equal(unit.arrived, "B/0 A/0 D/0 C/0 ");
    assert_int_equal(count_faults(&unit, "reorder"), 2);
    close_all(&unit);
}

static void only_the_same_sender_overtakes(void **)
{
    struct unit_link unit;

    setenv("NET_REORDER", "1", 1);
    send_all(&unit, FAULT_DATAGRAMS, false, "AbBa");
    assert_string_equal(unit.arrived, "B/0 A/0 a/0 b/0 ");
    close_all(&unit);
}

static void a_last_message_arrives_although_none_follows(void **)
{
    struct unit_link unit;

    setenv("NET_REORDER", "1", 1);
    for (enum fault_transport transport = FAULT_DATAGRAMS; transport <= FAULT_STREAMS; transport++) {
        send_all(&unit, transport, false, "A");
        assert_int_equal(unit.arrived[0], 'A');
        assert_int_equal(count_faults(&unit, "reorder"), 0);
        assert_int_equal(count_faults(&unit, "delay"), 1);
        close_all(&unit);
    }
}

static void a_link_that_keeps_order_ignores_net_reorder(void **)
{
    struct unit_link unit;

    setenv("NET_REORDER", "1", 1);
    send_all(&unit, FAULT_STREAMS, true, "ABCD");
    assert_string_equal(unit.arrived, "A/1 B/2 C/3 D/4 ");
    close_all(&unit);
}

static void delays_alone_do_not_reorder_a_stream(void **)
{
    struct unit_link unit;

    unsetenv("NET_REORDER");
    setenv("NET_DELAY_MS", "0-5", 1);
    send_all(&unit, FAULT_STREAMS, false, "ABCDEFGH");
    assert_string_equal(unit.arrived, "A/1 B/2 C/3 D/4 E/5 F/6 G/7 H/8 ");
    close_all(&unit);
    unsetenv("NET_DELAY_MS");
}

static void with_a_lag_only_a_nodes_own_command_overtakes(void **)
{
    struct unit_link unit;

    setenv("LAG_MS", "5", 1);
    send_all(&unit, FAULT_STREAMS, false, "Ab1C");
    assert_string_equal(unit.arrived, "1/3 A/1 b/2 C/4 ");
    assert_int_equal(count_faults(&unit, "delay"), 3);
    close_all(&unit);

    send_all(&unit, FAULT_DATAGRAMS, false, "Ab1C");
    assert_string_equal(unit.arrived, "1/0 A/0 b/0 C/0 ");
    close_all(&unit);
    unsetenv("LAG_MS");
}

static void set_faults(struct unit_link *unit, const char *json)
{
    struct fault_settings settings = {};

    assert_int_equal(fault_settings_read_json(&settings, text_of(json), nullptr), 0);
    fault_watch_set(&unit->link.watch, &settings);
}

static void the_end_of_a_lag_releases_the_waiting_commands_in_their_order(void **)
{
    struct unit_link unit;

    open_link(&unit, FAULT_STREAMS, false);
    set_faults(&unit, "{\"LAG_MS\":60000}");
    send_keys(&unit, "Ab1C");
    assert_string_equal(unit.arrived, "1/3 ");
    assert_int_equal(fault_link_longest_delay_ms(&unit.link), 60000);

    set_faults(&unit, "{}");
    assert_string_equal(unit.arrived, "1/3 A/1 b/2 C/4 ");
    assert_int_equal(fault_link_longest_delay_ms(&unit.link), 0);
    assert_int_equal(count_faults(&unit, "settings"), 0);
    close_all(&unit);
}

static void the_sequencers_link_ignores_the_lag_in_the_file(void **)
{
    struct unit_link unit;

    open_link(&unit, FAULT_STREAMS, true);
    set_faults(&unit, "{\"LAG_MS\":60000}");
    send_keys(&unit, "A1");
    assert_string_equal(unit.arrived, "A/1 1/2 ");
    close_all(&unit);
}

static void run_until_fault(struct unit_link *unit, const char *fault)
{
    while (count_faults(unit, fault) == 0) {
        uv_run(&unit->loop, UV_RUN_ONCE);
    }
}

static void held_messages_arrive_in_the_order_of_net_next(void **)
{
    struct unit_link unit;

    setenv("NET_HOLD", "set", 1);
    setenv("NET_NEXT", "node2/1,node1/3:duplicate,node1/2:drop,node1/1,node1/4", 1);
    send_all(&unit, FAULT_STREAMS, false, "ABC");
    assert_string_equal(unit.arrived, "C/3 A/1 C/0 ");
    close_all(&unit);
    unsetenv("NET_HOLD");
    unsetenv("NET_NEXT");
}

static void a_released_message_does_not_cross_a_partition(void **)
{
    struct unit_link unit;
    struct message *message =
        message_new(&(struct message){.key = TEXT("a"), .value = TEXT("1"), .sender_id = TEXT("node3")});

    send_all(&unit, FAULT_STREAMS, false, "");
    set_faults(&unit, "{\"NET_HOLD\":\"all\",\"NET_PARTITION\":\"node1|node3\",\"NET_NEXT\":\"node1/1\"}");
    fault_link_receive(&unit.link, message->sender_id, message, (struct receipt){1, 1});
    fault_link_receive(&unit.link, message->sender_id, message, (struct receipt){1, 2});
    run_until_fault(&unit, "release");
    assert_string_equal(unit.arrived, "");

    set_faults(&unit, "{\"NET_HOLD\":\"all\"}");
    assert_string_equal(unit.arrived, "a/1 ");
    set_faults(&unit, "{\"NET_HOLD\":\"get\"}");
    assert_string_equal(unit.arrived, "a/1 a/2 ");
    message_unref(message);
    close_all(&unit);
}

static void during_a_hold_only_a_time_out_moves_the_clock(void **)
{
    struct unit_link unit;

    send_all(&unit, FAULT_STREAMS, false, "");
    set_faults(&unit, "{\"NET_HOLD\":\"all\"}");
    uint64_t stopped_ms = fault_watch_now(&unit.link.watch);
    uv_sleep(5);
    assert_int_equal(fault_watch_now(&unit.link.watch), stopped_ms);
    set_faults(&unit, "{\"NET_HOLD\":\"all\",\"NET_NEXT\":\"node1/1:timeout\"}");
    run_until_fault(&unit, "timeout");
    assert_true(fault_watch_now(&unit.link.watch) > stopped_ms);
    assert_true(fault_watch_clock_is_stopped(&unit.link.watch));
    close_all(&unit);
}

static void invalid_holds_and_orders_are_refused(void **)
{
    static const char *const values[] = {"yes", "set,,get", "node1/0", "/1", "node1/1:eat"};
    struct fault_settings settings = {};
    for (size_t i = 0; i < COUNT_OF(values); i++) {
        assert_int_equal(fault_settings_set(&settings, "NET_HOLD", text_of(values[i]), nullptr),
                         ERROR_CONFIG);
        assert_int_equal(fault_settings_set(&settings, "NET_NEXT", text_of(values[i]), nullptr),
                         ERROR_CONFIG);
    }
}

UNIT_MAIN(cmocka_unit_test(with_a_lag_only_a_nodes_own_command_overtakes),
          cmocka_unit_test(the_end_of_a_lag_releases_the_waiting_commands_in_their_order),
          cmocka_unit_test(the_sequencers_link_ignores_the_lag_in_the_file),
          cmocka_unit_test(held_messages_arrive_in_the_order_of_net_next),
          cmocka_unit_test(a_released_message_does_not_cross_a_partition),
          cmocka_unit_test(during_a_hold_only_a_time_out_moves_the_clock),
          cmocka_unit_test(invalid_holds_and_orders_are_refused),
          cmocka_unit_test(reordering_swaps_pairs_of_messages),
          cmocka_unit_test(only_the_same_sender_overtakes),
          cmocka_unit_test(a_last_message_arrives_although_none_follows),
          cmocka_unit_test(a_link_that_keeps_order_ignores_net_reorder),
          cmocka_unit_test(delays_alone_do_not_reorder_a_stream))
