/* Runs another program and waits for it. The arguments are a list, and no shell reads them. So a file name
 * with spaces, quotes or "$" needs no quoting. */
#ifndef ORDEM_SUBPROCESS_H
#define ORDEM_SUBPROCESS_H

#include "common/base/buffer.h"

#define SUBPROCESS_SIGNALLED 128 /* as in a shell, the status after signal n is 128 + n */

/* A list of strings that ends with nullptr, and lives until the end of the enclosing block. */
#define LIST_OF(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* Where the program's standard output or standard error goes. */
enum subprocess_stream {
    STREAM_INHERITED, /* to the same stream of this process */
    STREAM_TO_ERRORS, /* to the standard error of this process */
    STREAM_DISCARDED,
    STREAM_CAPTURED, /* into `captured`, until the program and its children have closed the stream */
};

/* Only `arguments` is required. The program inherits standard input. */
struct subprocess {
    const char *const *arguments;   /* the first is the program, which is searched in PATH */
    const char *const *environment; /* changes: "NAME=value" sets a variable, "NAME" removes it */
    const char *folder;             /* the working directory */
    enum subprocess_stream output, errors;
    struct buffer *captured; /* the captured bytes are appended to it */
    size_t captured_max;     /* further bytes are read and dropped; 0: no limit */
};

/* Returns the exit status, or SUBPROCESS_SIGNALLED plus the signal that ended the program. Returns a negative
 * errno if the program cannot be started: -ENOENT if it is not installed. */
int subprocess_run(const struct subprocess *subprocess);

#endif
