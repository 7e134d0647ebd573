/* paxos/rules/proposer, one step at a time: elections, proposals, and answers to clients. */
#include "paxos/rules/proposer.h"
#include "tests/unit/unit_paxos_rules.h"

static const struct proposer_options three = {
    .id = 2, .acceptors = 3, .window = 4, .batch = 8, .heartbeat_ms = 20, .timeout_ms = 100};

/* An acceptor's answer in the proposer's ballot, with one proposal or none, replaces the actions in `out`. */
static void receive(struct proposer *proposer, enum paxos_type type, uint32_t from,
                    const struct proposal *proposal, struct paxos_actions *out)
{
    struct paxos_message *message = paxos_message_create(type, from, proposer->ballot, 0);

    if (proposal != nullptr) {
        paxos_message_add(message, proposal->instance, proposal->ballot, proposal->value);
    }
    if (type == PAXOS_LIST_REPLY) {
        message->identity = from;
        message->standing = STANDING_BEGUN;
        message->members = membership_of(1, (const uint32_t[]){1, 2, 3}, three.acceptors);
    }
    paxos_actions_clear(out);
    proposer_receive(proposer, message, 0, out);
    paxos_message_release(message);
}

/* A majority answers LIST_REQUEST with the member list. */
static void answer_list_request(struct proposer *proposer, struct paxos_actions *out)
{
    assert_int_equal(first_sent(out, PAXOS_LIST_REQUEST)->from, three.id);
    receive(proposer, PAXOS_LIST_REPLY, 1, nullptr, out);
    receive(proposer, PAXOS_LIST_REPLY, 3, nullptr, out);
}

/* Lets time pass without a leader, until the proposer sends a Prepare. */
static void prepare(struct proposer *proposer, struct paxos_actions *out)
{
    proposer_tick(proposer, 0, 0, out);
    proposer_tick(proposer, three.timeout_ms, 0, out);
    answer_list_request(proposer, out);
    assert_int_equal(proposer->phase, PROPOSER_PREPARES);
}

static void a_round_is_recorded_and_never_used_again(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};

    proposer_init(&proposer, &three);
    prepare(&proposer, &out);
    assert_int_equal(out.items[0].type, PAXOS_RECORD);
    const struct paxos_record record = out.items[0].record;

    proposer_free(&proposer);
    proposer_init(&proposer, &three);
    proposer_restore(&proposer, &record);
    prepare(&proposer, &out);
    assert_true(proposer.ballot.round > record.ballot.round);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void a_leader_proposes_the_highest_accepted_value_and_fills_the_gap(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};
    struct value *low = value_of(1);
    struct value *high = value_of(2);
    const struct ballot old = {1, 1};

    proposer_init(&proposer, &three);
    proposer.round = 5;
    prepare(&proposer, &out);

    receive(&proposer, PAXOS_PROMISE, 1, &(struct proposal){2, {2, 1}, high}, &out);
    receive(&proposer, PAXOS_PROMISE, 1, &(struct proposal){2, {2, 1}, high}, &out);
    assert_int_equal(proposer.phase, PROPOSER_PREPARES); /* two answers of one acceptor are no majority */
    receive(&proposer, PAXOS_PROMISE, 3, &(struct proposal){2, old, low}, &out);

    const struct paxos_message *accept = first_sent(&out, PAXOS_ACCEPT);
    assert_int_equal(accept->count, 2);
    assert_null(accept->proposals[0].value);
    assert_true(value_equal(accept->proposals[1].value, high));

    value_release(low);
    value_release(high);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void lead(struct proposer *proposer, struct paxos_actions *out)
{
    proposer_init(proposer, &three);
    prepare(proposer, out);
    receive(proposer, PAXOS_PROMISE, 1, nullptr, out);
    receive(proposer, PAXOS_PROMISE, 3, nullptr, out);
    assert_int_equal(proposer->phase, PROPOSER_LEADS);
}

static void submit(struct proposer *proposer, uint64_t timestamp, struct paxos_actions *out)
{
    const struct client_command command = {7, timestamp, "x", 1};
    proposer_submit(proposer, &command, out);
}

static void receive_accepted(struct proposer *proposer, uint32_t from, uint64_t instance,
                             struct paxos_actions *out)
{
    receive(proposer, PAXOS_ACCEPTED, from, &(struct proposal){instance, proposer->ballot, nullptr}, out);
}

