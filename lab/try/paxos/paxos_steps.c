#include "lab/try/paxos/paxos_steps.h"

#include "lab/try/paxos/paxos_members.h"
#include "lab/try/paxos/paxos_network.h"
#include "lab/try/paxos/paxos_replacement.h"
#include "lab/try/paxos/paxos_requests.h"
#include "lab/try/paxos/paxos_stores.h"

#include "common/base/random.h"

#include <sys/param.h>

/* ---- the mix of a run ---- */

#define ANY_ROLE      UINT32_MAX
#define JUMP_MAX_MS   100000
#define VICTIM_DIGITS 4096 /* the part of a draw that chooses the victim of a fault */

#define CHOOSE(random, choices) (choices)[random_next(random) % COUNT_OF(choices)]

struct fault_mix fault_mix_of(const struct world_options *options)
{
    static const unsigned flushes[] = {4, 12, 26, 40};
    static const unsigned ticks[] = {4, 12, 24};
    static const unsigned clients[] = {3, 8, 16};
    static const unsigned checkpoints[] = {0, 1, 4, 8};
    static const unsigned faults[] = {0, 1, 3, 6, 12};
    static const unsigned losses[] = {0, 2, 4, 12};
    static const unsigned copies[] = {0, 2, 4, 12};
    static const unsigned reaches[] = {1, 3, 8, WORLD_PACKETS};
    static const unsigned paces[] = {1, 1, 3, 8};
    static const unsigned proposers[] = {1, 2, 2, 3, WORLD_PROPOSERS};
    static const unsigned targets[] = {ANY_ROLE,     ANY_ROLE,    TO_PROPOSERS,
                                       TO_ACCEPTORS, TO_LEARNERS, STORE_ROLE};
    static const unsigned eager[] = {0, 4, 7, 8};
    struct random random = {random_mix(options->seed, WORLD_STEPS)};
    struct fault_mix mix = {.weights[STEP_DELIVER] = 72};

    /* Saved runs need the draws in this order. In an initializer, the compiler would choose it. */
    mix.weights[STEP_FLUSH] = CHOOSE(&random, flushes);
    mix.weights[STEP_TICK] = CHOOSE(&random, ticks);
    mix.weights[STEP_CLIENT] = CHOOSE(&random, clients);
    mix.weights[STEP_CHECKPOINT] = CHOOSE(&random, checkpoints);
    mix.weights[STEP_FAULT] = CHOOSE(&random, faults);
    mix.loss = CHOOSE(&random, losses);
    mix.again = CHOOSE(&random, copies);
    mix.reach = CHOOSE(&random, reaches);
    mix.pace = CHOOSE(&random, paces);
    mix.proposers = CHOOSE(&random, proposers);
    mix.target = CHOOSE(&random, targets);
    mix.heals_minimum = random_next(&random) % 3 == 0;
    mix.eager = CHOOSE(&random, eager);
    mix.bootstraps = random_next(&random) % 4 == 0;
    mix.resources = 1 + (unsigned)(random_next(&random) % WORLD_RESOURCES);

    /* The stores have work only while Paxos makes progress. So in half of the runs with stores, faults hit
     * only the stores. */
    if (options->stores > 0 && random_next(&random) % 2 == 0) {
        mix.target = STORE_ROLE;
        mix.proposers = 1;
        mix.resources = WORLD_RESOURCES;
        mix.bootstraps = false;
        mix.heals_minimum = true;
        mix.eager = 0;
        mix.loss = 6;
        mix.pace = 3;
        mix.weights[STEP_FLUSH] = 26;
        mix.weights[STEP_TICK] = 12;
        mix.weights[STEP_CLIENT] = 16;
    }
    return mix;
}

/* ---- faults ---- */

/* Returns one of `count` cases, and leaves the other digits of the draw for later choices. */
static unsigned take_case(uint64_t *draw, unsigned count)
{
    unsigned chosen = (unsigned)(*draw % count);

    *draw /= count;
    return chosen;
}

/* True where a fault does most harm: at a leader, before a flush, or between two phases. */
static bool is_busy(const struct paxos_member *member)
{
    bool is_between_phases =
        member->coordinator.phase == COORDINATOR_COMMITS || member->store.pending_count > 0;
    bool leads_or_competes = member->proposer.phase != PROPOSER_FOLLOWS;

    return member->up && (leads_or_competes || member->written > member->durable || is_between_phases);
}

static bool is_target(const struct paxos_member *member)
{
    return world.mix.target == ANY_ROLE || world.mix.target == member->role;
}

