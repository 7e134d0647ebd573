/* parte5-chat/rules/membership and replication_folders: what a server stores about its group, and when. */
#include "tests/unit/unit_replication.h"

#define EPOCH_OF_2 130
#define DIGEST     7

/* Restarts the server with a promise, and with a log that has one change. */
static void restart(struct fixture *f, enum membership_change membership, int64_t generation_of_2)
{
    struct change *set = change_new(
        &(struct change){.type = CHANGE_IN_SYNC_SET, .majority = true, .seq = 1, .epoch = EPOCH_OF_2});

    chat_apply(&f->chat, set);
    change_unref(set);
    name_servers(f);
    struct replication_options options = f->replication.options;
    options.majority = true;
    options.promised = EPOCH_OF_2;
    options.membership = membership;
    options.list_digest = DIGEST;
    options.generations[2] = generation_of_2;
    replication_init(&f->replication, &options, &f->chat, f->now_ms);
}

/* Returns a message of a server that has the same log. */
static struct replication_message message_of(enum replication_message_type type, unsigned from)
{
    return (struct replication_message){type, from, EPOCH_OF_2, 1, EPOCH_OF_2};
}

static void hear_generation(struct fixture *f, unsigned from, int64_t generation)
{
    struct replication_message message = message_of(MESSAGE_REFUSE, from);

    message.receiver_generation = generation;
    receive(f, message);
}

/* ---- SERVERS ---- */

static void a_list_may_lose_one_server_and_gain_any(void **)
{
    static const struct {
        const char *stored, *current;
        enum membership_change change;
    } rows[] = {
        {"a,b,c", "a,b,c", MEMBERSHIP_SAME},    {"", "a,b,c", MEMBERSHIP_CHANGED},
        {"a,b,c", "c,a,b", MEMBERSHIP_CHANGED}, {"a,b,c", "a,c", MEMBERSHIP_CHANGED},
        {"a", "a,b,c", MEMBERSHIP_GROWN},       {"a,b,c", "a,b,d", MEMBERSHIP_GROWN},
        {"a,b,c", "a", MEMBERSHIP_REFUSED},     {"a,b,c", "a,bb,cc", MEMBERSHIP_REFUSED},
    };

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_int_equal(membership_compare(text_of(rows[i].stored), text_of(rows[i].current)),
                         rows[i].change);
    }
}

static void a_backup_stores_its_list_only_after_a_commit_under_that_list(void **state)
{
    struct fixture *f = *state;
    struct replication_message ping = message_of(MESSAGE_PING, 2);

    restart(f, MEMBERSHIP_CHANGED, 0);
    ping.ping = (struct ping_fields){.committed = 1, .list_digest = DIGEST + 1};
    receive(f, ping);
    ping.ping = (struct ping_fields){.committed = 0, .list_digest = DIGEST};
    receive(f, ping);
    assert_int_equal(count_actions(f, REPLICATION_MEMBERSHIP), 0);

    ping.ping.committed = 1;
    receive(f, ping);
    receive(f, ping);
    assert_int_equal(count_actions(f, REPLICATION_MEMBERSHIP), 1);
}

static void a_primary_with_a_new_list_skips_an_epoch_and_stores_the_list_once_all_have_it(void **state)
{
    struct fixture *f = *state;
    const int64_t elected = EPOCH + 2 * EPOCHS_APART;
    const int64_t epoch = elected + EPOCHS_APART;

    restart(f, MEMBERSHIP_CHANGED, 0);
    replication_lead(&f->replication, elected, &f->out);
    for (unsigned round = 0; round < 2; round++) {
        answer(f, 2, false);
        answer(f, 3, false);
    }
    assert_int_equal(chat_last_epoch(&f->chat), epoch);
    assert_int_equal(count_actions(f, REPLICATION_MEMBERSHIP), 0);

    for (int64_t seq = 2; seq <= 3; seq++) { /* at first, server3 still has another list */
        int64_t digest_of_3 = seq == 2 ? DIGEST + 1 : DIGEST;
        receive(f,
                (struct replication_message){MESSAGE_ACK, 2, epoch, seq, epoch, .ack.list_digest = DIGEST});
        receive(f, (struct replication_message){MESSAGE_ACK, 3, epoch, seq, epoch,
                                                .ack.list_digest = digest_of_3});
        assert_int_equal(f->replication.committed, seq);
        assert_int_equal(count_actions(f, REPLICATION_MEMBERSHIP), seq == 3);
        assert_int_equal(submit(f, (unsigned)seq), 0);
    }
}

