/* Turns a rule in one file of C, Python or Java into a program that answers events
 * (lab/try/rule/rule_program.h). If the rule fails or hangs, that program reports its line
 * (lab/plan/rule_failure.h). */
#ifndef ORDEM_RULE_FILE_H
#define ORDEM_RULE_FILE_H

#include "common/base/error.h"

#include <limits.h>

/* Builds the program in `folder`, which it replaces, and writes the shell command that starts it. A
 * compiler's output goes to standard error, and its first error also into `error`. */
int rule_file_build(const char *path, const char *part, const char *folder, char command[PATH_MAX],
                    struct error *error);

#endif
