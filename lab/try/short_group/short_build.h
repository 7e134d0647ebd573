/* Compiles the short program of a run with --short. */
#ifndef ORDEM_SHORT_BUILD_H
#define ORDEM_SHORT_BUILD_H

#include "lab/plan/run_options.h"

#include <limits.h>

/* Names a program that the caller of `lab run` has compiled already. */
#define SHORT_BUILT_VARIABLE "LAB_SHORT_PROGRAM"

/* Compiles the run's `rule`, or else its part's short.c, into `folder`. So the program is never older than
 * its source. Sets `program` to its absolute path, and lets the run's `short_program` point there. */
int short_build(struct run_options *run, const char *folder, char program[PATH_MAX], struct error *error);

#endif