/* Its next start may have the earlier list again, and then needs no recovery. */
static void a_server_whose_list_has_grown_recovers_and_still_stores_its_promises(void **state)
{
    struct fixture *f = *state;
    struct replication_message ask = message_of(MESSAGE_ASK, 2);

    restart(f, MEMBERSHIP_GROWN, 0);
    ask.epoch += EPOCHS_APART;
    receive(f, ask);
    assert_int_equal(count_sent(f, 2, MESSAGE_ANSWER), 0);
    assert_int_equal(count_actions(f, REPLICATION_PROMISE), 1);

    hear_generation(f, 3, 0);
    pass_time(f, TICK_MS);
    assert_false(f->replication.recovery.is_active);
    assert_int_equal(count_actions(f, REPLICATION_MEMBERSHIP), 0);
}

/* ---- folders ---- */

static void a_superseded_folder_gets_no_answer_and_begins_no_epoch(void **state)
{
    struct fixture *f = *state;
    struct replication_message ask = message_of(MESSAGE_ASK, 2);

    restart(f, MEMBERSHIP_SAME, 1);
    ask.epoch += EPOCHS_APART;
    receive(f, ask);
    assert_int_equal(f->out.count, 1);
    assert_int_equal(f->out.items[0].message.type, MESSAGE_REFUSE);
    assert_int_equal(f->out.items[0].message.receiver_generation, 1);

    clear_actions(f);
    ask.generation = 2;
    receive(f, ask);
    assert_int_equal(f->out.items[0].type, REPLICATION_GENERATION);
    assert_int_equal(count_sent(f, 2, MESSAGE_ANSWER), 1);
}

static void a_superseded_server_counts_once_all_peers_have_stored_its_next_generation(void **state)
{
    struct fixture *f = *state;

    restart(f, MEMBERSHIP_SAME, 0);
    hear_generation(f, 2, 4);
    assert_int_equal(replication_recovery_needs(&f->replication), SERVER_BIT(3));
    assert_int_equal(f->replication.generation, 0);

    hear_generation(f, 3, 3);
    assert_int_equal(f->replication.generation, 5);
    hear_generation(f, 2, 5);
    hear_generation(f, 3, 3);
    assert_int_equal(replication_recovery_needs(&f->replication), SERVER_BIT(3));
    assert_int_equal(count_actions(f, REPLICATION_GENERATION), 0);

    hear_generation(f, 3, 5);
    assert_false(f->replication.recovery.is_active);
    assert_int_equal(count_actions(f, REPLICATION_GENERATION), 1);
}

UNIT_MAIN(cmocka_unit_test(a_list_may_lose_one_server_and_gain_any),
          REPLICATION_TEST(a_backup_stores_its_list_only_after_a_commit_under_that_list),
          REPLICATION_TEST(a_primary_with_a_new_list_skips_an_epoch_and_stores_the_list_once_all_have_it),
          REPLICATION_TEST(a_server_whose_list_has_grown_recovers_and_still_stores_its_promises),
          REPLICATION_TEST(a_superseded_folder_gets_no_answer_and_begins_no_epoch),
          REPLICATION_TEST(a_superseded_server_counts_once_all_peers_have_stored_its_next_generation))
