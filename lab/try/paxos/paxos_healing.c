#include "lab/try/paxos/paxos_healing.h"

#include "lab/try/paxos/paxos_members.h"
#include "lab/try/paxos/paxos_network.h"
#include "lab/try/paxos/paxos_requests.h"

#include "common/base/random.h"

#include <sys/param.h>

#define HEAL_ROUNDS       250 /* far more than correct rules need */
#define HEAL_TICK         10  /* milliseconds in a round */
#define EARLY_ROUNDS      30  /* the healing never ends within these, because time-outs may still fire */
#define CALM_ROUNDS       3   /* the cluster must stay done for this many rounds */
#define TRACED_ROUNDS     40
#define BRIEF_ROUNDS      5
#define RETRY_ROUNDS      4     /* a waiting client asks again after this many rounds */
#define CHECKPOINT_ROUNDS 20    /* only checkpoints make room at full acceptors */
#define PACKETS_MAX       20000 /* in one round */

/* Delivers packets in a random order until the network is empty. */
static void settle(struct random *random)
{
    world_flush();
    for (unsigned budget = PACKETS_MAX; world.packets_count > 0 && budget > 0 && !recorder.failed; budget--) {
        uint64_t draw = random_next(random); /* saved runs need the two draws in this order */
        network_deliver(random_below(random, world.packets_count), draw, false);
        world_flush();
    }
    if (world.packets_count > 0) {
        recorder_violation(PAXOS_LIVENESS, _("the members never stop sending messages"));
    }
}

/* True if the learner has committed all its writes at the store, and counts it as live. */
static bool is_up_to_date(const struct paxos_member *store, const struct paxos_member *learner)
{
    const struct coordinator *coordinator = &learner->coordinator;

    return coordinator->phase == COORDINATOR_IDLE && coordinator->finished == learner->applied &&
           store->store.complete == learner->applied && members_contain(coordinator->live, store->id);
}

static bool has_caught_up(const struct paxos_member *store)
{
    for (unsigned i = 0; i < WORLD_LEARNERS; i++) {
        if (world.learners[i].up && !is_up_to_date(store, &world.learners[i])) {
            return false;
        }
    }
    return store->store.serves && store->store.pending_count == 0;
}

static bool is_healthy(const struct paxos_member *member)
{
    return member->up && member->firewall == FIREWALL_NONE;
}

/* True if all clients have their answers, and all running learners and stores have the same writes. */
static bool is_done(void)
{
    const struct paxos_member *first = &world.learners[0];
    const struct paxos_member *second = &world.learners[1];
    bool learners_agree =
        first->learner.applied == second->learner.applied && first->applied == second->applied;

    if (is_healthy(first) && is_healthy(second) && !learners_agree) {
        return false;
    }
    for (unsigned i = 0; i < WORLD_CLIENTS; i++) {
        if (world.current[i] != nullptr) {
            return false;
        }
    }
    for (unsigned i = 0; i < world.options.stores; i++) {
        if (world.stores[i].up && !has_caught_up(&world.stores[i])) {
            return false;
        }
    }
    return true;
}

/* The healing continues while a decided write is not applied. If it never is, check_answers reports that. */
static bool has_unapplied_write(void)
{
    for (size_t i = 0; i < world.operations_count; i++) {
        if (world.operations[i].decided && !world.operations[i].applied) {
            return true;
        }
    }
    return false;
}

static void tick(struct paxos_member *member, unsigned round, uint64_t draw)
{
    if (member->role == TO_LEARNERS && (round + 1) % CHECKPOINT_ROUNDS == 0) {
        member_checkpoint(member);
    }
    member_tick(member, draw);
    if (member->role == TO_PROPOSERS) {
        network_probe(member, draw);
    }
}

static void heal_round(struct random *random, unsigned round)
{
    world.clock_ms += HEAL_TICK;
    for (unsigned i = 0; i < world.count; i++) {
        uint64_t draw = random_next(random);
        if (world.members[i].up) {
            tick(&world.members[i], round, draw);
        }
    }
    settle(random);
    for (unsigned i = 0; i < WORLD_CLIENTS && (round + 1) % RETRY_ROUNDS == 0; i++) {
        if (world.current[i] != nullptr) {
            client_act(i + WORLD_CLIENTS *
                               random_below(random, UINT64_MAX / 16)); /* this draw selects client i */
        }
    }
}

/* True if a running learner has all instances that the acceptors have forgotten. */
static bool learner_has_forgotten_instances(void)
{
    uint64_t forgotten = 0;
    bool knows = false;

    for (unsigned i = 0; i < world.count; i++) {
        forgotten = MAX(forgotten, world.members[i].acceptor.accepted.forgotten);
    }
    /* A checkpoint that is still in the network will make the acceptors forget more. */
    for (size_t i = 0; i < world.packets_count; i++) {
        const struct paxos_message *message = world.packets[i].message;
        if (message != nullptr && message->type == PAXOS_CHECKPOINT) {
            forgotten = MAX(forgotten, message->instance);
        }
    }
    for (unsigned i = 0; i < WORLD_LEARNERS; i++) {
        knows = knows || (world.learners[i].up && world.learners[i].learner.applied >= forgotten);
    }
    return knows;
}

