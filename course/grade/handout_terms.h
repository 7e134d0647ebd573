/* A class is graded by the terms that its handout has promised: the algorithm, the last level and the points.
 * They are in the handout's points.txt. */
#ifndef ORDEM_HANDOUT_TERMS_H
#define ORDEM_HANDOUT_TERMS_H

#include "course/grade/task/grading.h"

/* Looks for the task's handouts in the current folder, adopts their terms, and says so. Terms in the options
 * win. ERROR_CONFIG if the handouts have different terms. */
int handout_terms_adopt(struct grading *grading, struct error *error);

#endif
