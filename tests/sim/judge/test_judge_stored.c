/* Convergence by the values that the replicas have stored, and leaders that report themselves. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

#include "common/base/random.h"
#include "lab/base/subprocess.h"

#include <stdio.h>

/* A line of node `node`, from 0, about write `number` of the key n. `rest` has further fields. */
static void log_write(struct made_logs *made, unsigned node, const char *event, const char *type, int number,
                      const char *rest)
{
    made_line(made, made_nodes[node], event,
              ",\"message_uuid\":\"write-%d\",\"sender_id\":\"node1\",\"command_type\":\"%s\",\"key\":\"n\","
              "\"value\":\"%d\"%s",
              number, type, number, rest);
}

/* `stored` is JSON, or nullptr for a line without that field. */
static void deliver(struct made_logs *made, unsigned node, const char *type, int number, const char *stored)
{
    log_write(made, node, "deliver", type, number,
              STRING_OF(",\"ordem_local\":%u%s%s", ++made->ordem_local[node],
                        stored != nullptr ? ",\"stored\":" : "", stored != nullptr ? stored : ""));
}

static void send_writes(struct made_logs *made, const char *type, int count)
{
    made_start_all(made, "parte1");
    for (int number = 1; number <= count; number++) {
        log_write(made, 0, "send", type, number, "");
    }
}

/* Each digit of an order is the number of an INCR, or of an APPEND of that digit. */
static void play(struct made_logs *made, const char *type, const char *const orders[MADE_NODES])
{
    send_writes(made, type, 3);
    for (unsigned node = 0; node < MADE_NODES; node++) {
        for (int i = 0; orders[node][i] != '\0'; i++) {
            bool counts = strcmp(type, "INCR") == 0;
            deliver(made, node, type, orders[node][i] - '0',
                    counts ? STRING_OF("\"%d\"", i + 1) : STRING_OF("\"%.*s\"", i + 1, orders[node]));
        }
    }
}

static void expect_difference(const char *type, const char *const orders[MADE_NODES], const char *words)
{
    struct made_logs made;

    play(&made, type, orders);
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_CONVERGENCE, words);
    made_end(&made);
}

static void a_difference_gets_the_cause_that_matters_to_the_command(void **)
{
    expect_difference("INCR", LIST_OF("123", "32", "123"),
                      "as \"3\" at node1 and as \"2\" at node2; node2 never");
    expect_difference("INCR", LIST_OF("123", "23", "123"), "node2 never delivered INCR n=\"1\"");
    expect_difference("INCR", LIST_OF("123", "2113", "123"), "node2 delivered INCR n=\"1\" a second time");
    expect_difference("APPEND", LIST_OF("123", "213", "123"),
                      "APPEND n=\"1\" and APPEND n=\"2\" in opposite orders");
}

static void counters_converge_exactly_if_their_counts_are_equal(void **)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct random random = {seed};
        char orders[MADE_NODES][8] = {};
        struct made_logs made;

        for (unsigned node = 0; node < MADE_NODES; node++) {
            for (uint64_t i = 0, count = 3 + random_below(&random, 2); i < count; i++) {
                orders[node][i] = (char)('1' + random_below(&random, 3));
            }
        }
        play(&made, "INCR", LIST_OF(orders[0], orders[1], orders[2]));
        made_stop_all(&made);
        bool are_equal = strlen(orders[0]) == strlen(orders[1]) && strlen(orders[0]) == strlen(orders[2]);
        made_expect(&made, GUARANTEE_CONVERGENCE, are_equal ? OUTCOME_HOLDS : OUTCOME_VIOLATED);
        made_end(&made);
    }
}

static void a_running_replica_that_lacks_an_older_incr_is_only_behind(void **)
{
    struct made_logs made;

    play(&made, "INCR", LIST_OF("123", "23", "123"));
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_UNKNOWN);
    assert_true(judgement_is_behind(&made.judgement, 1));
    made_end(&made);
}

static void a_set_that_stores_another_value_is_a_difference(void **)
{
    for (const char *const *stored = LIST_OF("null", "\"0\""); *stored != nullptr; stored++) {
        struct made_logs made;

        send_writes(&made, "SET", 1);
        for (unsigned node = 0; node < MADE_NODES; node++) {
            deliver(&made, node, "SET", 1, node == 1 ? *stored : nullptr);
        }
        made_stop_all(&made);
        made_expect_violated(&made, GUARANTEE_CONVERGENCE, "in the same order, but stored different values");
        made_end(&made);
    }
}

