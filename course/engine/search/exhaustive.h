/* Tries all runs of small sizes, as a model checker does.
 *
 * A size is a number of nodes, of requests, and of faults. The search tries every given, and every order of
 * the steps. When nothing is left to do, the run gets its calm ending. The search claims nothing for a level
 * with a bound on delays or a minority, nor for a solution that depends on the clock or on random numbers. */
#ifndef ORDEM_ENGINE_EXHAUSTIVE_H
#define ORDEM_ENGINE_EXHAUSTIVE_H

#include "course/engine/search/level_result.h"

/* Tries growing sizes while the work lasts. It adds the complete sizes to `result`, or the first failing run.
 * Returns false if even the smallest size was too much. */
bool exhaustive_search(struct harness *harness, int level, uint64_t work, struct level_result *result);

#endif
