/* parte3-sequencer/recovery: the sequencer's decisions after a failure. The history
 * has room for four commands. */
#include "parte3-sequencer/recovery/sequencer_recovery.h"

#include "tests/unit/unit.h"

#define MESSAGES_MAX 32

static const struct store_summary complete = {.skipped = 0, .digest = SUMMARY_UNKNOWN};

static struct sequencer rule;
static struct sequencer_recovery recovery;
static struct message *messages[MESSAGES_MAX];
static size_t message_count;

static int start(void **)
{
    history_length = 4;
    sequencer_init(&rule);
    sequencer_recovery_init(&recovery, &rule);
    return 0;
}

static int stop(void **)
{
    sequencer_recovery_free(&recovery);
    sequencer_free(&rule);
    while (message_count > 0) {
        message_unref(messages[--message_count]);
    }
    return 0;
}

/* Returns the command SET kID 1, with that number. */
static struct message *command(int id, int64_t seq)
{
    struct message fields = {.command_type = COMMAND_SET,
                             .key = text_of(STRING_OF("k%d", id)),
                             .value = TEXT("1"),
                             .sender_id = TEXT("node1"),
                             .message_uuid = text_of(STRING_OF("5f1d7a70-9f0d-4a43-bb2b-%012d", id)),
                             .seq = seq};

    assert_true(message_count < MESSAGES_MAX);
    return messages[message_count++] = message_new(&fields);
}

/* This sequencer numbers a command, which the broker has not confirmed yet. */
static struct message *number(int id)
{
    struct message *numbered = command(id, rule.next_seq);

    sequencer_remember(&rule, numbered);
    sequencer_recovery_numbered(&recovery, numbered->seq);
    return numbered;
}

static void number_and_confirm(int first, int last)
{
    for (int id = first; id <= last; id++) {
        sequencer_recovery_confirmed(&recovery, number(id));
    }
}

static void connect_to_history(int first, int last)
{
    for (int seq = first; seq <= last; seq++) {
        assert_true(sequencer_recovery_read(&recovery, command(seq, seq)));
    }
    sequencer_recovery_connected(&recovery, false, 0);
}

static enum sequencer_answer ask_twice(int64_t from_seq, struct store_summary to_beat)
{
    assert_int_equal(sequencer_recovery_answer(&recovery, TEXT("node2"), from_seq, to_beat), ANSWER_NOTHING);
    return sequencer_recovery_answer(&recovery, TEXT("node2"), from_seq, to_beat);
}

static void a_new_sequencer_continues_after_the_history(void **)
{
    connect_to_history(1, 3);
    assert_int_equal(rule.next_seq, 4);
    assert_int_equal(kv_store_count(&recovery.checkpoint.store), 3);
    assert_false(sequencer_recovery_hear(&recovery, 9));
    assert_false(sequencer_recovery_believes(&recovery, 9));
    assert_false(sequencer_recovery_read(&recovery, command(7, 3)));
}

static void a_command_of_the_history_is_unsafe_until_the_broker_confirms_it(void **)
{
    connect_to_history(1, 2);
    struct message *repeated = command(2, MESSAGE_NO_SEQ);
    struct message *numbered = sequencer_recovery_find_unsafe(&recovery, repeated);

    assert_int_equal(numbered->seq, 2);
    sequencer_recovery_confirmed(&recovery, numbered);
    assert_null(sequencer_recovery_find_unsafe(&recovery, repeated));
    assert_ptr_equal(sequencer_recovery_find(&recovery, repeated), numbered);
    assert_null(sequencer_recovery_find(&recovery, command(3, MESSAGE_NO_SEQ)));
}

static void a_reconnect_keeps_a_number_unless_another_sequencer_has_used_it(void **)
{
    connect_to_history(1, 1);
    struct message *own = number(2);
    assert_false(sequencer_recovery_contradicts(&recovery, own));
    assert_false(sequencer_recovery_connected(&recovery, false, 0));
    assert_int_equal(rule.next_seq, 3);

    sequencer_recovery_read(&recovery, command(9, 2));
    assert_true(sequencer_recovery_contradicts(&recovery, own));
    assert_true(sequencer_recovery_connected(&recovery, true, 0));
    assert_null(sequencer_recovery_find(&recovery, own));
}

static void after_a_lost_history_commands_wait_for_the_node_that_is_furthest(void **)
{
    sequencer_recovery_connected(&recovery, false, 1000);
    assert_false(sequencer_recovery_hear(&recovery, 0));
    assert_true(recovery.awaits_nodes);
    assert_true(sequencer_recovery_believes(&recovery, 5));
    assert_false(sequencer_recovery_believes(&recovery, INT64_MAX));

    assert_true(sequencer_recovery_hear(&recovery, 5));
    assert_true(sequencer_recovery_hear(&recovery, 8));
    assert_false(sequencer_recovery_hear(&recovery, 6));
    assert_int_equal(rule.next_seq, 9);
    assert_int_equal(recovery.checkpoint.summary.skipped, 8);
    assert_false(sequencer_recovery_tick(&recovery, 2000));
    assert_true(sequencer_recovery_tick(&recovery, 60000));
    assert_false(recovery.awaits_nodes);
}

