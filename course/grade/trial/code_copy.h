/* Copies a solution, with the files that it uses, into WORK/rule.
 *
 * A rule in C or a short program is compiled as in the student's own clone, so that each #include means the
 * same as for `make` and `lab try`. WORK/clone gets the submission's files in their places in that clone. */
#ifndef ORDEM_CODE_COPY_H
#define ORDEM_CODE_COPY_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* Sets the result's language, main file and fingerprint; and its file, if all was written. The kit must be
 * complete. ERROR_FILE. */
int code_copy(const struct grading *grading, const struct bundle *files, struct codes *codes,
              const struct code *main, struct result *result, struct error *error);

/* Appends the copied sources, the main file first. Each path starts with `folder`. */
void code_copy_list(const struct result *result, const char *folder, struct arguments *out);

#endif