static void receive_confirmed(struct proposer *proposer, uint32_t from, uint64_t round,
                              struct paxos_actions *out)
{
    struct paxos_message *message = paxos_message_create(PAXOS_CONFIRMED, from, proposer->ballot, 0);

    message->number = round;
    paxos_actions_clear(out);
    proposer_receive(proposer, message, 0, out);
    paxos_message_release(message);
}

/* Each heartbeat retransmits the round that a read waits for. Answers to any of its copies count. */
static void answers_may_take_longer_than_a_heartbeat(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};
    uint64_t now_ms = three.timeout_ms;

    lead(&proposer, &out);
    uint64_t round = first_sent(&out, PAXOS_CONFIRM)->number;
    for (uint64_t reads = 1; reads <= 10; reads++) {
        paxos_actions_clear(&out);
        proposer_read(&proposer, reads, &out);
        proposer_propose(&proposer, &out);
        for (int beats = 0; beats < 4; beats++) {
            now_ms += three.heartbeat_ms;
            paxos_actions_clear(&out);
            proposer_tick(&proposer, now_ms, 0, &out);
            assert_int_equal(proposer.phase, PROPOSER_LEADS);
            assert_int_equal(first_sent(&out, PAXOS_CONFIRM)->number, round);
        }
        receive_confirmed(&proposer, 1, round, &out);
        assert_int_equal(count_actions(&out, PAXOS_READ), 0);
        receive_confirmed(&proposer, 3, round, &out);
        assert_int_equal(count_actions(&out, PAXOS_READ),
                         reads > 1); /* the first read arrived during a round */
        proposer_propose(&proposer, &out);
        /* A new round starts for the read that arrived meanwhile. */
        round = first_sent(&out, PAXOS_CONFIRM)->number;
    }
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void commands_that_come_together_share_an_instance(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};

    lead(&proposer, &out);
    paxos_actions_clear(&out);
    for (uint64_t i = 1; i <= three.batch + 1; i++) {
        submit(&proposer, i, &out);
    }
    assert_int_equal(out.count, 0);

    proposer_propose(&proposer, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPT)->count, 1);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPT)->proposals[0].value->count, three.batch);

    submit(&proposer, three.batch + 2, &out);
    paxos_actions_clear(&out);
    proposer_propose(&proposer, &out);
    /* The two remaining commands wait for a full batch, or until no instance is under way. */
    assert_int_equal(out.count, 0);

    receive_accepted(&proposer, 1, 1, &out);
    receive_accepted(&proposer, 2, 1, &out);
    proposer_propose(&proposer, &out);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPT)->proposals[0].instance, 2);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPT)->proposals[0].value->count, 2);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void instances_are_decided_once_and_in_any_order(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};

    lead(&proposer, &out);
    for (uint64_t i = 1; i <= (uint64_t)2 * three.batch; i++) { /* these commands fill two instances */
        submit(&proposer, i, &out);
    }
    proposer_propose(&proposer, &out);
    receive_accepted(&proposer, 1, 2, &out);
    receive_accepted(&proposer, 1, 2, &out);
    assert_int_equal(out.count, 0);

    receive_accepted(&proposer, 2, 2, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.items[0].type, PAXOS_DECIDED);
    assert_int_equal(out.items[0].instance, 2);
    assert_int_equal(out.items[0].value->commands[0].timestamp, three.batch + 1);
    assert_int_equal(proposer.first, 1);

    receive_accepted(&proposer, 3, 2, &out);
    assert_int_equal(out.count, 0);
    receive_accepted(&proposer, 3, 1, &out);
    receive_accepted(&proposer, 2, 1, &out);
    assert_int_equal(count_actions(&out, PAXOS_DECIDED), 1);
    assert_int_equal(proposer.first, 3);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void an_instance_that_a_majority_has_forgotten_is_decided(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};

    lead(&proposer, &out);
    submit(&proposer, 1, &out);
    proposer_propose(&proposer, &out);
    for (uint32_t acceptor = 1; acceptor <= 2; acceptor++) {
        struct paxos_message *message =
            paxos_message_create(PAXOS_ACCEPTED, acceptor, proposer.ballot, PAXOS_INSTANCE_MAX);
        paxos_actions_clear(&out);
        proposer_receive(&proposer, message, 0, &out);
        paxos_message_release(message);
        assert_int_equal(count_actions(&out, PAXOS_DECIDED), acceptor == 2);
    }
    assert_int_equal(proposer.first, proposer.next);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void a_deposed_leader_reports_unknown_outcomes(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};

    lead(&proposer, &out);
    for (uint64_t i = 1; i <= (uint64_t)three.window * three.batch + 2; i++) {
        submit(&proposer, i, &out);
    }
    proposer_propose(&proposer, &out);
    receive_accepted(&proposer, 1, 2, &out);
    receive_accepted(&proposer, 2, 2, &out);

    struct paxos_message *nack = paxos_message_create(PAXOS_NACK, 3, (struct ballot){9, 4}, 0);
    paxos_actions_clear(&out);
    proposer_receive(&proposer, nack, 0, &out);
    paxos_message_release(nack);

    assert_int_equal(count_actions(&out, PAXOS_STEP_DOWN), 1);
    assert_int_equal(count_actions(&out, PAXOS_UNKNOWN),
                     three.window - 1);                     /* one of these commands is decided */
    assert_int_equal(count_actions(&out, PAXOS_REFUSE), 2); /* these commands were never proposed */

    submit(&proposer, 1000, &out);
    assert_int_equal(count_actions(&out, PAXOS_REFUSE), 3);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void a_repeated_fetch_causes_only_one_new_election(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};
    struct paxos_message *fetch = paxos_message_create(PAXOS_FETCH, 1, (struct ballot){}, 1);

    lead(&proposer, &out);
    submit(&proposer, 1, &out);
    proposer_propose(&proposer, &out);
    receive_accepted(&proposer, 1, 1, &out);
    receive_accepted(&proposer, 2, 1, &out);

    proposer_receive(&proposer, fetch, 0, &out);
    assert_int_equal(proposer.phase, PROPOSER_PREPARES);
    receive(&proposer, PAXOS_PROMISE, 1, &(struct proposal){1, {1, 2}, nullptr}, &out);
    receive(&proposer, PAXOS_PROMISE, 2, &(struct proposal){1, {1, 2}, nullptr}, &out);
    receive_accepted(&proposer, 1, 1, &out);
    receive_accepted(&proposer, 2, 1, &out);
    assert_int_equal(proposer.first, 2);

    proposer_receive(&proposer, fetch, 0, &out);
    assert_int_equal(proposer.phase, PROPOSER_LEADS);
    paxos_message_release(fetch);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void an_implausible_round_is_ignored(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};
    const struct ballot far = {BALLOT_ROUND_MAX, 1};

    lead(&proposer, &out);
    struct paxos_message *beat = paxos_message_create(PAXOS_HEARTBEAT, 1, far, 1);
    paxos_actions_clear(&out);
    proposer_receive(&proposer, beat, 0, &out);
    paxos_message_release(beat);
    assert_int_equal(out.count, 0);
    assert_int_equal(proposer.phase, PROPOSER_LEADS);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

