/* The judge of critical sections: two nodes inside at once, and nodes that never enter. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command ana = {.number = 1, .sender = "node1", .key = "x", .value = "a"};
static const struct made_command bia = {.number = 2, .sender = "node2", .key = "x", .value = "b"};

static void ask_both(struct made_logs *made)
{
    made_start_all(made, "mutual-exclusion");
    made_send(made, "node1", &ana);
    made_send(made, "node2", &bia);
    made_deliver(made, "node1", &ana);
}

static void entries_one_after_the_other_hold(void **)
{
    struct made_logs made;

    ask_both(&made);
    made_leave(&made, "node1", &ana);
    made_deliver(&made, "node2", &bia);
    made_leave(&made, "node2", &bia);
    made_stop_all(&made);
    made_expect_all(&made, OUTCOME_HOLDS);
    made_end(&made);
}

static void two_nodes_inside_at_once_violate_exclusion(void **)
{
    struct made_logs made;

    ask_both(&made);
    made_deliver(&made, "node2", &bia);
    made_leave(&made, "node1", &ana);
    made_leave(&made, "node2", &bia);
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_EXCLUSION, "node2 entered while node1 was still inside");
    made_expect(&made, GUARANTEE_ENTRY, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_node_that_never_enters_violates_entry(void **)
{
    struct made_logs made;

    ask_both(&made);
    made_leave(&made, "node1", &ana);
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_EXCLUSION, OUTCOME_HOLDS);
    made_expect_violated(&made, GUARANTEE_ENTRY, "node2 asked to enter, and never got in");
    made_end(&made);
}

/* node2's log ends before the others': it may have entered, and while node1 was inside. */
static void a_cut_log_proves_nothing(void **)
{
    struct made_logs made;

    ask_both(&made);
    made_leave(&made, "node1", &ana);
    made_wait_ms(&made, 1000);
    made_stop(&made, "node1");
    made_stop(&made, "node3");
    made_expect_all(&made, OUTCOME_UNKNOWN);
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(entries_one_after_the_other_hold),
          cmocka_unit_test(two_nodes_inside_at_once_violate_exclusion),
          cmocka_unit_test(a_node_that_never_enters_violates_entry),
          cmocka_unit_test(a_cut_log_proves_nothing))