static void one_delivery_without_stored_leaves_convergence_unknown(void **)
{
    struct made_logs made;

    play(&made, "INCR", LIST_OF("123", "12", "123"));
    deliver(&made, 1, "INCR", 3, nullptr);
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_UNKNOWN);
    assert_non_null(
        strstr(buffer_string(&made.judgement.verdicts[GUARANTEE_CONVERGENCE].finding), "field stored"));
    made_end(&made);
}

static void a_copy_has_the_value_that_its_source_stored(void **)
{
    struct made_logs made;

    send_writes(&made, "INCR", 1);
    log_write(&made, 0, "deliver", "INCR", 1, ",\"seq\":1,\"ordem_local\":1,\"stored\":\"1\"");
    log_write(&made, 1, "deliver", "INCR", 1, ",\"seq\":1,\"ordem_local\":1,\"stored\":\"7\"");
    made.ordem_local[0] = made.ordem_local[1] = 1;
    made_install(&made, "node3", 1, "node2");
    made_stop_all(&made);
    uint32_t copied = made_judge(&made)->differences[0].last_set[2];
    assert_text_equal(history_text(&made.history, history_value_at(&made.history, copied)), text_of("\"7\""));
    made_end(&made);
}

static void reads_after_an_incr_get_advice_that_fits(void **)
{
    struct made_logs made;

    play(&made, "INCR", LIST_OF("123", "123", "123"));
    made_call(&made, "client1", &(struct made_command){9, "node1", "n"}, "ok", "\"3\"");
    made_expect(&made, GUARANTEE_LINEARIZABLE, OUTCOME_UNKNOWN);
    assert_non_null(
        strstr(buffer_string(&made.judgement.verdicts[GUARANTEE_LINEARIZABLE].finding), "after INCR"));
    made_end(&made);
}

/* ---- a field `stored` that is not the key's value ---- */

/* Each digit of an order is the number, and the value, of a SET. */
static void set_with_stored(struct made_logs *made, const char *const orders[MADE_NODES], const char *stored)
{
    send_writes(made, "SET", 2);
    for (unsigned node = 0; node < MADE_NODES; node++) {
        for (const char *digit = orders[node]; *digit != '\0'; digit++) {
            deliver(made, node, "SET", *digit - '0', stored);
        }
    }
    made_stop_all(made);
}

static void a_flag_with_the_name_stored_gets_no_tick(void **)
{
    for (const char *const *flag = LIST_OF("true", "1", "\"1\"", "\"2\"", "\"ok\""); *flag != nullptr;
         flag++) {
        struct made_logs made;

        set_with_stored(&made, LIST_OF("12", "21", "12"), *flag);
        made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_UNKNOWN);
        assert_non_null(strstr(buffer_string(&made.judgement.verdicts[GUARANTEE_CONVERGENCE].finding),
                               "rename the field"));
        assert_int_equal(made.judgement.agreement_count, 0);
        made_end(&made);
    }
}

static void a_set_may_leave_the_previous_value(void **)
{
    struct made_logs made;

    send_writes(&made, "SET", 2);
    for (unsigned node = 0; node < MADE_NODES; node++) { /* the greater value wins */
        deliver(&made, node, "SET", node == 1 ? 2 : 1, nullptr);
        deliver(&made, node, "SET", node == 1 ? 1 : 2, "\"2\"");
    }
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_HOLDS);
    made_end(&made);

    set_with_stored(&made, LIST_OF("12", "21", "12"), "null"); /* each node refuses both */
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_HOLDS);
    made_end(&made);
}

static void the_previous_value_may_come_from_a_copy(void **)
{
    struct made_logs made;

    send_writes(&made, "SET", 2);
    for (unsigned node = 0; node < 2; node++) {
        deliver(&made, node, "SET", 1, "\"1\",\"seq\":1");
    }
    made_install(&made, "node3", 1, "node2");
    for (unsigned node = 0; node < MADE_NODES; node++) {
        deliver(&made, node, "SET", 2, "\"1\",\"seq\":2");
    }
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_HOLDS);
    made_end(&made);
}

/* ---- commands that set other keys ---- */

/* MOVE leaves n at "0". `other` is what it leaves at the key m, as JSON; nullptr if it does not set m. */
static void deliver_move(struct made_logs *made, unsigned node, int number, const char *other)
{
    deliver(made, node, "MOVE", number,
            other != nullptr ? STRING_OF("\"0\",\"also_stored\":{\"m\":%s}", other) : "\"0\"");
}