/* A heartbeat claims that all instances before 1000 are decided, but no acceptor knows any of them. */
static void a_leader_starts_over_if_no_acceptor_knows_its_first_instance(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};
    struct paxos_message *beat = paxos_message_create(PAXOS_HEARTBEAT, 1, (struct ballot){3, 1}, 1000);

    proposer_init(&proposer, &three);
    proposer_receive(&proposer, beat, 0, &out);
    paxos_message_release(beat);
    assert_int_equal(proposer.first, 1000);

    prepare(&proposer, &out);
    assert_int_equal(first_sent(&out, PAXOS_PREPARE)->instance, 999);
    receive(&proposer, PAXOS_PROMISE, 1, nullptr, &out);
    receive(&proposer, PAXOS_PROMISE, 2, nullptr, &out);
    assert_int_equal(proposer.phase, PROPOSER_PREPARES);
    assert_int_equal(first_sent(&out, PAXOS_PREPARE)->instance, 1);

    receive(&proposer, PAXOS_PROMISE, 1, nullptr, &out);
    receive(&proposer, PAXOS_PROMISE, 2, &(struct proposal){2, {1, 1}, nullptr}, &out);
    assert_int_equal(proposer.phase, PROPOSER_LEADS);
    assert_int_equal(proposer.first, 1);
    assert_int_equal(proposer.next, 3);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