/* Chooses a member of the role that faults hit, and mostly a busy one. */
static struct paxos_member *choose_victim(uint64_t draw)
{
    struct paxos_member *victim = &world.members[draw % world.count];
    bool takes_any = draw / 16 % 4 == 0;

    for (unsigned i = 0; i < world.count; i++) {
        struct paxos_member *member = &world.members[(draw + i) % world.count];
        if (is_target(member) && (takes_any || is_busy(member))) {
            return member;
        }
        if (is_target(member) && !is_target(victim)) {
            victim = member;
        }
    }
    return victim;
}

static void start_some_member(uint64_t draw)
{
    for (unsigned i = 0; i < world.count; i++) {
        struct paxos_member *member = &world.members[(draw + i) % world.count];
        if (!member->up) {
            member_start(member);
            return;
        }
    }
}

static void abort_some_write(uint64_t draw)
{
    for (unsigned i = 0; i < world.options.stores; i++) {
        struct paxos_member *member = &world.stores[(draw + i) % world.options.stores];
        if (member->store.pending_count > 0) {
            member_flush(member);
            stores_abort(member, draw / WORLD_STORES);
            return;
        }
    }
}

/* Cuts one direction of a link, one or both directions of a member, or one half from the other. */
static void cut_network(const struct paxos_member *member, uint64_t draw)
{
    enum { HEAL, OUTGOING, INCOMING, BOTH, HALVES, ONE_LINK };
    static const unsigned lengths[] = {20, 60, 150, 400};
    unsigned chosen = take_case(&draw, 8);
    unsigned kind = MIN(chosen, ONE_LINK); /* the cases from ONE_LINK on all mean that */
    unsigned length = lengths[take_case(&draw, COUNT_OF(lengths))];
    unsigned until = kind == HEAL ? 0 : world.step + length;

    for (unsigned from = 0; from < world.count; from++) {
        for (unsigned to = 0; to < world.count; to++) {
            const bool hits[] = {[HEAL] = true,
                                 [OUTGOING] = from == member->place,
                                 [INCOMING] = to == member->place,
                                 [BOTH] = from == member->place || to == member->place,
                                 [HALVES] = (draw >> from) % 2 != (draw >> to) % 2,
                                 [ONE_LINK] = from == member->place && to == draw % WORLD_MEMBERS};
            if (hits[kind]) {
                world.members[from].cut_until[to] = until;
            }
        }
    }
    if (kind == HEAL) {
        RECORD(RECORD_DETAIL, _("the network heals"));
    } else {
        RECORD(RECORD_DETAIL, _("the network is partitioned until step %u"), until);
    }
}

/* Loses the disk of a store, a proposer or a learner, but never the last copy of instances that acceptors may
 * have forgotten. With stores, that copy is the latest backup: all learners may lose their disks at once. */
static void lose_disk(uint64_t draw)
{
    enum { STORE, ALL_LEARNERS, PROPOSER, ONE_LEARNER, VICTIMS };
    unsigned victim = take_case(&draw, VICTIMS);
    bool has_stores = world.options.stores > 0;
    struct paxos_member *learner = &world.learners[draw % WORLD_LEARNERS];
    const struct paxos_member *other = &world.learners[learner->id % WORLD_LEARNERS];

    if (victim == STORE && has_stores) {
        struct paxos_member *store = &world.stores[draw % WORLD_STORES];
        if (store->saved.instance == 0 || store != stores_with_latest_backup()) {
            member_lose_disk(store);
        }
    } else if (victim == ALL_LEARNERS && has_stores) {
        for (unsigned i = 0; i < WORLD_LEARNERS; i++) {
            member_lose_disk(&world.learners[i]);
        }
    } else if (victim == PROPOSER || victim == STORE) {
        member_lose_disk(&world.proposers[draw % WORLD_PROPOSERS]);
    } else if (learner->saved.instance <= other->saved.instance) {
        member_lose_disk(learner);
    }
}

/* An operator misconfigures a proposer, or a disk is lost. A majority of acceptors keeps its disks, and so
 * does acceptor 1: a proposer that knows only an empty acceptor would start a new cluster. */
