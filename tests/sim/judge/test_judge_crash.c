/* Nodes that crash and restart, in scripted logs: the commands that they must deliver, and repeated
 * deliveries. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command first = {1, "node1", "x", "1", 1};
static const struct made_command second = {2, "node1", "y", "2", 2};
static const struct made_command unnumbered[] = {{1, "node1", "x", "1", 0},
                                                 {2, "node1", "y", "2", 0},
                                                 {3, "node1", "x", "3", 0}};

/* ---- delivery ---- */

static void a_node_killed_for_good_owes_nothing(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_set_safely(&made, &unnumbered[0]);
    made_deliver_at_all(&made, &unnumbered[0]);
    made_lab(&made, "kill", "node3");
    made_set_safely(&made, &unnumbered[1]);
    made_deliver(&made, "node1", &unnumbered[1]);
    made_deliver(&made, "node2", &unnumbered[1]);
    made_wait_ms(&made, 1000);
    made_stop(&made, "node1");
    made_stop(&made, "node2");
    made_expect_all(&made, OUTCOME_HOLDS);
    assert_int_equal(made.judgement.replica_count, 2);
    made_end(&made);
}

static void a_restarted_node_must_deliver_what_was_queued_for_it(void **)
{
    struct made_logs made;

    for (int reaches = 0; reaches < 2; reaches++) {
        made_start_all(&made, "parte2");
        made_lab(&made, "kill", "node3");
        made_wait_ms(&made, 500);
        made_set_safely(&made, &unnumbered[0]);
        made_deliver(&made, "node1", &unnumbered[0]);
        made_deliver(&made, "node2", &unnumbered[0]);
        made_lab(&made, "restart", "node3");
        made_start(&made, "node3", "parte2", "node");
        if (reaches) {
            made_deliver(&made, "node3", &unnumbered[0]);
        }
        made_stop_all(&made);
        if (reaches) {
            made_expect_all(&made, OUTCOME_HOLDS);
        } else {
            made_expect_violated(&made, GUARANTEE_DELIVERY, "node3 was killed and started again");
            made_expect_violated(&made, GUARANTEE_CONVERGENCE,
                                 "x ends as \"1\" at node1 and has no value at node3");
        }
        made_end(&made);
    }
}

static void a_loss_after_ok_violates_delivery(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_set_safely(&made, &unnumbered[0]);
    made_deliver(&made, "node1", &unnumbered[0]);
    made_deliver(&made, "node2", &unnumbered[0]);
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_DELIVERY, "node3 never delivered SET x=\"1\"");
    made_expect_violated(&made, GUARANTEE_DELIVERY, "client1 got an acknowledgement");
    made_end(&made);
}

static void an_acknowledged_command_is_owed_even_without_its_send_line(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte3");
    made_invoke(&made, "client1", &unnumbered[0]);
    made_complete(&made, "client1", &unnumbered[0], "ok", nullptr);
    made_lab(&made, "kill", "node1");
    made_start(&made, "node1", "parte3", "node");
    made_stop_all(&made);
    made_expect_violated(&made, GUARANTEE_DELIVERY, "though client1 got an acknowledgement");
    made_end(&made);
}

/* node1 sends a command and is killed. This many of the two other nodes deliver the command. */
static void send_and_crash(struct made_logs *made, bool has_client, size_t deliveries)
{
    made_start_all(made, "parte2");
    if (has_client) {
        made_invoke(made, "client1", &unnumbered[0]);
    }
    made_send(made, "node1", &unnumbered[0]);
    made_lab(made, "kill", "node1");
    if (has_client) {
        made_complete(made, "client1", &unnumbered[0], "unknown", nullptr);
    }
    for (size_t i = 1; i <= deliveries; i++) {
        made_deliver(made, made_nodes[i], &unnumbered[0]);
    }
    made_wait_ms(made, 1000);
    made_stop(made, "node2");
    made_stop(made, "node3");
}

static void the_command_of_a_crashed_sender_must_reach_all_nodes_or_none(void **)
{
    struct made_logs made;

    for (int has_client = 0; has_client < 2; has_client++) {
        send_and_crash(&made, has_client, 0);
        made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_UNKNOWN);
        made_end(&made);

        send_and_crash(&made, has_client, 1);
        made_expect_violated(&made, GUARANTEE_DELIVERY, "node3 never delivered");
        made_expect_violated(&made, GUARANTEE_DELIVERY, "though node2 delivered");
        made_end(&made);

        send_and_crash(&made, has_client, 2);
        made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_HOLDS);
        made_end(&made);
    }
}

