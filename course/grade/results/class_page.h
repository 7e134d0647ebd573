/* OUT/index.html: the class at a glance, for the teacher. */
#ifndef ORDEM_CLASS_PAGE_H
#define ORDEM_CLASS_PAGE_H

#include "course/grade/base/csv.h"
#include "course/grade/task/grading.h"

/* Writes the page from the whole gradebook. Errors: ERROR_FILE. */
int class_page_write(const struct grading *grading, const cJSON *gradebook, struct error *error);

#endif
