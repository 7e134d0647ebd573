/* The criteria of a short program: its built-in levels, and those that are files. */
#ifndef ORDEM_RUBRIC_LEVELS_H
#define ORDEM_RUBRIC_LEVELS_H

#include "course/grade/task/rubric.h"

/* The folder beside a class's file of points that has a copy of each level's file. */
#define LEVEL_COPIES "class-levels"

/* Lists the built-in levels of a part's short program. Each level that is a task is worth 1. */
void rubric_init_short(struct rubric *rubric, const struct task *task);

/* Adds the level in a file, without points. It gets the file's name. ERROR_CONFIG, also for a slip in the
 * file. */
int rubric_add_level_file(struct rubric *rubric, const char *path, struct error *error);

/* Returns the level that a name or a file's path means, or nullptr. */
struct criterion *rubric_find_level(struct rubric *rubric, const char *name);

/* Takes the points from all levels but these. One that has no points gets 1. The list ends with nullptr.
 * ERROR_CONFIG. */
int rubric_keep_levels(struct rubric *rubric, const char *const *names, struct error *error);

/* Writes a copy of each level's file that has points into `folder`. Only the user can read them, because a
 * file may be secret. ERROR_FILE. */
int rubric_copy_level_files(const struct rubric *rubric, const char *folder, struct error *error);

#endif
