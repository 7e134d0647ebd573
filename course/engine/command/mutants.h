/* `lab try EXERCISE --solutions --mutants`: makes small changes to a right solution, and lists those that
 * still pass. Such a survivor is harmless, or it shows a promise that no run tests. */
#ifndef ORDEM_ENGINE_MUTANTS_H
#define ORDEM_ENGINE_MUTANTS_H

#include "course/engine/command/try_exercise.h"
#include "course/engine/search/evaluation.h"

#define HARMLESS_MUTANTS_FILE "harmless.txt"

/* `files` is a solution in Python, and ends with nullptr. The file `harmless`, which need not exist, names
 * the mutants that are not tried. The exercise passes if it refutes all others. */
enum exercise_status exercise_try_mutants(const struct exercise *exercise, const char *const *files,
                                          const char *harmless, struct evaluation_options options);

#endif
