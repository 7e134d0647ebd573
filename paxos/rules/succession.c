/* How are the members replaced?
 *
 * Rule: stop all members. Merge the disks of a majority of the old ones: for each instance take the value of
 * the highest ballot, as a new leader would (P2c; proposer.c). Write the result to every disk, with the new
 * list and the next generation (Lamport, Malkhi and Zhou 2010, "Reconfiguring a State Machine", section 3).
 *
 * Guarantees: decided values stay decided. No old majority can decide once a new one can, even if the change
 * is interrupted; it can then be repeated. Does not guarantee: safety if an acceptor whose disk was not named
 * runs meanwhile.
 *
 * See "Why acceptors have a member list" in paxos/how-it-works.md.
 *
 * To break it: in add_state, store the proposal without comparing ballots. */
#include "paxos/rules/succession.h"

#include "common/invariant.h"

static bool is_in(const struct change_disk *disk, const struct membership *members)
{
    return membership_has(members, disk->acceptor.id, disk->acceptor.identity);
}

/* Returns the latest list before that generation, or an empty one. */
static struct membership find_list(const struct change_disk *disks, size_t count, uint64_t before)
{
    struct membership latest = {0};

    for (size_t i = 0; i < count; i++) {
        const struct membership *members = &disks[i].acceptor.members;
        if (members->generation < before && members->generation > latest.generation) {
            latest = *members;
        }
    }
    return latest;
}

/* ---- choosing the disks to merge ---- */

/* True for a member that stores this list or a later one. */
static bool is_up_to_date(const struct change_disk *disk, const struct membership *members)
{
    const struct membership *stored = &disk->acceptor.members;

    return is_in(disk, members) &&
           (stored->generation > members->generation || membership_equal(stored, members));
}

/* Marks the disks to merge. It begins with the latest list, and there are three cases:
 *
 * 1. A majority of the list's members is up to date. The change to this list is complete, and the up-to-date
 *    members are merged.
 * 2. Fewer are up to date, so the change was interrupted. They are merged, and so is every other disk that
 *    stores this list. The members of the previous list may have continued, so the function repeats these
 *    cases with each earlier list, until one is complete.
 * 3. No list is complete, or no disk has one. Acceptors without a list may then have decided values, so the
 *    old members that store no list are merged, too.
 *
 * Returns false if the disks do not include a majority of a list that it examines. */
static bool mark_sources(struct change_disk *disks, size_t count)
{
    struct membership members = find_list(disks, count, UINT64_MAX);
    bool is_complete = false;

    while (members.count > 0 && !is_complete) {
        unsigned present = 0;
        unsigned up_to_date = 0;
        for (size_t i = 0; i < count; i++) {
            present += is_in(&disks[i], &members);
            up_to_date += is_up_to_date(&disks[i], &members);
        }
        if (present < members_majority(members.count)) {
            return false;
        }
        is_complete = up_to_date >= members_majority(members.count);
        for (size_t i = 0; i < count; i++) {
            bool stores_list = membership_equal(&disks[i].acceptor.members, &members);
            disks[i].is_merged |= is_up_to_date(&disks[i], &members) || (stores_list && !is_complete);
        }
        members = find_list(disks, count, members.generation);
    }
    for (size_t i = 0; i < count && !is_complete; i++) { /* case 3 */
        disks[i].is_merged |= disks[i].was_member && disks[i].acceptor.members.count == 0;
    }
    return true;
}

/* True if a disk has accepted values that this cluster cannot account for. An outdated disk is not foreign:
 * an earlier change may have left it out, or an interrupted change may not have reached it. */
static bool is_foreign(const struct change_disk *disk, const struct membership *latest)
{
    const struct acceptor *acceptor = &disk->acceptor;
    bool was_left_out = acceptor->members.count > 0 && !is_in(disk, &acceptor->members);

    return !disk->is_merged && proposal_map_last(&acceptor->accepted) > 0 && !was_left_out &&
           !is_in(disk, latest);
}

