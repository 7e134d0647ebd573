/* Assigning lines to runs and nodes: several runs in one file, two nodes of one name, nodes that came late,
 * clocks that are wrong. */
#include "lab/judge/history/history_runs.h"
#include "tests/sim/judge/log_edit.h"
#include "tests/sim/judge/made_expect.h"

#include "tests/unit/unit.h"

#include <string.h>

static const struct made_command commands[] = {{1, "node1", "x", "1", 1},
                                               {2, "node1", "x", "2", 2},
                                               {3, "node1", "y", "3", 3},
                                               {4, "node1", "y", "4", 4}};

static void expect_problem(struct made_logs *made, const char *words)
{
    made_judge(made);
    for (size_t i = 0; i < made->history.problem_count; i++) {
        if (strstr(made->history.problems[i].text, words) != nullptr) {
            return;
        }
    }
    fail_msg("no problem has the words \"%s\"", words);
}

/* ---- runs ---- */

/* Starts all nodes. Their files may have the lines of an earlier run. */
static void start_again(struct made_logs *made)
{
    made_wait_ms(made, 60000);
    for (size_t i = 0; i < MADE_NODES; i++) {
        made_start(made, made_nodes[i], "parte4", "node");
    }
}

static void deliver(struct made_logs *made, struct made_command command, int64_t seq)
{
    command.seq = seq;
    made_send(made, "node1", &command);
    made_deliver_at_all(made, &command);
}

static size_t count_runs(struct made_logs *made)
{
    struct history_runs runs = {};

    made_judge(made);
    history_find_runs(&made->history, made->count, &runs);
    size_t count = runs.count;
    if (count == 2) { /* the second run starts at each node's start line, and at the clients' invoke */
        for (size_t i = 0; i < made->count; i++) {
            uint32_t number = runs.items[1].files[i].first.number;
            bool clients = strcmp(made->names[i], "clients") == 0;
            assert_non_null(strstr(made->logs[i].lines[number - 1],
                                   clients ? "\"event\":\"invoke\"" : "\"event\":\"start\""));
            assert_true(number > 1);
        }
    }
    history_runs_free(&runs);
    return count;
}

static void a_run_begins_where_all_were_down_and_numbers_begin_again(void **)
{
    struct made_logs made;

    for (int continues = 0; continues < 2; continues++) {
        made_start_all(&made, "parte4");
        deliver(&made, commands[0], 1);
        deliver(&made, commands[1], 2);
        made_stop_all(&made);
        start_again(&made);
        deliver(&made, commands[2], continues ? 3 : 1);
        made_stop_all(&made);
        assert_int_equal(count_runs(&made), continues ? 1 : 2);
        made_end(&made);
    }
}

static void a_restart_after_a_kill_begins_no_run(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte4");
    deliver(&made, commands[0], 1);
    made_start(&made, "node3", "parte4", "node");
    made_start(&made, "node2", "parte4", "node"); /* node1 never ended */
    deliver(&made, commands[1], 1);
    made_stop_all(&made);
    assert_int_equal(count_runs(&made), 1);
    made_end(&made);
}

/* A member gives up because the others start slowly, and is started again. */
static void a_incarnation_without_commands_is_no_run(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte4");
    made_stop_all(&made);
    start_again(&made);
    deliver(&made, commands[0], 1);
    made_stop_all(&made);
    assert_int_equal(count_runs(&made), 1);
    made_end(&made);
}

/* A broker starts first, stores nothing, and logs nothing more. */
static void an_idle_process_does_not_split_a_run(void **)
{
    struct made_command next = commands[1];
    struct made_logs made;

    next.seq = 1;
    for (int recovers = 0; recovers < 2; recovers++) {
        made_start_all(&made, "parte4");
        deliver(&made, commands[0], 1);
        made_stop_all(&made);
        made_wait_ms(&made, 60000);
        made_start(&made, "node3", "parte4", "node");
        made_wait_ms(&made, 1000);
        made_start(&made, "node1", "parte4", "node");
        made_start(&made, "node2", "parte4", "node");
        if (recovers) {
            made_install(&made, "node1", 1, "disk");
        }
        made_send(&made, "node1", &next);
        made_deliver(&made, "node1", &next);
        made_stop_all(&made);
        assert_int_equal(count_runs(&made), recovers ? 1 : 2);
        made_end(&made);
    }
}

static void a_process_that_knows_an_earlier_command_belongs_to_its_run(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_send(&made, "node1", &(struct made_command){1, "node1", "x", "1", 0});
    made_stop_all(&made);
    start_again(&made);
    made_deliver_at_all(&made, &(struct made_command){1, "node1", "x", "1", 0}); /* the broker had kept it */
    made_stop_all(&made);
    assert_int_equal(count_runs(&made), 1);
    made_end(&made);
}

/* The second run's stores begin empty: nothing that was set in the first can be read. But a client that asks
 * while all nodes are down sees one system, which has lost its data. */
