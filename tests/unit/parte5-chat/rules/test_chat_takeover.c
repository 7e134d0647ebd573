/* parte5-chat/rules/replication: a server that takes over, is deposed, or follows. */
#include "tests/unit/unit_replication.h"

static void a_candidate_with_short_pauses_still_takes_over(void **state)
{
    struct fixture *f = *state;

    replication_lead(&f->replication, EPOCH, &f->out);
    pass_time_with_pauses(f, 1);
    assert_int_equal(count_sent(f, 2, MESSAGE_ASK), 2); /* the first may be lost */
    receive(f, (struct replication_message){.type = MESSAGE_ANSWER, .from = 2, .epoch = EPOCH});
    pass_time_with_pauses(f, PATIENCE_MS / TICK_MS - 2);
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 0);
    pass_time_with_pauses(f, 1);
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 1);
    assert_int_equal(f->replication.as_primary.members[2].state, MEMBER_IN_SYNC);
    assert_int_equal(f->replication.as_primary.members[3].state, MEMBER_OUT);
}

/* Notes from before its pause prove nothing. */
static void a_candidate_asks_again_after_a_long_pause(void **state)
{
    struct fixture *f = *state;

    replication_lead(&f->replication, EPOCH, &f->out);
    receive(f, (struct replication_message){.type = MESSAGE_ANSWER, .from = 2, .epoch = EPOCH});
    pass_time(f, PATIENCE_MS - TICK_MS);
    f->now_ms += 60000;
    replication_tick(&f->replication, f->now_ms, &f->out);
    assert_int_equal(count_sent(f, 2, MESSAGE_ASK), 2);
    assert_false(f->replication.as_candidate.answered & SERVER_BIT(2));
    pass_time(f, PATIENCE_MS - TICK_MS);
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 0);
}

static void a_candidate_fetches_the_most_advanced_log(void **state)
{
    struct fixture *f = *state;

    replication_lead(&f->replication, EPOCH, &f->out);
    assert_int_equal(f->out.items[0].type, REPLICATION_PROMISE); /* before any peer is asked */
    receive(f, (struct replication_message){
                   .type = MESSAGE_ANSWER, .from = 2, .epoch = EPOCH, .seq = 9, .last_epoch = 2});
    receive(f, (struct replication_message){
                   .type = MESSAGE_ANSWER, .from = 3, .epoch = EPOCH, .seq = 1, .last_epoch = 3});
    assert_int_equal(count_sent(f, 3, MESSAGE_FETCH), 1); /* a later epoch outranks a higher seq */

    clear_actions(f);
    struct replication_message message = changes_message(3, EPOCH, 0, 0);
    message.changes.list.items[0]->epoch = message.last_epoch = 3;
    receive(f, message);
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 1);
    assert_true(chat_has(&f->chat, 1, 3));
    assert_true(chat_has(&f->chat, 2, EPOCH)); /* the first change of its own epoch */
}

static void a_later_epoch_deposes_and_an_earlier_one_is_refused(void **state)
{
    struct fixture *f = *state;

    lead(f);
    receive(f, changes_message(2, EPOCH - 1, 1, EPOCH - 1));
    assert_int_equal(count_sent(f, 2, MESSAGE_REFUSE), 1);
    assert_int_equal(chat_last_seq(&f->chat), 1);
    receive(f, (struct replication_message){.type = MESSAGE_REFUSE, .from = 3, .epoch = EPOCH + 1});
    assert_int_equal(count_actions(f, REPLICATION_DEPOSED), 1);
    assert_false(replication_leads(&f->replication));
    assert_int_equal(submit(f, 7), ERROR_NETWORK);
}

static void a_backup_follows_and_asks_for_what_it_misses(void **state)
{
    struct fixture *f = *state;

    receive(f, (struct replication_message){
                   .type = MESSAGE_PING, .from = 2, .epoch = EPOCH, .ping.gets_changes = true});
    assert_int_equal(count_sent(f, 2, MESSAGE_ACK), 1);
    clear_actions(f);
    receive(f, changes_message(2, EPOCH, 0, 0));
    /* It writes the change before it acknowledges it. */
    assert_int_equal(f->out.items[0].type, REPLICATION_RECORD);
    assert_int_equal(count_sent(f, 2, MESSAGE_ACK), 1);

    clear_actions(f);
    receive(f, changes_message(2, EPOCH, 4, EPOCH));
    assert_int_equal(count_sent(f, 2, MESSAGE_FETCH), 1);
    assert_int_equal(chat_last_seq(&f->chat), 1);

    receive(f, changes_message(3, EPOCH, 1, EPOCH)); /* only the leader's changes are accepted */
    assert_int_equal(chat_last_seq(&f->chat), 1);
}

/* The primary's ping reports that this backup is in sync. It repeats the time of the backup's last
 * acknowledgement. */
static void ping_in_sync(struct fixture *f, int64_t ack_ms)
{
    receive(f, (struct replication_message){.type = MESSAGE_PING,
                                            .from = 2,
                                            .epoch = EPOCH,
                                            .seq = 1,
                                            .last_epoch = EPOCH,
                                            .ping.gets_changes = true,
                                            .ping.in_sync_at_ms = ack_ms});
}

static bool is_current(const struct fixture *f)
{
    return replication_is_current(&f->replication, f->now_ms);
}

