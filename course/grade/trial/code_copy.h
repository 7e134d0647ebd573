/* Copies a solution, with the files that it uses, into WORK/rule. */
#ifndef ORDEM_CODE_COPY_H
#define ORDEM_CODE_COPY_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Sets the result's language, main file and fingerprint; and its file, if all was written. */
void code_copy(const struct grading *grading, struct codes *codes, const struct code *main,
               struct result *result);

/* Adds the submission's copies of ordem.py, which are not among its codes. A rule may import one, as in
 * `from lib import ordem`. */
void code_copy_libraries(const struct bundle *files, const struct code *main, const struct result *result);

/* Copies the files of common/short/ from the clone that has this short program into WORK/shared. A student
 * may have edited them, too. */
void code_copy_shared(const struct codes *codes, const struct code *main, const struct result *result);

/* Appends the copied sources, the main file first. Each path starts with `folder`. */
void code_copy_list(const struct result *result, const char *folder, struct arguments *out);

#endif