static void the_reports_of_all_members_end_the_wait(void **)
{
    sequencer_recovery_expect(&recovery, TEXT("node1,node2"));
    sequencer_recovery_connected(&recovery, false, 0);
    sequencer_recovery_count_report(&recovery, TEXT("node2"));
    sequencer_recovery_connected(&recovery, false, 0); /* node2 may have got commands meanwhile */
    sequencer_recovery_count_report(&recovery, TEXT("node1"));
    sequencer_recovery_count_report(&recovery, TEXT("node3"));
    assert_false(sequencer_recovery_tick(&recovery, 1));
    sequencer_recovery_count_report(&recovery, TEXT("node2"));
    assert_true(sequencer_recovery_tick(&recovery, 1));
}

static void after_a_report_of_commands_the_wait_also_needs_a_store(void **)
{
    sequencer_recovery_expect(&recovery, TEXT("node1"));
    sequencer_recovery_connected(&recovery, false, 0);
    sequencer_recovery_hear(&recovery, 1);
    sequencer_recovery_count_report(&recovery, TEXT("node1"));
    assert_false(sequencer_recovery_tick(&recovery, 1));
    assert_true(sequencer_recovery_take_store(&recovery, 1, complete, TEXT("{\"k1\":1}")));
    assert_true(sequencer_recovery_tick(&recovery, 1));
}

static void a_history_ends_the_wait(void **)
{
    sequencer_recovery_connected(&recovery, false, 0);
    connect_to_history(1, 2); /* a spare has numbered these */
    assert_false(recovery.awaits_nodes);
    assert_int_equal(rule.next_seq, 3);
}

static void a_repeated_request_gets_the_history_or_else_the_checkpoint(void **)
{
    number_and_confirm(1, 6);
    assert_int_equal(ask_twice(3, complete), ANSWER_REPLAY);
    assert_int_equal(ask_twice(2, complete), ANSWER_CHECKPOINT);
    assert_int_equal(ask_twice(7, complete), ANSWER_NOTHING);
    assert_int_equal(kv_store_count(&recovery.checkpoint.store), 6);
}

static void the_checkpoint_waits_for_a_late_confirm_and_a_replay_goes_past_it(void **)
{
    number_and_confirm(1, 1);
    struct message *late = number(2);
    number_and_confirm(3, 3);
    assert_int_equal(recovery.checkpoint.seq, 1);
    assert_int_equal(sequencer_recovery_next(&recovery, 2)->seq, 3);
    assert_null(sequencer_recovery_next(&recovery, 4));

    sequencer_recovery_confirmed(&recovery, late);
    assert_int_equal(recovery.checkpoint.seq, 3);
    assert_int_equal(recovery.checkpoint.summary.skipped, 0);
}

static void the_checkpoint_skips_a_command_whose_place_in_the_history_is_reused(void **)
{
    number(1);
    number_and_confirm(2, 5);
    assert_int_equal(recovery.checkpoint.seq, 5);
    assert_int_equal(recovery.checkpoint.summary.skipped, 1);
    assert_int_equal(ask_twice(1, complete), ANSWER_NOTHING);
    assert_int_equal(ask_twice(1, (struct store_summary){.skipped = 2}), ANSWER_CHECKPOINT);
}

static void a_store_of_a_node_repairs_the_checkpoint(void **)
{
    struct text snapshot = TEXT("{\"k1\":1,\"k2\":1,\"k3\":1}");
    struct store_summary to_beat;

    connect_to_history(3, 5);
    assert_true(sequencer_recovery_wants_store(&recovery, 0, &to_beat));
    assert_int_equal(to_beat.skipped, 2);
    assert_false(sequencer_recovery_wants_store(&recovery, REPAIR_MS - 1, &to_beat));

    assert_false(sequencer_recovery_take_store(&recovery, 6, complete, snapshot)); /* that number is unused */
    assert_false(sequencer_recovery_take_store(&recovery, 3, (struct store_summary){.skipped = 3}, snapshot));
    assert_false(sequencer_recovery_take_store(&recovery, 3, complete, TEXT("{")));
    assert_true(sequencer_recovery_take_store(&recovery, 3, complete, snapshot));
    assert_int_equal(recovery.checkpoint.seq, 5);
    assert_int_equal(kv_store_count(&recovery.checkpoint.store), 5);
    assert_false(sequencer_recovery_wants_store(&recovery, REPAIR_MS, &to_beat));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

UNIT_MAIN(TEST(a_new_sequencer_continues_after_the_history),
          TEST(a_command_of_the_history_is_unsafe_until_the_broker_confirms_it),
          TEST(a_reconnect_keeps_a_number_unless_another_sequencer_has_used_it),
          TEST(after_a_lost_history_commands_wait_for_the_node_that_is_furthest),
          TEST(the_reports_of_all_members_end_the_wait),
          TEST(after_a_report_of_commands_the_wait_also_needs_a_store), TEST(a_history_ends_the_wait),
          TEST(a_repeated_request_gets_the_history_or_else_the_checkpoint),
          TEST(the_checkpoint_waits_for_a_late_confirm_and_a_replay_goes_past_it),
          TEST(the_checkpoint_skips_a_command_whose_place_in_the_history_is_reused),
          TEST(a_store_of_a_node_repairs_the_checkpoint))
