/* --algorithm NAME: an exercise that also demands a named algorithm. The file algorithms/NAME.txt in the
 * exercise's folder adds guarantees about the messages, and lists the levels anew. */
#ifndef ORDEM_ENGINE_ALGORITHM_H
#define ORDEM_ENGINE_ALGORITHM_H

#include "course/engine/exercise/exercise.h"
#include "lab/base/arguments.h"

#define ALGORITHM_SETTINGS "algorithms/%s.txt"

#define ALGORITHM_ANY "any" /* in place of a name, it asks for the exercise as it is */

/* Adds the names of the exercise's algorithms, sorted. */
void algorithm_list(const struct exercise *exercise, struct arguments *names);

/* Changes an exercise that has just been opened. With nullptr or ALGORITHM_ANY it stays as it is.
 * ERROR_CONFIG.
 */
int algorithm_apply(struct exercise *exercise, const char *name, struct error *error);

/* True if the exercise demands its default algorithm. That one only demands outputs, so a program that breaks
 * one of its guarantees may be correct, and gets no grade. */
bool algorithm_is_default(const struct exercise *exercise);

/* The name of the file that lists the known solutions: solutions.txt, or solutions-ALGORITHM.txt. */
const char *algorithm_solutions_file(const struct exercise *exercise);

#endif
