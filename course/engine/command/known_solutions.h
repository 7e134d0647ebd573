/* `lab try EXERCISE --solutions`: checks an exercise against a list of right and wrong solutions. */
#ifndef ORDEM_ENGINE_KNOWN_SOLUTIONS_H
#define ORDEM_ENGINE_KNOWN_SOLUTIONS_H

#include "course/engine/command/try_exercise.h"
#include "course/engine/exercise/exercise.h"

/* Prints a line for each solution. The exercise passes if each of them is what the list says. */
enum exercise_status exercise_check_solutions(const struct exercise *exercise, const char *list,
                                              uint64_t seed);

/* Tries the mutants of the list's first right solution in Python (mutants.h). */
enum exercise_status exercise_check_mutants(const struct exercise *exercise, const char *list, uint64_t seed);

#endif
