/* Builds the solution of an exercise so that its compiler and its nodes run in the sandbox. */
#ifndef ORDEM_CONFINED_SOLUTION_H
#define ORDEM_CONFINED_SOLUTION_H

#include "course/engine/program/solution.h"
#include "course/grade/base/sandbox.h"

/* True if the sandbox has the programs that this language needs. */
bool confined_solution_has_language(const struct sandbox *sandbox, enum language language);

/* As solution_build. The options must name a build folder, which exists. The student's code can read that
 * folder and `libraries`, and only its compiler can write. It changes PATH to prefer the sandbox's programs.
 */
bool confined_solution_build(struct solution *solution, const struct sandbox *sandbox, const char *libraries,
                             struct solution_options options, struct fatal_error *fatal_error);

#endif
