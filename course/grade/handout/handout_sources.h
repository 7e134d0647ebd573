/* The folder .ordem of a handout. It has the lab as source code, so that it works on every processor and
 * distribution. It never has the solution of the task. */
#ifndef ORDEM_HANDOUT_SOURCES_H
#define ORDEM_HANDOUT_SOURCES_H

#include "course/grade/task/grading.h"

/* Adds the sources of the whole lab: for `lab grade` on a service, and for `lab try` with a rule. */
void handout_add_lab(struct bundle *out, const struct grading *grading);

/* Adds only the sources of `lab try` for exercises, and its translations. */
void handout_add_engine(struct bundle *out, const struct grading *grading);

/* Adds the exercise's settings and checker, and the libraries of the handout's languages. */
void handout_add_exercise(struct bundle *out, const struct grading *grading);

#endif
