/* Builds the program that tries a user's rule (try.h, lab/try/cluster_search for Paxos and the chat, or
 * lab/try/short). */
#ifndef ORDEM_TRY_PROGRAM_H
#define ORDEM_TRY_PROGRAM_H

#include "lab/try/builder/try_build.h"

/* At most one field is set. Without either, the task's own rule is tried. */
struct rule_choice {
    const char *file;    /* a rule in C, Python or Java */
    const char *command; /* starts a rule in another language */
};

/* Writes the program's path to `program`, and sets the environment variables that it needs. It first waits
 * until other searches of this task have ended. Errors: ERROR_CONFIG, ERROR_FILE, ERROR_PROCESS. */
int try_program_build(const struct task *task, struct rule_choice choice, char program[PATH_MAX],
                      struct error *error);

/* Compiles a rule in C into a program that answers events. Errors: ERROR_CONFIG, ERROR_PROCESS. */
int try_program_build_piped(const struct task *task, const char *file, const char *program,
                            struct error *error);

#endif
