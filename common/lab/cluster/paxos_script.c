/* Short scripts for Paxos: two proposers, three acceptors, instant disks. A message waits until a step delivers it. */
#include "common/lab/cluster/paxos_world.h"

#include "common/random.h"

#define PROPOSERS   2
#define ACCEPTORS   3
#define SHRINK_WORK 1000000 /* steps and packets, for a random schedule */
#define KEEP_COPY   63      /* the draw with which network_deliver duplicates a packet */

enum { DO_DELIVER, DO_DUPLICATE, DO_LOSE, DO_TIME_OUT, DO_WRITE, DO_READ, DO_RESTART };

/* `lab live` cannot hold heartbeats or duplicate Paxos messages, so only STAGE_SCRIPT does that. */
enum { STAGE_SCENE, STAGE_SCRIPT, STAGE_RANDOM };

static struct paxos_world world;

static bool takes_part(const struct paxos_member *member)
{
    return member->id <= (member->role == TO_PROPOSERS   ? PROPOSERS
                          : member->role == TO_ACCEPTORS ? ACCEPTORS
                                                         : 1);
}

/* Flushes the disks, and delivers the messages that are not part of phases 1 and 2. */
static void settle(unsigned stage)
{
    for (size_t i = 0;;) {
        world_flush(&world);
        while (i < world.packets_count && world.packets[i].message->type <= PAXOS_NACK &&
               takes_part(world.packets[i].to)) {
            i++;
        }
        if (i == world.packets_count) {
            return;
        }
        bool is_lost = stage == STAGE_SCRIPT && world.packets[i].message->type == PAXOS_HEARTBEAT;
        network_deliver(&world, i, 0, is_lost || !takes_part(world.packets[i].to));
    }
}

/* Applies to the oldest message of that type between those members. */
static void move_message(struct cluster_step step)
{
    for (size_t i = 0; i < world.packets_count; i++) {
        const struct paxos_packet *packet = &world.packets[i];
        if (packet->from->place == step.from && packet->to->place == step.to &&
            packet->message->type == step.message) {
            trace_scene("%s %s from %s to %s", step.kind == DO_LOSE ? "lose" : "let",
                        packet->to->role == TO_LEARNERS ? "learn" : paxos_type_name(packet->message->type),
                        packet->from->name, packet->to->name);
            network_deliver(&world, i, step.kind == DO_DUPLICATE ? KEEP_COPY : 0, step.kind == DO_LOSE);
            return;
        }
    }
}

/* As in `lab live`, a waiting request and its answer end with the process that made the call. */
static void restart(struct paxos_member *member)
{
    bool traced = trace.on;

    trace_scene("kill %s", member->name);
    trace_scene("start %s", member->name);
    TRACE(TRACE_MAIN, _("%s crashes and restarts"), member->name);
    trace.on = false;
    for (size_t i = world.packets_count; i-- > 0;) {
        const struct paxos_packet *packet = &world.packets[i];
        const struct paxos_member *caller = packet->to->role == TO_PROPOSERS ? packet->to : packet->from;
        if (caller == member) {
            network_deliver(&world, i, 0, true);
        }
    }
    member_crash(&world, member, 0);
    member_start(&world, member);
    trace.on = traced;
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
    } else if (step.kind == DO_TIME_OUT && !leads) {
        trace_scene("time %s", member->name);
        TRACE(TRACE_DETAIL, _("%s times out"), member->name);
        member->proposer.has_clock = true;
        member->proposer.deadline_ms = 0;
        member_tick(&world, member, 0);
    } else if (step.kind != DO_TIME_OUT && leads) {
        trace_scene("%s SET x %zu", member->name, world.operations_count + 1);
        client_ask(&world, member, step.kind == DO_WRITE);
    }
}

/* Mostly delivers one of the newest messages, so that ballots get far before they are disturbed. */
static struct cluster_step choose_step(struct random *random, unsigned stage)
{
    unsigned luck = (unsigned)random_below(random, 100);
    unsigned proposer = (unsigned)random_below(random, PROPOSERS);
    bool is_rare = stage == STAGE_SCRIPT && random_below(random, 3) == 0;

    if (luck < 4) {
        return (struct cluster_step){DO_RESTART, .to = luck == 0 ? proposer : WORLD_PROPOSERS + luck - 1};
    }
    if (luck < 11 || world.packets_count == 0) {
        return (struct cluster_step){luck < 11 || world.members[proposer].proposer.phase != PROPOSER_LEADS
                                         ? DO_TIME_OUT
                                         : DO_WRITE,
                                     .to = proposer};
    }
    if (luck < 25) {
        return (struct cluster_step){is_rare ? DO_READ : DO_WRITE, .to = proposer};
    }
    size_t reach = luck % 4 == 0 || world.packets_count < 5 ? world.packets_count : 5;
    const struct paxos_packet *packet = &world.packets[world.packets_count - 1 - random_below(random, reach)];
    return (struct cluster_step){luck >= 40 ? DO_DELIVER
                                 : is_rare  ? DO_DUPLICATE
                                            : DO_LOSE,
                                 packet->message->type, packet->from->place, packet->to->place};
}

static void run_script(struct cluster_run *run)
{
    struct random random = {random_mix(run->seed, run->stage)};

    world_begin(&world, &(struct world_options){.acceptors = ACCEPTORS,
                                                .variant = run->variant,
                                                .scripted = true,
                                                .traced = trace.on});
    world.step = 1; /* at step 0, a write would wait for the next one */
    trace_scene("hold");
    for (size_t i = 0; i < (run->replays ? run->count : CLUSTER_STEPS) && !trace.failed; i++) {
        if (!run->replays) {
            run->steps[run->count++] = choose_step(&random, run->stage);
        }
        take_step(run->steps[i]);
        settle(run->stage);
    }
    if (run->stage == STAGE_SCRIPT) {
        check_linearizable(&world);
    }
    world_end(&world);
}

static unsigned run_paxos(struct cluster_run *run)
{
    if (run->stage != STAGE_RANDOM) {
        run_script(run);
        return ~(1U << PAXOS_LIVENESS | 1U << PAXOS_STORES | 1U << PAXOS_ANSWERS |
                 (run->stage == STAGE_SCENE ? 1U << PAXOS_LINEARIZABLE : 0));
    }
    struct world_options options = world_options_of(run->seed, run->variant);
    static bool skipped[WORLD_STEPS];
    bool traced = trace.on;

    memset(skipped, 0, sizeof skipped);
    if (run->replays && world_run(&world, &options) >= 0) {
        world_shrink(&world, &options, skipped, SHRINK_WORK);
        options.brief = trace.property == PAXOS_LIVENESS;
    }
    options.traced = traced;
    world_run(&world, &options);
    return options.stores > 0 ? ~0U : ~(1U << PAXOS_STORES);
}

const struct cluster_engine paxos_engine = {
    .run = run_paxos,
    .runs = {[STAGE_SCENE] = 8000, [STAGE_SCRIPT] = 4000, [STAGE_RANDOM] = 3000},
    .scripted_stages = STAGE_RANDOM,
    .scene_properties = ~0U,
    .scene_part = "paxos 2 3 1",
    .legend = N_("Ballot 2.1 is round 2 of proposer-1. [1: x=7] is a value for instance 1.")};