/* ---- merging ---- */

static void add_state(struct acceptor *all, const struct acceptor *one)
{
    if (ballot_compare(one->promised, all->promised) > 0) {
        all->promised = one->promised;
    }
    proposal_map_forget(&all->accepted, one->accepted.forgotten);
    for (uint64_t i = all->accepted.forgotten + 1; i <= proposal_map_last(&one->accepted); i++) {
        const struct proposal *proposal = proposal_map_find(&one->accepted, i);
        const struct proposal *had = proposal_map_find(&all->accepted, i);
        if (proposal != NULL && (had == NULL || ballot_compare(proposal->ballot, had->ballot) > 0)) {
            proposal_map_put(&all->accepted, i, proposal->ballot, proposal->value);
        }
    }
    /* The new members keep every promise of the old ones, and reopen no forgotten instance. */
    INVARIANT(ballot_compare(all->promised, one->promised) >= 0);
    INVARIANT(all->accepted.forgotten >= one->accepted.forgotten);
}

/* Returns the list of the new members. Reuses the latest list if it is the same. */
static struct membership name_members(const struct change_disk *disks, size_t count,
                                      const struct membership *latest)
{
    uint32_t identities[PAXOS_MEMBERS_MAX];
    uint32_t stay = 0;

    for (size_t i = 0; i < count; i++) {
        if (disks[i].stays) {
            identities[disks[i].acceptor.id - 1] = disks[i].acceptor.identity;
            stay++;
        }
    }
    const struct membership same = membership_of(latest->generation, identities, stay);
    return membership_equal(&same, latest) ? same : membership_of(latest->generation + 1, identities, stay);
}

enum succession succession_judge(struct change_disk *disks, size_t count, struct acceptor *all,
                                 size_t *foreign)
{
    const struct membership latest = find_list(disks, count, UINT64_MAX);
    bool is_done = true;

    if (!mark_sources(disks, count)) {
        return SUCCESSION_FEW;
    }
    acceptor_init(all, 0, 0, 0, STANDING_BEGUN);
    for (size_t i = 0; i < count; i++) {
        if (is_foreign(&disks[i], &latest)) {
            *foreign = i;
            acceptor_free(all);
            return SUCCESSION_FOREIGN;
        }
        if (disks[i].is_merged) {
            add_state(all, &disks[i].acceptor);
        }
    }
    all->members = name_members(disks, count, &latest);
    for (size_t i = 0; i < count; i++) {
        if (disks[i].stays && !membership_equal(&disks[i].acceptor.members, &all->members)) {
            is_done = false;
        }
    }
    if (is_done || (latest.count == 0 && proposal_map_last(&all->accepted) == 0)) {
        acceptor_free(all);
        return is_done ? SUCCESSION_DONE : SUCCESSION_EMPTY;
    }
    return SUCCESSION_READY;
}

/* ---- writing ---- */

/* Leaving members are written first, then old members that stay. So the old list loses its majority before
 * the new one has one. */
unsigned succession_turn(const struct change_disk *disk)
{
    if (!disk->stays) {
        return 0;
    }
    return disk->is_merged ? 1 : 2;
}

/* A leaving member gets the same records: after an interruption it may be the only disk that knows of the
 * change. */
void succession_record(const struct acceptor *all, struct paxos_actions *out)
{
    paxos_record(out, RECORD_FORGET, (struct ballot){0}, all->accepted.forgotten, NULL);
    for (uint64_t i = all->accepted.forgotten + 1; i <= proposal_map_last(&all->accepted); i++) {
        const struct proposal *proposal = proposal_map_find(&all->accepted, i);
        if (proposal != NULL) {
            paxos_record(out, RECORD_ACCEPTED, proposal->ballot, i, proposal->value);
        }
    }
    paxos_record(out, RECORD_PROMISE, all->promised, 0, NULL);
    paxos_record_members(out, &all->members);
    paxos_record(out, RECORD_BEGUN, (struct ballot){0}, 0, NULL);
}
