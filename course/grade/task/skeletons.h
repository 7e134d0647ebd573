/* The code that students start with, in each language of a task. */
#ifndef ORDEM_SKELETONS_H
#define ORDEM_SKELETONS_H

#include "course/grade/task/grading.h"

/* Folders of the lab's sources. */
#define TEMPLATES    "course/grade/handout/templates"
#define RULE_HELPERS "examples/languages"

/* The path of one of the lab's source files, which is valid until the next call. An installation keeps the
 * sources in a folder of their own (tools/install.mk). */
const char *skeleton_source_path(const struct task *task, const char *file);

/* Fills the grading's skeletons and their fingerprints. A language without a skeleton gets the plain one. */
void skeletons_load(struct grading *grading);

/* Adds the plain skeleton of a language, which does nothing in any task. There may be none. */
void skeletons_add_plain(struct bundle *out, const struct grading *grading, enum language language);

/* Returns nullptr if the task cannot be solved in this language. */
const struct bundle_file *skeleton_in(const struct bundle *skeletons, enum language language);

/* The name of a solution's file, such as "mutex.py". */
const char *skeleton_name(const struct grading *grading, enum language language);

#endif