/* Two proposers that cannot reach each other take the lead less and less often. */
static void a_proposer_that_cannot_reach_its_rival_backs_off(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};
    uint64_t before = 0;

    lead(&proposer, &out);
    for (uint64_t i = 1; i <= 6; i++) {
        struct paxos_message *nack =
            paxos_message_create(PAXOS_NACK, 3, (struct ballot){proposer.ballot.round + 1, 4}, 0);
        proposer_receive(&proposer, nack, 0, &out);
        paxos_message_release(nack);

        /* The wait doubles, up to eight time-outs. */
        uint64_t wait_ms = proposer.deadline_ms - proposer.now_ms;
        if (i == 1) {
            assert_int_equal(wait_ms, three.timeout_ms);
        } else if (i <= 4) {
            assert_int_equal(wait_ms, 2 * before);
        }
        assert_true(wait_ms <= (uint64_t)8 * three.timeout_ms);
        before = wait_ms;

        proposer_tick(&proposer, 0, 0, &out);
        while (!proposer.checks_list) {
            proposer_tick(&proposer, proposer.clock_ms + three.timeout_ms, 0, &out);
        }
        answer_list_request(&proposer, &out);
    }

    /* The rival's heartbeat resets the wait. */
    struct paxos_message *beat =
        paxos_message_create(PAXOS_HEARTBEAT, 4, (struct ballot){proposer.ballot.round + 1, 4}, 1);
    proposer_receive(&proposer, beat, 0, &out);
    paxos_message_release(beat);
    assert_int_equal(proposer.deadline_ms - proposer.now_ms, three.timeout_ms);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void a_jump_of_the_clock_counts_as_at_most_one_timeout(void **)
{
    struct proposer proposer;
    struct paxos_actions out = {};

    proposer_init(&proposer, &three);
    proposer_tick(&proposer, UINT64_MAX / 2, 0, &out);
    proposer_tick(&proposer, 5, 0, &out);
    assert_int_equal(proposer.now_ms, 0);
    proposer_tick(&proposer, UINT64_MAX, 0, &out);
    assert_int_equal(proposer.now_ms, three.timeout_ms);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

static void a_leader_sends_adopted_instances_one_window_at_a_time(void **)
{
    const uint64_t window = (uint64_t)three.window * PAXOS_FETCH_MAX;
    struct proposer proposer;
    struct paxos_actions out = {};
    size_t sent = 0;

    proposer_init(&proposer, &three);
    prepare(&proposer, &out);
    receive(&proposer, PAXOS_PROMISE, 1, &(struct proposal){3 * window, {1, 1}, nullptr}, &out);
    receive(&proposer, PAXOS_PROMISE, 3, nullptr, &out);
    for (size_t i = 0; i < out.count; i++) {
        sent += out.items[i].type == PAXOS_SEND ? out.items[i].message->count : 0;
    }
    assert_int_equal(sent, window);

    receive_accepted(&proposer, 1, 1, &out);
    receive_accepted(&proposer, 3, 1, &out);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPT)->count, 1);
    assert_int_equal(first_sent(&out, PAXOS_ACCEPT)->proposals[0].instance, window + 1);
    paxos_actions_free(&out);
    proposer_free(&proposer);
}

UNIT_MAIN(cmocka_unit_test(a_round_is_recorded_and_never_used_again),
          cmocka_unit_test(a_leader_proposes_the_highest_accepted_value_and_fills_the_gap),
          cmocka_unit_test(a_leader_sends_adopted_instances_one_window_at_a_time),
          cmocka_unit_test(answers_may_take_longer_than_a_heartbeat),
          cmocka_unit_test(commands_that_come_together_share_an_instance),
          cmocka_unit_test(instances_are_decided_once_and_in_any_order),
          cmocka_unit_test(an_instance_that_a_majority_has_forgotten_is_decided),
          cmocka_unit_test(a_deposed_leader_reports_unknown_outcomes),
          cmocka_unit_test(a_repeated_fetch_causes_only_one_new_election),
          cmocka_unit_test(an_implausible_round_is_ignored),
          cmocka_unit_test(a_leader_starts_over_if_no_acceptor_knows_its_first_instance),
          cmocka_unit_test(a_proposer_that_cannot_reach_its_rival_backs_off),
          cmocka_unit_test(a_jump_of_the_clock_counts_as_at_most_one_timeout))