/* node3 delivers the first of three commands and then `last`, and restarts. Either the lab logs the kill, or
 * node3's log only shows a start without a stop. */
static void deliver_two_and_crash(struct made_logs *made, const struct made_command *last,
                                  bool kill_is_logged)
{
    made_start_all(made, "parte2");
    for (size_t i = 0; i < COUNT_OF(unnumbered); i++) {
        made_set_safely(made, &unnumbered[i]);
        made_deliver(made, "node1", &unnumbered[i]);
        made_deliver(made, "node2", &unnumbered[i]);
    }
    made_deliver(made, "node3", &unnumbered[0]);
    made_deliver(made, "node3", last);
    if (kill_is_logged) {
        made_lab(made, "kill", "node3");
    }
    made_start(made, "node3", "parte2", "node");
    made_stop_all(made);
}

static void the_last_instant_before_a_crash_is_not_judged(void **)
{
    struct made_logs made;

    for (int kill_is_logged = 0; kill_is_logged < 2; kill_is_logged++) {
        /* node3 may have delivered the third command, and crashed before it logged that. */
        deliver_two_and_crash(&made, &unnumbered[1], kill_is_logged);
        made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_UNKNOWN);
        made_end(&made);

        /* node3 delivered a later command, so the second is lost. */
        deliver_two_and_crash(&made, &unnumbered[2], kill_is_logged);
        made_expect_violated(&made, GUARANTEE_DELIVERY, "node3 never delivered SET y=\"2\"");
        made_end(&made);
    }
}

static void hold_line(struct made_logs *made, const char *fault)
{
    made_line(made, "node3", "fault", ",\"fault\":\"%s\",\"message_uuid\":\"00000000-0000-4000-8000-%012u\"",
              fault, unnumbered[0].number);
}

static void a_message_that_is_held_at_a_crash_was_not_delivered(void **)
{
    struct made_logs made;

    for (int is_released = 0; is_released < 2; is_released++) {
        made_start_all(&made, "parte1");
        made_wait_ms(&made, 500);
        made_send(&made, "node1", &unnumbered[0]);
        made_deliver(&made, "node1", &unnumbered[0]);
        made_deliver(&made, "node2", &unnumbered[0]);
        hold_line(&made, "hold");
        if (is_released) {
            hold_line(&made, "release");
        }
        made_lab(&made, "kill", "node3");
        made_start(&made, "node3", "parte1", "node");
        made_stop_all(&made);
        made_expect(&made, GUARANTEE_DELIVERY, is_released ? OUTCOME_UNKNOWN : OUTCOME_VIOLATED);
        made_end(&made);
    }
}

static void a_node_that_leaves_properly_is_owed_nothing_until_it_is_back(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_wait_ms(&made, 500);
    made_stop(&made, "node3");
    made_wait_ms(&made, 500);
    made_set_safely(&made, &unnumbered[0]);
    made_deliver(&made, "node1", &unnumbered[0]);
    made_deliver(&made, "node2", &unnumbered[0]);
    made_start(&made, "node3", "parte2", "node");
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_command_in_transit_when_a_node_left_is_not_judged(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_set_safely(&made, &unnumbered[0]);
    made_deliver(&made, "node1", &unnumbered[0]);
    made_deliver(&made, "node2", &unnumbered[0]);
    made_stop(&made, "node3");
    made_wait_ms(&made, 500);
    made_start(&made, "node3", "parte2", "node");
    made_stop_all(&made);
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_UNKNOWN);
    made_end(&made);
}

static void a_kill_after_a_stop_excuses_no_loss(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_set_safely(&made, &unnumbered[0]);
    made_deliver(&made, "node1", &unnumbered[0]);
    made_deliver(&made, "node2", &unnumbered[0]);
    made_stop_all(&made);
    made_lab(&made, "kill", "node3"); /* it stopped without an owed command */
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_VIOLATED);
    made_end(&made);
}

