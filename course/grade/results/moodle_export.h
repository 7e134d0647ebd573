/* The files that a teacher uploads to Moodle: moodle.csv with the grades, and moodle-feedback.zip with the
 * students' pages. */
#ifndef ORDEM_MOODLE_EXPORT_H
#define ORDEM_MOODLE_EXPORT_H

#include "course/grade/class/student_list.h"

/* If the list is Moodle's worksheet, moodle.csv is a copy of it with the grades. ERROR_FILE. */
int moodle_export(const cJSON *gradebook, const struct student_list *list, const char *out,
                  struct error *error);

#endif
