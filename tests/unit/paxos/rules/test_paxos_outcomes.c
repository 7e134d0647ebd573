/* paxos/rules/outcomes: a new leader decides an instance that a learner has applied already. */
#include "paxos/rules/outcomes.h"

#include "tests/unit/unit.h"

enum { CLIENT = 7 };

static uint32_t digest_of(const struct client_command *command)
{
    return (uint32_t)command->timestamp;
}

/* The learner has applied the timestamps 1 and 2, in the instances 1 and 2. Its sessions have no digests, as
 * in a checkpoint from before version 2.0.0. */
static struct outcome decide(uint64_t instance, uint64_t timestamp)
{
    struct value *value = value_create(&(struct client_command){CLIENT, timestamp, "{}", 2}, 1);
    struct outcomes outcomes = {};
    struct outcome outcome;

    outcomes_begin(&outcomes, instance);
    outcomes_add(&outcomes, instance, value);
    sessions_note(&outcomes.sessions, CLIENT, 1);
    sessions_note(&outcomes.sessions, CLIENT, 2);
    outcomes_copied(&outcomes, 2, 2);
    assert_true(outcomes_take(&outcomes, digest_of, &outcome));
    outcomes_free(&outcomes);
    value_release(value);
    return outcome;
}

static void another_command_in_that_instance_is_missing(void **)
{
    assert_true(decide(2, 3).is_missing);
}

static void the_same_command_and_a_later_instance_take_effect(void **)
{
    assert_false(decide(2, 2).is_missing);
    assert_false(decide(3, 3).is_missing);
}

UNIT_MAIN(cmocka_unit_test(another_command_in_that_instance_is_missing),
          cmocka_unit_test(the_same_command_and_a_later_instance_take_effect))
