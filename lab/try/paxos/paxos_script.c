/* Short scripts for Paxos: two proposers, three acceptors, instant disks. A message waits until a step
 * delivers it. */
#include "lab/try/paxos/paxos_world.h"

#include "lab/try/paxos/paxos_checks.h"
#include "lab/try/paxos/paxos_members.h"
#include "lab/try/paxos/paxos_network.h"
#include "lab/try/paxos/paxos_replacement.h"
#include "lab/try/paxos/paxos_requests.h"

#include "common/base/random.h"

#include <sys/param.h>

#define PROPOSERS   2
#define ACCEPTORS   3
#define NEWEST      3       /* a step prefers this many of the newest messages */
#define SHRINK_WORK 1000000 /* the budget of steps and packets for shrinking a random schedule */
#define KEEP_COPY   63      /* the draw with which network_deliver duplicates a packet */

/* The `message` of DO_REPLACE is a draw that chooses the acceptors. */
enum {
    DO_DELIVER,
    DO_DUPLICATE,
    DO_LOSE,
    DO_TIME_OUT,
    DO_WRITE,
    DO_READ,
    DO_RESTART,
    DO_LOSE_DISK,
    DO_MISCONFIGURE,
    DO_REPLACE
};

/* `lab live` cannot hold heartbeats, duplicate Paxos messages or change disks and settings, so STAGE_SCENE
 * omits those steps. Clients reuse ids only in the last stage, so that the search prefers a simpler run. */
enum { STAGE_SCENE, STAGE_SCRIPT, STAGE_RANDOM, STAGE_REUSED_IDS };

/* Scripts use only some members of the world. */
static bool takes_part(const struct paxos_member *member)
{
    static const unsigned counts[] = {[TO_PROPOSERS] = PROPOSERS,
                                      [TO_ACCEPTORS] = ACCEPTORS,
                                      [TO_LEARNERS] = 1};

    return member->id <= counts[member->role];
}

static bool waits_for_step(const struct paxos_packet *packet)
{
    return packet->message->type <= PAXOS_NACK && takes_part(packet->to);
}

/* Flushes the disks, and delivers the messages that are not part of phases 1 and 2. */
static void settle(unsigned stage)
{
    size_t i = 0;

    for (;;) {
        world_flush();
        while (i < world.packets_count && waits_for_step(&world.packets[i])) {
            i++;
        }
        if (i == world.packets_count) {
            return;
        }
        bool is_lost = stage == STAGE_SCRIPT && world.packets[i].message->type == PAXOS_HEARTBEAT;
        network_deliver(i, 0, is_lost || !takes_part(world.packets[i].to));
    }
}

/* Delivers, duplicates or loses the oldest message of the step's type between the step's members. */
static void move_message(struct cluster_step step)
{
    for (size_t i = 0; i < world.packets_count; i++) {
        const struct paxos_packet *packet = &world.packets[i];
        if (packet->from->place == step.from && packet->to->place == step.to &&
            packet->message->type == step.message) {
            const char *verb = step.kind == DO_LOSE ? "lose" : "let";
            const char *type =
                packet->to->role == TO_LEARNERS ? "learn" : paxos_type_name(packet->message->type);
            recorder_scene("%s %s from %s to %s", verb, type, packet->from->name, packet->to->name);
            network_deliver(i, step.kind == DO_DUPLICATE ? KEEP_COPY : 0, step.kind == DO_LOSE);
            return;
        }
    }
}

/* Crashes a member and starts it again. As in `lab live`, the requests that it has sent and their answers are
 * lost. */
static void restart(struct paxos_member *member)
{
    bool recorded = recorder.on;

    recorder_scene("kill %s", member->name);
    recorder_scene("start %s", member->name);
    RECORD(RECORD_MAIN, _("%s crashes and restarts"), member->name);
    recorder_mark(member->name, DIAGRAM_CRASH);
    recorder_mark(member->name, DIAGRAM_RESTART);
    recorder.on = false;
    for (size_t i = world.packets_count; i-- > 0;) {
        const struct paxos_packet *packet = &world.packets[i];
        const struct paxos_member *caller = packet->to->role == TO_PROPOSERS ? packet->to : packet->from;
        if (caller == member) {
            network_deliver(i, 0, true);
        }
    }
    member_crash(member, 0);
    member_start(member);
    recorder.on = recorded;
}

