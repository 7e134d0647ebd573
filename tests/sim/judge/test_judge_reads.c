/* Linearizable reads and their counterexamples, in scripted logs. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

#include <string.h>

static const struct made_command set_a = {1, "node1", "x", "a", 0};
static const struct made_command set_b = {2, "node2", "x", "b", 0};
static const struct made_command get_1 = {3, "node1", "x", nullptr, 0};
static const struct made_command get_2 = {4, "node2", "x", nullptr, 0};
static const struct made_command get_3 = {9, "node2", "x", nullptr, 0};

static void begin(struct made_logs *made)
{
    made_begin(made);
    made_start(made, "node1", "parte3", "node");
    made_start(made, "node2", "parte3", "node");
}

static const struct verdict *verdict_of(struct made_logs *made)
{
    return &made_judge(made)->verdicts[GUARANTEE_LINEARIZABLE];
}

/* The kinds of the evidence's lines: "complete invoke complete …". */
static void expect_evidence(struct made_logs *made, const char *kinds)
{
    const struct verdict *verdict = &made->judgement.verdicts[GUARANTEE_LINEARIZABLE];
    struct buffer got = {};

    for (size_t i = 0; i < verdict->evidence_count; i++) {
        buffer_add_string(&got, i > 0 ? " " : "");
        buffer_add_string(&got, event_kind_name(made->history.events[verdict->evidence[i]].kind));
    }
    assert_text_equal(buffer_text(&got), text_of(kinds));
    buffer_free(&got);
}

/* ---- violations ---- */

static void an_overwritten_value_is_stale(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client1", &set_b, "ok", nullptr);
    made_call(&made, "client2", &get_1, "ok", "\"a\"");
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE,
                         "client2 read x=\"a\" at node1, although client1's SET x=\"b\" had been answered "
                         "before the read began; the value read is older, because client1's SET x=\"a\" "
                         "ended before client1's SET x=\"b\" began");
    expect_evidence(&made, "complete invoke complete invoke complete");

    made_send(&made, "node2", &set_b);
    made_deliver(&made, "node1", &set_b);
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE,
                         "; node1 applied the missed write 3.0 ms after the read began");
    expect_evidence(&made, "complete invoke complete invoke complete deliver");
    made_end(&made);
}

static void the_initial_value_is_stale_after_a_write(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client2", &get_1, "ok", "null");
    made_expect_violated(
        &made, GUARANTEE_LINEARIZABLE,
        "read x=null at node1, although client1's SET x=\"a\" had been answered before the read began");
    expect_evidence(&made, "invoke complete invoke complete");
    made_end(&made);
}

static void a_read_must_not_be_older_than_an_earlier_read(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_invoke(&made, "client1", &set_b); /* under way all the time */
    made_call(&made, "client2", &get_1, "ok", "\"b\"");
    made_call(&made, "client3", &get_2, "ok", "\"a\"");
    made_complete(&made, "client1", &set_b, "ok", nullptr);
    made_expect_violated(
        &made, GUARANTEE_LINEARIZABLE,
        "client3 read x=\"a\" at node2, although client2's GET x, which read \"b\", had been answered");
    made_end(&made);
}

static void a_read_of_a_value_that_was_never_set_is_a_violation(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client2", &get_1, "ok", "\"b\"");
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE,
                         "x=\"b\" at node1, a value that no client had set by then");
    made_call(&made, "client1", &set_b, "ok", nullptr); /* too late */
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE, "a value that no client had set by then");
    made_end(&made);
}

static void a_value_may_be_written_twice(void **)
{
    const struct made_command set_a_again = {5, "node1", "x", "a", 0};
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client1", &set_b, "ok", nullptr);
    made_call(&made, "client1", &set_a_again, "ok", nullptr);
    made_call(&made, "client2", &get_1, "ok", "\"a\"");
    assert_int_equal(verdict_of(&made)->outcome, OUTCOME_HOLDS);
    made_call(&made, "client2", &get_2, "ok", "\"b\"");
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE, "is older, because client1's SET x=\"b\"");
    made_end(&made);
}

/* Each read could have seen its value; only both together cannot. */
static void the_search_finds_a_violation_that_no_single_read_shows(void **)
{
    const struct made_command set_a_again = {5, "node1", "x", "a", 0};
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a_again, "ok", nullptr);
    made_invoke(&made, "client1", &set_a);
    made_invoke(&made, "client3", &set_b);
    made_call(&made, "client2", &get_1, "ok", "\"b\"");
    made_complete(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client2", &get_2, "ok", "\"a\"");
    made_call(&made, "client2", &get_3, "ok", "\"b\"");
    made_complete(&made, "client3", &set_b, "ok", nullptr);
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE, "no order that real time allows explains this read");
    made_end(&made);
}