/* Restarts all members. With `heals_minimum`, restarts only the minimum: one proposer, a majority of
 * acceptors, one store, and the learner that has the forgotten instances. */
static void restart_members(void)
{
    unsigned acceptors = world.options.acceptors;
    const unsigned needed[] = {
        [TO_PROPOSERS] = 1,
        [TO_ACCEPTORS] = world.mix.bootstraps ? acceptors : members_majority(acceptors),
        [STORE_ROLE] = MIN(world.options.stores, 1),
    };
    unsigned up[STORE_ROLE + 1] = {};

    for (unsigned i = 0; i < world.count; i++) {
        up[world.members[i].role] += world.members[i].up && !world.members[i].is_new;
    }
    for (unsigned i = 0; i < world.count; i++) {
        struct paxos_member *member = &world.members[i];
        bool has_snapshot = member->role == TO_LEARNERS || member == stores_with_latest_backup();
        bool is_needed =
            up[member->role] < needed[member->role] || (has_snapshot && !learner_has_forgotten_instances());
        if (!member->up && (is_needed || !world.mix.heals_minimum)) {
            member_start(member);
            up[member->role] += !member->is_new;
        }
    }
}

static void raise_firewall(struct paxos_member *member, enum firewall firewall)
{
    member->firewall = firewall;
    if (firewall == FIREWALL_INCOMING) {
        RECORD(RECORD_MAIN, _("a firewall drops all further requests to %s"), member->name);
    } else {
        RECORD(RECORD_MAIN, _("a firewall drops all further requests from %s"), member->name);
    }
}

/* Leaves a minority reachable in one direction only: a proposer, often the leader, and an acceptor and a
 * learner if the cluster can spare them. All members are up. */
static void raise_firewalls(struct random *random)
{
    enum firewall firewall = random_below(random, 4) == 0 ? FIREWALL_OUTGOING : FIREWALL_INCOMING;
    bool first_lags = world.learners[0].learner.applied < world.learners[1].learner.applied;

    raise_firewall(&world.proposers[random_below(random, world.mix.proposers)], firewall);
    if (!world.mix.bootstraps && acceptors_with_new_disks() == 0) {
        raise_firewall(&world.acceptors[random_below(random, world.options.acceptors)], firewall);
    }
    if (world.options.stores == 0) {
        raise_firewall(&world.learners[first_lags ? 0 : 1], firewall);
    }
}

/* Records the final state of a run that made no progress. */
static void record_state(void)
{
    for (unsigned i = 0; i < WORLD_CLIENTS; i++) {
        if (world.current[i] != nullptr) {
            RECORD(RECORD_MAIN, _("client-%u still waits for request %u"), i + 1,
                   (unsigned)(world.current[i] - world.operations) + 1);
        }
    }
    for (unsigned i = 0; i < world.count; i++) {
        const struct paxos_member *member = &world.members[i];
        if (member->up && member->role == TO_LEARNERS) {
            RECORD(RECORD_MAIN, _("%s has applied %zu writes"), member->name, member->applied);
        } else if (member->up && member->role == STORE_ROLE) {
            RECORD(RECORD_MAIN, _("%s has all writes up to %llu; %zu are pending"), member->name,
                   (unsigned long long)member->store.complete, member->store.pending_count);
        } else if (member->proposer.phase == PROPOSER_LEADS) {
            RECORD(RECORD_MAIN, _("%s leads; the first undecided instance is %llu"), member->name,
                   (unsigned long long)member->proposer.first);
        }
        if (member->firewall != FIREWALL_NONE) {
            RECORD(RECORD_MAIN, _("%s is still behind its firewall"), member->name);
        }
    }
}

void world_heal(void)
{
    bool recorded = recorder.on;
    struct random random = {random_mix(world.options.seed, UINT64_MAX)};
    unsigned calm = 0;

    world.healing = true;
    RECORD(RECORD_MAIN, _("from now on, a majority stays healthy"));
    for (unsigned i = 0; i < WORLD_PROPOSERS; i++) {
        if (world.proposers[i].knows_one) { /* the restart corrects its settings */
            member_crash(&world.proposers[i], 0);
            member_start(&world.proposers[i]);
        }
    }
    restart_members();
    if (!world.options.scripted && !world.mix.heals_minimum && random_below(&random, 2) == 0) {
        raise_firewalls(&random);
    }
    for (unsigned i = 0; i < HEAL_ROUNDS && !recorder.failed; i++) {
        recorder.on = recorded && i < (world.options.brief ? BRIEF_ROUNDS : TRACED_ROUNDS);
        heal_round(&random, i);
        bool is_calm = i > EARLY_ROUNDS && is_done();
        calm = is_calm ? calm + 1 : 0;
        if (calm >= CALM_ROUNDS && !has_unapplied_write()) {
            break;
        }
    }
    if (calm < CALM_ROUNDS && !recorder.failed) {
        recorder.on = recorded;
        RECORD(RECORD_MAIN, _("much later:"));
        record_state();
        recorder_violation(PAXOS_LIVENESS,
                           _("a majority is healthy, but clients still wait, or replicas differ"));
    }
}
