/* The judge of writes that a node takes, and does not send. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command sent = {1, "node1", "x", "a"};
static const struct made_command kept = {2, "node2", "x", "b"};
static const struct made_command later = {3, "node2", "y", "c"};

static void take_write(struct made_logs *made)
{
    made_line(made, "node2", "trigger",
              ",\"reason\":\"submit\",\"message_uuid\":\"00000000-0000-4000-8000-%012u\","
              "\"sender_id\":\"node2\",\"command_type\":\"SET\",\"key\":\"x\",\"value\":\"b\"",
              kept.number);
}

static void broadcast(struct made_logs *made, const struct made_command *command)
{
    made_send(made, command->sender, command);
    made_deliver_at_all(made, command);
}

static void begin(struct made_logs *made)
{
    made_start_all(made, "parte2");
    broadcast(made, &sent);
    take_write(made);
}

static void stop_after(struct made_logs *made, unsigned ms)
{
    made_wait_ms(made, ms);
    for (size_t i = 0; i < MADE_NODES; i++) {
        made_stop(made, made_nodes[i]);
    }
}

static void end_with(struct made_logs *made, enum outcome outcome, const char *words)
{
    made_expect(made, GUARANTEE_DELIVERY, outcome);
    assert_non_null(strstr(buffer_string(&made->judgement.verdicts[GUARANTEE_DELIVERY].finding), words));
    made_end(made);
}

static void a_write_is_lost_after_ten_seconds(void **)
{
    struct made_logs made;

    begin(&made);
    take_write(&made); /* a retry */
    stop_after(&made, 10000);
    made_expect_violated(&made, GUARANTEE_DELIVERY,
                         "node2 took SET x=\"b\" and never sent it, even after 10 s");
    end_with(&made, OUTCOME_VIOLATED, "1 write was never sent");

    begin(&made);
    stop_after(&made, 9990);
    end_with(&made, OUTCOME_UNKNOWN, "wait 10 s");
}

static void a_delivery_or_a_pause_restarts_the_wait(void **)
{
    struct made_logs made;

    begin(&made);
    made_wait_ms(&made, 9000);
    broadcast(&made, &later);
    stop_after(&made, 9000);
    end_with(&made, OUTCOME_UNKNOWN, "wait 10 s");

    begin(&made);
    made_lab(&made, "pause", "node1");
    made_wait_ms(&made, 20000);
    made_lab(&made, "resume", "node1");
    stop_after(&made, 1000);
    end_with(&made, OUTCOME_UNKNOWN, "wait 10 s");
}

static void a_late_or_unrecognized_send_is_not_a_loss(void **)
{
    struct made_logs made;

    begin(&made);
    made_wait_ms(&made, 20000);
    broadcast(&made, &kept);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_HOLDS, "all 6 deliveries");

    begin(&made);
    made_deliver_at_all(&made, &kept);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_UNKNOWN, "no send line");
}

static void a_later_command_with_its_key_and_value_is_the_write(void **)
{
    const struct made_command renamed = {4, "node1", kept.key, kept.value};
    struct made_logs made;

    begin(&made);
    broadcast(&made, &renamed);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_HOLDS, "all 6 deliveries");

    made_start_all(&made, "parte2");
    broadcast(&made, &renamed);
    made_wait_ms(&made, 1000);
    take_write(&made);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_VIOLATED, "1 write was never sent");
}

static void only_its_own_crash_excuses_a_node(void **)
{
    struct made_logs made;

    begin(&made);
    made_lab(&made, "kill", "node3");
    made_start(&made, "node3", "parte2", "node");
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_UNKNOWN, "a process or a link was down");

    begin(&made);
    made_lab(&made, "kill", "node2");
    made_start(&made, "node2", "parte2", "node");
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_HOLDS, "all 3 deliveries");
}

static void a_rule_may_wait_for_a_node_that_is_paused_or_cut_off(void **)
{
    const char *const faults[] = {"pause", "partition"};
    struct made_logs made;

    for (size_t i = 0; i < COUNT_OF(faults); i++) {
        begin(&made);
        made_lab(&made, faults[i], "node1");
        made_lab(&made, "resume", "node3");
        stop_after(&made, 20000);
        end_with(&made, OUTCOME_UNKNOWN, "a process or a link was down");
    }
}

static void a_group_that_sends_nothing_gets_no_verdict(void **)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    take_write(&made);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_UNKNOWN, "no command was sent, although node2 took SET x=\"b\"");
}

enum sign_of_send { NO_SIGN, ARRIVES_ELSEWHERE, SENDS_COPY };

static bool is_blamed_without_send(enum sign_of_send sign)
{
    struct made_logs made;

    made_start_all(&made, "parte2");
    broadcast(&made, &sent);
    made_deliver(&made, "node2", &later);
    if (sign == ARRIVES_ELSEWHERE) {
        made_deliver(&made, "node3", &later);
    } else if (sign == SENDS_COPY) {
        broadcast(&made, &(struct made_command){4, "node2", "y", "c"});
    }
    stop_after(&made, 20000);
    made_expect(&made, GUARANTEE_DELIVERY, OUTCOME_VIOLATED);
    const char *explanation = buffer_string(&made.judgement.verdicts[GUARANTEE_DELIVERY].explanation);
    bool is_blamed = strstr(explanation, "applied it and never sent it") != nullptr;
    made_end(&made);
    return is_blamed;
}

static void a_command_that_another_node_delivers_was_sent(void **)
{
    assert_true(is_blamed_without_send(NO_SIGN));
    assert_false(is_blamed_without_send(ARRIVES_ELSEWHERE));
}

static void a_write_may_be_sent_as_a_copy_with_another_id(void **)
{
    assert_false(is_blamed_without_send(SENDS_COPY));
}

static void begin_with_short_follower(struct made_logs *made)
{
    made_begin(made);
    made_start(made, "node1", "parte4", "leader");
    made_line(made, "node2", "start", ",\"part\":\"parte4\",\"role\":\"follower\",\"program\":\"short\"");
    made_start(made, "node3", "parte4", "follower");
    broadcast(made, &sent);
    take_write(made);
}

static void a_short_follower_may_refuse_all_writes(void **)
{
    struct made_logs made;

    begin_with_short_follower(&made);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_HOLDS, "all 3 deliveries");

    begin_with_short_follower(&made); /* the user repeats one of two refused writes at the leader */
    broadcast(&made, &(struct made_command){4, "node1", kept.key, kept.value});
    take_write(&made);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_HOLDS, "all 6 deliveries");

    begin_with_short_follower(&made);
    made_send(&made, "node1", &later); /* node2 has forwarded it inside a control message */
    made_deliver_at_all(&made, &later);
    stop_after(&made, 20000);
    end_with(&made, OUTCOME_VIOLATED, "1 write was never sent");
}

UNIT_MAIN(cmocka_unit_test(a_write_is_lost_after_ten_seconds),
          cmocka_unit_test(a_delivery_or_a_pause_restarts_the_wait),
          cmocka_unit_test(a_late_or_unrecognized_send_is_not_a_loss),
          cmocka_unit_test(a_later_command_with_its_key_and_value_is_the_write),
          cmocka_unit_test(only_its_own_crash_excuses_a_node),
          cmocka_unit_test(a_rule_may_wait_for_a_node_that_is_paused_or_cut_off),
          cmocka_unit_test(a_group_that_sends_nothing_gets_no_verdict),
          cmocka_unit_test(a_command_that_another_node_delivers_was_sent),
          cmocka_unit_test(a_write_may_be_sent_as_a_copy_with_another_id),
          cmocka_unit_test(a_short_follower_may_refuse_all_writes))
