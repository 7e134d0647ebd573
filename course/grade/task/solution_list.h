/* The right solutions in an exercise's solutions.txt, and in the lists of its algorithms. A built-in exercise
 * has these files in the repository's tests, so an installed lab knows none. */
#ifndef ORDEM_SOLUTION_LIST_H
#define ORDEM_SOLUTION_LIST_H

#include "course/engine/exercise/exercise.h"
#include "course/grade/base/bundle.h"

/* Adds the files of a solution that earns all points, if the list has one. */
void solution_list_read_best(const struct exercise *exercise, struct bundle *out);

/* Returns the main file of the solution with this structure (code_structure.h), as any list names it; or the
 * page of the tutorial that has it; or nullptr. The result is a symbol's string. */
const char *solution_list_find(const struct exercise *exercise, uint64_t structure);

#endif