static void make_mistake(uint64_t draw)
{
    enum { OTHER_DISK, REPLACEMENT, KINDS = 4 }; /* the other kinds lose the disk of an acceptor */
    unsigned spare = world.options.acceptors - members_majority(world.options.acceptors);
    bool hits_proposer = take_case(&draw, 2) == 1;
    unsigned kind = take_case(&draw, KINDS);

    if (kind == OTHER_DISK) {
        lose_disk(draw);
        return;
    }
    if (world.mix.bootstraps) {
        return; /* acceptors without a member list cannot detect these mistakes */
    }
    if (hits_proposer) {
        member_misconfigure(&world.proposers[draw % WORLD_PROPOSERS]);
    } else if (acceptors_with_new_disks() >= spare || kind == REPLACEMENT) {
        members_replace_acceptors(draw);
    } else {
        member_lose_disk(&world.acceptors[1 + draw % (world.options.acceptors - 1)]);
    }
}

/* In half of the cases the clock becomes right again. */
static void jump_clock(struct paxos_member *member, uint64_t draw)
{
    bool becomes_wrong = take_case(&draw, 2) == 1;

    member->jump_ms = 0;
    if (becomes_wrong) {
        member->jump_ms = (int64_t)take_case(&draw, 2 * JUMP_MAX_MS) - JUMP_MAX_MS;
    }
    RECORD(RECORD_DETAIL, _("%s has a clock jump"), member->name);
}

static void cause_fault(uint64_t draw)
{
    /* A fault takes the cases from the previous bound up to its own. */
    enum { CRASHES = 6, STARTS = 11, CUTS = 13, JUMPS = 14, MISTAKES = 15, CASES = 16 };
    unsigned kind = take_case(&draw, CASES);
    struct paxos_member *member = choose_victim(draw);
    uint64_t more = draw / VICTIM_DIGITS;

    if (kind < CRASHES && member->up) {
        bool restarts_at_once = take_case(&more, 8) < world.mix.eager;
        member_crash(member, more);
        if (restarts_at_once) {
            member_start(member);
        }
    } else if (kind < STARTS) {
        start_some_member(more);
    } else if (kind < CUTS) {
        cut_network(member, more);
    } else if (kind < JUMPS) {
        jump_clock(member, more);
    } else if (kind < MISTAKES) {
        make_mistake(more);
    } else {
        abort_some_write(more);
    }
}

/* ---- steps ---- */

static void flush_some_disk(uint64_t draw)
{
    for (unsigned i = 0; i < world.count; i++) {
        struct paxos_member *member = &world.members[(draw + i) % world.count];
        if (member->durable < member->written) {
            member_flush(member);
            return;
        }
    }
}

/* Only the proposers that compete for the lead get ticks. */
static void tick_some_member(uint64_t draw)
{
    unsigned idle = WORLD_PROPOSERS - world.mix.proposers;
    unsigned place = (unsigned)(draw % (world.count - idle));
    struct paxos_member *member = &world.members[place < world.mix.proposers ? place : place + idle];

    if (member->up) {
        member_tick(member, draw / WORLD_MEMBERS);
    }
}

static enum step_kind choose_kind(const struct fault_mix *mix, uint64_t draw)
{
    unsigned sum = 0;
    unsigned kind = 0;

    for (unsigned i = 0; i < STEP_KINDS; i++) {
        sum += mix->weights[i];
    }
    for (unsigned left = (unsigned)(draw % sum); left >= mix->weights[kind]; kind++) {
        left -= mix->weights[kind];
    }
    return (enum step_kind)kind;
}

static void deliver_some_packet(uint64_t draw, bool skipped)
{
    size_t reach = MIN(world.packets_count, world.mix.reach);

    if (reach > 0) {
        network_deliver((draw >> 32) % reach, draw & UINT32_MAX, skipped);
    }
}

static void checkpoint_some_learner(uint64_t draw)
{
    struct paxos_member *member = &world.learners[draw % WORLD_LEARNERS];

    if (member->up) {
        RECORD(RECORD_MESSAGE, _("%s writes a checkpoint"), member->name);
        member_checkpoint(member);
        member_perform(member);
    }
}

/* A skipped step still takes its time and its packet, so that later steps change little. */
void world_step(uint64_t draw, bool skipped)
{
    enum step_kind kind = choose_kind(&world.mix, draw);
    uint64_t more = random_mix(draw, 1);

    world.clock_ms += world.mix.pace;
    if (kind == STEP_DELIVER) {
        deliver_some_packet(more, skipped);
    } else if (skipped) {
        return;
    } else if (kind == STEP_FLUSH) {
        flush_some_disk(more);
    } else if (kind == STEP_TICK) {
        tick_some_member(more);
    } else if (kind == STEP_CLIENT) {
        client_act(more);
    } else if (kind == STEP_CHECKPOINT) {
        checkpoint_some_learner(more);
    } else {
        cause_fault(more);
    }
}
