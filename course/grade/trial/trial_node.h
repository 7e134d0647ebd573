/* Tries a submitted node at the levels of an exercise, with the engine of `lab try`.
 *
 * Only the compiler and the node run in the sandbox. The network, the seed and the checker stay outside. */
#ifndef ORDEM_TRIAL_NODE_H
#define ORDEM_TRIAL_NODE_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Copies the libraries into the kit. ERROR_PROCESS. */
int trial_node_prepare(const struct grading *grading, struct error *error);

/* Tries the files in WORK/rule, and sets the state and the checks of the result. Call it in a worker. */
void trial_node_run(const struct grading *grading, struct result *result);

#endif