/* ---- duplicates, and no creation ---- */

static void a_delivery_after_a_restart_is_no_duplicate(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_set_safely(&made, &unnumbered[0]);
    made_deliver_at_all(&made, &unnumbered[0]);
    made_lab(&made, "kill", "node3");
    made_lab(&made, "restart", "node3");
    made_start(&made, "node3", "parte2", "node");
    made_deliver(&made, "node3", &unnumbered[0]); /* node3 had not acknowledged the command */
    made_stop_all(&made);
    made_expect_all(&made, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_command_in_an_installed_state_must_not_be_delivered_again(void **)
{
    struct made_logs made;

    for (int again = 0; again < 2; again++) {
        made_start_all(&made, "parte3");
        made_set_safely(&made, &first);
        made_set_safely(&made, &second);
        for (size_t i = 0; i < 2; i++) {
            made_deliver(&made, made_nodes[i], &first);
            made_deliver(&made, made_nodes[i], &second);
        }
        made_install(&made, "node3", 1, "node1");
        if (again) {
            made_deliver(&made, "node3", &first);
        }
        made_deliver(&made, "node3", &second);
        made_stop_all(&made);
        if (again) {
            made_expect_violated(&made, GUARANTEE_NO_DUPLICATES, "a state that holds everything up to 1");
            made_expect_violated(&made, GUARANTEE_GAP_FREE, "numbers went back");
        } else {
            made_expect_all(&made, OUTCOME_HOLDS);
        }
        made_end(&made);
    }
}

/* The sender logged another send, so it would have logged this one. */
static void a_send_that_was_lost_with_its_sender_is_no_creation(void **)
{
    struct made_logs made;

    for (int crashes = 0; crashes < 2; crashes++) {
        made_start_all(&made, "parte2");
        if (crashes) {
            made_lab(&made, "kill", "node1");
            made_start(&made, "node1", "parte2", "node");
        }
        made_send(&made, "node1", &unnumbered[1]);
        made_deliver_at_all(&made, &unnumbered[1]);
        made_deliver(&made, "node2", &unnumbered[0]);
        made_deliver(&made, "node3", &unnumbered[0]);
        made_stop_all(&made);
        made_expect(&made, GUARANTEE_NO_CREATION, crashes ? OUTCOME_UNKNOWN : OUTCOME_VIOLATED);
        made_end(&made);
    }
}

/* A subscriber has no incarnations, so the crash of another process does not excuse the loss of its
 * command. */
static void a_subscribers_send_is_owed_after_any_crash(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    made_lab(&made, "kill", "node1");
    made_deliver(&made, "node2", &unnumbered[0]);
    made_deliver(&made, "node3", &unnumbered[0]);
    made_start(&made, "guest", "parte2", "listener");
    made_send(&made, "guest", &(struct made_command){4, "guest", "x", "4", 0});
    made_wait_ms(&made, 1000);
    made_stop(&made, "node2");
    made_stop(&made, "node3");
    made_expect_violated(&made, GUARANTEE_DELIVERY, "which guest sent");
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(a_node_killed_for_good_owes_nothing),
          cmocka_unit_test(a_restarted_node_must_deliver_what_was_queued_for_it),
          cmocka_unit_test(a_loss_after_ok_violates_delivery),
          cmocka_unit_test(an_acknowledged_command_is_owed_even_without_its_send_line),
          cmocka_unit_test(the_command_of_a_crashed_sender_must_reach_all_nodes_or_none),
          cmocka_unit_test(the_last_instant_before_a_crash_is_not_judged),
          cmocka_unit_test(a_message_that_is_held_at_a_crash_was_not_delivered),
          cmocka_unit_test(a_node_that_leaves_properly_is_owed_nothing_until_it_is_back),
          cmocka_unit_test(a_command_in_transit_when_a_node_left_is_not_judged),
          cmocka_unit_test(a_kill_after_a_stop_excuses_no_loss),
          cmocka_unit_test(a_delivery_after_a_restart_is_no_duplicate),
          cmocka_unit_test(a_command_in_an_installed_state_must_not_be_delivered_again),
          cmocka_unit_test(a_send_that_was_lost_with_its_sender_is_no_creation),
          cmocka_unit_test(a_subscribers_send_is_owed_after_any_crash))
