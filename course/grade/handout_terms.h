/* A class is graded by the terms that its handout has promised: the algorithm, the last level and the points.
 * They are in the handout's points.txt. */
#ifndef ORDEM_HANDOUT_TERMS_H
#define ORDEM_HANDOUT_TERMS_H

#include "course/grade/task/grading.h"

/* Looks for the task's handouts in the current folder, adopts their terms, and says so. Terms in the options
 * win. The exercise's default algorithm applies, unless the handout demands none. Without a handout, the
 * earlier grades decide that. ERROR_CONFIG if the handouts have different terms. */
int handout_terms_adopt(struct grading *grading, bool had_no_algorithm, struct error *error);

#endif