static void other_keys_are_compared_by_their_values(void **)
{
    static const struct {
        const char *at_node2, *at_others;
        const char *words; /* nullptr if the replicas agree */
    } cases[] = {{"1.0", "1", nullptr},
                 {"\"\\u00e9\"", "\"é\"", nullptr},
                 {"null", nullptr, nullptr},
                 {"2", "1", "m ends as 1 at node1 and as 2 at node2"},
                 {"null", "1", "m ends as 1 at node1 and has no value at node2"},
                 {"1", nullptr, "m ends without a value at node1 and as 1 at node2"}};

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct made_logs made;

        send_writes(&made, "MOVE", 1);
        for (unsigned node = 0; node < MADE_NODES; node++) {
            deliver_move(&made, node, 1, node == 1 ? cases[i].at_node2 : cases[i].at_others);
        }
        made_stop_all(&made);
        if (cases[i].words == nullptr) {
            made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_HOLDS);
        } else {
            made_expect_violated(&made, GUARANTEE_CONVERGENCE, cases[i].words);
        }
        made_end(&made);
    }
}

static void a_command_in_transit_may_still_set_another_key(void **)
{
    struct made_logs made;

    send_writes(&made, "MOVE", 1);
    deliver_move(&made, 0, 1, "1");
    deliver_move(&made, 2, 1, "1");
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_UNKNOWN);
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_CONVERGENCE, "node2 never delivered MOVE");
    made_end(&made);
}

/* ---- leaders ---- */

static void report(struct made_logs *made, const char *node, bool leads)
{
    made_wait_ms(made, 1000);
    made_line(made, node, leads ? "elect" : "step_down", ",\"state\":\"%s\"", leads ? "leads" : "follows");
}

/* node1 leads, and writes. Then node2 takes over. */
static void take_over(struct made_logs *made, bool kills)
{
    static const struct made_command set = {1, "node1", "x", "a", 1};

    made_start_all(made, "parte4");
    report(made, "node1", true);
    made_send(made, "node1", &set);
    made_deliver_at_all(made, &set);
    if (kills) {
        made_lab(made, "kill", "node1");
    }
    report(made, "node2", true);
}

/* The same logs, from a group whose kills no log shows. */
static enum outcome outcome_without_lab(struct made_logs *made)
{
    made_judge(made);
    judgement_free(&made->judgement);
    made->history.trusted = false;
    judge(&made->history, &made->judgement);
    return made->judgement.verdicts[GUARANTEE_SAME_LEADER].outcome;
}

static void two_leaders_are_a_violation_unless_one_is_gone_or_steps_down(void **)
{
    struct made_logs made;

    take_over(&made, false);
    assert_int_equal(outcome_without_lab(&made), OUTCOME_UNKNOWN); /* node1 may be dead */
    made_stop_all(&made);
    assert_int_equal(outcome_without_lab(&made), OUTCOME_VIOLATED);
    made_expect_violated(&made, GUARANTEE_SAME_LEADER, "node2 took over, but node1 is up");
    made_end(&made);

    take_over(&made, false);
    report(&made, "node1", false);
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_SAME_LEADER, OUTCOME_HOLDS);
    made_end(&made);

    take_over(&made, true);
    made_expect(&made, GUARANTEE_SAME_LEADER, OUTCOME_HOLDS);
    made_lab(&made, "kill", "node2");
    made_expect(&made, GUARANTEE_SAME_LEADER, OUTCOME_UNKNOWN);
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(a_difference_gets_the_cause_that_matters_to_the_command),
          cmocka_unit_test(counters_converge_exactly_if_their_counts_are_equal),
          cmocka_unit_test(a_running_replica_that_lacks_an_older_incr_is_only_behind),
          cmocka_unit_test(a_set_that_stores_another_value_is_a_difference),
          cmocka_unit_test(one_delivery_without_stored_leaves_convergence_unknown),
          cmocka_unit_test(a_copy_has_the_value_that_its_source_stored),
          cmocka_unit_test(reads_after_an_incr_get_advice_that_fits),
          cmocka_unit_test(a_flag_with_the_name_stored_gets_no_tick),
          cmocka_unit_test(a_set_may_leave_the_previous_value),
          cmocka_unit_test(the_previous_value_may_come_from_a_copy),
          cmocka_unit_test(other_keys_are_compared_by_their_values),
          cmocka_unit_test(a_command_in_transit_may_still_set_another_key),
          cmocka_unit_test(two_leaders_are_a_violation_unless_one_is_gone_or_steps_down))
