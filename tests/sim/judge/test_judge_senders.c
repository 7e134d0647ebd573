/* Clients that send commands in their own names, as those of Paxos do: any proposer may accept them, and only
 * learners deliver. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const char *const learners[] = {"learner-1", "learner-2"};

static const struct made_command set_a = {1, "client1", "x", "a", 1};
static const struct made_command set_b = {2, "client1", "y", "b", 2};
static const struct made_command get_a = {3, "client2", "x", nullptr, 0};
static const struct made_command set_c = {4, "client2", "z", "c", 3};

static void begin(struct made_logs *made)
{
    made_begin(made);
    for (size_t i = 0; i < COUNT_OF(learners); i++) {
        made_start(made, learners[i], "paxos", "learner");
    }
    made_start(made, "proposer-1", "paxos", "proposer");
    made_start(made, "acceptor-1", "paxos", "acceptor");
}

static void deliver(struct made_logs *made, const struct made_command *command)
{
    for (size_t i = 0; i < COUNT_OF(learners); i++) {
        made_deliver(made, learners[i], command);
    }
}

static void stop(struct made_logs *made)
{
    made_wait_ms(made, 1000);
    for (size_t i = 0; i < COUNT_OF(learners); i++) {
        made_stop(made, learners[i]);
    }
}

/* A command goes from the client through the proposer to the learners. */
static void set(struct made_logs *made, const struct made_command *command)
{
    made_invoke(made, command->sender, command);
    made_send(made, "proposer-1", command);
    deliver(made, command);
    made_complete(made, command->sender, command, "ok", nullptr);
}

static void senders_and_deliverers_may_be_different_processes(void **)
{
    struct made_logs made;

    begin(&made);
    set(&made, &set_a);
    set(&made, &set_b);
    made_call(&made, "client2", &get_a, "ok", "\"a\"");
    set(&made, &set_c);
    stop(&made);
    made_expect_all(&made, OUTCOME_HOLDS);
    assert_int_equal(made.judgement.nodes, 2);
    assert_int_equal(made.judgement.auxiliaries, 2);
    assert_int_equal(made.judgement.commands, 4);
    assert_int_equal(made.judgement.deliveries, 6);
    made_end(&made);
}

