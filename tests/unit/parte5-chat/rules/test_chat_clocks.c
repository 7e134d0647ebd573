/* parte5-chat/rules/lamport and berkeley: the times that a clock accepts from others, and those that it
 * rejects. */
#include "parte5-chat/rules/berkeley.h"
#include "parte5-chat/rules/lamport.h"

#include "tests/unit/unit.h"

static void an_answer_has_a_later_time_than_its_question(void **)
{
    struct lamport client = {.time = 41};
    struct lamport server = {.time = 7};
    int64_t when;

    int64_t question = lamport_send(&client);
    assert_true(lamport_receive(&server, question, &when));
    assert_int_equal(question, 42);
    assert_int_equal(server.time, 43);
    assert_int_equal(when, 43);
    assert_int_equal(lamport_send(&server), 44);
}

static void an_old_time_does_not_put_a_clock_back(void **)
{
    struct lamport clock = {.time = 100};

    assert_true(lamport_receive(&clock, 5, nullptr));
    assert_int_equal(clock.time, 101);
}

static void a_negative_or_implausible_time_is_refused(void **)
{
    struct lamport clock = {.time = 100};

    assert_false(lamport_receive(&clock, -1, nullptr));
    assert_false(lamport_receive(&clock, INT64_MIN, nullptr));
    assert_false(lamport_receive(&clock, INT64_MAX, nullptr));
    assert_false(lamport_receive(&clock, 101 + LAMPORT_JUMP_MAX, nullptr));
    assert_int_equal(clock.time, 100);
    assert_true(lamport_receive(&clock, 100 + LAMPORT_JUMP_MAX, nullptr));
    clock.time = INT64_MAX - LAMPORT_JUMP_MAX; /* billions of jumps later */
    assert_false(lamport_receive(&clock, INT64_MAX - 1, nullptr));
}

static void a_new_process_follows_the_other_clocks(void **)
{
    struct lamport clock = {};
    int64_t when;

    lamport_follow(&clock, INT64_C(1) << 50, &when);
    assert_int_equal(clock.time, (INT64_C(1) << 50) + 1);
    assert_int_equal(when, (INT64_C(1) << 50) + 1);

    lamport_follow(&clock, 7, nullptr);
    lamport_follow(&clock, INT64_MIN, nullptr);
    assert_int_equal(clock.time, (INT64_C(1) << 50) + 3);

    lamport_follow(&clock, INT64_MAX, nullptr); /* no real clock gets this far, so it is capped */
    assert_int_equal(clock.time, LAMPORT_FAR + 1);
    lamport_follow(&clock, LAMPORT_FAR + 5, nullptr); /* a clock that is there already keeps counting */
    assert_int_equal(clock.time, LAMPORT_FAR + 6);
    assert_int_equal(lamport_send(&clock), LAMPORT_FAR + 7);
}

static const struct berkeley_options options = {.self = 1, .rtt_max_ms = 20, .spread_max_ms = 100};

static int64_t correction_of(const struct berkeley_corrections *corrections, unsigned server)
{
    for (unsigned i = 0; i < corrections->count; i++) {
        if (corrections->items[i].server == server) {
            return corrections->items[i].add_ms;
        }
    }
    fail_msg("server %u is not corrected", server);
    return 0;
}

static void a_round_begins_with_every_tenth_message(void **)
{
    struct berkeley berkeley;

    berkeley_init(&berkeley, &options, 1);
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 1; i < BERKELEY_MESSAGES; i++) {
            assert_false(berkeley_count(&berkeley));
        }
        assert_true(berkeley_count(&berkeley));
    }
}

/* The example of Gusella and Zatti, in milliseconds: 3:00, 3:25 and 2:50 become 3:05. */
static void all_clocks_are_corrected_to_the_average(void **)
{
    struct berkeley berkeley;
    struct berkeley_corrections corrections;

    berkeley_init(&berkeley, &options, 1);
    berkeley_poll(&berkeley, SERVER_BIT(1) | SERVER_BIT(2) | SERVER_BIT(3), 3000);
    assert_false(berkeley_finish(&berkeley, 3000, &corrections));

    berkeley_hear(&berkeley, 2, 1, 3025, 3000);
    berkeley_hear(&berkeley, 3, 1, 2990, 3000);
    assert_true(berkeley_finish(&berkeley, 3000, &corrections));
    assert_int_equal(correction_of(&corrections, 1), 5);
    assert_int_equal(correction_of(&corrections, 2), -20);
    assert_int_equal(correction_of(&corrections, 3), 15);
    assert_int_equal(corrections.skew_ms, 35);
    assert_int_equal(corrections.outliers, 0);
    assert_false(berkeley_finish(&berkeley, 3000, &corrections));
}

