/* The tactic of this file, with a mistake that needs it (tactic.h):
 *
 *   amnesia  raft/raft-saves-only-if-longer.py at restarts
 */
#include "course/engine/search/run.h"

#include "common/memory.h"
#include "course/engine/search/amnesia.h"
#include "course/engine/world/world_clock.h"

#include <stdlib.h>

/* Steps in which a node only counts are free, until a run has so many of them. */
#define FREE_STEPS_MAX 600

/* A node that repeats its messages must not reach the limit of the network in free steps. */
#define CONGESTED_FROM (PACKETS_MAX / 8)

#define WORK_OF_RUN 40 /* besides its steps; otherwise a small level would repeat its few runs for long */

#define CHANCE_OF_PROBING 0.35 /* a run looks for nodes that know more than their disks */

static size_t count_steps(const struct run *run)
{
    return run->world.trace.count - run->free_steps;
}

/* Takes a step, and notes the situations that it leads to. */
static void take(struct run *run, struct move move)
{
    struct world *world = &run->world;
    struct situations *situations = &run->situations;

    world_take(world, move);
    if (!run->plan.notes_situations || world_has_stopped(world)) {
        return;
    }
    situations_follow(situations, world);
    situations_update(situations, world);
    world->harness->work += (uint64_t)situations->changed_count;
    for (int i = 0; i < situations->changed_count && count_steps(run) <= (size_t)world->level->steps; i++) {
        *memory_add(run->visits, run->visit_count, run->visit_capacity) =
            (struct corpus_visit){situations->changed[i], world->trace.count, count_steps(run)};
    }
}

/* Crashes and restarts a node that would forget something, if there is one. */
static void try_amnesia(struct run *run)
{
    struct world *world = &run->world;
    int first = (int)random_below(&run->random, (uint64_t)world->trace.size);

    for (int i = 0; i < world->trace.size && !world_has_stopped(world); i++) {
        int8_t node = (int8_t)((first + i) % world->trace.size);
        if (world_may_crash(world, node) && amnesia_threatens(world, node, run->plan.count_max)) {
            take(run, (struct move){MOVE_CRASH, node});
            situations_mark_forgetting(&run->situations);
            if (!world_has_stopped(world)) {
                take(run, (struct move){MOVE_START, node});
            }
            return;
        }
    }
}

void run_begin(struct run *run, struct harness *harness, struct run_plan plan)
{
    run->plan = plan;
    run->random = (struct random){plan.seed};
    run->visit_count = 0;
    run->free_steps = plan.free_steps;
    run->free_work = 0;
    run->state = RUN_REPEATS;
    harness->work += WORK_OF_RUN;
    world_begin(&run->world, harness, &plan.start);
    situations_begin(&run->situations, plan.shapes);
}

/* The planned steps are possible as they are, unless a node does not do the same twice. Returns false if the
 * run waits. */
static bool repeat_start(struct run *run)
{
    struct world *world = &run->world;
    const struct trace *start = &run->plan.start;

    while (world->trace.count < start->count && world_is_possible(world, start->moves[world->trace.count])) {
        struct move move = start->moves[world->trace.count];
        if (!world_prepare(world, move)) {
            return false;
        }
        world_take(world, move);
        situations_follow(&run->situations, world);
    }
    return true;
}

static void begin_choosing(struct run *run)
{
    struct world *world = &run->world;

    situations_update(&run->situations, world);
    run->situations.has_forgotten = run->plan.has_forgotten;
    run->length = world->trace.count + run->plan.steps;
    run->probes = world->level->may_restart && run->plan.notes_situations &&
                  tactic_chance("amnesia", &run->random, CHANCE_OF_PROBING);
    if (run->probes && world->trace.count > 0) {
        try_amnesia(run);
    }
    nemesis_begin(&run->nemesis, &run->random, world, run->plan.is_busy);
    if (run->plan.is_comeback) {
        phase_first_of_comeback(&run->nemesis.phase, world);
    }
    counting_begin(&run->nemesis.counting, run->plan.first_count_max, run->plan.count_max);
    run->state = RUN_CHOOSES;
}

static bool has_steps_left(const struct run *run)
{
    const struct world *world = &run->world;
    bool is_extended = world->trace.count >= run->plan.start.count + run->plan.steps;
    bool is_congested = is_extended && world->packet_count > CONGESTED_FROM;

    return world->trace.count < run->length && !world_has_backed_off(world) && !is_congested;
}

static void take_chosen(struct run *run)
{
    size_t length_max = run->plan.start.count + run->plan.steps + FREE_STEPS_MAX;
    uint64_t work_before = run->world.harness->work;

    nemesis_refine(&run->nemesis, &run->world, &run->chosen);
    take(run, run->chosen);
    if (counting_follow(&run->nemesis.counting, &run->world)) {
        run->length += run->length < length_max;
        run->free_steps++;
        run->free_work += run->chosen.kind != MOVE_TICKS ? run->world.harness->work - work_before : 0;
    }
    if (run->probes && run->situations.has_spoken) {
        try_amnesia(run);
    }
}

bool run_advance(struct run *run)
{
    if (run->state == RUN_REPEATS) {
        if (!repeat_start(run)) {
            return false;
        }
        begin_choosing(run);
    }
    while (run->state != RUN_IS_OVER) {
        if (run->state == RUN_HAS_CHOSEN) {
            take_chosen(run);
        }
        bool has_chosen = has_steps_left(run) && nemesis_choose(&run->nemesis, &run->world, &run->chosen);
        run->state = has_chosen ? RUN_HAS_CHOSEN : RUN_IS_OVER;
        if (has_chosen && !world_prepare(&run->world, run->chosen)) {
            return false;
        }
    }
    return true;
}

void run_free(struct run *run)
{
    world_free(&run->world);
    free(run->visits);
}
