/* One student's feedback in OUT/pages/NAME: a page, and the same content for the grading services. */
#ifndef ORDEM_FEEDBACK_H
#define ORDEM_FEEDBACK_H

#include "course/grade/task/points.h"

/* Replaces that folder. ERROR_FILE. */
int feedback_write(const struct grading *grading, const struct grade *grade, struct error *error);

#endif
