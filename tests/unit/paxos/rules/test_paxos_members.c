/* paxos/rules/proposer and acceptor: how a proposer agrees on a member list with the acceptors. */
#include "paxos/rules/acceptor.h"
#include "paxos/rules/proposer.h"
#include "tests/unit/unit.h"

#define TIMEOUT_MS 100

/* Acceptors and one proposer. The network loses only the messages to acceptors that are away. */
struct group {
    struct acceptor acceptors[PAXOS_MEMBERS_MAX + 1];
    bool away[PAXOS_MEMBERS_MAX + 1];
    struct proposer proposer;
    unsigned prepares; /* the Prepare messages that the proposer has sent */
    uint64_t clock_ms;
};

/* The acceptor has accepted a no-op in the instance `last`, unless that is 0. */
static void add_acceptor(struct group *group, uint32_t number, enum standing standing, uint64_t last)
{
    struct acceptor *acceptor = &group->acceptors[number];

    acceptor_free(acceptor); /* the new acceptor may replace an earlier one */
    acceptor_init(acceptor, number, 1, 100 + number, standing);
    if (last > 0) {
        proposal_map_put(&acceptor->accepted, last, (struct ballot){1, 1}, nullptr);
    }
}

/* Starts this many new acceptors. The proposer's settings name the first `named` of them. */
static void start_group(struct group *group, unsigned acceptors, unsigned named)
{
    *group = (struct group){};
    for (uint32_t i = 1; i <= acceptors; i++) {
        add_acceptor(group, i, STANDING_NEW, 0);
    }
    proposer_init(&group->proposer, &(struct proposer_options){.id = 1,
                                                               .acceptors = named,
                                                               .window = 4,
                                                               .batch = 8,
                                                               .heartbeat_ms = 20,
                                                               .timeout_ms = TIMEOUT_MS});
}

static void free_group(struct group *group)
{
    for (uint32_t i = 1; i <= PAXOS_MEMBERS_MAX; i++) {
        acceptor_free(&group->acceptors[i]);
    }
    proposer_free(&group->proposer);
}

static void deliver_to_proposer(struct group *group, struct paxos_message *message);

/* Delivers a message to one acceptor, and the answer to the proposer. */
static void deliver_to_acceptor(struct group *group, uint32_t number, struct paxos_message *message)
{
    struct paxos_actions out = {};

    if (group->away[number]) {
        return;
    }
    acceptor_receive(&group->acceptors[number], message, &out);
    for (size_t i = 0; i < out.count; i++) {
        if (out.items[i].type == PAXOS_SEND && out.items[i].to == TO_PROPOSERS) {
            deliver_to_proposer(group, out.items[i].message);
        }
    }
    paxos_actions_free(&out);
}

/* Delivers the proposer's messages to all acceptors that it names, and frees the actions. */
static void broadcast(struct group *group, struct paxos_actions *out)
{
    for (size_t i = 0; i < out->count; i++) {
        if (out->items[i].type == PAXOS_SEND && out->items[i].to == TO_ACCEPTORS) {
            group->prepares += out->items[i].message->type == PAXOS_PREPARE;
            for (uint32_t j = 1; j <= group->proposer.options.acceptors; j++) {
                deliver_to_acceptor(group, j, out->items[i].message);
            }
        }
    }
    paxos_actions_free(out);
}

static void deliver_to_proposer(struct group *group, struct paxos_message *message)
{
    struct paxos_actions out = {};

    proposer_receive(&group->proposer, message, 0, &out);
    broadcast(group, &out);
}

/* Lets time pass for this many attempts to lead. */
static void pass_time(struct group *group, unsigned attempts)
{
    for (unsigned i = 0; i <= 2 * attempts; i++) {
        struct paxos_actions out = {};
        proposer_tick(&group->proposer, group->clock_ms, 0, &out);
        group->clock_ms += TIMEOUT_MS / 2 + 1;
        broadcast(group, &out);
    }
}

static void expect_leader(struct group *group)
{
    pass_time(group, 2);
    assert_int_equal(group->proposer.phase, PROPOSER_LEADS);
}

/* The proposer must not even send a Prepare, which would disturb the leader of another list. */
static void expect_no_leader(struct group *group, enum obstacle why)
{
    unsigned before = group->prepares;

    pass_time(group, 3);
    assert_int_equal(group->proposer.phase, PROPOSER_FOLLOWS);
    assert_int_equal(group->proposer.obstacle, why);
    assert_int_equal(group->prepares, before);
}

static void restart_proposer(struct group *group, unsigned named)
{
    struct proposer_options options = group->proposer.options;
    uint64_t round = group->proposer.round;

    proposer_free(&group->proposer);
    options.acceptors = named;
    proposer_init(&group->proposer, &options);
    group->proposer.round = round;
}

/* ---- a new cluster ---- */

static void a_new_cluster_starts_when_all_acceptors_have_answered(void **)
{
    struct group group;

    start_group(&group, 3, 3);
    group.away[3] = true;
    expect_no_leader(&group, OBSTACLE_SILENT);

    group.away[3] = false;
    expect_leader(&group);
    for (uint32_t i = 1; i <= 3; i++) {
        assert_int_equal(group.acceptors[i].standing, STANDING_BEGUN);
        assert_int_equal(group.acceptors[i].members.count, 3);
    }

    group.away[1] = true;
    restart_proposer(&group, 3);
    expect_leader(&group);
    free_group(&group);
}

