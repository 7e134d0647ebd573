/* paxos/rules/store and coordinator: the three failures of the original assignment, and a coordinator that
 * dies between the phases. */
#include "paxos/rules/coordinator.h"
#include "tests/unit/unit.h"

#define TIMEOUT 100

/* Sets of stores, with the bits of members_bit. */
enum {
    STORE1 = 1 << 1,
    STORE2 = 1 << 2,
    STORE3 = 1 << 3,
    ALL = STORE1 | STORE2 | STORE3,
    WITHOUT_THIRD = STORE1 | STORE2
};

struct cluster {
    struct coordinator coordinator;
    struct store stores[3];
};

static const struct resource first = {.name = {"x", 1}, .data = {"a", 1}, .version = 1, .timestamp = 10};
static const struct resource second = {.name = {"x", 1}, .data = {"bb", 2}, .version = 2, .timestamp = 20};

static void start_coordinator(struct cluster *cluster, uint64_t finished)
{
    coordinator_init(&cluster->coordinator, 3, finished, TIMEOUT);
    for (uint32_t i = 1; i <= 3; i++) {
        coordinator_rejoin(&cluster->coordinator, i, cluster->stores[i - 1].complete);
    }
}

static void start_cluster(struct cluster *cluster)
{
    for (unsigned i = 0; i < 3; i++) {
        cluster->stores[i] = (struct store){};
    }
    start_coordinator(cluster, 0);
}

static void free_cluster(struct cluster *cluster)
{
    for (unsigned i = 0; i < 3; i++) {
        store_free(&cluster->stores[i]);
    }
}

/* The stores in `up` take part in a phase. */
static void run_phase(struct cluster *cluster, const struct resource *write, uint32_t up)
{
    bool prepares = cluster->coordinator.phase == COORDINATOR_PREPARES;

    for (uint32_t i = 1; i <= 3; i++) {
        bool is_asked = (coordinator_unanswered(&cluster->coordinator) & members_bit(i)) != 0;
        if (!is_asked || (up & members_bit(i)) == 0) {
            continue;
        }
        struct store *store = &cluster->stores[i - 1];
        enum store_answer answer =
            prepares ? store_prepare(store, write, 0) : store_commit(store, TEXT("x"), write->version);
        if (answer == STORE_DONE) {
            store_completed(store, write->version, write->version);
        }
        coordinator_answer(&cluster->coordinator, i, write->version, answer, 0);
    }
}

static void synchronize(struct store *store, const struct resource *write)
{
    store_synchronize(store, write);
    store_completed(store, 1, write->version);
}

static void expect_version(const struct cluster *cluster, unsigned store, uint64_t version)
{
    const struct resource *resource = resources_find(&cluster->stores[store - 1].resources, TEXT("x"));
    assert_int_equal(resource == nullptr ? 0 : resource->version, version);
}

static void a_write_reaches_all_stores(void **)
{
    struct cluster cluster;

    start_cluster(&cluster);
    assert_true(coordinator_begin(&cluster.coordinator, 1, 0));
    run_phase(&cluster, &first, ALL);
    expect_version(&cluster, 1, 0); /* a prepared write is not visible yet */

    run_phase(&cluster, &first, ALL);
    assert_int_equal(cluster.coordinator.finished, 1);
    for (unsigned i = 1; i <= 3; i++) {
        expect_version(&cluster, i, 1);
    }
    assert_false(coordinator_begin(&cluster.coordinator, 1, 0));
    free_cluster(&cluster);
}

/* Failures 1 and 2: a store dies before the write, or before it answers "ready". */
static void a_store_that_fails_before_it_is_ready_is_left_out_and_synchronises(void **)
{
    struct cluster cluster;

    start_cluster(&cluster);
    coordinator_begin(&cluster.coordinator, 1, 0);
    run_phase(&cluster, &first, WITHOUT_THIRD);
    assert_int_equal(cluster.coordinator.phase, COORDINATOR_PREPARES);
    assert_false(coordinator_tick(&cluster.coordinator, TIMEOUT - 1));
    assert_true(coordinator_tick(&cluster.coordinator, TIMEOUT));

    run_phase(&cluster, &first, WITHOUT_THIRD);
    assert_int_equal(cluster.coordinator.finished, 1);
    assert_false(store_compare(&cluster.stores[2], 1));
    assert_false(coordinator_rejoin(&cluster.coordinator, 3, cluster.stores[2].complete));

    synchronize(&cluster.stores[2], &first);
    assert_true(store_compare(&cluster.stores[2], 1));
    assert_true(store_may_read(&cluster.stores[2], 1));
    assert_false(store_may_read(&cluster.stores[2], 2));
    assert_true(coordinator_rejoin(&cluster.coordinator, 3, cluster.stores[2].complete));
    expect_version(&cluster, 3, 1);
    free_cluster(&cluster);
}