static void a_clients_order_is_that_of_its_invocations(void **)
{
    struct made_logs made;
    struct made_command late = set_a;
    struct made_command early = set_b;

    begin(&made);
    late.seq = 2;
    early.seq = 1;
    made_invoke(&made, "client1", &late);
    made_invoke(&made, "client1", &early);
    deliver(&made, &early);
    deliver(&made, &late);
    stop(&made);
    made_expect_violated(&made, GUARANTEE_FIFO, "client1 sent SET x=\"a\" before SET y=\"b\"");
    made_expect(&made, GUARANTEE_TOTAL, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_read_causally_precedes_the_clients_next_write(void **)
{
    struct made_logs made;
    struct made_command cause = set_a;
    struct made_command effect = set_c;

    begin(&made);
    cause.seq = 2;
    effect.seq = 1;
    made_invoke(&made, "client1", &cause);
    made_call(&made, "client2", &get_a, "ok", "\"a\"");
    made_invoke(&made, "client2", &effect);
    deliver(&made, &effect);
    deliver(&made, &cause);
    stop(&made);
    made_expect_violated(&made, GUARANTEE_CAUSAL,
                         "client2 had read the value of SET x=\"a\" when it sent SET z=\"c\"");
    made_expect(&made, GUARANTEE_FIFO, OUTCOME_HOLDS);
    made_end(&made);
}

/* Two commands set that value: the read may have seen either. */
static void a_value_of_several_commands_identifies_none(void **)
{
    struct made_logs made;
    struct made_command cause = set_a;
    struct made_command again = {9, "client1", "x", "a", 3};
    struct made_command effect = set_c;

    begin(&made);
    cause.seq = 2;
    effect.seq = 1;
    made_invoke(&made, "client1", &cause);
    made_call(&made, "client2", &get_a, "ok", "\"a\"");
    made_invoke(&made, "client2", &effect);
    made_invoke(&made, "client1", &again);
    deliver(&made, &effect);
    deliver(&made, &cause);
    deliver(&made, &again);
    stop(&made);
    made_expect(&made, GUARANTEE_CAUSAL, OUTCOME_HOLDS);
    made_end(&made);
}

/* A request may be lost as long as it was not acknowledged. */
static void an_unanswered_request_is_not_owed(void **)
{
    struct made_logs made;

    begin(&made);
    set(&made, &set_a);
    made_invoke(&made, "client1", &set_b);
    made_send(&made, "proposer-1", &set_b);
    made_lab(&made, "kill", "proposer-1");
    made_complete(&made, "client1", &set_b, "unknown", nullptr);
    stop(&made);
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_HOLDS);
    made_end(&made);
}

static void an_acknowledged_or_delivered_command_is_owed_to_every_learner(void **)
{
    struct made_logs made;

    begin(&made);
    made_invoke(&made, "client1", &set_a);
    made_deliver(&made, "learner-1", &set_a);
    made_complete(&made, "client1", &set_a, "ok", nullptr);
    stop(&made);
    made_expect_violated(&made, GUARANTEE_DELIVERY, "learner-2 never delivered SET x=\"a\"");
    made_expect(&made, GUARANTEE_CONVERGENCE, OUTCOME_VIOLATED);
    made_end(&made);

    begin(&made);
    made_invoke(&made, "client1", &set_a); /* never answered */
    made_deliver(&made, "learner-1", &set_a);
    stop(&made);
    made_expect_violated(&made, GUARANTEE_DELIVERY, "learner-2 never delivered SET x=\"a\"");
    made_end(&made);
}

static void a_command_that_no_client_invoked_is_a_creation(void **)
{
    struct made_logs made;

    begin(&made);
    set(&made, &set_a);
    made_wait_ms(&made, 1000);
    deliver(&made, &set_b);
    set(&made, &(struct made_command){9, "client1", "x", "c", 3}); /* client1's log continues */
    stop(&made);
    made_expect_violated(&made, GUARANTEE_NO_CREATION, "in the name of client1");
    made_end(&made);
}

static void a_command_that_is_both_unsent_and_altered_counts_once(void **)
{
    struct made_logs made;
    struct made_command altered = set_b;

    altered.value = "altered";
    begin(&made);
    set(&made, &set_a);
    made_deliver(&made, "learner-1", &set_b);
    made_deliver(&made, "learner-2", &altered);
    stop(&made);
    assert_int_equal(made_judge(&made)->verdicts[GUARANTEE_NO_CREATION].count, 1);
    made_end(&made);
}

/* A proposer that repeats another proposer's command does not become its sender. */
static void a_command_that_two_proposers_send_keeps_its_client_as_sender(void **)
{
    struct made_logs made;

    begin(&made);
    made_start(&made, "proposer-2", "paxos", "proposer");
    made_invoke(&made, "client1", &set_a);
    made_send(&made, "proposer-1", &set_a);
    made_lab(&made, "kill", "proposer-1");
    made_send(&made, "proposer-2", &set_a);
    deliver(&made, &set_a);
    made_complete(&made, "client1", &set_a, "ok", nullptr);
    set(&made, &set_b);
    stop(&made);
    for (enum guarantee g = 0; g < GUARANTEE_LINEARIZABLE; g++) {
        made_expect(&made, g, OUTCOME_HOLDS);
    }
    made_end(&made);
}

/* A learner that starts again has its state up to a number, and delivers from there. */
static void a_restarted_learner_owes_only_commands_after_its_state(void **)
{
    struct made_logs made;

    begin(&made);
    set(&made, &set_a);
    set(&made, &set_b);
    made_lab(&made, "kill", "learner-2");
    made_invoke(&made, "client2", &set_c);
    made_deliver(&made, "learner-1", &set_c);
    made_complete(&made, "client2", &set_c, "ok", nullptr);
    made_wait_ms(&made, 1000);
    made_start(&made, "learner-2", "paxos", "learner");
    made_install(&made, "learner-2", 1, "disk");
    made_deliver(&made, "learner-2", &set_b);
    made_deliver(&made, "learner-2", &set_c);
    stop(&made);
    for (enum guarantee g = 0; g < GUARANTEE_LINEARIZABLE; g++) {
        made_expect(&made, g, OUTCOME_HOLDS);
    }
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(senders_and_deliverers_may_be_different_processes),
          cmocka_unit_test(a_clients_order_is_that_of_its_invocations),
          cmocka_unit_test(a_read_causally_precedes_the_clients_next_write),
          cmocka_unit_test(a_value_of_several_commands_identifies_none),
          cmocka_unit_test(an_unanswered_request_is_not_owed),
          cmocka_unit_test(an_acknowledged_or_delivered_command_is_owed_to_every_learner),
          cmocka_unit_test(a_command_that_no_client_invoked_is_a_creation),
          cmocka_unit_test(a_command_that_is_both_unsent_and_altered_counts_once),
          cmocka_unit_test(a_command_that_two_proposers_send_keeps_its_client_as_sender),
          cmocka_unit_test(a_restarted_learner_owes_only_commands_after_its_state))