static void a_backup_serves_reads_while_the_primary_must_wait_for_it(void **state)
{
    struct fixture *f = *state;

    receive(f, (struct replication_message){
                   .type = MESSAGE_PING, .from = 2, .epoch = EPOCH, .ping.gets_changes = true});
    receive(f, changes_message(2, EPOCH, 0, 0));
    assert_false(is_current(f)); /* it gets all changes, but is not in sync yet */

    pass_time(f, 1000);
    ping_in_sync(f, 900);
    assert_false(is_current(f)); /* a delayed ping */

    ping_in_sync(f, 1050);
    assert_false(is_current(f)); /* this time is still in the future */
    ping_in_sync(f, 1000);
    assert_true(is_current(f));

    pass_time(f, PATIENCE_MS / 2);
    assert_false(is_current(f));
    ping_in_sync(f, 1050);
    assert_true(is_current(f));

    receive(f, changes_message(2, EPOCH, 4, EPOCH)); /* a gap precedes this change */
    assert_false(is_current(f));
    ping_in_sync(f, 1100);
    assert_true(is_current(f));

    receive(f, (struct replication_message){.type = MESSAGE_ASK, .from = 3, .epoch = EPOCH + 1});
    assert_false(is_current(f));
}

/* ZeroMQ queues pings for a server whose machine is down, and the reboot restarts that machine's monotonic
 * clock. */
static void a_ping_from_before_a_reboot_does_not_put_a_backup_in_sync(void **state)
{
    struct fixture *f = *state;

    pass_time(f, 1000);
    ping_in_sync(f, 1000000);
    assert_false(f->replication.in_sync); /* or it would vouch for what it does not have */
    ping_in_sync(f, 1000);
    assert_true(f->replication.in_sync);
}

static void invalid_changes_are_not_installed(void **state)
{
    struct fixture *f = *state;
    struct replication_message message;

    receive(f, (struct replication_message){
                   .type = MESSAGE_PING, .from = 2, .epoch = EPOCH, .ping.gets_changes = true});
    clear_actions(f);

    message = changes_message(2, EPOCH, 0, 0);
    message.changes.list.items[0]->seq = 0; /* a seq must grow */
    receive(f, message);

    message = changes_message(2, EPOCH, 0, 0);
    message.changes.list.items[0]->seq = 2; /* a change after a gap would be lost at a restart */
    receive(f, message);

    message = changes_message(2, EPOCH, 7, EPOCH);
    message.changes.from_start = true; /* a whole log must start at the first change */
    receive(f, message);

    message = changes_message(2, EPOCH, 0, 0);
    message.changes.list.items[0]->epoch = EPOCH + 1; /* the change is newer than its sender's epoch */
    receive(f, message);

    message = changes_message(2, EPOCH, 0, 0);
    message.changes.list.items[0]->seq = INT64_MAX; /* the next seq would overflow */
    receive(f, message);

    receive(f, (struct replication_message){.type = MESSAGE_PING, .from = 2, .epoch = INT64_MAX});
    receive(f, (struct replication_message){.type = MESSAGE_PING, .from = 9, .epoch = EPOCH + 1});
    receive(f, (struct replication_message){.type = MESSAGE_PING, .from = 4000000000U, .epoch = EPOCH + 1});

    assert_int_equal(chat_last_seq(&f->chat), 0);
    assert_int_equal(f->replication.epoch, EPOCH);
    assert_int_equal(count_actions(f, REPLICATION_RECORD), 0);
    assert_int_equal(count_actions(f, REPLICATION_CUT), 0);
}

static void impossible_values_are_ignored(void **state)
{
    struct fixture *f = *state;

    lead(f);
    assert_int_equal(submit(f, 1), 0);
    clear_actions(f);
    acknowledge(f, 2, INT64_MAX);
    acknowledge(f, 3, INT64_MAX);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 0);

    receive(f, (struct replication_message){.type = MESSAGE_PING, .from = 2, .epoch = EPOCH_MAX});
    assert_true(replication_leads(&f->replication));
    assert_int_equal(f->out.count, 0);

    acknowledge(f, 2, 2);
    acknowledge(f, 3, 2);
    assert_int_equal(count_actions(f, REPLICATION_ANSWER), 1);
}

static void a_peer_that_overstated_its_log_is_not_asked_for_ever(void **state)
{
    struct fixture *f = *state;

    replication_lead(&f->replication, EPOCH, &f->out);
    receive(f, (struct replication_message){
                   .type = MESSAGE_ANSWER, .from = 2, .epoch = EPOCH, .seq = INT64_MAX, .last_epoch = 60});
    receive(f, (struct replication_message){.type = MESSAGE_ANSWER, .from = 3, .epoch = EPOCH});
    assert_int_equal(count_sent(f, 2, MESSAGE_FETCH), 1);
    receive(f, (struct replication_message){.type = MESSAGE_CHANGES,
                                            .from = 2,
                                            .epoch = EPOCH}); /* no changes */
    assert_int_equal(count_sent(f, 2, MESSAGE_FETCH), 1);
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 1);
}

UNIT_MAIN(REPLICATION_TEST(a_candidate_with_short_pauses_still_takes_over),
          REPLICATION_TEST(a_candidate_asks_again_after_a_long_pause),
          REPLICATION_TEST(a_candidate_fetches_the_most_advanced_log),
          REPLICATION_TEST(a_later_epoch_deposes_and_an_earlier_one_is_refused),
          REPLICATION_TEST(a_backup_follows_and_asks_for_what_it_misses),
          REPLICATION_TEST(a_backup_serves_reads_while_the_primary_must_wait_for_it),
          REPLICATION_TEST(a_ping_from_before_a_reboot_does_not_put_a_backup_in_sync),
          REPLICATION_TEST(invalid_changes_are_not_installed),
          REPLICATION_TEST(impossible_values_are_ignored),
          REPLICATION_TEST(a_peer_that_overstated_its_log_is_not_asked_for_ever))
