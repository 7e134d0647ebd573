/* paxos/rules/acceptor and learner, one step at a time: each rule, and faulty messages. */
#include "paxos/rules/acceptor.h"
#include "paxos/rules/learner.h"
#include "tests/unit/unit_paxos_rules.h"

enum { OWN_ID = 1, IDENTITY = 7, ACCEPTORS = 3, LEARNERS = 2 };

/* ---- the acceptor ---- */

static void begin_acceptor(struct acceptor *acceptor)
{
    acceptor_init(acceptor, OWN_ID, LEARNERS, IDENTITY, STANDING_NEW);
}

/* Replaces `out` by the actions after a Prepare or an Accept. A ballot is {round, proposer}. */
static void receive_request(struct acceptor *acceptor, enum paxos_type type, struct ballot ballot,
                            uint64_t instance, struct value *value, struct paxos_actions *out)
{
    struct paxos_message *message = paxos_message_create(type, ballot.proposer, ballot, instance);

    if (type == PAXOS_ACCEPT) {
        paxos_message_add(message, instance, ballot, value);
    }
    paxos_actions_clear(out);
    acceptor_receive(acceptor, message, out);
    paxos_message_release(message);
}

static void an_acceptor_records_before_it_answers(void **)
{
    struct acceptor acceptor;
    struct paxos_actions out = {};

    begin_acceptor(&acceptor);
    receive_request(&acceptor, PAXOS_PREPARE, (struct ballot){1, 1}, 1, nullptr, &out);
    assert_int_equal(out.items[0].type, PAXOS_RECORD);
    assert_int_equal(out.items[0].record.type, RECORD_PROMISE);
    assert_non_null(first_sent(&out, PAXOS_PROMISE));
    paxos_actions_free(&out);
    acceptor_free(&acceptor);
}

static void a_restored_acceptor_refuses_ballots_below_its_promise(void **)
{
    struct acceptor acceptor;
    struct paxos_actions out = {};
    const struct paxos_record promise = {.type = RECORD_PROMISE, .ballot = {3, 1}};

    begin_acceptor(&acceptor);
    acceptor_restore(&acceptor, &promise);
    receive_request(&acceptor, PAXOS_ACCEPT, (struct ballot){2, 5}, 1, nullptr, &out);
    assert_int_equal(first_sent(&out, PAXOS_NACK)->ballot.round, 3);
    assert_int_equal(out.count, 1);
    paxos_actions_free(&out);
    acceptor_free(&acceptor);
}

/* Only a request without a member list may repeat a Prepare. A proposer that repeats one shares its number
 * with another. */
static void a_ballot_is_promised_to_one_proposer(void **)
{
    const uint32_t identities[] = {IDENTITY};
    struct acceptor acceptor;
    struct paxos_actions out = {};
    struct paxos_message *prepare = paxos_message_create(PAXOS_PREPARE, 1, (struct ballot){1, 1}, 1);

    begin_acceptor(&acceptor);
    acceptor.members = membership_of(1, identities, 1);
    acceptor_receive(&acceptor, prepare, &out);
    acceptor_receive(&acceptor, prepare, &out);
    assert_int_equal(out.count, 3); /* the actions are one record and two promises */
    paxos_actions_clear(&out);
    prepare->membership = acceptor.members.name;
    acceptor_receive(&acceptor, prepare, &out);
    assert_int_equal(first_sent(&out, PAXOS_NACK)->ballot.round, 1);
    paxos_message_release(prepare);
    paxos_actions_free(&out);
    acceptor_free(&acceptor);
}

static void a_promise_contains_the_accepted_values(void **)
{
    struct acceptor acceptor;
    struct paxos_actions out = {};
    struct value *value = value_of(1);

    begin_acceptor(&acceptor);
    receive_request(&acceptor, PAXOS_ACCEPT, (struct ballot){2, 5}, 4, value, &out);
    receive_request(&acceptor, PAXOS_PREPARE, (struct ballot){3, 1}, 1, nullptr, &out);
    const struct paxos_message *promise = first_sent(&out, PAXOS_PROMISE);
    assert_int_equal(promise->count, 1);
    assert_int_equal(promise->proposals[0].instance, 4);
    assert_int_equal(promise->proposals[0].ballot.round, 2);
    assert_true(value_equal(promise->proposals[0].value, value));
    value_release(value);
    paxos_actions_free(&out);
    acceptor_free(&acceptor);
}

