/* Detects a program that is older than its sources, from the compiler's dependency files (.d). */
#ifndef ORDEM_OLD_PROGRAM_H
#define ORDEM_OLD_PROGRAM_H

#include "lab/plan/run_options.h"

/* Warns on standard error if a source file is newer than the program that ran, or if the user has edited the
 * part's short.c, which that program does not contain. */
void run_warn_of_old_program(const struct run_options *options);

#endif
