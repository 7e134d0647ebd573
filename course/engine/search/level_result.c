#include "course/engine/search/level_result.h"

#include "course/engine/world/replay.h"

void level_result_record(struct level_result *result, const struct world *world, unsigned broken)
{
    result->runs++;
    result->calm_runs += world->is_calm;
    result->steps += world->trace.count + world->lull_events;
    for (size_t i = 0; i < world->observations.count; i++) {
        result->outputs += world->observations.items[i].kind == OBSERVED_OUTPUT;
    }
    for (int guarantee = 0; (broken | world->broken_reported) != 0 && guarantee < GUARANTEES_MAX;
         guarantee++) {
        result->counterexamples[guarantee].runs += has_bit(world->broken_reported, guarantee);
        if (has_bit(broken, guarantee) && result->counterexamples[guarantee].runs++ == 0) {
            replay_record(world, &result->counterexamples[guarantee].trace);
        }
    }
    result->broken |= broken;
}

void level_result_add(struct level_result *result, const struct level_result *more)
{
    result->runs += more->runs;
    result->calm_runs += more->calm_runs;
    result->steps += more->steps;
    result->outputs += more->outputs;
    for (int i = 0; i < GUARANTEES_MAX; i++) {
        if (has_bit(more->broken & ~result->broken, i)) {
            trace_copy(&result->counterexamples[i].trace, &more->counterexamples[i].trace);
        }
        result->counterexamples[i].runs += more->counterexamples[i].runs;
    }
    result->broken |= more->broken;
}

void level_result_free(struct level_result *result)
{
    for (int i = 0; i < GUARANTEES_MAX; i++) {
        trace_free(&result->counterexamples[i].trace);
    }
    trace_free(&result->slowest);
    *result = (struct level_result){};
}
