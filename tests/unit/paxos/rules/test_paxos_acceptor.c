/* paxos/rules/acceptor: how much the acceptor stores, which learners it waits for, and what it answers. */
#include "common/memory.h"
#include "paxos/rules/acceptor.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

#define LARGE (256 * 1024) /* bytes of a value */

static const struct ballot low = {1, 1};
static const struct ballot high = {2, 1};

struct fixture {
    struct acceptor acceptor;
    struct paxos_actions out;
    struct value *large;
};

static void setup(struct fixture *fixture)
{
    char *bytes = memory_new_zeroed(LARGE, 1);

    *fixture = (struct fixture){};
    acceptor_init(&fixture->acceptor, 1, 2, 1, STANDING_NEW);
    fixture->large = value_create(&(struct client_command){.bytes = bytes, .length = LARGE}, 1);
    free(bytes);
}

static void teardown(struct fixture *fixture)
{
    paxos_actions_free(&fixture->out);
    acceptor_free(&fixture->acceptor);
    assert_int_equal(fixture->large->references, 1); /* the acceptor has released its references */
    value_release(fixture->large);
}

/* Returns whether the acceptor accepts the value in that ballot. It must then have recorded it, now or
 * before. */
static bool accepts(struct fixture *fixture, struct ballot ballot, uint64_t instance, struct value *value)
{
    struct paxos_message *message = paxos_message_create(PAXOS_ACCEPT, ballot.proposer, ballot, 0);
    bool recorded = false;
    bool acknowledged = false;

    paxos_message_add(message, instance, ballot, value);
    paxos_actions_clear(&fixture->out);
    acceptor_receive(&fixture->acceptor, message, &fixture->out);
    paxos_message_release(message);
    for (size_t i = 0; i < fixture->out.count; i++) {
        const struct paxos_action *action = &fixture->out.items[i];
        recorded = recorded || (action->type == PAXOS_RECORD && action->record.type == RECORD_ACCEPTED);
        acknowledged = acknowledged || (action->type == PAXOS_SEND && action->message->count > 0);
    }
    assert_true(acknowledged || !recorded);
    return acknowledged;
}

/* Returns the last instance that the acceptor had room for. */
static uint64_t fill(struct fixture *fixture)
{
    uint64_t instance = 1;

    while (accepts(fixture, low, instance, fixture->large)) {
        instance++;
        assert_true(instance < 1000);
    }
    return instance - 1;
}

static void checkpoint(struct fixture *fixture, uint32_t learner, uint64_t instance)
{
    struct paxos_message *message =
        paxos_message_create(PAXOS_CHECKPOINT, learner, (struct ballot){}, instance);

    acceptor_receive(&fixture->acceptor, message, &fixture->out);
    paxos_message_release(message);
}

/* ---- room ---- */

static void accepted_values_always_fit_into_one_promise(void **)
{
    struct fixture fixture;

    setup(&fixture);
    uint64_t last = fill(&fixture);
    assert_in_range(fixture.acceptor.accepted.bytes, PAXOS_HELD_BYTES - LARGE, PAXOS_HELD_BYTES + LARGE);
    assert_false(accepts(&fixture, low, last + 1, fixture.large));
    assert_true(accepts(&fixture, high, last, fixture.large));
    assert_false(accepts(&fixture, high, last + 1, fixture.large));
    teardown(&fixture);
}

/* Otherwise a new leader could not finish the earlier instances, and no learner would ever make room. */
static void a_full_acceptor_still_accepts_earlier_instances(void **)
{
    struct fixture fixture;

    setup(&fixture);
    accepts(&fixture, low, 300, nullptr); /* gaps before it */
    uint64_t last = fill(&fixture);
    assert_true(last >= 299);
    for (uint64_t i = 1; i <= 300; i++) {
        assert_true(accepts(&fixture, high, i, i % 2 == 0 ? fixture.large : nullptr));
    }
    teardown(&fixture);
}

static void a_half_full_acceptor_waits_only_for_the_fastest_learner(void **)
{
    struct fixture fixture;

    setup(&fixture);
    uint64_t last = fill(&fixture);
    checkpoint(&fixture, 1, last - 10);
    assert_true(fixture.acceptor.accepted.forgotten == last - 10);

    accepts(&fixture, low, last + 1, nullptr);
    checkpoint(&fixture, 1, last);
    assert_true(fixture.acceptor.accepted.forgotten == last - 10);

    checkpoint(&fixture, 2, last - 1);
    assert_true(fixture.acceptor.accepted.forgotten == last - 1);
    assert_true(accepts(&fixture, low, last + 2, fixture.large));
    teardown(&fixture);
}

static void an_acceptor_waits_for_a_slow_learner_only_within_its_patience(void **)
{
    struct fixture fixture;

    setup(&fixture);
    fixture.acceptor.patience = 3;
    accepts(&fixture, low, 10, nullptr);
    checkpoint(&fixture, 1, 10);
    assert_int_equal(fixture.acceptor.accepted.forgotten, 7);
    teardown(&fixture);
}

