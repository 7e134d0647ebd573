/* --algorithm NAME: an exercise that also demands a named algorithm. The file algorithms/NAME.txt in the
 * exercise's folder adds guarantees about the messages, and lists the levels anew. */
#ifndef ORDEM_ENGINE_ALGORITHM_H
#define ORDEM_ENGINE_ALGORITHM_H

#include "course/engine/exercise/exercise.h"
#include "lab/base/arguments.h"

#define ALGORITHM_SETTINGS "algorithms/%s.txt"

/* Adds the names of the exercise's algorithms, sorted. */
void algorithm_list(const struct exercise *exercise, struct arguments *names);

/* Changes an exercise that has just been opened. With NULL it stays as it is. ERROR_CONFIG. */
int algorithm_apply(struct exercise *exercise, const char *name, struct error *error);

/* The name of the file that lists the known solutions: solutions.txt, or solutions-ALGORITHM.txt. */
const char *algorithm_solutions_file(const struct exercise *exercise);

#endif
