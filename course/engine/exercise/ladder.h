/* The points of an exercise's levels. A program gets the points of each level that it passes, if it also
 * passes the levels that this one needs. The last required level needs all others, so 100 points are a pass.
 */
#ifndef ORDEM_ENGINE_LADDER_H
#define ORDEM_ENGINE_LADDER_H

#include "course/engine/exercise/exercise.h"

#define LADDER_POINTS 100

/* Gives the last required level the points that the others leave. */
void ladder_fill_last(struct exercise *exercise);

/* Refuses `points` and `needs` lines that do not fit together. ERROR_CONFIG. */
int ladder_check(const struct exercise *exercise, struct error *error);

/* Gives the last required level its needs, and the points that the others leave. Without any `points` line,
 * the required levels get equal shares, and each needs those before it. */
void ladder_complete(struct exercise *exercise);

/* The levels whose points a program can still get after it has failed this set, and those that they need. */
unsigned ladder_within_reach(const struct exercise *exercise, unsigned failed);

#endif
