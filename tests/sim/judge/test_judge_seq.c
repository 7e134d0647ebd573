/* The judge of sequence numbers: numbers that are used twice, skipped or delivered out of order. Each case is
 * found by only one part of the check. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command a1 = {1, "node1", "x", "a", 1};
static const struct made_command b2 = {2, "node1", "y", "b", 2};
static const struct made_command c3 = {3, "node1", "z", "c", 3};

static void begin(struct made_logs *made)
{
    made_begin(made);
    made_start(made, "node1", "parte4", "leader");
    made_start(made, "node2", "parte4", "follower");
}

static void a_command_must_not_have_two_numbers(void **)
{
    const struct made_command a2 = {1, "node1", "x", "a", 2};
    const struct made_command b1 = {2, "node1", "y", "b", 1};
    struct made_logs made;

    begin(&made);
    made_deliver(&made, "node1", &a1);
    made_deliver(&made, "node1", &b2);
    made_deliver(&made, "node2", &b1);
    made_deliver(&made, "node2", &a2);
    made_expect_violated(&made, GUARANTEE_GAP_FREE, "has number 2 at node1 and number 1 at node2");
    made_end(&made);
}

static void a_number_must_not_have_two_commands(void **)
{
    const struct made_command c2 = {3, "node1", "z", "c", 2};
    struct made_logs made;

    begin(&made);
    made_deliver(&made, "node1", &a1);
    made_deliver(&made, "node1", &b2);
    made_deliver(&made, "node2", &a1);
    made_deliver(&made, "node2", &c2);
    made_expect_violated(&made, GUARANTEE_GAP_FREE,
                         "number 2 is SET y=\"b\" at node1 and SET z=\"c\" at node2");
    made_end(&made);
}

static void a_number_in_a_clients_answer_counts(void **)
{
    const struct made_command b1 = {2, "node1", "y", "b", 1};
    struct made_logs made;

    begin(&made);
    made_invoke(&made, "client1", &b2);
    made_complete(&made, "client1", &b2, "ok", nullptr);
    made_deliver(&made, "node1", &b1);
    made_deliver(&made, "node2", &b1);
    made_expect_violated(&made, GUARANTEE_GAP_FREE, "was ordered twice");
    made_end(&made);
}

/* The sequencer gave out number 2 and was killed before any node received it, so the number is free. */
static void a_number_that_no_node_received_may_be_used_again(void **)
{
    const struct made_command c2 = {3, "node1", "z", "c", 2};
    const struct made_command b3 = {2, "node1", "y", "b", 3};
    struct made_logs made;

    begin(&made);
    made_start(&made, "a_sequencer", "parte3", "sequencer");
    made_send(&made, "node1", &a1);
    made_send(&made, "a_sequencer", &a1);
    made_send(&made, "a_sequencer", &b2);
    made_lab(&made, "kill", "a_sequencer");
    made_start(&made, "a_sequencer", "parte3", "sequencer");
    made_send(&made, "a_sequencer", &c2);
    made_send(&made, "a_sequencer", &b3);
    for (size_t i = 0; i < 2; i++) {
        made_deliver(&made, made_nodes[i], &a1);
        made_deliver(&made, made_nodes[i], &c2);
        made_deliver(&made, made_nodes[i], &b3);
    }
    made_expect(&made, GUARANTEE_GAP_FREE, OUTCOME_HOLDS);
    made_end(&made);
}

static void an_older_epoch_must_not_follow_a_newer_one(void **)
{
    struct made_logs made;

    begin(&made);
    made.epoch = 1;
    made_deliver(&made, "node1", &a1);
    made_deliver(&made, "node2", &a1);
    made.epoch = 2;
    made_deliver(&made, "node1", &b2);
    /* This line has no epoch, so only the deliveries show the decrease. */
    made_install(&made, "node2", 2, "node1");
    made.epoch = 1;
    made_deliver(&made, "node2", &c3);
    made_expect_violated(&made, GUARANTEE_GAP_FREE,
                         "node2 has number 3 from the older epoch 1, after number 2 from epoch 2");
    made_end(&made);
}

static void the_first_number_is_the_lowest_in_any_log(void **)
{
    const struct made_command a501 = {1, "node1", "x", "a", 501};
    const struct made_command b502 = {2, "node1", "y", "b", 502};
    struct made_logs made;

    for (int late = 0; late < 2; late++) {
        begin(&made);
        made_deliver(&made, "node1", &a501); /* others had used the broker before */
        made_deliver(&made, "node1", &b502);
        if (!late) {
            made_deliver(&made, "node2", &a501);
        }
        made_deliver(&made, "node2", &b502);
        if (late) {
            made_expect_violated(&made, GUARANTEE_GAP_FREE,
                                 "first: the node skipped number 501, SET x=\"a\"");
        } else {
            made_expect(&made, GUARANTEE_GAP_FREE, OUTCOME_HOLDS);
        }
        made_end(&made);
    }
}

static void a_delivery_among_numbered_ones_must_have_a_number(void **)
{
    const struct made_command b = {2, "node1", "y", "b", 0};
    struct made_logs made;

    begin(&made);
    made_deliver(&made, "node1", &a1);
    made_deliver(&made, "node1", &b);
    made_expect_violated(&made, GUARANTEE_GAP_FREE, "node1 delivered SET y=\"b\" without a number");
    made_end(&made);
}

static void two_commands_that_look_the_same_are_told_apart(void **)
{
    const struct made_command rebuilt = {2, "node1", "x", "a", 1};
    struct made_logs made;

    begin(&made);
    made_deliver(&made, "node1", &a1);
    made_deliver(&made, "node2", &rebuilt);
    made_expect_violated(&made, GUARANTEE_GAP_FREE,
                         "number 1 is SET x=\"a\" at node1 and SET x=\"a\" (their ids differ) at node2");
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(a_command_must_not_have_two_numbers),
          cmocka_unit_test(a_number_must_not_have_two_commands),
          cmocka_unit_test(two_commands_that_look_the_same_are_told_apart),
          cmocka_unit_test(a_number_in_a_clients_answer_counts),
          cmocka_unit_test(a_number_that_no_node_received_may_be_used_again),
          cmocka_unit_test(an_older_epoch_must_not_follow_a_newer_one),
          cmocka_unit_test(the_first_number_is_the_lowest_in_any_log),
          cmocka_unit_test(a_delivery_among_numbered_ones_must_have_a_number))
