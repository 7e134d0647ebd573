/* parte5-chat/rules/replication_primary: the server that leads, and its backups. */
#include "tests/unit/unit_replication.h"

static void a_write_is_answered_after_every_backup_has_acknowledged_it(void **state)
{
    struct fixture *f = *state;

    lead(f);
    assert_int_equal(submit(f, 1), 0);
    /* The primary writes to its disk while the backups receive the change. */
    assert_int_equal(f->out.items[2].type, REPLICATION_RECORD);
    assert_int_equal(count_sent(f, 2, MESSAGE_CHANGES), 1);
    assert_int_equal(count_sent(f, 3, MESSAGE_CHANGES), 1);

    acknowledge(f, 2, 2);
    acknowledge(f, 2, 2);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 0);

    acknowledge(f, 3, 2);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 1);
    assert_int_equal(count_actions(f, REPLICATION_PUBLISH), 1);
}

static void a_backup_that_is_silent_is_dropped_and_the_write_goes_on(void **state)
{
    struct fixture *f = *state;

    lead(f);
    submit(f, 1);
    acknowledge(f, 2, 2);
    pass_time(f, PATIENCE_MS - TICK_MS);
    assert_int_equal(count_actions(f, REPLICATION_DROPPED), 0);

    pass_time(f, TICK_MS);
    assert_int_equal(count_actions(f, REPLICATION_DROPPED), 1);
    acknowledge(f, 2, 3); /* the new in-sync set */
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 2);

    clear_actions(f);
    submit(f, 2);
    assert_int_equal(count_sent(f, 3, MESSAGE_CHANGES), 0);
}

/* After a pause, the primary's time-outs have expired before it has read the queued answers. */
static void a_paused_primary_drops_no_backup(void **state)
{
    struct fixture *f = *state;

    lead(f);
    submit(f, 1);
    pass_time(f, PATIENCE_MS - TICK_MS);
    f->now_ms += 60000;
    replication_tick(&f->replication, f->now_ms, &f->out);
    pass_time(f, PATIENCE_MS - TICK_MS);
    assert_int_equal(count_actions(f, REPLICATION_DROPPED), 0);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 0);
}

static void a_primary_with_short_pauses_still_drops_silent_backups(void **state)
{
    struct fixture *f = *state;

    lead(f);
    submit(f, 1);
    acknowledge(f, 2, 2);
    pass_time_with_pauses(f, PATIENCE_MS / TICK_MS - 1);
    assert_int_equal(count_actions(f, REPLICATION_DROPPED), 0); /* its pause does not count */
    pass_time_with_pauses(f, 1);
    assert_int_equal(count_actions(f, REPLICATION_DROPPED), 1);
    acknowledge(f, 2, 3); /* the new in-sync set */
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 2);
}

static void a_returning_backup_is_in_sync_once_it_has_caught_up(void **state)
{
    struct fixture *f = *state;

    lead(f);
    submit(f, 1);
    acknowledge(f, 2, 2);
    pass_time(f, PATIENCE_MS);
    acknowledge(f, 2, 3); /* the new in-sync set */
    clear_actions(f);
    receive(f, (struct replication_message){
                   .type = MESSAGE_FETCH, .from = 3, .epoch = EPOCH, .seq = 1, .last_epoch = EPOCH});
    assert_int_equal(count_sent(f, 3, MESSAGE_CHANGES), 1);
    assert_int_equal(f->out.items[0].message.changes.list.count, 2);
    assert_false(f->out.items[0].message.changes.from_start);
    assert_int_equal(f->replication.as_primary.members[3].state, MEMBER_JOINING);

    acknowledge(f, 3, 2);
    assert_int_equal(f->replication.as_primary.members[3].state, MEMBER_JOINING);
    acknowledge(f, 3, 3);
    assert_int_equal(f->replication.as_primary.members[3].state, MEMBER_IN_SYNC);
}

static void a_diverged_backup_gets_the_whole_log(void **state)
{
    struct fixture *f = *state;

    lead(f);
    receive(f, (struct replication_message){
                   .type = MESSAGE_FETCH, .from = 3, .epoch = EPOCH, .seq = 1, .last_epoch = 3});
    assert_true(f->out.items[0].message.changes.from_start);
    assert_int_equal(f->out.items[0].message.changes.list.count, 1);
}

static void a_retry_has_no_second_effect(void **state)
{
    struct fixture *f = *state;

    lead(f);
    submit(f, 1);
    clear_actions(f);
    assert_int_equal(submit(f, 1), 0);
    assert_int_equal(f->out.count, 0); /* the first request is still waiting for its answer */

    acknowledge(f, 2, 2);
    acknowledge(f, 3, 2);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 1);

    clear_actions(f);
    assert_int_equal(submit(f, 1), 0);
    assert_int_equal(f->out.count, 1);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 1);
    assert_int_equal(chat_last_seq(&f->chat), 2);
}

static void a_backup_accepts_no_write(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(submit(f, 1), ERROR_NETWORK);
    assert_int_equal(f->out.count, 0);
}

UNIT_MAIN(REPLICATION_TEST(a_write_is_answered_after_every_backup_has_acknowledged_it),
          REPLICATION_TEST(a_backup_that_is_silent_is_dropped_and_the_write_goes_on),
          REPLICATION_TEST(a_paused_primary_drops_no_backup),
          REPLICATION_TEST(a_primary_with_short_pauses_still_drops_silent_backups),
          REPLICATION_TEST(a_returning_backup_is_in_sync_once_it_has_caught_up),
          REPLICATION_TEST(a_diverged_backup_gets_the_whole_log),
          REPLICATION_TEST(a_retry_has_no_second_effect), REPLICATION_TEST(a_backup_accepts_no_write))