/* The acceptor accepts no value, but it answers. So the ballot must be on its disk first. */
static void an_accept_for_a_forgotten_instance_is_recorded_as_a_promise(void **)
{
    struct acceptor acceptor;
    struct paxos_actions out = {};
    const struct paxos_record forget = {.type = RECORD_FORGET, .instance = 5};

    begin_acceptor(&acceptor);
    acceptor_restore(&acceptor, &forget);
    receive_request(&acceptor, PAXOS_ACCEPT, (struct ballot){2, 5}, 4, nullptr, &out);
    assert_int_equal(out.items[0].type, PAXOS_RECORD);
    assert_int_equal(out.items[0].record.type, RECORD_PROMISE);
    assert_int_equal(out.items[0].record.ballot.round, 2);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPTED)->count, 0);
    paxos_actions_free(&out);
    acceptor_free(&acceptor);
}

static void ballots_and_instances_out_of_bounds_are_ignored(void **)
{
    struct acceptor acceptor;
    struct paxos_actions out = {};

    begin_acceptor(&acceptor);
    receive_request(&acceptor, PAXOS_PREPARE, (struct ballot){UINT64_MAX, 1}, 1, nullptr, &out);
    assert_int_equal(out.count, 0);

    receive_request(&acceptor, PAXOS_PREPARE, (struct ballot){BALLOT_ROUND_MAX, 1}, 1, nullptr, &out);
    assert_int_equal(out.count, 0);
    receive_request(&acceptor, PAXOS_PREPARE, (struct ballot){1, UINT32_MAX}, 1, nullptr, &out);
    assert_int_equal(out.count, 0);

    receive_request(&acceptor, PAXOS_PREPARE, (struct ballot){1, 1}, UINT64_MAX, nullptr, &out);
    assert_int_equal(out.count, 0);
    receive_request(&acceptor, PAXOS_ACCEPT, (struct ballot){1, 1}, PAXOS_INSTANCE_MAX, nullptr, &out);
    assert_int_equal(acceptor.accepted.count, 0);
    paxos_actions_free(&out);
    acceptor_free(&acceptor);
}

/* ---- the learner ---- */

/* Replaces `out` by the actions after an acceptor's vote for a value in a round of proposer 1. */
static void receive_vote(struct learner *learner, uint32_t acceptor, uint64_t round, struct value *value,
                         uint64_t instance, struct paxos_actions *out)
{
    const struct ballot ballot = {round, 1};
    struct paxos_message *message = paxos_message_create(PAXOS_ACCEPTED, acceptor, ballot, 0);

    paxos_message_add(message, instance, ballot, value);
    paxos_actions_clear(out);
    learner_receive(learner, message, out);
    paxos_message_release(message);
}

static void a_learner_applies_only_a_majority_of_one_ballot_without_a_gap(void **)
{
    struct learner learner;
    struct paxos_actions out = {};
    struct value *value = value_of(1);

    learner_init(&learner, OWN_ID, ACCEPTORS);

    /* Instance 1 has no majority: one vote is repeated, and the other is of another ballot. */
    receive_vote(&learner, 1, 1, value, 1, &out);
    receive_vote(&learner, 1, 1, value, 1, &out);
    receive_vote(&learner, 2, 2, value, 1, &out);
    assert_int_equal(out.count, 0);

    /* Instance 2 is decided, but waits for instance 1. */
    receive_vote(&learner, 1, 1, value, 2, &out);
    receive_vote(&learner, 2, 1, value, 2, &out);
    assert_int_equal(learner.applied, 0);

    receive_vote(&learner, 3, 2, value, 1, &out);
    assert_int_equal(learner.applied, 2);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.items[0].type, PAXOS_APPLY);
    assert_int_equal(out.items[1].type, PAXOS_REPEATED); /* the same command, decided twice */
    value_release(value);
    paxos_actions_free(&out);
    learner_free(&learner);
}