/* Failure 3: a store dies after it has answered "ready". */
static void a_store_that_fails_after_it_was_ready_asks_for_the_outcome(void **)
{
    struct cluster cluster;

    start_cluster(&cluster);
    coordinator_begin(&cluster.coordinator, 1, 0);
    run_phase(&cluster, &first, ALL);
    run_phase(&cluster, &first, WITHOUT_THIRD);
    assert_true(coordinator_tick(&cluster.coordinator, TIMEOUT));
    assert_int_equal(cluster.coordinator.live, WITHOUT_THIRD);

    const struct store_pending *doubt = store_in_doubt(&cluster.stores[2], 0, TIMEOUT, TIMEOUT);
    assert_non_null(doubt);
    assert_true(coordinator_is_committed(&cluster.coordinator, doubt->write.version));
    assert_int_equal(store_commit(&cluster.stores[2], TEXT("x"), 1), STORE_DONE);

    store_completed(&cluster.stores[2], 1, 1);
    assert_true(coordinator_rejoin(&cluster.coordinator, 3, cluster.stores[2].complete));
    expect_version(&cluster, 3, 1);
    free_cluster(&cluster);
}

static void a_new_coordinator_finishes_a_prepared_write(void **)
{
    struct cluster cluster;

    start_cluster(&cluster);
    coordinator_begin(&cluster.coordinator, 1, 0);
    run_phase(&cluster, &first, ALL); /* all stores are ready, and the coordinator dies */
    start_coordinator(&cluster, 0);
    assert_false(coordinator_is_committed(&cluster.coordinator, 1));

    coordinator_begin(&cluster.coordinator, 1, 0);
    run_phase(&cluster, &first, ALL);
    run_phase(&cluster, &first, ALL);
    assert_int_equal(cluster.coordinator.finished, 1);

    for (unsigned i = 1; i <= 3; i++) {
        assert_null(store_in_doubt(&cluster.stores[i - 1], 0, UINT64_MAX, 0));
    }
    free_cluster(&cluster);
}

/* The learner has applied more writes than it had sent to the stores. */
static void a_new_coordinator_admits_only_stores_that_are_up_to_date(void **)
{
    struct cluster cluster;

    start_cluster(&cluster);
    start_coordinator(&cluster, 1);
    assert_int_equal(cluster.coordinator.live, 0);
    assert_true(coordinator_begin(&cluster.coordinator, 2, 0));
    assert_false(coordinator_tick(&cluster.coordinator, 10 * TIMEOUT));

    synchronize(&cluster.stores[1], &first);
    assert_true(coordinator_rejoin(&cluster.coordinator, 2, 1));
    run_phase(&cluster, &second, ALL);
    assert_int_equal(cluster.coordinator.phase, COORDINATOR_COMMITS);
    assert_false(coordinator_rejoin(&cluster.coordinator, 1, 1)); /* write 2 is being committed */
    assert_true(coordinator_rejoin(&cluster.coordinator, 1, 2));

    run_phase(&cluster, &second, ALL);
    assert_int_equal(cluster.coordinator.finished, 2);
    assert_int_equal(cluster.coordinator.live, STORE1 | STORE2);
    free_cluster(&cluster);
}

static void a_store_that_catches_up_is_waited_for_once(void **)
{
    struct coordinator coordinator;

    coordinator_init(&coordinator, 3, 0, TIMEOUT);
    coordinator_hold(&coordinator, 5);
    assert_false(coordinator_begin(&coordinator, 1, TIMEOUT + 4));
    coordinator_hold(&coordinator, TIMEOUT + 4);
    assert_true(coordinator_begin(&coordinator, 1, TIMEOUT + 5));

    coordinator_init(&coordinator, 3, 0, TIMEOUT);
    coordinator_hold(&coordinator, 5);
    assert_true(coordinator_rejoin(&coordinator, 2, 0));
    assert_true(coordinator_begin(&coordinator, 1, 6));
}

/* After a long partition, the first store to answer does not cause the others to be left out. */
static void no_store_is_left_out_while_none_answered(void **)
{
    struct cluster cluster;

    start_cluster(&cluster);
    coordinator_begin(&cluster.coordinator, 1, 0);
    assert_false(coordinator_tick(&cluster.coordinator, 5 * TIMEOUT));
    coordinator_answer(&cluster.coordinator, 2, 1, STORE_READY, 5 * TIMEOUT);
    assert_false(coordinator_tick(&cluster.coordinator, 5 * TIMEOUT));
    assert_int_equal(coordinator_unanswered(&cluster.coordinator), STORE1 | STORE3);
    assert_true(coordinator_tick(&cluster.coordinator, 6 * TIMEOUT));
    assert_int_equal(cluster.coordinator.live, STORE2);
    free_cluster(&cluster);
}