/* A step that is impossible in the current state does nothing. */
static void take_step(struct cluster_step step)
{
    struct paxos_member *member = &world.members[step.to % world.count];
    bool leads = member->proposer.phase == PROPOSER_LEADS;

    if (step.kind <= DO_LOSE) {
        move_message(step);
    } else if (step.kind == DO_RESTART) {
        restart(member);
    } else if (step.kind == DO_LOSE_DISK) {
        member_lose_disk(member);
        member_start(member);
    } else if (step.kind == DO_MISCONFIGURE) {
        member_misconfigure(member);
    } else if (step.kind == DO_REPLACE) {
        members_replace_acceptors(step.message);
    } else if (step.kind == DO_TIME_OUT && !leads) {
        recorder_scene("time %s", member->name);
        RECORD(RECORD_DETAIL, _("%s times out"), member->name);
        member->proposer.has_clock = true;
        member->proposer.deadline_ms = 0;
        member_tick(member, 0);
    } else if (step.kind != DO_TIME_OUT && leads) {
        recorder_scene("%s SET x %zu", member->name, world.operations_count + 1);
        client_ask(member, step.kind == DO_WRITE);
    }
}

/* Mostly delivers one of the newest messages, so that ballots get far before they are disturbed. Many Accepts
 * are lost, so that acceptors hold different values. */
static struct cluster_step choose_message(struct random *random, bool may_duplicate)
{
    unsigned roll = (unsigned)random_below(random, 100);
    size_t reach = roll % 4 == 0 ? world.packets_count : MIN(world.packets_count, NEWEST);
    const struct paxos_packet *packet = &world.packets[world.packets_count - 1 - random_below(random, reach)];
    struct cluster_step step = {DO_DELIVER, packet->message->type, packet->from->place, packet->to->place};
    unsigned fault_chance = step.message == PAXOS_ACCEPT ? 45 : 4; /* in percent, as `roll` is */

    if (roll < fault_chance) {
        step.kind = may_duplicate ? DO_DUPLICATE : DO_LOSE;
    }
    return step;
}

enum run_fault { ONLY_RESTARTS, PROPOSER_DISK, ACCEPTOR_DISK, WRONG_SETTINGS, NEW_ACCEPTORS };

/* Each run has at most one kind of fault besides restarts, because faults hide each other. */
static enum run_fault fault_of(const struct cluster_run *run)
{
    static const enum run_fault faults[] = {PROPOSER_DISK, PROPOSER_DISK, PROPOSER_DISK,
                                            ACCEPTOR_DISK, ACCEPTOR_DISK, WRONG_SETTINGS,
                                            NEW_ACCEPTORS, ONLY_RESTARTS, ONLY_RESTARTS};

    return run->stage == STAGE_SCRIPT ? faults[run->seed % COUNT_OF(faults)] : ONLY_RESTARTS;
}

static struct cluster_step choose_fault(struct random *random, const struct cluster_run *run,
                                        unsigned proposer)
{
    unsigned roll = (unsigned)random_below(random, 1 + ACCEPTORS);
    enum run_fault fault = fault_of(run);

    if (fault == PROPOSER_DISK) {
        return (struct cluster_step){DO_LOSE_DISK, .to = proposer};
    }
    /* Only the last acceptor loses its disk, because a majority must keep its disks. */
    if (fault == ACCEPTOR_DISK && roll < 2) {
        return (struct cluster_step){DO_LOSE_DISK, .to = world.acceptors[ACCEPTORS - 1].place};
    }
    if (fault == WRONG_SETTINGS && roll == 0) {
        return (struct cluster_step){DO_MISCONFIGURE, .to = proposer};
    }
    if (fault == NEW_ACCEPTORS && roll < 2) {
        return (struct cluster_step){DO_REPLACE, random_below(random, 1 << ACCEPTORS)};
    }
    return (struct cluster_step){DO_RESTART, .to = roll == 0 ? proposer : world.acceptors[roll - 1].place};
}

