/* When a submission was handed in, if no worksheet says so. */
#ifndef ORDEM_SUBMISSION_TIME_H
#define ORDEM_SUBMISSION_TIME_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Sets `result->submitted` from VPL's attempt, the last commit, or the time of `file`, the graded file on
 * disk. */
void submission_time_find(const struct grading *grading, struct result *result, const char *file);

/* True if all times of files are late and close together, as after a copy. */
bool submission_times_look_copied(const struct result *results, size_t count, time_t due);

#endif
