/* Tries the skeleton and the solution before any submission. The skeleton shows which guarantees hold without
 * any work, and that this machine can run a submission. The solution shows that all points can be earned. */
#ifndef ORDEM_CALIBRATION_H
#define ORDEM_CALIBRATION_H

#include "course/grade/task/grading.h"

/* Chooses the seed, opens the sandbox, completes the rubric, and prints both grades. */
int calibrate(struct grading *grading, struct error *error);

#endif
