/* Tasks: where the files of a part or an exercise are, and how a rule is compiled with them. */
#ifndef ORDEM_TRY_BUILD_H
#define ORDEM_TRY_BUILD_H

#include "common/base/error.h"
#include "common/system/file.h"
#include "lab/try/builder/try_cluster.h"

/* A part or an exercise. */
struct task {
    const char *name;
    char top[PATH_MAX]; /* the sources, or the headers and libraries that `make install` has copied */
    bool is_installed, is_exercise, is_short;
    bool uses_engine;                   /* its rule is a separate program, on the course's engine */
    const struct cluster_task *cluster; /* nullptr for parts 1 to 4 and their exercises */
    const char *folder;                 /* the folder of the rule's headers; nullptr if the name is unknown */
    const char *rule_file;              /* such as "order.c"; nullptr for all of Paxos or the chat */
    char own_rule[PATH_MAX];            /* the part's rule, or the exercise's skeleton */
    char library[32];                   /* the file in build/ that a rule is linked with */
    struct buffer *diagnostics;         /* gets the compiler's messages; nullptr: standard error does */
};

/* Returns ERROR_CONFIG if there are neither sources nor an installed copy. */
int task_find(struct task *task, const char *name, struct error *error);

/* Makes a part's task that of its short program. ERROR_CONFIG for any other task. */
int task_choose_short(struct task *task, struct error *error);

/* The path of the task's own rule below `top`. For all of Paxos or the chat, it is the folder of the rules.
 */
const char *task_relative_rule(const struct task *task);

/* The name of `own_rule` in the output: relative if the user works below `top`, and otherwise absolute. */
const char *task_shown_rule(const struct task *task);

/* False for an installed copy, and for sources that the user can only read. */
bool task_has_writable_build(const struct task *task);

/* Brings the task's library up to date. ERROR_PROCESS. */
int task_make(const struct task *task, struct error *error);

/* Calls task_make, and then the script `compile` in lab/try/harness or lab/try/cluster_search. `how` is the
 * kind of program for the first script, and the replaced file for the second. ERROR_PROCESS. */
int task_compile(const struct task *task, const char *how, const char *rule, const char *program,
                 struct error *error);

/* Compiles the simulation of a short program, with the script in lab/try/short. `name` is how its answer
 * calls the file. ERROR_PROCESS. */
int task_compile_short(const struct task *task, const char *file, const char *name, const char *program,
                       struct error *error);

/* Compiles a short program for real processes, with the script in lab/try/short_group. ERROR_PROCESS. */
int task_compile_short_for_group(struct task *task, const char *file, const char *program,
                                 struct error *error);

/* Compiles a simulation whose rule is the program in RULE_PROGRAM_VARIABLE. ERROR_PROCESS. */
int task_compile_for_program(const struct task *task, const char *program, struct error *error);

#endif
