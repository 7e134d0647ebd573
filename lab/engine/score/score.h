/* The default points of an exercise. `lab try --all`, `lab try --solutions` and `lab grade` all get them
 * here.
 *
 * A program that passes gets all points. Any other gets the lowest of these limits:
 *
 *     SCORE_IF_FAILING
 *     0 if it sends no message
 *     the percentage of the test runs in which it keeps all guarantees, at the levels that need the algorithm
 *     for each baseline, a limit that falls to 0 as the program repeats that baseline's failures
 *
 * The seed decides only whether the search finds a failure. */
#ifndef ORDEM_ENGINE_SCORE_H
#define ORDEM_ENGINE_SCORE_H

#include "lab/engine/score/baselines.h"
#include "lab/engine/search/evaluation.h"

#define SCORE_MOST       100
#define SCORE_IF_FAILING 90

/* It has no pointers, so processes can share it. */
struct score {
    int points;
    enum score_limit { LIMIT_NONE, LIMIT_FAILURE, LIMIT_NO_MESSAGES, LIMIT_RUNS, LIMIT_BASELINE } limit;
    struct sample samples[LEVELS_MAX]; /* a level that passes the search is not sampled */
    unsigned counted_levels;           /* a set: the required levels that no baseline passes */
    int clean_percent;                 /* the mean of these levels */

    /* The baseline whose failures the program repeats most; "" if it repeats none. */
    char baseline[BASELINE_NAME_MAX];
    int repeated_percent;
};

/* The evaluation must have been asked for all required levels; it need not be complete. `baselines` are
 * measured when a program first needs them. After a fatal error of the testbed, the result means nothing. */
struct score score_evaluation(struct evaluation *evaluation, struct baselines *baselines);

/* Appends the reasons for the points, in the user's language, with one sentence on each line. */
void score_explain(const struct score *score, const struct exercise *exercise, struct buffer *out);

#endif
