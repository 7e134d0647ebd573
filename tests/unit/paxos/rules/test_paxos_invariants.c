/* paxos/rules: no sequence of messages makes an invariant fail, even if the senders follow no protocol.
 * A failed invariant aborts this program. */
#include "tests/unit/unit_paxos_rules.h"

#include "common/base/random.h"
#include "paxos/rules/acceptor.h"
#include "paxos/rules/coordinator.h"
#include "paxos/rules/learner.h"
#include "paxos/rules/proposer.h"

#define SEEDS     300
#define STEPS     300
#define ACCEPTORS 3

static bool once_in(struct random *random, unsigned times)
{
    return random_below(random, times) == 0;
}

/* Mostly a small number, so that messages often name the same ballots and instances; rarely a limit. */
static uint64_t draw_number(struct random *random, uint64_t below)
{
    static const uint64_t limits[] = {PAXOS_MEMBERS_MAX,      PAXOS_MEMBERS_MAX + 1, BALLOT_STEP_MAX,
                                      PAXOS_INSTANCE_MAX - 1, PAXOS_INSTANCE_MAX,    UINT64_MAX};

    if (once_in(random, 300)) {
        return limits[random_below(random, COUNT_OF(limits))];
    }
    return random_below(random, below);
}

/* Mostly the ballot that the receiver is in, because it ignores most others. */
static struct ballot draw_ballot(struct random *random, struct ballot current)
{
    if (!once_in(random, 6)) {
        return current;
    }
    uint64_t round = draw_number(random, current.round + 3);
    return (struct ballot){round, (uint32_t)draw_number(random, 3)};
}

/* Half of the messages have the type that the receiver waits for. */
static struct paxos_message *draw_message(struct random *random, enum paxos_type awaited,
                                          struct ballot current)
{
    static const uint32_t identities[ACCEPTORS] = {1, 2, 3};
    enum paxos_type type =
        once_in(random, 2) ? awaited : (enum paxos_type)random_below(random, PAXOS_STRANGER + 1);
    uint32_t from = (uint32_t)draw_number(random, ACCEPTORS + 2);
    struct paxos_message *message = paxos_message_create(type, from, draw_ballot(random, current), 0);

    message->instance = draw_number(random, 8);
    message->number = draw_number(random, 4);
    message->identity = once_in(random, 4) ? 0 : from;
    message->standing = (enum standing)random_below(random, STANDINGS);
    if (once_in(random, 2)) {
        message->members = membership_of(1, identities, once_in(random, 4) ? ACCEPTORS - 1 : ACCEPTORS);
        message->membership = once_in(random, 2) ? message->members.name : 0;
    }
    for (uint64_t count = random_below(random, 4); count > 0; count--) {
        struct value *value = value_create(&(struct client_command){1, random_below(random, 50)}, 1);
        uint64_t instance = random_below(random, 12);
        bool has_value = !once_in(random, 4);
        paxos_message_add(message, instance, draw_ballot(random, current), has_value ? value : nullptr);
        value_release(value);
    }
    return message;
}

/* ---- the acceptor ---- */

static void assert_same_state(const struct acceptor *a, const struct acceptor *b)
{
    assert_int_equal(ballot_compare(a->promised, b->promised), 0);
    assert_int_equal(a->standing, b->standing);
    assert_true(membership_equal(&a->members, &b->members));
    assert_int_equal(a->accepted.forgotten, b->accepted.forgotten);
    assert_int_equal(proposal_map_last(&a->accepted), proposal_map_last(&b->accepted));
    for (uint64_t i = a->accepted.forgotten + 1; i <= proposal_map_last(&a->accepted); i++) {
        const struct proposal *in_a = proposal_map_find(&a->accepted, i);
        const struct proposal *in_b = proposal_map_find(&b->accepted, i);
        assert_int_equal(in_a == nullptr, in_b == nullptr);
        if (in_a != nullptr && in_b != nullptr) {
            assert_int_equal(ballot_compare(in_a->ballot, in_b->ballot), 0);
            assert_ptr_equal(in_a->value, in_b->value);
        }
    }
}

/* A second acceptor gets only the records, as after a restart. It must always have the same state. */
static void an_acceptor_records_every_change(void **)
{
    struct paxos_actions out = {};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct random random = {seed};
        struct acceptor running, restarted;
        acceptor_init(&running, 1, 2, 1, STANDING_NEW);
        acceptor_init(&restarted, 1, 2, 1, STANDING_NEW);
        for (unsigned step = 0; step < STEPS; step++) {
            struct paxos_message *message = draw_message(&random, PAXOS_ACCEPT, running.promised);
            acceptor_receive(&running, message, &out);
            for (size_t i = 0; i < out.count; i++) {
                if (out.items[i].type == PAXOS_RECORD) {
                    acceptor_restore(&restarted, &out.items[i].record);
                }
            }
            assert_same_state(&running, &restarted);
            paxos_actions_clear(&out);
            paxos_message_release(message);
        }
        acceptor_free(&running);
        acceptor_free(&restarted);
    }
    paxos_actions_free(&out);
}

