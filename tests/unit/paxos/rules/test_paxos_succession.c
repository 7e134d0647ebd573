/* paxos/rules/succession: an operator replaces acceptors, and the new members have all that was decided, even
 * if the change is interrupted. */
#include "paxos/rules/succession.h"

#include "tests/unit/unit_paxos_rules.h"

#define DISKS_MAX 8

/* The identities of the old disks. */
static const uint32_t identities[] = {101, 102, 103, 104, 105};

static void store_vote(struct acceptor *acceptor, uint64_t instance, uint64_t round, struct value *value)
{
    proposal_map_put(&acceptor->accepted, instance, (struct ballot){round, 1}, value);
    acceptor->promised = (struct ballot){round, 1};
}

/* Makes empty disks. Those that `members` names are members, and store that list. */
static void make_disks(struct change_disk *disks, size_t count, const struct membership *members)
{
    for (uint32_t i = 0; i < count; i++) {
        disks[i] = (struct change_disk){.stays = true};
        acceptor_init(&disks[i].acceptor, i + 1, 1, identities[i], STANDING_NEW);
        if (membership_has(members, i + 1, identities[i])) {
            disks[i].acceptor.members = *members;
            disks[i].was_member = true;
        }
    }
}

/* Writes the merged state to the disks, each in its turn. The change is interrupted after `written` disks. */
static void write_disks(struct change_disk *disks, size_t count, const struct acceptor *merged,
                        size_t written)
{
    for (unsigned turn = 0; turn <= SUCCESSION_TURNS; turn++) {
        for (size_t i = 0; i < count && written > 0; i++) {
            struct paxos_actions out = {};
            if (succession_turn(&disks[i]) != turn) {
                continue;
            }
            succession_record(merged, &out);
            for (size_t j = 0; j < out.count; j++) {
                acceptor_restore(&disks[i].acceptor, &out.items[j].record);
            }
            paxos_actions_free(&out);
            written--;
        }
    }
}

static void free_disks(struct change_disk *disks, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        acceptor_free(&disks[i].acceptor);
    }
}

/* ---- decided values ---- */

struct change {
    unsigned before; /* the number of old acceptors */
    uint32_t leave;  /* the set of those that leave */
    unsigned added;  /* the number of new acceptors, which get the first free numbers */
};

static bool stays(const struct change *change, uint32_t number)
{
    return number <= change->before && (change->leave & members_bit(number)) == 0;
}

/* A majority of the old acceptors has accepted `decided`, and the others an older value. */
static void make_change(struct change_disk *disks, const struct change *change,
                        const struct membership *members, struct value *older, struct value *decided)
{
    make_disks(disks, change->before, members);
    for (uint32_t i = 0; i < change->before; i++) {
        disks[i].was_member = true; /* for data without a list, the operator names the old members */
        disks[i].stays = stays(change, i + 1);
        bool is_in_majority = i >= 1 && i <= members_majority(change->before);
        if (is_in_majority) {
            store_vote(&disks[i].acceptor, 1, 2, decided);
        } else {
            store_vote(&disks[i].acceptor, 1, 1, older);
        }
    }

    uint32_t number = 1;
    for (size_t i = change->before; i < change->before + change->added; i++, number++) {
        while (stays(change, number)) {
            number++;
        }
        disks[i] = (struct change_disk){.stays = true};
        acceptor_init(&disks[i].acceptor, number, 1, 200 + number, STANDING_NEW);
    }
}

static void expect_decided(const struct change_disk *disks, size_t count, const struct value *decided,
                           uint32_t generation)
{
    for (size_t i = 0; i < count; i++) {
        const struct acceptor *acceptor = &disks[i].acceptor;
        if (disks[i].stays) {
            assert_non_null(proposal_map_find(&acceptor->accepted, 1));
            assert_true(value_equal(proposal_map_find(&acceptor->accepted, 1)->value, decided));
            assert_int_equal(acceptor->promised.round, 2);
            assert_int_equal(acceptor->members.generation, generation);
        }
    }
}