static void an_interrupted_first_start_is_continued(void **)
{
    const uint32_t identities[] = {101, 102, 103};
    struct group group;

    start_group(&group, 3, 3);
    group.acceptors[2].members = membership_of(1, identities, 3);
    group.acceptors[2].standing = STANDING_NAMED;
    group.away[1] = true;
    expect_no_leader(&group, OBSTACLE_SILENT); /* another proposer may have made a list of acceptor 1 alone */

    group.away[1] = false;
    expect_leader(&group);
    free_group(&group);
}

static void a_proposer_must_name_exactly_the_members(void **)
{
    struct group group;

    start_group(&group, 5, 3);
    expect_leader(&group);

    restart_proposer(&group, 1);
    expect_no_leader(&group, OBSTACLE_OTHERS);
    restart_proposer(&group, 5);
    expect_no_leader(&group, OBSTACLE_OTHERS);

    restart_proposer(&group, 3);
    expect_leader(&group);
    free_group(&group);
}

static void an_acceptor_with_a_new_disk_does_not_count(void **)
{
    struct group group;

    start_group(&group, 3, 3);
    expect_leader(&group);

    /* Acceptor 2 returns with a new disk, which has another identity. */
    acceptor_free(&group.acceptors[2]);
    acceptor_init(&group.acceptors[2], 2, 1, 999, STANDING_NEW);
    restart_proposer(&group, 3);
    expect_leader(&group);
    assert_int_equal(group.proposer.promises, members_bit(1) | members_bit(3));

    restart_proposer(&group, 3);
    group.away[3] = true;
    expect_no_leader(&group, OBSTACLE_OTHERS);
    free_group(&group);
}

/* ---- clusters from before there were lists ---- */

static void old_acceptors_get_a_list_when_all_have_answered(void **)
{
    struct group group;

    start_group(&group, 3, 3);
    for (uint32_t i = 1; i <= 3; i++) {
        add_acceptor(&group, i, STANDING_OLD, 7);
    }
    group.away[3] = true;
    expect_leader(&group);
    assert_int_equal(group.proposer.members.count, 0);
    assert_int_equal(group.acceptors[1].members.count, 0);

    group.away[3] = false;
    pass_time(&group, 1); /* the proposer still leads, and names no list */
    assert_int_equal(group.proposer.phase, PROPOSER_LEADS);
    assert_int_equal(group.acceptors[3].standing, STANDING_NAMED);

    restart_proposer(&group, 3);
    expect_leader(&group);
    assert_int_equal(group.acceptors[3].standing, STANDING_BEGUN);
    free_group(&group);
}

static void a_cluster_with_data_refuses_empty_disks(void **)
{
    struct group group;

    start_group(&group, 3, 3);

    /* One or two acceptors have old data. */
    add_acceptor(&group, 1, STANDING_OLD, 7);
    expect_no_leader(&group, OBSTACLE_EMPTY);
    add_acceptor(&group, 2, STANDING_OLD, 7);
    expect_no_leader(&group, OBSTACLE_EMPTY);

    /* The new acceptor has taken part in a ballot meanwhile. */
    add_acceptor(&group, 3, STANDING_NEW, 7);
    expect_no_leader(&group, OBSTACLE_EMPTY);

    /* All are new, and a user has sent requests by hand: first to one of them, then to a majority. */
    add_acceptor(&group, 3, STANDING_NEW, 0);
    add_acceptor(&group, 1, STANDING_NEW, 7);
    add_acceptor(&group, 2, STANDING_NEW, 0);
    expect_no_leader(&group, OBSTACLE_EMPTY);
    add_acceptor(&group, 2, STANDING_NEW, 7);
    expect_leader(&group);
    free_group(&group);
}

static void empty_disks_are_refused_if_decisions_are_known(void **)
{
    struct group group;
    struct paxos_actions out = {};
    struct paxos_message *checkpoint = paxos_message_create(PAXOS_CHECKPOINT, 1, (struct ballot){}, 42);

    start_group(&group, 3, 3);
    acceptor_receive(&group.acceptors[2], checkpoint, &out);
    paxos_message_release(checkpoint);
    assert_int_equal(out.count, 0);
    expect_no_leader(&group, OBSTACLE_LOST);
    free_group(&group);

    start_group(&group, 3, 3);
    proposer_resume(&group.proposer, 42);
    expect_no_leader(&group, OBSTACLE_LOST);
    free_group(&group);
}

UNIT_MAIN(cmocka_unit_test(a_new_cluster_starts_when_all_acceptors_have_answered),
          cmocka_unit_test(an_interrupted_first_start_is_continued),
          cmocka_unit_test(a_proposer_must_name_exactly_the_members),
          cmocka_unit_test(an_acceptor_with_a_new_disk_does_not_count),
          cmocka_unit_test(old_acceptors_get_a_list_when_all_have_answered),
          cmocka_unit_test(a_cluster_with_data_refuses_empty_disks),
          cmocka_unit_test(empty_disks_are_refused_if_decisions_are_known))
