/* Compiles a submitted rule in C, Python or Java, and tries it in the simulation.
 *
 * The rule runs in the sandbox, as a program that answers events with actions (lab/try/rule/rule_program.h).
 */
#ifndef ORDEM_TRIAL_RULE_H
#define ORDEM_TRIAL_RULE_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Builds the simulation in `scratch`. ERROR_PROCESS. */
int trial_rule_prepare(const struct grading *grading, struct error *error);

/* Tries the files in WORK/rule, and sets the state and the checks of the result. */
void trial_rule_run(const struct grading *grading, struct result *result);

#endif
