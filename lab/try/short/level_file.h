/* A level that is a file (docs/assignment.md). This module reads it, and checks it against the processes of a
 * part. stores_file.c runs it. */
#ifndef ORDEM_SHORT_LEVEL_FILE_H
#define ORDEM_SHORT_LEVEL_FILE_H

#include "common/base/error.h"
#include "lab/plan/level_line.h"
#include "lab/try/short/levels.h"

#define LEVEL_FILE_LINES_MAX 100 /* without comments and empty lines */
#define LEVEL_FILE_BYTES_MAX (128 * 1024)

struct level_file {
    struct level level; /* its name is that of the file, without the folder */
    struct numbered_line {
        struct level_line line;
        unsigned number;  /* in the file, from 1 */
        unsigned process; /* its index among the part's members; 0 for an `expect` */
    } lines[LEVEL_FILE_LINES_MAX];
    unsigned count; /* of commands, kills, restarts and expects; the last line is an `expect` */
};

/* True if this value of --level is a path. The name of a built-in level has no dot and no slash. */
bool level_file_is_named(const char *level);

/* `bytes` are those of the file, as any editor has saved them. The result borrows `path`. After an error it
 * needs no level_file_free. ERROR_CONFIG. */
int level_file_parse(struct level_file *file, const struct short_part *part, const char *path,
                     struct text bytes, struct error *error);

/* The same, for a file that is not read yet. */
int level_file_read(struct level_file *file, const struct short_part *part, const char *path,
                    struct error *error);

void level_file_free(struct level_file *file);

#endif
