/* paxos/rules/proposal_map: a ring stores proposals by instance, and advances as instances are forgotten. */
#include "common/base/random.h"
#include "paxos/rules/limits.h"
#include "paxos/rules/proposal_map.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

static const struct ballot ballot = {3, 1};

static struct value *value_of(const char *bytes, size_t length)
{
    return value_create(&(struct client_command){.bytes = bytes, .length = length}, 1);
}

static void the_window_advances_as_instances_are_forgotten(void **)
{
    struct proposal_map map = {};

    assert_null(proposal_map_find(&map, 1));
    assert_true(proposal_map_put(&map, 2, ballot, nullptr));
    assert_null(proposal_map_find(&map, 1));
    assert_non_null(proposal_map_find(&map, 2));
    assert_true(proposal_map_last(&map) == 2);

    proposal_map_forget(&map, 2);
    assert_null(proposal_map_find(&map, 2));
    assert_false(proposal_map_put(&map, 2, ballot, nullptr));
    assert_false(proposal_map_put(&map, 0, ballot, nullptr));
    assert_true(proposal_map_last(&map) == 2);
    assert_false(proposal_map_put(&map, PAXOS_HELD_MAX + 3, ballot, nullptr));
    assert_true(proposal_map_put(&map, PAXOS_HELD_MAX + 2, ballot, nullptr));

    proposal_map_forget(&map, UINT64_MAX - 1);
    assert_true(proposal_map_last(&map) == UINT64_MAX - 1 && map.bytes == 0);
    proposal_map_free(&map);
}

static void the_map_counts_the_bytes_of_its_proposals(void **)
{
    struct proposal_map map = {};
    struct value *value = value_of("12345", 5);

    proposal_map_put(&map, 1, ballot, value);
    assert_int_equal(map.bytes, PROPOSAL_OVERHEAD + 6);
    proposal_map_put(&map, 1, ballot, nullptr);
    assert_int_equal(map.bytes, PROPOSAL_OVERHEAD);

    proposal_map_put(&map, 3, ballot, value);
    assert_int_equal(map.bytes, 2 * PROPOSAL_OVERHEAD + 6);
    proposal_map_forget(&map, 2);
    assert_int_equal(map.bytes, PROPOSAL_OVERHEAD + 6);
    proposal_map_free(&map);
    assert_int_equal(value->references, 1);
    value_release(value);
}

#define INSTANCES 4000

/* Compares the map with a plain array, in random steps that leave holes. The ring wraps and grows often. */
static void the_map_behaves_like_an_array(void **)
{
    static struct value *model[INSTANCES + 1];
    struct random random = {7};
    struct proposal_map map = {};
    uint64_t forgotten = 0;

    while (forgotten < INSTANCES - 220) { /* a step looks up to 220 instances ahead */
        uint64_t instance = forgotten + 1 + random_below(&random, 1 + random_below(&random, 150));
        struct value *value = value_of("x", random_below(&random, 2));
        assert_true(proposal_map_put(&map, instance, ballot, value));
        value_release(model[instance]);
        model[instance] = value;

        if (random_below(&random, 10) == 0) {
            forgotten += random_below(&random, 60);
            proposal_map_forget(&map, forgotten);
        }

        for (uint64_t i = forgotten > 50 ? forgotten - 50 : 1; i <= forgotten + 160; i++) {
            const struct proposal *proposal = proposal_map_find(&map, i);
            bool wanted = i > forgotten && model[i] != nullptr;
            assert_true((proposal != nullptr) == wanted);
            assert_true(proposal == nullptr || (proposal->value == model[i] && proposal->instance == i));
        }
    }

    proposal_map_free(&map);
    for (size_t i = 0; i <= INSTANCES; i++) {
        assert_true(model[i] == nullptr || model[i]->references == 1);
        value_release(model[i]);
    }
}

UNIT_MAIN(cmocka_unit_test(the_window_advances_as_instances_are_forgotten),
          cmocka_unit_test(the_map_counts_the_bytes_of_its_proposals),
          cmocka_unit_test(the_map_behaves_like_an_array))
