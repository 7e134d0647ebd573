/* Copies a solution, with the files that it uses, into WORK/rule. */
#ifndef ORDEM_CODE_COPY_H
#define ORDEM_CODE_COPY_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Sets the result's language, main file and fingerprint; and its file, if all was written. */
void code_copy(const struct grading *grading, struct codes *codes, const struct code *main,
               struct result *result);

/* Appends the copied sources, the main file first. Each path starts with `folder`. */
void code_copy_list(const struct result *result, const char *folder, struct arguments *out);

#endif