static void half_the_round_trip_is_subtracted(void **)
{
    struct berkeley berkeley;
    struct berkeley_corrections corrections;

    berkeley_init(&berkeley, &options, 1);
    berkeley_poll(&berkeley, SERVER_BIT(2), 1000);
    berkeley_hear(&berkeley, 2, 1, 1010, 1020); /* the same time as ours, read at half the round trip */
    assert_true(berkeley_finish(&berkeley, 1020, &corrections));
    assert_int_equal(correction_of(&corrections, 2), 0);
}

static void an_outlier_is_corrected_but_left_out_of_the_average(void **)
{
    struct berkeley berkeley;
    struct berkeley_corrections corrections;

    berkeley_init(&berkeley, &options, 1);
    berkeley_poll(&berkeley, SERVER_BIT(2) | SERVER_BIT(3), 1000);
    berkeley_hear(&berkeley, 2, 1, 1010, 1000);
    berkeley_hear(&berkeley, 3, 1, 9000000, 1000);
    assert_true(berkeley_finish(&berkeley, 1000, &corrections));
    assert_int_equal(corrections.outliers, 1);
    assert_int_equal(correction_of(&corrections, 1), 5);
    assert_int_equal(correction_of(&corrections, 3), 5 - 8999000);
}

/* Two clocks cannot outvote each other, so the coordinator's clock wins, whichever is ahead. */
static void a_single_other_clock_that_is_far_off_does_not_move_ours(void **)
{
    static const int64_t nonsense[] = {0, 253402300799999};
    struct berkeley berkeley;
    struct berkeley_corrections corrections;

    for (unsigned i = 0; i < 2; i++) {
        berkeley_init(&berkeley, &options, 1);
        berkeley_poll(&berkeley, SERVER_BIT(2), 1763689000000);
        berkeley_hear(&berkeley, 2, 1, nonsense[i], 1763689000001);
        assert_true(berkeley_finish(&berkeley, 1763689000001, &corrections));
        assert_int_equal(correction_of(&corrections, 1), 0);
        assert_int_equal(correction_of(&corrections, 2), 1763689000000 - nonsense[i]);
        assert_int_equal(corrections.outliers, 1);
        assert_int_equal(corrections.rtt_ms, 1);
    }
}

static void slow_silent_and_absurd_clocks_are_left_out(void **)
{
    struct berkeley berkeley;
    struct berkeley_corrections corrections;

    berkeley_init(&berkeley, &options, 1);
    berkeley_poll(&berkeley, SERVER_BIT(2) | SERVER_BIT(3) | SERVER_BIT(4) | SERVER_BIT(5), 1000);
    berkeley_hear(&berkeley, 2, 1, 1010, 1021);
    berkeley_hear(&berkeley, 3, 1, INT64_MAX, 1001);
    berkeley_hear(&berkeley, 4, 7, 1000, 1001);   /* an answer of another round */
    berkeley_hear(&berkeley, 60, 1, 1000, 1001);  /* this server was not asked */
    berkeley_hear(&berkeley, 999, 1, 1000, 1001); /* there is no such server */
    assert_false(berkeley_finish(&berkeley, 1020, &corrections));
    assert_true(berkeley_finish(&berkeley, 1021, &corrections));
    assert_int_equal(corrections.count, 1);
}

static void a_correction_applies_once_and_only_in_its_round(void **)
{
    struct berkeley_member member = {};

    assert_false(berkeley_correct(&member, 1, 0, 10));
    berkeley_asked(&member, 1, 1);
    assert_true(berkeley_correct(&member, 1, 1, 10));
    assert_false(berkeley_correct(&member, 1, 1, 10));
    berkeley_asked(&member, 1, 2);
    berkeley_asked(&member, 2, 1); /* another coordinator */
    assert_false(berkeley_correct(&member, 1, 2, 10));
    assert_false(berkeley_correct(&member, 2, 1, INT64_MAX));
    assert_true(berkeley_correct(&member, 2, 1, -4));
    assert_int_equal(member.correction_ms, 6);
}

UNIT_MAIN(cmocka_unit_test(an_answer_has_a_later_time_than_its_question),
          cmocka_unit_test(an_old_time_does_not_put_a_clock_back),
          cmocka_unit_test(a_negative_or_implausible_time_is_refused),
          cmocka_unit_test(a_new_process_follows_the_other_clocks),
          cmocka_unit_test(a_round_begins_with_every_tenth_message),
          cmocka_unit_test(all_clocks_are_corrected_to_the_average),
          cmocka_unit_test(half_the_round_trip_is_subtracted),
          cmocka_unit_test(an_outlier_is_corrected_but_left_out_of_the_average),
          cmocka_unit_test(a_single_other_clock_that_is_far_off_does_not_move_ours),
          cmocka_unit_test(slow_silent_and_absurd_clocks_are_left_out),
          cmocka_unit_test(a_correction_applies_once_and_only_in_its_round))
