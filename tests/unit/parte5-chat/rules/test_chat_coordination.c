/* parte5-chat/rules/bully, lease and reference: the messages and actions of one server. */
#include "parte5-chat/rules/bully.h"
#include "parte5-chat/rules/lease.h"
#include "parte5-chat/rules/reference.h"

#include "tests/unit/unit.h"

#define TIMEOUT_MS 1000
#define ANSWER_MS  200
#define LEASE_MS   900

/* Expects exactly these actions, in this order. */
static void expect(struct coordinations *out, size_t count, const enum coordination_type *types)
{
    assert_int_equal(out->count, count);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(out->items[i].type, types[i]);
    }
    out->count = 0;
}

#define EXPECT(out, ...)                                                                                     \
    expect(out, sizeof((enum coordination_type[]){__VA_ARGS__}) / sizeof(enum coordination_type),            \
           (enum coordination_type[]){__VA_ARGS__})

static void expect_nothing(struct coordinations *out)
{
    expect(out, 0, nullptr);
}

/* ---- the election ---- */

static void begin_bully(struct bully *bully, unsigned self)
{
    bully_init(bully,
               &(struct bully_options){.self = self,
                                       .servers = SERVER_BIT(1) | SERVER_BIT(2) | SERVER_BIT(3),
                                       .timeout_ms = TIMEOUT_MS,
                                       .answer_ms = ANSWER_MS},
               0);
}

/* The reference server reports which servers are alive. */
static void receive_list(struct bully *bully, uint64_t servers, uint64_t now_ms, struct coordinations *out)
{
    bully_hear(bully, &(struct coordination_message){.type = MESSAGE_LIST, .servers = servers}, now_ms, out);
}

/* The server `from` announces that it leads. */
static void receive_coordinator(struct bully *bully, unsigned from, int64_t epoch, uint64_t now_ms,
                                struct coordinations *out)
{
    bully_hear(bully,
               &(struct coordination_message){.type = MESSAGE_COORDINATOR, .from = from, .epoch = epoch},
               now_ms, out);
}

/* Ticks as a server does, until `until_ms` or until the rule returns an action. */
static uint64_t bully_wait(struct bully *bully, uint64_t now_ms, uint64_t until_ms, struct coordinations *out)
{
    while (now_ms < until_ms && out->count == 0) {
        now_ms += 50;
        bully_tick(bully, now_ms, out);
    }
    return now_ms;
}

static void the_lowest_live_rank_leads(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 2);
    receive_list(&bully, SERVER_BIT(1) | SERVER_BIT(2), 0, &out);
    bully_tick(&bully, 50, &out);
    expect_nothing(&out);

    receive_list(&bully, SERVER_BIT(2) | SERVER_BIT(3), 60, &out);
    bully_tick(&bully, 100, &out);
    EXPECT(&out, COORDINATION_LEAD);
    assert_int_equal(bully.epoch % EPOCHS_APART, 2);
    assert_true(bully_may_serve(&bully, 100));
    coordination_free(&out);
}

static void without_a_reference_server_the_strongest_that_answers_leads(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 3);
    uint64_t now_ms = bully_wait(&bully, 0, 2 * TIMEOUT_MS, &out);
    assert_int_equal(now_ms, TIMEOUT_MS);
    EXPECT(&out, COORDINATION_SEND, COORDINATION_SEND);

    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_ELECTION_OK, .from = 2}, now_ms, &out);
    now_ms = bully_wait(&bully, now_ms, now_ms + TIMEOUT_MS - 50, &out);
    expect_nothing(&out); /* it waits for server2 to lead, and asks again when server2 does not */

    now_ms = bully_wait(&bully, now_ms, now_ms + 50, &out);
    EXPECT(&out, COORDINATION_SEND, COORDINATION_SEND);
    bully_wait(&bully, now_ms, now_ms + ANSWER_MS, &out); /* this time no server answers */
    EXPECT(&out, COORDINATION_LEAD);
    coordination_free(&out);
}

static void an_announcement_of_the_leader_overrides_an_older_list(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 2);
    receive_list(&bully, SERVER_BIT(2), 0, &out);
    receive_coordinator(&bully, 1, EPOCHS_APART + 1, 0, &out);
    bully_wait(&bully, 0, TIMEOUT_MS - 50, &out);
    expect_nothing(&out);

    receive_list(&bully, SERVER_BIT(2), TIMEOUT_MS - 50, &out);
    bully_tick(&bully, TIMEOUT_MS, &out); /* the leader has been silent for too long */
    EXPECT(&out, COORDINATION_LEAD);
    coordination_free(&out);
}

