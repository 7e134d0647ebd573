/* The judge of elections: all live nodes must end with the highest of them as their leader. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command question = {.number = 9, .sender = "node1", .key = "leader"};

/* A node logs its leader as a delivery. The leader's digit gives the command its number. */
static void follow(struct made_logs *made, const char *node, const char *leader)
{
    made_deliver(made, node,
                 &(struct made_command){
                     .number = (unsigned)leader[4], .sender = leader, .key = "leader", .value = leader});
}

static void begin(struct made_logs *made)
{
    made_start_all(made, "election");
    made_send(made, "node1", &question);
    follow(made, "node1", "node3");
    follow(made, "node2", "node3");
}

static void an_election_holds_if_all_follow_the_highest(void **)
{
    struct made_logs made;

    begin(&made);
    follow(&made, "node3", "node1"); /* earlier leaders do not count */
    follow(&made, "node3", "node3");
    made_stop_all(&made);
    made_expect_all(&made, OUTCOME_HOLDS);
    made_end(&made);
}

static void two_leaders_violate_both_guarantees(void **)
{
    struct made_logs made;

    begin(&made);
    follow(&made, "node3", "node2");
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_SAME_LEADER, "node1 follows node3, and node3 follows node2");
    made_expect_violated(&made, GUARANTEE_HIGHEST_LEADS,
                         "node3 follows node2, and the highest that is up is node3");
    made_end(&made);
}

static void a_node_without_a_leader_is_a_violation(void **)
{
    struct made_logs made;

    begin(&made);
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_SAME_LEADER, "node3 has no leader");
    made_expect(&made, GUARANTEE_HIGHEST_LEADS, OUTCOME_HOLDS);
    made_end(&made);
}

/* node3 is down: it must not be followed, and its own leader does not count. */
static void a_node_that_is_down_neither_leads_nor_follows(void **)
{
    struct made_logs made;

    begin(&made);
    follow(&made, "node3", "node3");
    made_lab(&made, "kill", "node3");
    made_wait_ms(&made, 1000);
    made_stop(&made, "node1");
    made_stop(&made, "node2");
    made_expect(&made, GUARANTEE_SAME_LEADER, OUTCOME_HOLDS);
    made_expect_violated(&made, GUARANTEE_HIGHEST_LEADS,
                         "node1 follows node3, and the highest that is up is node2");
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(an_election_holds_if_all_follow_the_highest),
          cmocka_unit_test(two_leaders_violate_both_guarantees),
          cmocka_unit_test(a_node_without_a_leader_is_a_violation),
          cmocka_unit_test(a_node_that_is_down_neither_leads_nor_follows))
