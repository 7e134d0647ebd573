/* A round of the calm ending has two halves, and each reachable node gets the request `finally` between them.
 * A half ends after a time or after a number of steps, because nodes need not come to rest. */
#include "course/engine/world/calm.h"

#include "course/engine/world/timetable.h"

#include <assert.h>

#define FIRST_HALF_STEPS 120
#define LATENCY_MAX_MS   10 /* in later rounds; in the first, each message takes 1 ms */

/* A half of a later round lasts at least so many times the longest timer that a node has set. */
#define TIMERS_PER_HALF 2

/* After this round, more requests do not help nodes that have come to rest. */
#define LAST_ROUND_AT_REST 2

/* With `requests alone`, the request `finally` waits for an open script for at most so many halves. */
#define HALVES_FOR_SCRIPT 4

struct ending {
    struct world *world;
    uint32_t waited; /* in ticks, since the last request that began a wait */
    bool is_over;    /* see the world's `ends_at` */
};

/* A client goes on with its script, or begins one that each run must have. */
static bool find_request(const struct world *world, struct move *move)
{
    for (int client = 0; client < world->level->client_count; client++) {
        const struct exercise_client *settings = &world->level->clients[client];
        for (int node = 0; node < world->trace.size; node++) {
            int at = world->nodes[node].script_at[client];
            if ((at > 0 || settings->is_exact) && world_client_is_ready(world, client, node)) {
                int other = settings->script[at].request.names_other ? (node + 1) % world->trace.size : node;
                *move = (struct move){MOVE_REQUEST, (int8_t)node, (int8_t)other, (int8_t)client};
                return true;
            }
        }
    }
    return false;
}

bool calm_advance(struct world *world, int64_t until_ms, int latency_max_ms)
{
    struct move move = {};

    assert(world->is_calm);
    if (world_has_stopped(world)) {
        return false;
    }
    if (!find_request(world, &move)) {
        int64_t time_ms = timetable_find_next(&(struct timetable){latency_max_ms}, world, &move);
        if (time_ms > until_ms) {
            return false;
        }
        assert(time_ms >= world->clock_ms);
        world->clock_ms = time_ms;
    }
    world_take(world, move);
    return true;
}

/* Call it after each step, with the number of results before the step. The request `finally` begins a wait
 * only in the first round: later rounds repeat it because the nodes are still waiting. */
static void measure_wait(struct ending *ending, unsigned results_before, int round)
{
    struct world *world = ending->world;
    const struct move *move = &world->trace.moves[world->trace.count - 1];

    if (move->kind == MOVE_REQUEST || (move->kind == MOVE_FINALLY && round == 0)) {
        ending->waited = 0;
    }
    ending->waited += (uint32_t)timetable_length(world->was_tick);
    uint32_t steps = (ending->waited + TICKS_PER_STEP - 1) / TICKS_PER_STEP;
    if (world->results > results_before) {
        world->wait = steps > world->wait ? steps : world->wait;
    }
}

static void play_half(struct ending *ending, int round)
{
    struct world *world = ending->world;
    const struct exercise_level *level = world->level;
    int64_t length_ms = level->calm_ms / 2;
    int latency_max_ms = round == 0 ? 1 : LATENCY_MAX_MS;

    if (round > 0 && length_ms < (int64_t)TIMERS_PER_HALF * world->longest_timer_ms) {
        length_ms = (int64_t)TIMERS_PER_HALF * world->longest_timer_ms;
    }
    if (level->within_ms > 0 && level->within_ms < latency_max_ms) {
        latency_max_ms = level->within_ms;
    }
    int64_t until_ms = world->clock_ms + (length_ms << round);
    int ticks_left = FIRST_HALF_STEPS * TICKS_PER_STEP << round;
    while (ticks_left > 0 && !ending->is_over) {
        unsigned results = world->results;
        if (!calm_advance(world, until_ms, latency_max_ms)) {
            return;
        }
        measure_wait(ending, results, round);
        ticks_left -= timetable_length(world->was_tick);
        bool may_end = world->ends_at != 0 && world->results > results;
        ending->is_over = may_end && (world_broken_safety(world) & world->ends_at) != 0;
    }
}

/* Gives the nodes time to finish the open script, or the request `finally` before. The wait has a limit,
 * because an output that a script awaits need not come. */
static void await_turn(struct ending *ending, int round)
{
    int halves = 0;

    do {
        play_half(ending, round);
    } while (world_has_open_script(ending->world) && ++halves < HALVES_FOR_SCRIPT);
}

static void ask_node_finally(struct ending *ending, int node, int round)
{
    struct world *world = ending->world;
    int other = world->level->finally.names_other ? (node + 1) % world->trace.size : node;

    if (world->level->requests == REQUESTS_ALONE) {
        await_turn(ending, round);
    }
    if (!ending->is_over && !world_has_stopped(world)) {
        unsigned results = world->results;
        world_take(world, (struct move){MOVE_FINALLY, (int8_t)node, (int8_t)other});
        measure_wait(ending, results, round);
    }
}

static bool gets_finally(const struct world *world, int node, int round)
{
    const struct last_requests *last = &world->last_requests;

    return world_is_reachable(world, node) &&
           (!last->are_limited || (round == 0 && has_bit(last->nodes, node)));
}

static void ask_finally(struct ending *ending, int round)
{
    const struct world *world = ending->world;

    for (unsigned variant = 0; variant < world->level->finally.variants; variant++) {
        for (int node = 0; node < world->trace.size; node++) {
            if (gets_finally(world, node, round)) {
                ask_node_finally(ending, node, round);
            }
        }
    }
}

static bool may_go_on(const struct world *world, int round)
{
    bool has_requests = world->level->finally.type != nullptr && round < LAST_ROUND_AT_REST;

    return (has_requests || !world_is_at_rest(world)) && world->observations.count < OBSERVATIONS_MAX / 4;
}

static unsigned play_rounds(struct world *world, enum patience patience)
{
    unsigned progress = exercise_progress(world->harness->exercise);
    struct ending ending = {world};
    unsigned broken = 0;

    for (int round = 0; round < (int)patience; round++) {
        play_half(&ending, round);
        if (!ending.is_over) {
            ask_finally(&ending, round);
            play_half(&ending, round);
        }
        broken = world_judge(world);
        bool is_waiting = (broken & progress) != 0 || (broken == 0 && world_owes_skipped_progress(world));
        if (!is_waiting || ending.is_over || !may_go_on(world, round)) {
            break;
        }
    }
    return broken;
}

static void heal_partition(struct world *world)
{
    for (int node = 0; node < world->trace.size; node++) {
        if (has_bit(world->cut_off, node)) {
            world_take(world, (struct move){MOVE_RECONNECT, (int8_t)node});
        }
    }
}

unsigned calm_play(struct world *world, enum patience patience)
{
    world_become_calm(world);
    for (int node = 0; world->level->must_restart && node < world->trace.size; node++) {
        if (!world->nodes[node].is_up && !has_bit(world->stopped, node) && !world_has_stopped(world)) {
            world_take(world, (struct move){MOVE_START, (int8_t)node});
        }
    }
    unsigned broken = play_rounds(world, patience);
    bool has_failed = (broken & (exercise_progress(world->harness->exercise) | world->ends_at)) != 0;
    if (!world->level->has_partition || world->cut_off == 0 || has_failed || world_has_stopped(world)) {
        return broken;
    }
    heal_partition(world);
    return play_rounds(world, patience);
}