static void a_weaker_server_is_told_to_end_its_election(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 2);
    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_ELECTION, .from = 3}, 0, &out);
    EXPECT(&out, COORDINATION_SEND);
    assert_int_equal(out.items[0].to, 3);
    assert_int_equal(out.items[0].message.type, MESSAGE_ELECTION_OK);
    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_ELECTION, .from = 1}, 0, &out);
    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_ELECTION, .from = 4000000000U}, 0,
               &out);
    expect_nothing(&out);
    coordination_free(&out);
}

static void a_later_epoch_ends_a_reign_and_an_earlier_one_does_not(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 1);
    receive_list(&bully, SERVER_BIT(1), 0, &out);
    bully_tick(&bully, 50, &out);
    EXPECT(&out, COORDINATION_LEAD);

    int64_t epoch = bully.epoch;
    receive_coordinator(&bully, 2, epoch - 1, 60, &out);
    receive_coordinator(&bully, 2, INT64_MAX, 60, &out);
    expect_nothing(&out);

    receive_coordinator(&bully, 2, epoch + 1, 60, &out);
    EXPECT(&out, COORDINATION_STEP_DOWN);
    assert_false(bully_may_serve(&bully, 60));

    bully_tick(&bully, 100, &out); /* it is still the strongest, so it leads again with a later epoch */
    EXPECT(&out, COORDINATION_LEAD);
    assert_true(bully.epoch > epoch + 1);

    bully_leave(&bully, 110, &out);
    EXPECT(&out, COORDINATION_STEP_DOWN);
    coordination_free(&out);
}

/* server1 has returned and takes over. It sends no pings yet, and server2's last list lacks it. */
static void a_deposed_leader_leaves_the_takeover_to_a_stronger_server(void **)
{
    const struct coordination_message without_server1 = {.type = MESSAGE_LIST,
                                                         .servers = SERVER_BIT(2) | SERVER_BIT(3)};
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 2);
    bully_hear(&bully, &without_server1, 0, &out);
    bully_tick(&bully, 50, &out);
    EXPECT(&out, COORDINATION_LEAD);

    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_DEPOSED, .epoch = 2 * EPOCHS_APART + 1},
               60, &out);
    EXPECT(&out, COORDINATION_STEP_DOWN);
    bully_wait(&bully, 50, 400, &out);
    expect_nothing(&out);

    bully_hear(&bully, &without_server1, 400, &out); /* server1 has died again */
    bully_tick(&bully, 450, &out);
    EXPECT(&out, COORDINATION_LEAD);

    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_DEPOSED, .epoch = 4 * EPOCHS_APART + 3},
               460, &out);
    bully_tick(&bully, 500, &out); /* it does not wait for a weaker server */
    EXPECT(&out, COORDINATION_STEP_DOWN, COORDINATION_LEAD);
    coordination_free(&out);
}

static void implausible_epochs_and_unknown_servers_are_ignored(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 1);
    receive_list(&bully, SERVER_BIT(1), 0, &out);
    bully_tick(&bully, 50, &out);
    EXPECT(&out, COORDINATION_LEAD);

    int64_t epoch = bully.epoch;
    receive_coordinator(&bully, 2, EPOCH_MAX, 60, &out);
    receive_coordinator(&bully, 2, 1 << 30, 60, &out);
    receive_coordinator(&bully, 9, epoch + 64, 60, &out);
    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_ELECTION, .from = 9}, 60, &out);
    bully_hear(&bully, &(struct coordination_message){.type = MESSAGE_ELECTION_OK, .from = 9}, 60, &out);
    expect_nothing(&out);
    assert_int_equal(bully.epoch, epoch);
    assert_true(epoch_is_credible(0, INT64_C(1) << 40)); /* a new process cannot know */
    assert_false(epoch_is_credible(0, EPOCH_MAX));
    assert_false(epoch_is_credible(EPOCH_MAX - 1, EPOCH_MAX));
    coordination_free(&out);
}

static void a_long_pause_causes_no_time_out(void **)
{
    struct bully bully;
    struct coordinations out = {};

    begin_bully(&bully, 2);
    receive_coordinator(&bully, 1, 65, 0, &out);
    receive_list(&bully, SERVER_BIT(1) | SERVER_BIT(2), 0, &out);
    bully_tick(&bully, 60000, &out);
    expect_nothing(&out);
    coordination_free(&out);
}

/* ---- the lease ---- */

static void begin_lease(struct lease *lease)
{
    lease_init(lease, &(struct lease_options){.self = 1, .lease_ms = LEASE_MS, .drift_ppm = 1000}, 0);
}

/* Returns the message that the lock file has this content. */
static struct coordination_message lock_holds(unsigned owner, int64_t fence, int64_t beat)
{
    return (struct coordination_message){.type = MESSAGE_LOCK, .lock = {owner, fence, beat}};
}

