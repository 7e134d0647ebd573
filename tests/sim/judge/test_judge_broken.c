/* Scripted logs with damage: lines that are out of order or repeated, and logs without an end. */
#include "tests/sim/judge/log_edit.h"
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command a = {1, "node1", "x", "a", 0};
static const struct made_command b = {2, "node2", "x", "b", 0};
static const struct made_command c = {3, "node2", "y", "c", 0};

/* ---- out of order ---- */

/* node1 sent a. node2 delivered a and then sent b, which node1 delivered. But node1 logged the send of a only
 * after that, so each command seems to depend on the other. No order of a and b at node3 proves a violation.
 * c depends on b without any cycle. */
static void begin_with_a_cycle(struct made_logs *made)
{
    made_start_all(made, "parte2");
    made_deliver(made, "node1", &b);
    made_send(made, "node1", &a);
    made_deliver(made, "node1", &a);
    made_deliver(made, "node2", &a);
    made_send(made, "node2", &b);
    made_deliver(made, "node2", &b);
    made_send(made, "node2", &c);
    made_deliver(made, "node1", &c);
    made_deliver(made, "node2", &c);
}

static void commands_that_depend_on_each_other_prove_nothing(void **)
{
    static const struct {
        const struct made_command *at_node3[3];
        enum outcome outcome;
        unsigned violations;
    } cases[] = {
        {{&a, &b, &c}, OUTCOME_UNKNOWN, 0},
        {{&b, &a, &c}, OUTCOME_UNKNOWN, 0},
        {{&a, &c, &b}, OUTCOME_VIOLATED, 1},
    };
    struct made_logs made;

    for (size_t order = 0; order < COUNT_OF(cases); order++) {
        begin_with_a_cycle(&made);
        for (size_t i = 0; i < 3; i++) {
            made_deliver(&made, "node3", cases[order].at_node3[i]);
        }
        made_stop_all(&made);
        made_expect(&made, GUARANTEE_CAUSAL, cases[order].outcome);
        assert_int_equal(made.judgement.verdicts[GUARANTEE_CAUSAL].count, cases[order].violations);
        made_end(&made);
    }
}

/* ---- repeated lines ---- */

static const struct made_command first = {1, "node1", "x", "1", 1};
static const struct made_command second = {2, "node1", "x", "2", 2};

/* A log that was joined from pieces has some lines twice. Both copies have the same ordem_local. */
static void a_repeated_line_is_no_second_delivery(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte3");
    made_set_safely(&made, &first);
    made_deliver_at_all(&made, &first);
    made_set_safely(&made, &second);
    made_deliver_at_all(&made, &second);
    struct sim_log *log = made_log(&made, "node2");
    log_insert_copy(log, log_find_line(log, "deliver", 0), log->count); /* the older one last */
    made_stop_all(&made);
    for (enum guarantee g = 0; g < GUARANTEE_LINEARIZABLE; g++) {
        made_expect(&made, g, g == GUARANTEE_NO_DUPLICATES ? OUTCOME_UNKNOWN : OUTCOME_HOLDS);
    }
    made_end(&made);
}

/* ---- missing lines ---- */