static void a_read_of_a_refused_value_is_a_violation(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "error", nullptr);
    made_call(&made, "client2", &get_1, "ok", "\"a\"");
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE, "although client1's SET of that value was refused");
    made_end(&made);
}

/* A program may have more commands than SET. No log shows the effect of APPEND. */
static void an_unknown_command_may_have_set_any_value(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_line(&made, "node1", "deliver",
              ",\"message_uuid\":\"of-its-own\",\"sender_id\":\"node1\",\"command_type\":\"APPEND\","
              "\"key\":\"x\"");
    made_call(&made, "client1", &get_1, "ok", "null");
    made_expect(&made, GUARANTEE_LINEARIZABLE, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* The parts have no command that removes a key. This judges the logs as if the traits said that of one. */
static const struct judgement *judge_as_removal(struct made_logs *made, uint32_t command)
{
    made_judge(made);
    judgement_free(&made->judgement);
    made->history.commands[command].effect = EFFECT_REMOVES;
    judge(&made->history, &made->judgement);
    return &made->judgement;
}

/* x is set and then removed. node3 applies the two commands in the order of `at_node3`. */
static void expect_of_removal(const char *at_node3, const char *read, enum outcome convergence,
                              enum outcome linearizable)
{
    const struct made_command writes[] = {{1, "node1", "x", "a"}, {2, "node1", "x", "ignored"}};
    const struct made_command get = {3, "node2", "x"};
    struct made_logs made;

    made_start_all(&made, "parte2");
    for (size_t i = 0; i < COUNT_OF(writes); i++) {
        made_set_safely(&made, &writes[i]);
        made_deliver(&made, "node1", &writes[i]);
        made_deliver(&made, "node2", &writes[i]);
    }
    for (const char *number = at_node3; *number != '\0'; number++) {
        made_deliver(&made, "node3", &writes[*number - '1']);
    }
    made_call(&made, "client1", &get, "ok", read);
    made_wait_ms(&made, 1000);
    for (size_t i = 0; i < MADE_NODES; i++) {
        made_line(&made, made_nodes[i], "stop", ",\"keys\":0");
    }
    const struct judgement *judgement = judge_as_removal(&made, 1);
    assert_int_equal(judgement->verdicts[GUARANTEE_CONVERGENCE].outcome, convergence);
    assert_int_equal(judgement->verdicts[GUARANTEE_LINEARIZABLE].outcome, linearizable);
    made_end(&made);
}

static void a_removed_key_is_one_that_was_never_set(void **)
{
    expect_of_removal("12", "null", OUTCOME_HOLDS, OUTCOME_HOLDS);
    expect_of_removal("", "null", OUTCOME_HOLDS, OUTCOME_HOLDS);
    expect_of_removal("21", "\"a\"", OUTCOME_VIOLATED, OUTCOME_VIOLATED);
}

/* Another client may have set the key, and no replica's log excludes that. */
static void without_logs_of_replicas_an_unexplained_value_is_unknown(void **)
{
    struct made_logs made;

    made_begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client2", &get_1, "ok", "\"b\"");
    made_expect(&made, GUARANTEE_LINEARIZABLE, OUTCOME_UNKNOWN);
    made_end(&made);
}

static void the_explanation_is_about_the_first_key_with_a_violation(void **)
{
    const struct made_command set_y = {6, "node1", "y", "1", 0};
    const struct made_command get_y = {7, "node1", "y", nullptr, 0};
    const struct made_command get_z = {8, "node1", "z", nullptr, 0};
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &set_a, "ok", nullptr);
    made_call(&made, "client1", &set_y, "ok", nullptr);
    made_call(&made, "client1", &get_z, "ok", "null");
    made_call(&made, "client1", &get_y, "ok", "null");
    made_call(&made, "client1", &get_1, "ok", "null");
    made_expect_violated(&made, GUARANTEE_LINEARIZABLE, "read y=null");
    assert_int_equal(made.judgement.verdicts[GUARANTEE_LINEARIZABLE].count, 2);
    assert_text_equal(buffer_text(&made.judgement.verdicts[GUARANTEE_LINEARIZABLE].finding),
                      TEXT("2 of 3 keys: no order of the operations explains what was read"));
    made_end(&made);
}