static void receive(struct lease *lease, struct coordination_message message, uint64_t now_ms,
                    struct coordinations *out)
{
    lease_hear(lease, &message, now_ms, out);
}

/* The server finds no lock file and takes the lease. It asks at 20 ms, and gets the answer at 60 ms. */
static void lead(struct lease *lease, struct coordinations *out)
{
    begin_lease(lease);
    lease_tick(lease, 0, out);
    EXPECT(out, COORDINATION_READ_LOCK);
    receive(lease, lock_holds(NO_SERVER, 4, 9), 10, out);
    lease_tick(lease, 20, out);
    assert_int_equal(out->items[0].wanted.epoch, 5);
    EXPECT(out, COORDINATION_SWAP_LOCK);
    receive(lease, lock_holds(1, 5, 0), 60, out);
    assert_int_equal(out->items[0].epoch, 5);
    EXPECT(out, COORDINATION_LEAD);
}

static void a_lease_is_counted_from_before_its_request(void **)
{
    struct lease lease;
    struct coordinations out = {};

    lead(&lease, &out);
    assert_true(lease_may_serve(&lease, 20 + LEASE_MS - 1));
    assert_false(lease_may_serve(&lease, 20 + LEASE_MS));
    lease_tick(&lease, 20 + LEASE_MS / 3, &out);
    EXPECT(&out, COORDINATION_SWAP_LOCK);
    receive(&lease, lock_holds(1, 5, 1), 400, &out);
    assert_true(lease_may_serve(&lease, 20 + LEASE_MS / 3 + LEASE_MS - 1));
    assert_false(lease_may_serve(&lease, 20 + LEASE_MS / 3 + LEASE_MS));
    coordination_free(&out);
}

static void a_late_renewal_does_not_extend_the_lease(void **)
{
    struct lease lease;
    struct coordinations out = {};

    lead(&lease, &out);
    lease_tick(&lease, 400, &out);
    EXPECT(&out, COORDINATION_SWAP_LOCK);

    receive(&lease, lock_holds(1, 5, 1), 5000, &out); /* the process was stopped meanwhile */
    EXPECT(&out, COORDINATION_STEP_DOWN);
    assert_false(lease_may_serve(&lease, 5000));

    receive(&lease, lock_holds(1, 5, 1), 5001, &out);
    expect_nothing(&out);
    lease_tick(&lease, 5000 + LEASE_MS, &out); /* it must wait until even its own lease has expired */
    EXPECT(&out, COORDINATION_READ_LOCK);

    receive(&lease, lock_holds(1, 5, 1), 5000 + LEASE_MS, &out);
    lease_tick(&lease, 5000 + 2 * LEASE_MS, &out);
    assert_int_equal(out.items[0].wanted.epoch, 6); /* and then uses a new epoch */
    EXPECT(&out, COORDINATION_SWAP_LOCK);
    coordination_free(&out);
}

static void a_leader_that_finds_another_owner_stops(void **)
{
    struct lease lease;
    struct coordinations out = {};

    lead(&lease, &out);
    lease_tick(&lease, 400, &out);
    EXPECT(&out, COORDINATION_SWAP_LOCK);
    receive(&lease, lock_holds(2, 6, 0), 410, &out);
    EXPECT(&out, COORDINATION_STEP_DOWN);
    assert_false(lease_may_serve(&lease, 410));
    coordination_free(&out);
}

static void a_follower_waits_longer_than_a_lease_and_from_the_last_renewal(void **)
{
    struct lease lease;
    struct coordinations out = {};

    begin_lease(&lease);
    lease_tick(&lease, 0, &out);
    receive(&lease, lock_holds(2, 5, 1), 100, &out);
    out.count = 0;
    lease_tick(&lease, 100 + LEASE_MS, &out);
    EXPECT(&out, COORDINATION_READ_LOCK);

    receive(&lease, lock_holds(2, 5, 2), 1010, &out); /* the owner has renewed the lease */
    lease_tick(&lease, 1010 + LEASE_MS + 2, &out);
    EXPECT(&out, COORDINATION_READ_LOCK); /* by a slow clock, the lease may still be valid */

    receive(&lease, lock_holds(2, 5, 2), 1920, &out);
    lease_tick(&lease, 1010 + LEASE_MS + 4, &out);
    EXPECT(&out, COORDINATION_SWAP_LOCK);

    receive(&lease, lock_holds(3, 6, 0), 1930, &out); /* server3 took the lock first */
    expect_nothing(&out);
    assert_false(lease_may_serve(&lease, 1930));
    coordination_free(&out);
}

