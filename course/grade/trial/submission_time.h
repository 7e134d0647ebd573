/* When a submission was handed in, if no worksheet says so. */
#ifndef ORDEM_SUBMISSION_TIME_H
#define ORDEM_SUBMISSION_TIME_H

#include "course/grade/class/submissions.h"
#include "course/grade/task/grading.h"

/* Returns the time of VPL's attempt, or that of the last commit of `main`, the graded one of `codes`; else 0.
 * A punctual commit counts only if it has that file and those that it uses, as they were handed in. The date
 * of a file does not count: it shows only when the teacher saved that file. */
time_t submission_time_find(const struct grading *grading, const struct submission *submission,
                            struct codes *codes, const struct code *main);

#endif
