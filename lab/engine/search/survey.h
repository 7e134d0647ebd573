/* Tries a solution at all levels of an exercise: searches for failing runs on all processors, and shrinks
 * them. The same solution, options and seed give the same survey, with any number of processors.
 *
 *     exercise_open(&exercise, "raft", &error);
 *     solution_build(&solution, &(struct solution_options){exercise.home, files}, &trouble);
 *     survey_run(&survey, &exercise, &solution, &(struct survey_options){.seed = 1});
 *     tale_tell(&survey.testbed, &survey.levels[0].findings[1].course, 1, TALE_SHORT, &tale);
 *     survey_close(&survey); */
#ifndef ORDEM_NODES_SURVEY_H
#define ORDEM_NODES_SURVEY_H

#include "lab/engine/search/cost.h"
#include "lab/engine/search/search.h"

struct survey_options {
    uint64_t seed;    /* the student's program never gets it */
    bool is_complete; /* goes on after a failure, for a result of each guarantee at each level */
    unsigned levels;  /* the set of levels to try; 0 for all */
    int processors;   /* 0 for all */
};

enum level_outcome {
    LEVEL_NOT_TRIED,
    LEVEL_PASSES,
    LEVEL_PASSES_SO_FAR, /* the search ended early, because another level fails */
    LEVEL_FAILS,
};

/* It must not be moved while it is open. */
struct survey {
    struct testbed testbed; /* if it has a trouble, the other fields mean nothing */
    struct level_result levels[LEVELS_MAX];
    enum level_outcome outcomes[LEVELS_MAX];
    struct costs costs;
};

/* It forks, and waits only for its own children. The caller closes the survey. */
void survey_run(struct survey *survey, const struct exercise *exercise, const struct solution *solution,
                const struct survey_options *options);

/* The first level that fails, which may be a challenge; or -1. */
int survey_first_failure(const struct survey *survey);

/* The guarantee whose story is told for a level that fails: the one with the shortest run. */
int survey_first_guarantee(const struct survey *survey, int level);

/* True if no level fails, except for challenges. */
bool survey_passes(const struct survey *survey);

void survey_close(struct survey *survey);

#endif
