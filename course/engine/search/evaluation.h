/* Tries a solution at all levels of an exercise: searches for failing runs on all processors, and shrinks
 * them. The same solution, options and seed give the same evaluation, with any number of processors.
 *
 *     exercise_open(&exercise, "raft", &error);
 *     solution_build(&solution, &(struct solution_options){exercise.home, files}, &fatal_error);
 *     evaluation_run(&evaluation, &exercise, &solution, &(struct evaluation_options){.seed = 1});
 *     story_tell(&evaluation.harness, &evaluation.levels[0].counterexamples[1].trace, 1, STORY_SHORT,
 * &story); evaluation_close(&evaluation); */
#ifndef ORDEM_ENGINE_EVALUATION_H
#define ORDEM_ENGINE_EVALUATION_H

#include "course/engine/search/search.h"
#include "course/engine/world/cost.h"

struct evaluation_options {
    uint64_t seed;    /* of the full levels; the student's program never gets it */
    bool is_complete; /* goes on after a failure, for a result of each guarantee at each full level */
    unsigned levels;  /* the set of levels to try; 0 for all */
    int processors;   /* 0 for all */

    /* After a failure, the gentle levels that can still earn points are always searched. With this, the full
     * ones are, too. A complete evaluation does that anyway. */
    bool wants_points;

    /* The caller needs only the verdict. The first failure then ends all work, and its run is not shrunk. */
    bool wants_only_verdict;

    /* A level that is too slow causes no fatal error, so that the other levels keep their points. */
    bool accepts_slowness;
};

enum level_outcome {
    LEVEL_NOT_TRIED,
    LEVEL_PASSES,
    LEVEL_PASSES_SO_FAR, /* the search ended early, because another level fails */
    LEVEL_FAILS,
    LEVEL_TOO_SLOW, /* no run fails, but the search could not follow the waiting of the nodes (waits.h) */
};

/* It must not be moved while it is open. */
struct evaluation {
    struct harness harness; /* if it has a fatal error, the other fields mean nothing */
    struct level_result levels[LEVELS_MAX];
    enum level_outcome outcomes[LEVELS_MAX];
    struct costs costs;
};

/* It forks, and waits only for its own children. The caller closes the evaluation. */
void evaluation_run(struct evaluation *evaluation, const struct exercise *exercise,
                    const struct solution *solution, const struct evaluation_options *options);

/* The first level that fails, which may be a challenge; or -1. */
int evaluation_first_failure(const struct evaluation *evaluation);

/* The guarantee whose story is told for a level that fails: the one with the shortest run. */
int evaluation_first_guarantee(const struct evaluation *evaluation, int level);

/* The first full levels, if their channels are FIFO and those of the first level that fails are not; else 0.
 */
unsigned evaluation_fifo_levels(const struct evaluation *evaluation);

/* True if no level fails, except for challenges. A solution that is too slow has a fatal error instead,
 * unless the options accept that. */
bool evaluation_passes(const struct evaluation *evaluation);

void evaluation_close(struct evaluation *evaluation);

#endif
