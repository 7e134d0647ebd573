/* parte5-chat/rules/candidacy and fitness: a backup that misses its peers tells a lost link from a crash. */
#include "parte5-chat/rules/candidacy.h"

#include "tests/unit/unit.h"

#define TIMEOUT_MS 600
#define TICK_MS    50
#define ALL        (SERVER_BIT(1) | SERVER_BIT(2) | SERVER_BIT(3))

static struct replication replication;
static struct candidacy candidacy;
static uint64_t now_ms;

/* The server is server3, a backup in sync. */
static int setup(void **)
{
    replication = (struct replication){.in_sync = true};
    candidacy =
        (struct candidacy){.fitness = {{3, 3, .timeout_ms = TIMEOUT_MS}}, .replication = &replication};
    bully_init(&candidacy.bully, &(struct bully_options){3, ALL, .timeout_ms = TIMEOUT_MS}, now_ms);
    return 0;
}

static void pass_time(uint64_t ms, uint64_t listed, uint64_t list_timeout_ms, uint64_t in_touch)
{
    const struct coordination_message list = {MESSAGE_LIST, .servers = listed, .timeout_ms = list_timeout_ms};
    struct coordinations out = {};

    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += TICK_MS) {
        candidacy_hear(&candidacy, &list, now_ms, &out);
        candidacy_tick(&candidacy, (struct fitness_links){in_touch, .with_broker = ALL}, now_ms, &out);
    }
    coordination_free(&out);
}

static void a_backup_that_is_cut_off_from_a_stronger_server_stops_vouching(void **)
{
    pass_time(2 * TIMEOUT_MS, ALL, TIMEOUT_MS, 0);
    assert_false(fitness_may_answer(&candidacy.fitness));
    assert_false(replication.in_sync);
}

static void a_slow_reference_server_proves_a_peer_alive_only_later(void **)
{
    pass_time(10 * TIMEOUT_MS, ALL, 10 * TIMEOUT_MS, 0);
    assert_true(fitness_may_answer(&candidacy.fitness) && replication.in_sync);
    pass_time(6 * TIMEOUT_MS, ALL, 10 * TIMEOUT_MS, 0);
    assert_false(fitness_may_answer(&candidacy.fitness));
}

static void a_reference_server_without_a_known_timeout_counts_as_slow(void **)
{
    pass_time(60000, ALL, 0, 0);
    assert_true(fitness_may_answer(&candidacy.fitness));
    pass_time(10000, ALL, 0, 0);
    assert_false(fitness_may_answer(&candidacy.fitness));
}

static void two_crashes_in_a_row_are_not_a_lost_link(void **)
{
    pass_time(TIMEOUT_MS, ALL, TIMEOUT_MS, SERVER_BIT(2));
    pass_time(TIMEOUT_MS, ALL & ~SERVER_BIT(1), TIMEOUT_MS, 0);
    pass_time(TICK_MS, SERVER_BIT(3), TIMEOUT_MS, 0);
    assert_true(replication.in_sync);
    assert_int_equal(candidacy_stage(&candidacy, now_ms), CANDIDACY_ELECTED);
}

static void a_recovering_server_stands_only_if_it_reaches_all_and_hears_no_primary(void **)
{
    const struct coordination_message ping = {MESSAGE_COORDINATOR, .from = 2, .epoch = 130};
    const uint64_t peers = SERVER_BIT(1) | SERVER_BIT(2);
    struct coordinations out = {};

    replication = (struct replication){.options.peers = peers, .recovery.is_active = true};
    pass_time(TICK_MS, SERVER_BIT(3), TIMEOUT_MS, SERVER_BIT(2));
    assert_int_equal(candidacy_stage(&candidacy, now_ms), CANDIDACY_ELECTED); /* the chat may be new */

    replication.recovery.logs[2] = (struct log_end){1, 130};
    pass_time(TICK_MS, SERVER_BIT(3), TIMEOUT_MS, SERVER_BIT(2));
    assert_int_equal(candidacy_stage(&candidacy, now_ms), CANDIDACY_WITHDRAWN);

    candidacy_hear(&candidacy, &ping, now_ms, &out);
    pass_time(TICK_MS, SERVER_BIT(3), TIMEOUT_MS, peers);
    assert_int_equal(candidacy_stage(&candidacy, now_ms), CANDIDACY_WITHDRAWN);

    pass_time(TIMEOUT_MS, SERVER_BIT(3), TIMEOUT_MS, peers);
    assert_int_equal(candidacy_stage(&candidacy, now_ms), CANDIDACY_ELECTED);
    coordination_free(&out);
}

UNIT_MAIN(cmocka_unit_test_setup(a_recovering_server_stands_only_if_it_reaches_all_and_hears_no_primary,
                                 setup),
          cmocka_unit_test_setup(a_backup_that_is_cut_off_from_a_stronger_server_stops_vouching, setup),
          cmocka_unit_test_setup(a_slow_reference_server_proves_a_peer_alive_only_later, setup),
          cmocka_unit_test_setup(a_reference_server_without_a_known_timeout_counts_as_slow, setup),
          cmocka_unit_test_setup(two_crashes_in_a_row_are_not_a_lost_link, setup))
