/* Finds the task that a name means.
 *
 * Four names, such as "election", mean both a rule for order.h and an exercise for nodes. --interface
 * decides; without it, the given code does. Submissions of both kinds are an error. In the same way,
 * a part's name means its rule or its short program. */
#ifndef ORDEM_TASK_CHOICE_H
#define ORDEM_TASK_CHOICE_H

#include "course/grade/task/grading.h"

/* Sets the task, its interface, its criteria and its skeletons. ERROR_CONFIG. */
int task_choose(struct grading *grading, const char *name, struct error *error);

/* Demands the algorithm that a class's file of points names. ERROR_CONFIG if the options name another. */
int task_inherit_algorithm(struct grading *grading, const char *points, struct error *error);

/* Demands the exercise's default algorithm, unless the options choose. A file of points does that also if it
 * names none. ERROR_CONFIG. */
int task_demand_default_algorithm(struct grading *grading, struct error *error);

/* True if a file, a folder or an archive has code with the interface of the chosen task. */
bool task_is_solved_in(const struct grading *grading, const char *path);

#endif
