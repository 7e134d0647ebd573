/* A depth-first search. Two runs lead to the same state if each node has taken the same steps, and the
 * checker has seen the same events in the same order. The search does not compare the variables of nodes,
 * because only some libraries can: its claims are the same in every language. */
#include "course/engine/search/exhaustive.h"

#include "common/memory.h"
#include "course/engine/world/calm.h"

#include <stdlib.h>

/* Longer runs and fuller networks are not small. The world itself drops messages only far above this. */
#define DEPTH_MAX         120
#define SMALL_PACKETS_MAX 60

#define WORK_OF_COPY 1

/* One more request multiplies the work at least so much, so a size that cannot end is not begun. */
#define GROWTH_MIN 4

#define SMALLEST_SIZE_PERCENT 30 /* of the work */

struct frame {
    struct world world;
    uint64_t histories[NODES_MAX]; /* hashes of each node's steps */
    int requests_left, faults_left;
};

struct explorer {
    struct harness *harness;
    struct level_result *result;
    uint64_t work_limit;
    struct hash_set states;
    bool has_left_out_fault;
    bool has_given_up;
    struct frame frames[DEPTH_MAX + 1]; /* the run so far, after each of its steps */
};

static bool is_over(const struct explorer *explorer)
{
    return explorer->has_given_up || explorer->result->broken != 0 ||
           harness_has_fatal_error(explorer->harness);
}

/* ---- kinds of steps ---- */

static bool is_fault(const struct move *move)
{
    return move->kind == MOVE_TIMER || move->kind == MOVE_CRASH || move->is_again;
}

/* Every run has the scripts of exact clients, so only those of the others make it larger. */
static bool is_extra_request(const struct world *world, const struct move *move)
{
    return move->kind == MOVE_REQUEST && !world->level->clients[move->client].is_exact &&
           world->nodes[move->node].script_at[move->client] == 0;
}

/* A run may end when its clients wait and its messages have arrived. In a network that loses, it may also end
 * with as many losses as it has faults left. The world has its offers. */
static bool may_end(struct explorer *explorer, const struct frame *frame)
{
    const struct world *world = &frame->world;
    int under_way = 0;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (offer->kind == MOVE_REQUEST && !is_extra_request(world, offer)) {
            return false;
        }
        under_way += offer->kind == MOVE_DELIVER && !offer->is_again;
    }
    int losses_max = world->level->loses ? frame->faults_left : 0;
    explorer->has_left_out_fault |= world->level->loses && under_way > losses_max;
    return under_way <= losses_max;
}

static uint16_t count_visible(const struct reaction *reaction)
{
    uint16_t count = 0;

    for (size_t i = 0; reaction != nullptr && i < reaction->count && i < ACTIONS_MAX; i++) {
        count += node_action_is_visible(&reaction->actions[i]);
    }
    return count;
}

/* ---- the search of one size ---- */

static void explore(struct explorer *explorer, struct frame *frame);

/* `frame` is a copy that has no further use. */
static void judge(struct explorer *explorer, struct frame *frame)
{
    struct world *world = &frame->world;
    unsigned broken = world_has_stopped(world) ? world_judge(world) : calm_play(world, PATIENCE_FULL);

    explorer->has_given_up |= world->has_used_chance;
    if (broken != 0) {
        level_result_record(explorer->result, world, broken);
    }
}

static struct frame *copy_frame(struct explorer *explorer, struct frame *frame)
{
    struct frame *next = frame + 1;

    world_copy(&next->world, &frame->world);
    memcpy(next->histories, frame->histories, sizeof next->histories);
    next->requests_left = frame->requests_left;
    next->faults_left = frame->faults_left;
    explorer->harness->work += WORK_OF_COPY;
    return next;
}

static uint64_t hash_move(const struct move *move)
{
    uint64_t numbers = (uint64_t)move->kind << 40 | (uint64_t)move->peer << 32 |
                       (uint64_t)move->client << 24 | (uint64_t)move->is_again << 16 | move->crash_point;

    return hash_add(hash_add(numbers, move->name), move->body);
}

static uint64_t hash_state(const struct frame *frame)
{
    uint64_t hash = frame->world.observations.hash;

    for (int node = 0; node < frame->world.trace.size; node++) {
        hash = hash_add(hash, frame->histories[node]);
    }
    return hash;
}

static void try_move(struct explorer *explorer, struct frame *frame, struct move move)
{
    int faults = is_fault(&move) + (move.crash_point > 0);
    int requests = is_extra_request(&frame->world, &move);

    explorer->has_left_out_fault |= faults > frame->faults_left;
    if (faults > frame->faults_left || requests > frame->requests_left || is_over(explorer)) {
        return;
    }
    struct frame *next = copy_frame(explorer, frame);
    next->faults_left -= faults;
    next->requests_left -= requests;
    next->histories[move.node] = hash_add(next->histories[move.node], hash_move(&move));
    world_take(&next->world, move);
    if (hash_set_add(&explorer->states, hash_state(next))) {
        explore(explorer, next);
    }
}