/* Large values far ahead do not fill the learner's memory; near ones are still counted. */
static void a_learners_memory_is_bounded(void **)
{
    static char bytes[1024 * 1024];
    const struct client_command command = {.bytes = bytes, .length = sizeof bytes};
    struct learner learner;
    struct paxos_actions out = {};
    struct value *large = value_create(&command, 1);

    learner_init(&learner, OWN_ID, ACCEPTORS);
    for (uint64_t i = 1; i <= 2 * PAXOS_HELD_BYTES / sizeof bytes; i++) {
        receive_vote(&learner, 1, 1, large, PAXOS_FETCH_MAX + i, &out);
        receive_vote(&learner, 1, 2, large, PAXOS_FETCH_MAX + i, &out);
    }
    assert_true(learner.tallies.bytes <= PAXOS_HELD_BYTES);
    assert_int_equal(large->references, 1 + learner.tallies.bytes / sizeof bytes);

    receive_vote(&learner, 1, 2, large, 1, &out);
    receive_vote(&learner, 2, 2, large, 1, &out);
    assert_int_equal(learner.applied, 1);
    paxos_actions_clear(&out);
    assert_true(learner_install(&learner, 2 * PAXOS_FETCH_MAX, &(struct sessions){}));
    assert_int_equal(learner.tallies.bytes, 0);
    assert_int_equal(large->references, 1);
    value_release(large);
    paxos_actions_free(&out);
    learner_free(&learner);
}

/* Counts the fetches that the learner sends to a role while the first `answering` acceptors answer. Only
 * acceptor 1 has a vote, for `instance`. */
static unsigned count_fetches(struct learner *learner, enum paxos_to to, uint32_t answering,
                              uint64_t instance)
{
    unsigned count = 0;

    for (unsigned tick = 0; tick < 50; tick++) {
        struct paxos_actions out = {};
        for (uint32_t from = 1; from <= answering; from++) {
            struct paxos_message *answer =
                paxos_message_create(PAXOS_ACCEPTED, from, (struct ballot){1, 1}, 0);
            if (from == 1) {
                paxos_message_add(answer, instance, answer->ballot, nullptr);
            }
            learner_receive(learner, answer, &out);
            paxos_message_release(answer);
        }
        learner_tick(learner, &out);
        for (size_t i = 0; i < out.count; i++) {
            count += out.items[i].to == to && out.items[i].message->type == PAXOS_FETCH;
        }
        paxos_actions_free(&out);
    }
    return count;
}

/* A fetch makes the leader start a new election, so its clients learn that their writes may be lost. */
static void a_learner_asks_the_leader_only_if_an_election_would_help(void **)
{
    struct paxos_message *beat = paxos_message_create(PAXOS_HEARTBEAT, 1, (struct ballot){1, 1}, 9);
    struct paxos_message *forgotten = paxos_message_create(PAXOS_ACCEPTED, 1, (struct ballot){1, 1}, 5);
    struct learner learner;
    struct paxos_actions out = {};

    learner_init(&learner, OWN_ID, ACCEPTORS);
    learner_receive(&learner, beat, &out);
    assert_int_equal(count_fetches(&learner, TO_PROPOSERS, 0, 1), 0);
    assert_int_equal(count_fetches(&learner, TO_PROPOSERS, 1, 1), 0);
    assert_int_equal(count_fetches(&learner, TO_LEARNERS, 1, 1), 0);
    assert_int_equal(count_fetches(&learner, TO_PROPOSERS, ACCEPTORS, 2), 0);
    assert_true(count_fetches(&learner, TO_PROPOSERS, ACCEPTORS, 1) > 0);

    learner_receive(&learner, forgotten, &out);
    assert_int_equal(count_fetches(&learner, TO_PROPOSERS, ACCEPTORS, 1), 0);
    assert_true(count_fetches(&learner, TO_LEARNERS, 0, 1) > 0);
    paxos_message_release(beat);
    paxos_message_release(forgotten);
    paxos_actions_free(&out);
    learner_free(&learner);
}

UNIT_MAIN(cmocka_unit_test(an_acceptor_records_before_it_answers),
          cmocka_unit_test(a_restored_acceptor_refuses_ballots_below_its_promise),
          cmocka_unit_test(a_ballot_is_promised_to_one_proposer),
          cmocka_unit_test(a_promise_contains_the_accepted_values),
          cmocka_unit_test(an_accept_for_a_forgotten_instance_is_recorded_as_a_promise),
          cmocka_unit_test(ballots_and_instances_out_of_bounds_are_ignored),
          cmocka_unit_test(a_learner_applies_only_a_majority_of_one_ballot_without_a_gap),
          cmocka_unit_test(a_learners_memory_is_bounded),
          cmocka_unit_test(a_learner_asks_the_leader_only_if_an_election_would_help))
