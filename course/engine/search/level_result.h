/* The counts and the failing runs of one level's searches. */
#ifndef ORDEM_ENGINE_LEVEL_RESULT_H
#define ORDEM_ENGINE_LEVEL_RESULT_H

#include "course/engine/world/world.h"

/* Initialise it with zeros. */
struct level_result {
    uint64_t runs, calm_runs, steps;
    uint64_t outputs; /* 0 for a program that does nothing */
    unsigned broken;  /* a set of the guarantees that the level demands */
    struct counterexample {
        uint64_t runs;      /* that broke the guarantee */
        struct trace trace; /* one of them, if the guarantee is in `broken` */
    } counterexamples[GUARANTEES_MAX];

    /* The search could not follow the waiting of the nodes (waits.h). The trace has the longest wait. Only
     * the first shard decides that, so level_result_add leaves both alone. */
    bool is_too_slow;
    struct trace slowest;

    /* The sizes of which every run was tried (exhaustive.h). The counts above do not include these runs. */
    struct complete_size {
        int nodes;
        int requests; /* at most so many scripts of clients */
        int faults;   /* at most so many time-outs, crashes, losses and duplicates */
    } complete[NODES_MAX];
    int complete_count;
};

#define ANY_FAULTS (-1) /* the level and the solution allow no more than were tried */

/* Counts a finished run, which has broken this set of guarantees. */
void level_result_record(struct level_result *result, const struct world *world, unsigned broken);

/* Adds the counts of `more`, and its failing runs for guarantees that have none yet. */
void level_result_add(struct level_result *result, const struct level_result *more);

void level_result_free(struct level_result *result);

#endif
