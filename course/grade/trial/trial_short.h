/* Compiles a submitted short program, and tries it at each level that has points.
 *
 * The simulation and the student's processes share one sandbox, because a run starts many processes. They are
 * two programs, so the student's code cannot write the result (lab/try/short/process.h). */
#ifndef ORDEM_TRIAL_SHORT_H
#define ORDEM_TRIAL_SHORT_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Fills the kit, builds the simulation, and sets `has_weak_isolation`. ERROR_PROCESS. */
int trial_short_prepare(struct grading *grading, struct error *error);

/* Tries the files in WORK/clone, and sets the state and the checks of the result. */
void trial_short_run(const struct grading *grading, struct result *result);

#endif
