/* OUT/index.html: the class at a glance, for the teacher. */
#ifndef ORDEM_CLASS_PAGE_H
#define ORDEM_CLASS_PAGE_H

#include "course/grade/class/student_list.h"
#include "course/grade/task/grading.h"

/* Writes the page from the whole gradebook. It lists a submission without an owner, but no figure counts it.
 * Errors: ERROR_FILE. */
int class_page_write(const struct grading *grading, const cJSON *gradebook, const struct student_list *list,
                     struct error *error);

#endif