/* ---- the other roles ---- */

/* Gives the proposer a random tick, command, read or message. */
static void give_event(struct proposer *proposer, struct random *random, uint64_t now_ms,
                       struct paxos_actions *out)
{
    static const enum paxos_type awaited[] = {[PROPOSER_FOLLOWS] = PAXOS_LIST_REPLY,
                                              [PROPOSER_PREPARES] = PAXOS_PROMISE,
                                              [PROPOSER_LEADS] = PAXOS_ACCEPTED};

    if (once_in(random, 10)) {
        proposer_tick(proposer, now_ms, random_next(random), out);
    } else if (once_in(random, 10)) {
        proposer_submit(proposer, &(struct client_command){1, now_ms}, out);
    } else if (once_in(random, 20)) {
        proposer_read(proposer, now_ms, out);
    } else {
        struct paxos_message *message = draw_message(random, awaited[proposer->phase], proposer->highest);
        proposer_receive(proposer, message, random_next(random), out);
        paxos_message_release(message);
    }
    proposer_propose(proposer, out);
}

static void a_proposer_survives_any_messages(void **)
{
    const struct proposer_options options = {
        .id = 1, .acceptors = ACCEPTORS, .window = 4, .batch = 2, .heartbeat_ms = 10, .timeout_ms = 40};
    struct paxos_actions out = {};
    size_t decisions = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct random random = {seed};
        struct proposer proposer;
        proposer_init(&proposer, &options);
        for (uint64_t now_ms = 0; now_ms < 5 * STEPS; now_ms++) {
            if (proposer.phase == PROPOSER_FOLLOWS && !proposer.checks_list) {
                proposer_expire(&proposer);
            }
            give_event(&proposer, &random, now_ms, &out);
            decisions += count_actions(&out, PAXOS_DECIDED);
            paxos_actions_clear(&out);
        }
        proposer_free(&proposer);
    }
    assert_true(decisions > SEEDS); /* the runs have reached phase 2 */
    paxos_actions_free(&out);
}

static void a_learner_survives_any_messages(void **)
{
    struct paxos_actions out = {};
    size_t applied = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct random random = {seed};
        struct learner learner;
        learner_init(&learner, 1, ACCEPTORS);
        learner.backup_patience = 3;
        for (unsigned step = 0; step < STEPS; step++) {
            struct paxos_message *message = draw_message(&random, PAXOS_ACCEPTED, (struct ballot){1, 1});
            learner_receive(&learner, message, &out);
            learner_checkpointed(&learner, draw_number(&random, 12), &out);
            learner_backed_up(&learner, draw_number(&random, 12));
            if (once_in(&random, 200)) {
                learner_install(&learner, draw_number(&random, 12), &(struct sessions){});
            }
            learner_tick(&learner, &out);
            applied += count_actions(&out, PAXOS_APPLY);
            paxos_actions_clear(&out);
            paxos_message_release(message);
        }
        learner_free(&learner);
    }
    assert_true(applied > SEEDS);
    paxos_actions_free(&out);
}

static void a_coordinator_survives_any_answers(void **)
{
    uint64_t finished = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct random random = {seed};
        struct coordinator coordinator;
        coordinator_init(&coordinator, 3, 0, 5);
        for (uint64_t now_ms = 0; now_ms < STEPS; now_ms++) {
            uint32_t store = (uint32_t)draw_number(&random, 5);
            uint64_t number = coordinator.finished + random_below(&random, 3);
            enum store_answer answer = (enum store_answer)random_below(&random, STORE_UNKNOWN + 1);
            if (once_in(&random, 3)) {
                coordinator_rejoin(&coordinator, store, draw_number(&random, number + 2));
            }
            coordinator_answer(&coordinator, store, number, answer, now_ms);
            coordinator_tick(&coordinator, now_ms);
            coordinator_begin(&coordinator, number, now_ms);
        }
        finished += coordinator.finished;
    }
    assert_true(finished > SEEDS);
}

UNIT_MAIN(cmocka_unit_test(an_acceptor_records_every_change),
          cmocka_unit_test(a_proposer_survives_any_messages),
          cmocka_unit_test(a_learner_survives_any_messages),
          cmocka_unit_test(a_coordinator_survives_any_answers))