/* Draws the next step of a script. A new leader usually writes at once, because most bugs need several
 * ballots with different values in one instance. */
static struct cluster_step choose_step(struct random *random, const struct cluster_run *run)
{
    unsigned roll = (unsigned)random_below(random, 100);
    unsigned place = (unsigned)random_below(random, PROPOSERS);
    const struct proposer *proposer = &world.proposers[place].proposer;
    bool is_first = proposer->next == 1;
    bool is_rare = run->stage == STAGE_SCRIPT && random_below(random, 3) == 0;
    bool is_quiet = world.packets_count == 0;
    unsigned request_chance = is_first ? 90 : 25; /* in percent, as `roll` is */
    unsigned time_out_chance = proposer->phase == PROPOSER_FOLLOWS ? 12 : 5;

    if (roll < 4) {
        return choose_fault(random, run, place);
    }
    if (proposer->phase == PROPOSER_LEADS && (roll < request_chance || is_quiet)) {
        return (struct cluster_step){is_rare && !is_first ? DO_READ : DO_WRITE, .to = place};
    }
    if (roll < time_out_chance || is_quiet) {
        return (struct cluster_step){DO_TIME_OUT, .to = place};
    }
    return choose_message(random, is_rare);
}

static void run_script(struct cluster_run *run)
{
    struct random random = {random_mix(run->seed, run->stage)};

    paxos_world_begin(&(struct world_options){
        .acceptors = ACCEPTORS, .variant = run->variant, .scripted = true, .recorded = recorder.on});
    world.step = 1; /* At step 0, the first write would wait to share an instance with the second. */
    recorder_scene("hold");
    size_t count = run->replays ? run->count : CLUSTER_STEPS;
    for (size_t i = 0; i < count && !recorder.failed; i++) {
        if (!run->replays) {
            run->steps[run->count++] = choose_step(&random, run);
        }
        take_step(run->steps[i]);
        settle(run->stage);
    }
    if (run->stage == STAGE_SCRIPT) {
        check_linearizable();
    }
    paxos_world_end();
}

/* A replay first shrinks the schedule. Returns the properties that the run checks. */
static unsigned run_schedule(const struct cluster_run *run)
{
    static bool skipped[WORLD_STEPS];
    struct world_options options = paxos_world_options_of(run->seed, run->variant);
    bool recorded = recorder.on;

    options.reuses_ids = run->stage == STAGE_REUSED_IDS;
    memset(skipped, 0, sizeof skipped);
    if (run->replays && paxos_world_run(&options) >= 0) {
        paxos_world_shrink(&options, skipped, SHRINK_WORK);
        options.brief = recorder.property == PAXOS_LIVENESS;
    }
    options.recorded = recorded;
    paxos_world_run(&options);
    return options.stores > 0 ? ~0U : ~(1U << PAXOS_STORES);
}

static unsigned run_paxos(struct cluster_run *run)
{
    unsigned unchecked = 1U << PAXOS_LIVENESS | 1U << PAXOS_STORES | 1U << PAXOS_ANSWERS;

    if (run->stage >= STAGE_RANDOM) {
        return run_schedule(run);
    }
    if (run->stage == STAGE_SCENE) {
        unchecked |= 1U << PAXOS_LINEARIZABLE;
    }
    run_script(run);
    return ~unchecked;
}

const struct cluster_engine paxos_engine = {
    .run = run_paxos,
    .runs = {[STAGE_SCENE] = 4000, [STAGE_SCRIPT] = 6000, [STAGE_RANDOM] = 2700, [STAGE_REUSED_IDS] = 300},
    .scripted_stages = STAGE_RANDOM,
    .scene_properties = 1U << PAXOS_AGREEMENT | 1U << PAXOS_PROMISES_KEPT | 1U << PAXOS_VALUES_KEPT,
    .scene_head = "part paxos 2 3 1",
    .legend = N_("Ballot 2.1 is round 2 of proposer-1. [1: x=7] is a value for instance 1.")};
