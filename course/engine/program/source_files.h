/* Reads the files of a solution from the disk. source_choice.h decides which ones they are. */
#ifndef ORDEM_ENGINE_SOURCE_FILES_H
#define ORDEM_ENGINE_SOURCE_FILES_H

#include "course/engine/program/source_choice.h"

struct source_files {
    struct source_pool pool;  /* owns all files that were read */
    struct arguments folders; /* those whose files are in the pool */
    struct source_choice choice;
};

/* Fills zeroed `sources`. Returns false after a fatal error. */
bool source_files_collect(struct source_files *sources, const struct solution_options *options,
                          struct fatal_error *fatal_error);

/* Calls `visit` for each file in a folder and below it, in the order of their names. `name` is the file's
 * path below `folder`. It leaves out hidden folders, and those that build tools write. */
void source_files_walk(const char *folder, void (*visit)(void *context, const char *path, const char *name),
                       void *context);

void source_files_free(struct source_files *sources);

#endif
