/* Finds the code to grade among the files of a submission. */
#ifndef ORDEM_CODE_SEARCH_H
#define ORDEM_CODE_SEARCH_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Copies the code to WORK/rule, and sets the file, the language, the fingerprint and the time of the result.
 * Without code it sets the state instead. */
void code_collect(const struct grading *grading, struct result *result);

#endif
