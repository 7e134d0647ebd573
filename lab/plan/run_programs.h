/* Finds the programs that a run starts, and builds them from Ordem's sources. */
#ifndef ORDEM_RUN_PROGRAMS_H
#define ORDEM_RUN_PROGRAMS_H

#include "lab/plan/part_plan.h"

/* The folder of this program, which also holds the programs of the parts. */
int run_program_folder(char *out, size_t size, struct error *error);

/* True if `make install` has put this program into its folder. */
bool run_is_installed(void);

/* The command that installs RabbitMQ. An installed lab has no tools/setup. */
const char *run_rabbitmq_installer(void);

/* The program of a part, "build/parte3". Fails if it is not built. */
int run_find_program(const struct part_plan *plan, char *out, size_t size, struct error *error);

/* Finds the nearest folder that contains `path`: the working directory, or one above it. */
bool run_find_above(const char *path, char *folder, size_t size);

/* The end of an absolute path, if that names the file from the working directory; else the whole path. */
const char *run_relative_path(const char *path);

/* Finds the top of the sources, above this program or above the working directory. */
bool run_find_sources(char *sources, size_t size);

/* Runs make for one target. */
bool run_make(const char *sources, const char *target);

#endif
