/* A copy of the edited rules that a search has tried. Each saved scene carries such a copy, so it plays the
 * same edits after the student has changed the files again. A file is edited unless shipped_rules.h has its
 * hash. */
#ifndef ORDEM_RULE_COPY_H
#define ORDEM_RULE_COPY_H

#include "lab/base/arguments.h"
#include "lab/try/builder/try_build.h"

/* Copies the task's edited rules into the folder PROGRAM.rules, and names that in TRY_COPY_VARIABLE. If
 * `path` is not nullptr, that file takes the place of the rule `replaced`. Without a copy, the variable stays
 * unset. */
void rule_copy_make(const struct task *task, const char *replaced, const char *path, const char *program);

/* Appends the names of the unedited files in a copy from a release up to 2.0.0, which saved all rules. For
 * such a copy, `old_rules` is their folder in the sources; otherwise it is nullptr. */
void rule_copy_list_released(const char *copy, const char *old_rules, struct arguments *names);

/* Appends the paths of those sources in a copy that this user's `lab try` has never had. It omits the files
 * of rule_copy_list_released, because `lab live` does not compile them. */
void rule_copy_list_untried(const char *copy, const char *old_rules, struct arguments *paths);

#endif
