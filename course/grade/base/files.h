/* Tests on paths, and files that are written in one piece. */
#ifndef ORDEM_GRADE_FILES_H
#define ORDEM_GRADE_FILES_H

#include "common/base/error.h"
#include "common/system/file.h"
#include <sys/types.h>

/* True if the path matches one of the patterns, which are separated by spaces: "*.c *.h". Letter case is
 * ignored, and * also matches a slash. */
bool path_matches(const char *path, const char *patterns);

bool path_exists(const char *path);
bool path_is_folder(const char *path);

/* True if `path` starts with `folder` and a slash. It does not resolve links. */
bool path_is_below(const char *path, const char *folder);

/* Writes a file and creates the folders above it. ERROR_FILE. */
int path_write(const char *path, struct text bytes, struct error *error);

/* The same for a result that a person may open: it gets no control characters (inert.h). */
int path_write_inert(const char *path, struct text text, struct error *error);

/* As file_replace, for such a result. ERROR_FILE. */
int path_replace(const char *path, struct text text, mode_t mode, struct error *error);

#endif
