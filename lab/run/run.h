/* A run starts the members of a part, sends them a workload, applies the schedule of failures, waits until
 * the group is quiet, and stops it. It leaves a directory of logs for the judge. */
#ifndef ORDEM_RUN_H
#define ORDEM_RUN_H

#include "lab/plan/run_options.h"

/* Executes a run, with a progress bar on a terminal. Returns 0, RUN_INTERRUPTED or an error. All its
 * processes have ended by then. Sets `was_staged` in the options. */
int run_part(struct run_options *options, struct error *error);

#endif
