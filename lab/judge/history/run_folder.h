/* The folder of a run, and the logs in it. */
#ifndef ORDEM_RUN_FOLDER_H
#define ORDEM_RUN_FOLDER_H

#include "lab/judge/history/log_source.h"
#include "lab/plan/run_options.h"

/* Creates options->directory, and locks it until this program exits. Without a directory, it chooses
 * runs/NAME-seedN. If another run has locked that folder, it appends "-2", "-3" and so on. */
int run_choose_directory(struct run_options *options, const char *name, struct error *error);

/* Adds the logs of the run, and no other file of its directory. */
int run_add_logs(const struct run_options *options, struct log_sources *sources, struct error *error);

/* Removes the files of an earlier run from the directory. */
void run_remove_old_logs(const struct run_options *options);

#endif