static void a_leader_that_leaves_frees_the_lock(void **)
{
    struct lease lease;
    struct coordinations out = {};

    lead(&lease, &out);
    lease_leave(&lease, 70, &out);
    assert_int_equal(out.items[1].wanted.owner, NO_SERVER);
    EXPECT(&out, COORDINATION_STEP_DOWN, COORDINATION_SWAP_LOCK);
    receive(&lease, lock_holds(NO_SERVER, 5, 1), 80, &out);
    expect_nothing(&out);
    assert_false(lease_may_serve(&lease, 80));
    coordination_free(&out);
}

static void a_volume_refuses_stale_epochs(void **)
{
    int64_t highest = 0;

    assert_true(lease_admits(&highest, 3));
    assert_true(lease_admits(&highest, 3));
    assert_false(lease_admits(&highest, 2));
    assert_true(lease_admits(&highest, 4));
    assert_false(lease_admits(&highest, 3));
    assert_int_equal(highest, 4);
}

/* ---- the reference server ---- */

static void ranks_are_stable_and_silent_servers_leave_the_list(void **)
{
    struct reference reference;

    reference_init(&reference, TIMEOUT_MS, 0);
    assert_int_equal(reference_register(&reference, TEXT("b"), nullptr), 1);
    assert_int_equal(reference_register(&reference, TEXT("a"), nullptr), 2);
    assert_int_equal(reference_register(&reference, TEXT("b"), nullptr), 1);
    assert_text_equal(reference_name(&reference, 2), TEXT("a"));
    assert_null(reference_name(&reference, 0).bytes);
    assert_null(reference_name(&reference, 3).bytes);
    assert_false(reference_heartbeat(&reference, TEXT("c")));

    for (uint64_t now_ms = 50; now_ms <= TIMEOUT_MS; now_ms += 50) {
        assert_int_equal(reference_list(&reference), SERVER_BIT(1) | SERVER_BIT(2));
        assert_true(reference_heartbeat(&reference, TEXT("a")));
        reference_tick(&reference, now_ms);
    }
    assert_int_equal(reference_list(&reference), SERVER_BIT(2));
    assert_true(reference_heartbeat(&reference, TEXT("b")));
    assert_int_equal(reference_list(&reference), SERVER_BIT(1) | SERVER_BIT(2));

    reference_tick(&reference, 3600000); /* the reference server itself was stopped */
    assert_int_equal(reference_list(&reference), SERVER_BIT(1) | SERVER_BIT(2));
}

static void the_reference_server_refuses_invalid_names_and_too_many_servers(void **)
{
    struct reference reference;
    char name[] = "server-x";

    reference_init(&reference, TIMEOUT_MS, 0);
    assert_int_equal(reference_register(&reference, TEXT("a/b"), nullptr), ERROR_FIELD_VALUE);
    for (int i = 0; i < SERVERS_MAX; i++) {
        name[7] = (char)('0' + i);
        int rank = reference_register(&reference, text_of(name), nullptr);
        assert_int_equal(rank, name[7] == '\\' ? ERROR_FIELD_VALUE : (int)reference.count);
    }
    assert_int_equal(reference_register(&reference, TEXT("last"), nullptr), SERVERS_MAX);
    assert_int_equal(reference_register(&reference, TEXT("one more"), nullptr), ERROR_FULL);
}

UNIT_MAIN(cmocka_unit_test(the_lowest_live_rank_leads),
          cmocka_unit_test(without_a_reference_server_the_strongest_that_answers_leads),
          cmocka_unit_test(an_announcement_of_the_leader_overrides_an_older_list),
          cmocka_unit_test(a_weaker_server_is_told_to_end_its_election),
          cmocka_unit_test(a_later_epoch_ends_a_reign_and_an_earlier_one_does_not),
          cmocka_unit_test(a_deposed_leader_leaves_the_takeover_to_a_stronger_server),
          cmocka_unit_test(implausible_epochs_and_unknown_servers_are_ignored),
          cmocka_unit_test(a_long_pause_causes_no_time_out),
          cmocka_unit_test(a_lease_is_counted_from_before_its_request),
          cmocka_unit_test(a_late_renewal_does_not_extend_the_lease),
          cmocka_unit_test(a_leader_that_finds_another_owner_stops),
          cmocka_unit_test(a_follower_waits_longer_than_a_lease_and_from_the_last_renewal),
          cmocka_unit_test(a_leader_that_leaves_frees_the_lock),
          cmocka_unit_test(a_volume_refuses_stale_epochs),
          cmocka_unit_test(ranks_are_stable_and_silent_servers_leave_the_list),
          cmocka_unit_test(the_reference_server_refuses_invalid_names_and_too_many_servers))
