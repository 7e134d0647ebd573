#include "course/engine/world/harness.h"

/* An event after a history that the node has had before costs only the world's step. */
#define WORK_OF_NEW_EVENT 28
#define WORK_OF_NEW_TICK  7 /* an event after which the node only sets a timer */

/* The work of one question to the checker, and of each observation in it. */
#define WORK_OF_QUESTION    50
#define WORK_OF_OBSERVATION 4

void harness_open(struct harness *harness, const struct exercise *exercise, const struct solution *solution,
                  enum host_mode mode)
{
    *harness = (struct harness){
        .exercise = exercise,
        .host = {.solution = solution, .fatal_error = &harness->fatal_error, .mode = mode},
        .checker = {.exercise = exercise, .fatal_error = &harness->fatal_error},
    };
}

void harness_close(struct harness *harness)
{
    host_close(&harness->host);
    checker_close(&harness->checker);
    fatal_error_free(&harness->fatal_error);
    harness_forget(harness);
}

static bool is_invisible(const struct reaction *reaction)
{
    for (size_t i = 0; i < reaction->count; i++) {
        if (node_action_is_visible(&reaction->actions[i])) {
            return false;
        }
    }
    return true;
}

const struct reaction *harness_react(struct harness *harness, int node, struct node_memory *memory,
                                     struct node_event event)
{
    const struct reaction *reaction = host_react(&harness->host, node, &memory->state, event);
    uint64_t source = (uint64_t)node << 16 | (uint64_t)event.sender << 8 | event.kind;

    memory->history = hash_add(hash_add(memory->history, event.content->hash), source);
    if (reaction->reads_clock) {
        memory->history = hash_add(memory->history, (uint64_t)event.now_ms);
    }
    if (reaction->draws_random) {
        memory->history = hash_add(memory->history, event.seed);
    }
    if (hash_set_add(&harness->seen, memory->history) || harness->host.is_verifying) {
        bool is_tick = event.kind == ON_TIMER && is_invisible(reaction);
        harness->work += is_tick ? WORK_OF_NEW_TICK : WORK_OF_NEW_EVENT;
    }
    return reaction;
}

static void charge_question(struct harness *harness, uint64_t hash, size_t events)
{
    if (hash_set_add(&harness->seen, hash)) {
        uint64_t work = WORK_OF_QUESTION + WORK_OF_OBSERVATION * events;
        harness->work += work;
        harness->checker_work += work;
    }
}

struct brief_ruling harness_judge(struct harness *harness, const struct observations *observations)
{
    charge_question(harness, observations->hash, observations->count);
    if (observations->traffic.is_watched) {
        charge_question(harness, observations_hash_with_traffic(observations),
                        observations->count + observations->traffic.count);
    }
    return checker_judge(&harness->checker, observations);
}

void harness_forget(struct harness *harness)
{
    hash_set_free(&harness->seen);
}
