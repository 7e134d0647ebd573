/* Paths as text. These functions do not look at the disk. */
#ifndef ORDEM_PATH_H
#define ORDEM_PATH_H

#include "common/base/buffer.h"

#include <limits.h>

#ifndef PATH_MAX /* ISO C does not define it */
#define PATH_MAX 4096
#endif

/* Formats a path that lives until the end of the enclosing block. For other strings, use STRING_OF.
 *
 * A path that is too long is cut, and its slashes become "_". The result is one name that is too long for any
 * file system. So the call that uses it fails with ENAMETOOLONG, and never reaches another file. */
#define PATH_OF(...) path_format((char[PATH_MAX]){}, __VA_ARGS__)
char *path_format(char path[PATH_MAX], const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The part after the last slash; the whole path if it has none. */
const char *path_name(const char *path);

/* The part before the last slash; "." if the path has none. It lives until the end of the enclosing block. */
#define FOLDER_OF(path) path_folder((char[PATH_MAX]){}, path)
char *path_folder(char folder[PATH_MAX], const char *path);

/* Appends one argument as a user must type it into a shell: in quotes, if it needs them. */
void argument_quote(const char *argument, struct buffer *out);

#endif