/* ---- correct histories ---- */

static void a_concurrent_write_may_be_read_or_not(void **)
{
    struct made_logs made;

    for (int sees = 0; sees < 2; sees++) {
        begin(&made);
        made_call(&made, "client1", &set_a, "ok", nullptr);
        made_invoke(&made, "client1", &set_b);
        made_call(&made, "client2", &get_1, "ok", sees ? "\"b\"" : "\"a\"");
        made_complete(&made, "client1", &set_b, "ok", nullptr);
        assert_int_equal(verdict_of(&made)->outcome, OUTCOME_HOLDS);
        made_end(&made);
    }
}

static void an_unanswered_write_may_come_late_or_never(void **)
{
    static const char *const statuses[] = {"unknown", "error", nullptr};
    struct made_logs made;

    for (size_t i = 0; i < 3; i++) {
        for (int sees = 0; sees < 2; sees++) {
            begin(&made);
            made_call(&made, "client1", &set_a, "ok", nullptr);
            made_invoke(&made, "client1", &set_b);
            if (statuses[i] != nullptr) { /* else it never ends */
                made_complete(&made, "client1", &set_b, statuses[i], nullptr);
            }
            made_call(&made, "client2", &get_1, "ok", "\"a\"");
            made_call(&made, "client2", &get_2, "ok", sees ? "\"b\"" : "\"a\"");
            bool refused = statuses[i] != nullptr && strcmp(statuses[i], "error") == 0;
            made_expect(&made, GUARANTEE_LINEARIZABLE, sees && refused ? OUTCOME_VIOLATED : OUTCOME_HOLDS);
            if (refused) { /* but a node delivered it all the same */
                made_send(&made, "node2", &set_b);
                made_deliver(&made, "node1", &set_b);
                made_expect(&made, GUARANTEE_LINEARIZABLE, OUTCOME_HOLDS);
            }
            made_end(&made);
        }
    }
}

static void a_write_of_a_client_without_a_log_may_be_read(void **)
{
    struct made_logs made;

    begin(&made);
    made_send(&made, "node1", &set_a); /* from a client without a log */
    made_deliver(&made, "node1", &set_a);
    made_call(&made, "client1", &get_1, "ok", "\"a\"");
    assert_int_equal(verdict_of(&made)->outcome, OUTCOME_HOLDS);
    made_end(&made);
}

static void numbered_replies_need_no_search(void **)
{
    const struct made_command numbered[] = {{1, "node1", "x", "a", 1},
                                            {2, "node2", "x", "a", 2},
                                            {3, "node1", "x", "b", 4},
                                            {4, "node2", "x", nullptr, 3},
                                            {5, "node1", "x", nullptr, 5}};
    struct made_logs made;

    begin(&made);
    for (size_t i = 0; i < 4; i++) { /* four concurrent requests */
        made_invoke(&made, STRING_OF("client%zu", i + 1), &numbered[i]);
    }
    for (size_t i = 0; i < 4; i++) {
        const char *read = numbered[i].value == nullptr ? "\"a\"" : nullptr;
        made_complete(&made, STRING_OF("client%zu", i + 1), &numbered[i], "ok", read);
    }
    made_call(&made, "client1", &numbered[4], "ok", "\"b\"");
    assert_int_equal(verdict_of(&made)->outcome, OUTCOME_HOLDS);
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(an_overwritten_value_is_stale),
          cmocka_unit_test(the_initial_value_is_stale_after_a_write),
          cmocka_unit_test(a_read_must_not_be_older_than_an_earlier_read),
          cmocka_unit_test(a_read_of_a_value_that_was_never_set_is_a_violation),
          cmocka_unit_test(a_value_may_be_written_twice),
          cmocka_unit_test(the_search_finds_a_violation_that_no_single_read_shows),
          cmocka_unit_test(a_read_of_a_refused_value_is_a_violation),
          cmocka_unit_test(an_unknown_command_may_have_set_any_value),
          cmocka_unit_test(a_removed_key_is_one_that_was_never_set),
          cmocka_unit_test(without_logs_of_replicas_an_unexplained_value_is_unknown),
          cmocka_unit_test(the_explanation_is_about_the_first_key_with_a_violation),
          cmocka_unit_test(a_concurrent_write_may_be_read_or_not),
          cmocka_unit_test(an_unanswered_write_may_come_late_or_never),
          cmocka_unit_test(a_write_of_a_client_without_a_log_may_be_read),
          cmocka_unit_test(numbered_replies_need_no_search))
