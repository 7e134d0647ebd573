/* The default points of a program (see ladder.h). `lab try`, the page and `lab grade` all get them here. */
#ifndef ORDEM_ENGINE_SCORE_H
#define ORDEM_ENGINE_SCORE_H

#include "course/engine/exercise/ladder.h"
#include "course/engine/search/evaluation.h"

/* It has no pointers, so processes can share it. */
struct score {
    bool is_known; /* false, with 0 points, if a search that decides about points has not ended */
    int points;
    unsigned passed, failed; /* sets of levels */
    unsigned too_slow;       /* these earn nothing either, but have no failing run */
    unsigned earned;         /* the levels that pass together with all that they need */
};

/* The score is known if the evaluation wanted points, was asked for all required levels, and has no fatal
 * error and no missing outputs. */
struct score score_evaluation(const struct evaluation *evaluation);

/* The first level at which the program lacks outputs that the default algorithm demands, or -1. Such a
 * program has no score. */
int score_find_missing_outputs(const struct evaluation *evaluation);

int score_of_level(const struct score *score, const struct exercise *exercise, int level);

/* The first level that fails or is too slow, among those that this one needs, or -1. */
int score_find_obstacle(const struct score *score, const struct exercise *exercise, int level);

#endif
