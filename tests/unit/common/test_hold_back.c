/* common/hold_back: the queue stores early messages, and refuses those that are late, duplicated or beyond
 * its window. */
#include "common/hold_back.h"

#include "tests/unit/unit.h"

static struct message *numbered(int64_t seq)
{
    return message_new(&(struct message){.key = TEXT("k"),
                                         .value = TEXT("1"),
                                         .sender_id = TEXT("node1"),
                                         .message_uuid = TEXT("u"),
                                         .seq = seq});
}

/* Offers a message with that number to the queue, and releases the test's own reference. */
static bool put(struct hold_back *held, int64_t seq, int64_t next_seq)
{
    struct message *message = numbered(seq);
    bool kept = hold_back_put(held, message, next_seq);

    assert_int_equal(message->references, kept ? 2 : 1);
    message_unref(message);
    return kept;
}

static void take(struct hold_back *held, int64_t seq)
{
    struct message *message = hold_back_take(held, seq);

    assert_non_null(message);
    assert_int_equal(message->seq, seq);
    assert_int_equal(message->references, 1);
    message_unref(message);
}

static void early_messages_wait_for_their_turn(void **)
{
    struct hold_back held = {};

    assert_true(put(&held, 3, 1));
    assert_true(put(&held, 2, 1));
    assert_null(hold_back_take(&held, 1));
    assert_true(put(&held, 1, 1));
    for (int64_t seq = 1; seq <= 3; seq++) {
        take(&held, seq);
        assert_null(hold_back_take(&held, seq));
    }
}

static void late_and_duplicate_messages_are_refused(void **)
{
    struct hold_back held = {};

    assert_false(put(&held, 4, 5));
    assert_false(put(&held, 0, 1));
    assert_false(put(&held, -1, 1));
    assert_true(put(&held, 7, 5));
    assert_false(put(&held, 7, 5));
    take(&held, 7);
    assert_true(put(&held, 7, 5));
    hold_back_drop(&held, INT64_MAX);
}

static void a_message_beyond_the_window_is_refused(void **)
{
    struct hold_back held = {};
    const int64_t far = INT64_MAX - HOLD_BACK_MAX;

    assert_true(put(&held, 10 + HOLD_BACK_MAX - 1, 10));
    assert_false(put(&held, 10 + HOLD_BACK_MAX, 10));
    assert_false(put(&held, INT64_MAX, 10));
    assert_true(put(&held, 10 + HOLD_BACK_MAX, 11)); /* the window has moved, and the place of 10 is free */
    hold_back_drop(&held, INT64_MAX);
    assert_true(put(&held, INT64_MAX - 1, far));
    assert_int_equal(hold_back_first(&held, far), INT64_MAX - 1);
    hold_back_drop(&held, INT64_MAX);
}

static void a_full_window_returns_all_messages_in_order(void **)
{
    struct hold_back held = {};
    const int64_t first = HOLD_BACK_MAX - 5; /* the window then wraps around the end of the array */

    for (int64_t ahead = HOLD_BACK_MAX - 1; ahead >= 0; ahead--) {
        assert_true(put(&held, first + ahead, first));
    }
    for (int64_t ahead = 0; ahead < HOLD_BACK_MAX; ahead++) {
        take(&held, first + ahead);
    }
    assert_int_equal(hold_back_first(&held, first), first);
}

static void the_first_is_the_lowest_stored_seq(void **)
{
    struct hold_back held = {};

    assert_int_equal(hold_back_first(&held, 9), 9);
    assert_true(put(&held, 30, 9));
    assert_true(put(&held, 20, 9));
    assert_int_equal(hold_back_first(&held, 9), 20);
    take(&held, 20);
    assert_int_equal(hold_back_first(&held, 9), 30);
    hold_back_drop(&held, INT64_MAX);
    assert_int_equal(hold_back_first(&held, 9), 9);
}

static void dropping_removes_only_the_messages_up_to_a_seq(void **)
{
    struct hold_back held = {};

    for (int64_t seq = 2; seq <= 9; seq++) {
        assert_true(put(&held, seq, 1));
    }
    hold_back_drop(&held, 5);
    assert_int_equal(hold_back_first(&held, 1), 6);
    assert_null(hold_back_take(&held, 5));
    take(&held, 6);
    hold_back_drop(&held, INT64_MAX);
    assert_null(hold_back_take(&held, 9));
}

UNIT_MAIN(cmocka_unit_test(early_messages_wait_for_their_turn),
          cmocka_unit_test(late_and_duplicate_messages_are_refused),
          cmocka_unit_test(a_message_beyond_the_window_is_refused),
          cmocka_unit_test(a_full_window_returns_all_messages_in_order),
          cmocka_unit_test(the_first_is_the_lowest_stored_seq),
          cmocka_unit_test(dropping_removes_only_the_messages_up_to_a_seq))
