/* parte5-chat/rules/replication_recovery: a server without a stored promise does not count at once. */
#include "tests/unit/unit_replication.h"

#define EPOCH_OF_2 130

static void start_without_a_disk(struct fixture *f)
{
    name_servers(f);
    struct replication_options options = f->replication.options;

    options.majority = true;
    replication_init(&f->replication, &options, &f->chat, f->now_ms);
}

/* Receives a message of a server whose log ends with `seq`, and which has stored this server's generation. */
static void hear(struct fixture *f, enum replication_message_type type, unsigned from, int64_t seq)
{
    clear_actions(f);
    receive(f, (struct replication_message){type, from, EPOCH_OF_2, seq, seq > 0 ? EPOCH_OF_2 : 0,
                                            .receiver_generation = f->replication.generation});
}

static void it_stores_its_promise_only_after_the_whole_log(void **state)
{
    struct fixture *f = *state;

    start_without_a_disk(f);
    hear(f, MESSAGE_PING, 2, 2);
    assert_int_equal(count_sent(f, 2, MESSAGE_FETCH), 0);
    assert_int_equal(count_actions(f, REPLICATION_PROMISE), 0);
    assert_int_equal(replication_recovery_needs(&f->replication), SERVER_BIT(3));

    hear(f, MESSAGE_ANSWER, 3, 1); /* it takes a generation, and hears both again */
    hear(f, MESSAGE_ANSWER, 3, 1);
    hear(f, MESSAGE_PING, 2, 2);
    struct replication_message first_half = changes_message(2, EPOCH_OF_2, 0, 0);
    first_half.seq = 2;
    receive(f, first_half);
    assert_int_equal(count_actions(f, REPLICATION_RECORD), 1);
    assert_int_equal(count_actions(f, REPLICATION_PROMISE), 0);

    receive(f, changes_message(2, EPOCH_OF_2, 1, EPOCH_OF_2));
    assert_int_equal(f->out.items[f->out.count - 1].type, REPLICATION_PROMISE);
}

static void it_refuses_a_candidate_that_is_behind_a_peer_until_that_is_given_up(void **state)
{
    struct fixture *f = *state;

    start_without_a_disk(f);
    for (unsigned round = 0; round < 2; round++) { /* before and after it takes a generation */
        hear(f, MESSAGE_ANSWER, 3, 5);
        hear(f, MESSAGE_ASK, 2, 4);
        assert_int_equal(count_sent(f, 2, MESSAGE_ANSWER), 0);
    }

    assert_int_equal(replication_give_up(&f->replication, text_of("server9"), &f->out, nullptr),
                     ERROR_FIELD_VALUE);
    assert_int_equal(replication_give_up(&f->replication, text_of("server3"), &f->out, nullptr), 0);
    hear(f, MESSAGE_ASK, 2, 4);
    assert_int_equal(count_sent(f, 2, MESSAGE_ANSWER), 1);
}

/* Two laptops with firewalls cannot connect to each other. */
static void a_backup_of_a_new_chat_need_not_hear_the_other_backup(void **state)
{
    struct fixture *f = *state;

    start_without_a_disk(f);
    hear(f, MESSAGE_ASK, 2, CHANGE_NO_SEQ);
    assert_int_equal(count_sent(f, 2, MESSAGE_ANSWER), 1);
    hear(f, MESSAGE_PING, 2, 1);
    receive(f, changes_message(2, EPOCH_OF_2, 0, 0));
    assert_int_equal(count_sent(f, 2, MESSAGE_ACK), 1);
    assert_int_equal(count_actions(f, REPLICATION_PROMISE), 1);
}

static void a_recovering_candidate_needs_all_servers_and_then_another_epoch(void **state)
{
    struct fixture *f = *state;
    struct change *set = change_new(
        &(struct change){.type = CHANGE_IN_SYNC_SET, .majority = true, .seq = 1, .epoch = EPOCH - 1});

    chat_apply(&f->chat, set);
    change_unref(set);
    start_without_a_disk(f);
    replication_lead(&f->replication, EPOCH, &f->out);
    answer(f, 2, true);
    pass_time(f, PATIENCE_MS);
    assert_int_equal(count_actions(f, REPLICATION_WAITING), 1);

    answer(f, 3, true);
    answer(f, 2, true);
    answer(f, 3, true);
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 1);
    assert_int_equal(chat_last_epoch(&f->chat), EPOCH + EPOCHS_APART);
}

UNIT_MAIN(REPLICATION_TEST(a_recovering_candidate_needs_all_servers_and_then_another_epoch),
          REPLICATION_TEST(it_stores_its_promise_only_after_the_whole_log),
          REPLICATION_TEST(it_refuses_a_candidate_that_is_behind_a_peer_until_that_is_given_up),
          REPLICATION_TEST(a_backup_of_a_new_chat_need_not_hear_the_other_backup))