/* ---- answers ---- */

/* Passes a request to the acceptor, and releases it. */
static void receive(struct fixture *fixture, struct paxos_message *request)
{
    paxos_actions_clear(&fixture->out);
    acceptor_receive(&fixture->acceptor, request, &fixture->out);
    paxos_message_release(request);
}

/* Returns the message of this type that the acceptor has just sent to a member. Fails if there is none. */
static const struct paxos_message *sent(const struct fixture *fixture, enum paxos_type type, enum paxos_to to,
                                        uint32_t number)
{
    for (size_t i = 0; i < fixture->out.count; i++) {
        const struct paxos_action *action = &fixture->out.items[i];
        if (action->type == PAXOS_SEND && action->message->type == type && action->to == to &&
            action->number == number) {
            return action->message;
        }
    }
    fail_msg("the acceptor has sent no such message");
    abort();
}

/* Makes the acceptor the first of three members. */
static void join_cluster(struct fixture *fixture)
{
    struct membership members = membership_of(1, (const uint32_t[]){1, 2, 3}, 3);

    acceptor_restore(&fixture->acceptor, &(struct paxos_record){RECORD_MEMBERS, .members = &members});
    acceptor_restore(&fixture->acceptor, &(struct paxos_record){RECORD_BEGUN});
}

static void a_vote_goes_to_the_proposer_and_to_all_learners(void **)
{
    struct fixture fixture;

    setup(&fixture);
    join_cluster(&fixture);
    accepts(&fixture, low, 1, fixture.large);
    assert_int_equal(sent(&fixture, PAXOS_ACCEPTED, TO_PROPOSERS, low.proposer)->count, 1);
    assert_int_equal(sent(&fixture, PAXOS_ACCEPTED, TO_LEARNERS, 0)->number, 3);
    teardown(&fixture);
}

static void a_fetch_gets_the_votes_from_its_instance_on(void **)
{
    struct fixture fixture;

    setup(&fixture);
    join_cluster(&fixture);
    accepts(&fixture, low, 1, nullptr);
    accepts(&fixture, low, 2, fixture.large);
    receive(&fixture, paxos_message_create(PAXOS_FETCH, 2, (struct ballot){}, 2));
    const struct paxos_message *answer = sent(&fixture, PAXOS_ACCEPTED, TO_LEARNERS, 2);
    assert_int_equal(answer->count, 1);
    assert_ptr_equal(answer->proposals[0].value, fixture.large);
    assert_int_equal(answer->number, 3);
    teardown(&fixture);
}

static void a_promise_names_its_first_instance_and_ends_older_confirmations(void **)
{
    struct fixture fixture;

    setup(&fixture);
    receive(&fixture, paxos_message_create(PAXOS_PREPARE, 1, high, 5));
    assert_int_equal(sent(&fixture, PAXOS_PROMISE, TO_PROPOSERS, 1)->number, 5);
    receive(&fixture, paxos_message_create(PAXOS_CONFIRM, 1, low, 0));
    assert_int_equal(sent(&fixture, PAXOS_NACK, TO_PROPOSERS, 1)->ballot.round, high.round);
    teardown(&fixture);
}

static void a_request_with_another_member_list_gets_the_acceptors_list(void **)
{
    struct paxos_message *prepare = paxos_message_create(PAXOS_PREPARE, 1, low, 1);
    struct fixture fixture;

    setup(&fixture);
    join_cluster(&fixture);
    prepare->membership = fixture.acceptor.members.name + 1;
    receive(&fixture, prepare);
    assert_int_equal(sent(&fixture, PAXOS_STRANGER, TO_PROPOSERS, 1)->members.count, 3);
    teardown(&fixture);
}

/* ---- restarts ---- */

static void a_restored_vote_implies_its_promise(void **)
{
    struct fixture fixture;

    setup(&fixture);
    acceptor_restore(&fixture.acceptor, &(struct paxos_record){RECORD_ACCEPTED, high, 1});
    assert_false(accepts(&fixture, low, 2, nullptr));
    teardown(&fixture);
}

UNIT_MAIN(cmocka_unit_test(accepted_values_always_fit_into_one_promise),
          cmocka_unit_test(a_full_acceptor_still_accepts_earlier_instances),
          cmocka_unit_test(a_half_full_acceptor_waits_only_for_the_fastest_learner),
          cmocka_unit_test(an_acceptor_waits_for_a_slow_learner_only_within_its_patience),
          cmocka_unit_test(a_vote_goes_to_the_proposer_and_to_all_learners),
          cmocka_unit_test(a_fetch_gets_the_votes_from_its_instance_on),
          cmocka_unit_test(a_promise_names_its_first_instance_and_ends_older_confirmations),
          cmocka_unit_test(a_request_with_another_member_list_gets_the_acceptors_list),
          cmocka_unit_test(a_restored_vote_implies_its_promise))