/* Interrupts the change after `written` disks, and then repeats it. */
static void change_twice(const struct change *change, struct membership members, size_t written)
{
    struct value *decided = value_of(1);
    struct value *older = value_of(2);
    size_t count = change->before + change->added;
    struct change_disk disks[DISKS_MAX];
    struct acceptor merged;
    size_t foreign;

    make_change(disks, change, &members, older, decided);
    assert_int_equal(succession_judge(disks, count, &merged, &foreign), SUCCESSION_READY);
    write_disks(disks, count, &merged, written);
    acceptor_free(&merged);

    /* A new process repeats the change. */
    for (size_t i = 0; i < count; i++) {
        disks[i].is_merged = false;
    }
    enum succession again = succession_judge(disks, count, &merged, &foreign);
    assert_int_equal(again, written == count ? SUCCESSION_DONE : SUCCESSION_READY);
    if (again == SUCCESSION_READY) {
        write_disks(disks, count, &merged, count);
        acceptor_free(&merged);
    }

    expect_decided(disks, count, decided, members.generation + 1);
    free_disks(disks, count);
    value_release(decided);
    value_release(older);
}

static void new_members_have_all_that_was_decided(void **)
{
    const struct change changes[] = {
        {.before = 3, .added = 2},
        {.before = 5, .leave = members_bit(2) | members_bit(3) | members_bit(4) | members_bit(5)},
        {.before = 3, .leave = members_bit(2) | members_bit(3), .added = 2},
        {.before = 3, .leave = members_bit(1) | members_bit(2) | members_bit(3), .added = 3},
        {.before = 5, .leave = members_bit(3), .added = 1},
    };
    const struct membership no_list = {};

    for (size_t i = 0; i < COUNT_OF(changes); i++) {
        const struct change *change = &changes[i];
        for (size_t written = 0; written <= change->before + change->added; written++) {
            change_twice(change, membership_of(1, identities, change->before), written);
            change_twice(change, no_list, written);
        }
    }
}

/* ---- majorities ---- */

/* Resizes a cluster from `before` to `after` acceptors, and interrupts the change after `written` disks. */
static void expect_at_most_one_majority(unsigned before, unsigned after, size_t written)
{
    const struct membership members = membership_of(1, identities, before);
    size_t count = before > after ? before : after;
    struct change_disk disks[DISKS_MAX];
    struct acceptor merged;
    size_t foreign;

    make_disks(disks, count, &members);
    store_vote(&disks[0].acceptor, 1, 1, nullptr);
    for (size_t i = after; i < count; i++) {
        disks[i].stays = false;
    }
    enum succession verdict = succession_judge(disks, count, &merged, &foreign);
    assert_int_equal(verdict, before == after ? SUCCESSION_DONE : SUCCESSION_READY);

    if (verdict == SUCCESSION_READY) {
        unsigned with_old_list = 0;
        unsigned with_new_list = 0;
        write_disks(disks, count, &merged, written);
        for (size_t i = 0; i < count; i++) {
            const struct membership *stored = &disks[i].acceptor.members;
            with_old_list += membership_equal(stored, &members);
            with_new_list += disks[i].stays && membership_equal(stored, &merged.members);
        }
        assert_false(with_old_list >= members_majority(before) && with_new_list >= members_majority(after));
        acceptor_free(&merged);
    }
    free_disks(disks, count);
}

static void the_old_and_the_new_list_never_both_have_a_majority(void **)
{
    for (unsigned before = 1; before <= 5; before++) {
        for (unsigned after = 1; after <= 5; after++) {
            for (size_t written = 0; written <= before || written <= after; written++) {
                expect_at_most_one_majority(before, after, written);
            }
        }
    }
}

/* ---- refusals ---- */

static void too_few_foreign_or_empty_disks_are_refused(void **)
{
    const struct membership members = membership_of(1, identities, 3);
    struct change_disk disks[DISKS_MAX];
    struct acceptor merged;
    size_t foreign = 0;

    make_disks(disks, 1, &members);
    store_vote(&disks[0].acceptor, 1, 1, nullptr);
    assert_int_equal(succession_judge(disks, 1, &merged, &foreign), SUCCESSION_FEW);
    free_disks(disks, 1);

    make_disks(disks, 4, &members);
    store_vote(&disks[0].acceptor, 1, 1, nullptr);
    store_vote(&disks[3].acceptor, 1, 1, nullptr); /* this disk belongs to another cluster */
    assert_int_equal(succession_judge(disks, 4, &merged, &foreign), SUCCESSION_FOREIGN);
    assert_int_equal(foreign, 3);
    free_disks(disks, 4);

    make_disks(disks, 3, &(struct membership){});
    assert_int_equal(succession_judge(disks, 3, &merged, &foreign), SUCCESSION_EMPTY);
    free_disks(disks, 3);
}

UNIT_MAIN(cmocka_unit_test(new_members_have_all_that_was_decided),
          cmocka_unit_test(the_old_and_the_new_list_never_both_have_a_majority),
          cmocka_unit_test(too_few_foreign_or_empty_disks_are_refused))