static void a_clients_log_may_hold_several_runs_too(void **)
{
    const struct made_command get = {3, "node1", "x", nullptr, 0};
    const struct made_command refused = {4, "node1", "x", nullptr, 0};
    struct made_logs made;

    for (int asks = 0; asks < 2; asks++) {
        made_start_all(&made, "parte2");
        made_set_safely(&made, &(struct made_command){1, "node1", "x", "1", 0});
        made_deliver_at_all(&made, &(struct made_command){1, "node1", "x", "1", 0});
        made_stop_all(&made);
        if (asks) {
            made_wait_ms(&made, 1000);
            made_call(&made, "client1", &refused, "error", nullptr);
        }
        start_again(&made);
        made_call(&made, "client1", &get, "ok", "null");
        made_deliver_at_all(&made, &get);
        made_stop_all(&made);
        assert_int_equal(count_runs(&made), asks ? 1 : 2);
        made_end(&made);
    }
}

/* ---- names ---- */

static void two_nodes_with_one_name_are_reported(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte1");
    deliver(&made, commands[0], 0);
    made_stop_all(&made);
    made_log(&made, "elsewhere"); /* a fourth file, in which node1 starts while the other one runs */
    log_move_lines(made_log(&made, "node2"), made_log(&made, "elsewhere"), "\"node2\"", "\"node1\"");
    expect_problem(&made, "node1: two nodes, in two files, have this name");
    made_expect(&made, GUARANTEE_TOTAL, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* ---- times ---- */

static void a_late_node_does_not_owe_earlier_commands(void **)
{
    struct made_logs made;

    made_begin(&made);
    made_start(&made, "node1", "parte1", "node");
    made_start(&made, "node2", "parte1", "node");
    made_send(&made, "node1", &commands[0]);
    made_deliver(&made, "node1", &commands[0]);
    made_deliver(&made, "node2", &commands[0]);
    made_start(&made, "node3", "parte1", "node");
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_HOLDS);
    made_expect_violated(&made, GUARANTEE_CONVERGENCE, "node3 joined after the command was sent");
    made_end(&made);
}

/* node3's clock is an hour behind, so the commands that it missed seem to be sent after its end. */
static void a_wrong_clock_hides_no_loss(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte1");
    for (size_t i = 0; i < 4; i++) {
        made_send(&made, "node1", &commands[i]);
        made_deliver(&made, "node1", &commands[i]);
        made_deliver(&made, "node2", &commands[i]);
        if (i != 1) {
            made_deliver(&made, "node3", &commands[i]);
        }
    }
    made_stop_all(&made);
    log_set_clock(made_log(&made, "node3"), -INT64_C(3600) * 1000000);
    expect_problem(&made, "node3's clock is 60.0 min behind node1's");

    made_expect_violated(&made, GUARANTEE_DELIVERY, "node3 never delivered SET x=\"2\"");
    made_end(&made);
}

/* ---- causes ---- */

static void the_explanation_names_a_cause_only_if_a_line_proves_it(void **)
{
    static const struct {
        const char *event; /* of node3, about the command that it lacks; nullptr for none */
        const char *words;
    } causes[] = {{nullptr, "which node1 sent; the logs do not show the cause"},
                  {"receive", ": the command arrived there, and was not applied"}};
    struct made_logs made;

    for (size_t i = 0; i < COUNT_OF(causes); i++) {
        made_start_all(&made, "parte1");
        made_send(&made, "node1", &commands[0]);
        made_deliver(&made, "node1", &commands[0]);
        made_deliver(&made, "node2", &commands[0]);
        if (causes[i].event != nullptr) {
            made_line(&made, "node3", causes[i].event,
                      ",\"message_uuid\":\"00000000-0000-4000-8000-000000000001\",\"sender_id\":\"node1\","
                      "\"command_type\":\"SET\",\"key\":\"x\",\"value\":\"1\"");
        }
        made_stop_all(&made);
        made_expect_violated(&made, GUARANTEE_DELIVERY, causes[i].words);
        made_end(&made);
    }
}

UNIT_MAIN(cmocka_unit_test(a_run_begins_where_all_were_down_and_numbers_begin_again),
          cmocka_unit_test(a_restart_after_a_kill_begins_no_run),
          cmocka_unit_test(a_incarnation_without_commands_is_no_run),
          cmocka_unit_test(an_idle_process_does_not_split_a_run),
          cmocka_unit_test(a_process_that_knows_an_earlier_command_belongs_to_its_run),
          cmocka_unit_test(a_clients_log_may_hold_several_runs_too),
          cmocka_unit_test(two_nodes_with_one_name_are_reported),
          cmocka_unit_test(a_late_node_does_not_owe_earlier_commands),
          cmocka_unit_test(a_wrong_clock_hides_no_loss),
          cmocka_unit_test(the_explanation_names_a_cause_only_if_a_line_proves_it))