static void late_and_repeated_messages_change_nothing(void **)
{
    struct store store = {};

    assert_int_equal(store_commit(&store, TEXT("x"), 1), STORE_UNKNOWN);
    assert_int_equal(store_prepare(&store, &first, 0), STORE_READY);
    /* This write belongs to another resource. */
    assert_int_equal(store_commit(&store, TEXT("y"), 1), STORE_UNKNOWN);
    assert_int_equal(store_abort(&store, TEXT("y"), 1), STORE_DONE);
    assert_int_equal(store_abort(&store, TEXT("x"), 1), STORE_DONE);
    assert_int_equal(store_commit(&store, TEXT("x"), 1), STORE_UNKNOWN);
    assert_int_equal(store_prepare(&store, &second, 0), STORE_READY);
    assert_int_equal(store_commit(&store, TEXT("x"), 2), STORE_DONE);
    assert_int_equal(store_prepare(&store, &first, 0), STORE_READY);
    assert_int_equal(store_commit(&store, TEXT("x"), 1), STORE_DONE);
    assert_int_equal(resources_find(&store.resources, TEXT("x"))->version, 2);
    assert_int_equal(resources_find(&store.resources, TEXT("x"))->data.length, 2);
    store_free(&store);
}

/* Two learners drive the same writes, and one of them may already have prepared a later write. */
static void writes_of_one_resource_may_wait_together(void **)
{
    struct store store = {};

    assert_int_equal(store_prepare(&store, &second, 5), STORE_READY);
    assert_int_equal(store_prepare(&store, &first, 7), STORE_READY);
    assert_null(resources_find(&store.resources, TEXT("x")));
    assert_int_equal(store_commit(&store, TEXT("x"), 1), STORE_DONE);
    assert_int_equal(resources_find(&store.resources, TEXT("x"))->version, 1);
    assert_null(store_find_pending(&store, 1));
    assert_int_equal(store_find_pending(&store, 2)->since_ms, 5);
    assert_int_equal(store_commit(&store, TEXT("x"), 2), STORE_DONE);
    assert_int_equal(store.pending_count, 0);

    /* This write is superseded, so it does not become pending. */
    assert_int_equal(store_prepare(&store, &first, 0), STORE_READY);
    assert_int_equal(store.pending_count, 0);
    store_free(&store);
}

static void a_store_notices_a_missed_batch(void **)
{
    struct store store = {};

    assert_true(store_follows(&store, 1));
    assert_false(store_follows(&store, 2));
    store_completed(&store, 1, 10);
    assert_true(store_follows(&store, 11));

    store_completed(&store, 12, 20); /* write 11 is missing */
    assert_int_equal(store.complete, 10);
    store_completed(&store, 4, 7); /* this batch comes from a learner that is behind */
    assert_int_equal(store.complete, 10);

    store_completed(&store, 1, 30);
    assert_true(store_follows(&store, 31));
    store_free(&store);
}

static void the_number_of_pending_writes_is_bounded(void **)
{
    struct store store = {};
    struct resource write = {.name = {"x", 1}, .data = {"a", 1}};

    for (write.version = 1; write.version <= STORE_PENDING_MAX; write.version++) {
        assert_int_equal(store_prepare(&store, &write, 0), STORE_READY);
    }
    assert_int_equal(store_prepare(&store, &write, 0), STORE_BUSY);
    assert_int_equal(store_commit(&store, TEXT("x"), STORE_PENDING_MAX), STORE_DONE);
    assert_int_equal(store_prepare(&store, &write, 0), STORE_READY);
    store_free(&store);
}

UNIT_MAIN(cmocka_unit_test(writes_of_one_resource_may_wait_together),
          cmocka_unit_test(a_store_notices_a_missed_batch),
          cmocka_unit_test(the_number_of_pending_writes_is_bounded),
          cmocka_unit_test(a_write_reaches_all_stores),
          cmocka_unit_test(a_store_that_fails_before_it_is_ready_is_left_out_and_synchronises),
          cmocka_unit_test(a_store_that_fails_after_it_was_ready_asks_for_the_outcome),
          cmocka_unit_test(a_new_coordinator_finishes_a_prepared_write),
          cmocka_unit_test(a_new_coordinator_admits_only_stores_that_are_up_to_date),
          cmocka_unit_test(a_store_that_catches_up_is_waited_for_once),
          cmocka_unit_test(no_store_is_left_out_while_none_answered),
          cmocka_unit_test(late_and_repeated_messages_change_nothing))