/* node3 counts from 1 again. It has restarted, so it may receive an unacknowledged command a second time. */
static void a_restart_is_recognised_without_its_start_line(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_set_safely(&made, &a);
    made_deliver_at_all(&made, &a);
    made_start(&made, "node3", "parte2", "node");
    made_deliver(&made, "node3", &a);
    made_stop_all(&made);
    log_drop_line(made_log(&made, "node3"), log_find_line(made_log(&made, "node3"), "start", 1));
    made_expect(&made, GUARANTEE_NO_DUPLICATES, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* The logs were copied while the nodes were running. The last command was still on its way to node3. */
static void a_log_without_a_stop_leaves_the_last_state_unknown(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_send(&made, "node1", &a);
    made_deliver_at_all(&made, &a);
    made_send(&made, "node2", &b);
    made_deliver(&made, "node1", &b);
    made_deliver(&made, "node2", &b);
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_UNKNOWN);
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* node2's log was copied before node2 sent a command that the other nodes then delivered. */
static void a_command_sent_after_the_end_of_its_senders_log_is_no_creation(void **)
{
    struct made_logs made;

    for (int goes_on = 0; goes_on < 2; goes_on++) {
        made_start_all(&made, "parte2");
        made_send(&made, "node2", &b);
        made_deliver_at_all(&made, &b);
        made_wait_ms(&made, 1000);
        made_deliver(&made, "node1", &c);
        made_deliver(&made, "node3", &c);
        if (goes_on) {
            made_send(&made, "node1", &a);
            made_deliver_at_all(&made, &a);
            made_stop_all(&made);
        }
        made_expect(&made, GUARANTEE_NO_CREATION, goes_on ? OUTCOME_VIOLATED : OUTCOME_UNKNOWN);
        made_end(&made);
    }
}

/* ---- missing fields and logs ---- */

static void a_missing_field_is_no_altered_field(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_send(&made, "node1", &a);
    made_deliver_at_all(&made, &a);
    made_stop_all(&made);
    log_replace_in_line(&made_log(&made, "node1")->lines[2], ",\"value\":\"a\"", "");
    log_replace_in_line(&made_log(&made, "node3")->lines[2], ",\"sender_id\":\"node1\"", "");
    made_expect(&made, GUARANTEE_NO_CREATION, OUTCOME_HOLDS);
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_log_without_numbers_proves_nothing_about_them(void **)
{
    const struct made_command unnumbered = {1, "node1", "x", "1", 0};
    struct made_logs made;

    made_start_all(&made, "parte3");
    made_send(&made, "node1", &first);
    made_deliver(&made, "node1", &first);
    made_deliver(&made, "node2", &first);
    made_deliver(&made, "node3", &unnumbered);
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_GAP_FREE, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* node2 is known only as a sender. It is a replica too, and may have ended with another state. */
static void a_node_without_a_log_leaves_convergence_unknown(void **)
{
    struct made_logs made;

    made_begin(&made);
    made_start(&made, "node1", "parte2", "node");
    made_start(&made, "node3", "parte2", "node");
    made_send(&made, "node1", &a);
    made_deliver(&made, "node1", &a);
    made_deliver(&made, "node1", &b);
    made_deliver(&made, "node3", &a);
    made_deliver(&made, "node3", &b);
    made_wait_ms(&made, 1000);
    made_stop(&made, "node1");
    made_stop(&made, "node3");
    made_expect(&made, GUARANTEE_TOTAL, OUTCOME_HOLDS); /* for the two nodes with a log */
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_UNKNOWN);
    made_expect(&made, GUARANTEE_NO_DUPLICATES, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* ---- what clients read ---- */

static const struct made_command get = {7, "node1", "x", nullptr, 0};

/* The leader started from its disk, which had the numbers up to 5. The logs of those commands are missing. */
static void a_value_from_before_the_logs_may_be_read(void **)
{
    struct made_logs made;

    for (int from_disk = 0; from_disk < 2; from_disk++) {
        made_start_all(&made, "parte4");
        if (from_disk) {
            made_install(&made, "node1", 5, "disk");
        }
        made_call(&made, "client1", &get, "ok", "\"old\"");
        made_deliver_at_all(&made, &get);
        made_stop_all(&made);
        made_expect(&made, GUARANTEE_LINEARIZABLE, from_disk ? OUTCOME_UNKNOWN : OUTCOME_VIOLATED);
        made_end(&made);
    }
}

/* client1 set x after client2 had read that x was not set. If client2's lines follow client1's in the file,
 * the read seems to come after the write. */
static void joined_client_logs_leave_linearizability_unknown(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte3");
    made_call(&made, "client2", &get, "ok", "null");
    made_set_safely(&made, &first);
    made_deliver_at_all(&made, &first);
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_LINEARIZABLE, OUTCOME_HOLDS);
    struct sim_log *log = made_log(&made, "clients");
    for (int i = 0; i < 2; i++) {
        log_insert_copy(log, 0, log->count);
        log_drop_line(log, 0);
    }
    made_expect(&made, GUARANTEE_LINEARIZABLE, OUTCOME_UNKNOWN);
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(commands_that_depend_on_each_other_prove_nothing),
          cmocka_unit_test(a_repeated_line_is_no_second_delivery),
          cmocka_unit_test(a_restart_is_recognised_without_its_start_line),
          cmocka_unit_test(a_log_without_a_stop_leaves_the_last_state_unknown),
          cmocka_unit_test(a_command_sent_after_the_end_of_its_senders_log_is_no_creation),
          cmocka_unit_test(a_missing_field_is_no_altered_field),
          cmocka_unit_test(a_log_without_numbers_proves_nothing_about_them),
          cmocka_unit_test(a_node_without_a_log_leaves_convergence_unknown),
          cmocka_unit_test(a_value_from_before_the_logs_may_be_read),
          cmocka_unit_test(joined_client_logs_leave_linearizability_unknown))
