/* run.json, which holds the options of a run. A run writes it last, so it also marks the run as complete. */
#ifndef ORDEM_RUN_DESCRIPTION_H
#define ORDEM_RUN_DESCRIPTION_H

#include "lab/plan/run_options.h"

/* Writes run.json into the directory of the run. */
int run_write_description(const struct run_options *options, struct error *error);

/* Reads the options of the run in `directory`, and checks them. */
int run_read_description(const char *directory, struct run_options *options, struct error *error);

#endif
