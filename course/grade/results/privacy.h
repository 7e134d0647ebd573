/* Keeps a class's grades, submissions and list out of Git's sight, and out of the copy for students. */
#ifndef ORDEM_PRIVACY_H
#define ORDEM_PRIVACY_H

#include "course/grade/task/grading.h"

/* Makes Git ignore the results in OUT. That folder may have other files, too. ERROR_FILE. */
int privacy_ignore_results(const struct grading *grading, struct error *error);

/* If this file or folder lies in Ordem's sources, lists it in their file .graded. tools/students leaves out
 * the paths in that file. ERROR_FILE. */
int privacy_list_input(const struct grading *grading, const char *path, struct error *error);

#endif