/* Also tries a crash after each visible action of the step. */
static void try_offer(struct explorer *explorer, struct frame *frame, struct move move)
{
    bool may_crash = move_may_crash(&move) && world_may_crash(&frame->world, move.node);

    try_move(explorer, frame, move);
    if (may_crash && frame->faults_left > 0 && !is_over(explorer)) {
        uint16_t visible = count_visible(world_foresee(&frame->world, move));
        for (move.crash_point = 1; move.crash_point < visible; move.crash_point++) {
            try_move(explorer, frame, move);
        }
    }
}

static void explore(struct explorer *explorer, struct frame *frame)
{
    struct world *world = &frame->world;

    if (frame == &explorer->frames[DEPTH_MAX] || world->packet_count > SMALL_PACKETS_MAX ||
        world->has_used_chance || explorer->harness->work >= explorer->work_limit) {
        explorer->has_given_up = true;
        return;
    }
    size_t count = world_offer(world);
    if (may_end(explorer, frame)) {
        judge(explorer, copy_frame(explorer, frame));
    }
    for (size_t i = 0; i < count && !is_over(explorer); i++) {
        try_offer(explorer, frame, world->offers[i]);
    }
}

/* Counts through the givens of the nodes. A level repeats a given to make it likelier, which changes nothing
 * here. Returns false after the last combination. */
static bool next_givens(struct trace *settings, const struct exercise_level *level)
{
    for (int node = 0; node < settings->size; node++) {
        for (int given = settings->givens[node] + 1; given < level->given_count; given++) {
            int first = 0;
            while (level->givens[first] != level->givens[given]) {
                first++;
            }
            if (first == given) {
                settings->givens[node] = (uint8_t)given;
                return true;
            }
        }
        settings->givens[node] = 0;
    }
    return false;
}

/* Returns true if all runs of the size keep the guarantees. */
static bool try_size(struct explorer *explorer, struct trace settings, int extra_requests, int faults)
{
    struct frame *first = &explorer->frames[0];

    explorer->has_given_up = explorer->has_left_out_fault = false;
    do {
        world_begin(&first->world, explorer->harness, &settings);
        first->requests_left = extra_requests;
        first->faults_left = faults;
        explore(explorer, first);
    } while (!is_over(explorer) && next_givens(&settings, first->world.level));
    hash_set_free(&explorer->states);
    return !is_over(explorer);
}

/* ---- growing sizes ---- */

static int count_scripts(const struct exercise_level *level, bool is_exact)
{
    int count = 0;

    for (int client = 0; client < level->client_count; client++) {
        count += level->clients[client].is_exact == is_exact ? level->clients[client].times : 0;
    }
    return count;
}

/* Adds requests to runs with so many nodes while `work` lasts. Returns true if a size was complete. */
static bool try_nodes(struct explorer *explorer, struct trace settings, uint64_t work, uint64_t first_work)
{
    const struct harness *harness = explorer->harness;
    const struct exercise_level *level = &harness->exercise->levels[settings.level];
    struct complete_size size = {};
    uint64_t work_limit = harness->work + work;
    int faults = level->loses || level->duplicates || level->crashes > 0;
    int exact = count_scripts(level, true);
    int extra_max = count_scripts(level, false);

    explorer->work_limit = harness->work + first_work;
    for (int extra = exact == 0 && extra_max > 0; extra <= extra_max; extra++) {
        uint64_t before = harness->work;
        if (!try_size(explorer, settings, extra, faults)) {
            break;
        }
        size = (struct complete_size){settings.size, exact + extra,
                                      explorer->has_left_out_fault ? faults : ANY_FAULTS};
        explorer->work_limit = work_limit;
        if (harness->work + GROWTH_MIN * (harness->work - before) > work_limit) {
            break;
        }
    }
    if (size.nodes > 0) {
        explorer->result->complete[explorer->result->complete_count++] = size;
    }
    return size.nodes > 0;
}

bool exhaustive_search(struct harness *harness, int level, uint64_t work, struct level_result *result)
{
    const struct exercise_level *settings = &harness->exercise->levels[level];
    uint64_t work_limit = harness->work + work;

    if (settings->within_ms > 0 || level_has_lasting_fault(settings)) {
        return false;
    }
    struct explorer *explorer = memory_new_zeroed(1, sizeof *explorer);
    explorer->harness = harness;
    explorer->result = result;
    for (int i = 0; i < settings->size_count && harness->work < work_limit; i++) {
        uint64_t share = (work_limit - harness->work) / (uint64_t)(settings->size_count - i);
        uint64_t first_work = work * SMALLEST_SIZE_PERCENT / 100;
        struct trace trace = {.level = level, .size = settings->sizes[i]};
        if (!try_nodes(explorer, trace, share, first_work < share ? first_work : share)) {
            break;
        }
    }
    for (int depth = 0; depth <= DEPTH_MAX; depth++) {
        world_free(&explorer->frames[depth].world);
    }
    free(explorer);
    return result->complete_count > 0;
}
