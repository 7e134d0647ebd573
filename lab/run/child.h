/* Child processes that cannot outlive the lab. The kernel kills them when the lab ends, even after SIGKILL
 * and even if they are stopped.
 *
 * A process must request this for itself, so the lab starts each child through a copy of itself: `lab guard
 * PID PROGRAM ARGUMENT…` sets the death signal and then executes PROGRAM. */
#ifndef ORDEM_CHILD_H
#define ORDEM_CHILD_H

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/loop/closing.h"

/* The variables that a child gets in addition to the lab's own. */
struct environment {
    char **variables; /* "NAME=value", owned */
    size_t count, capacity;
};

/* Adds "NAME=value", unless NAME is already set. */
void environment_add(struct environment *environment, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

void environment_free(struct environment *environment);

/* ---- processes ---- */

#define CHILD_WORDS_MAX 40 /* the program, its arguments, and the nullptr */

struct child {
    uv_process_t process;
    uv_pipe_t input; /* its standard input */
    struct closing handles;
    bool running;

    /* Called when the process has exited and can be started again. */
    void (*on_end)(struct child *);
    int64_t end_status;
    int end_signal; /* 0 after a normal exit */
};

struct child_options {
    const struct environment *environment;
    const char *const *withheld; /* prefixes of variables that it does not inherit; ends with nullptr */
    const char *folder;          /* the working directory; nullptr: the lab's */
    int answers;                 /* a descriptor that replaces `output` as standard output, or 0 */
    const char *output;          /* the file for standard output and error */
    int flags;                   /* O_APPEND or O_TRUNC */
};

/* Starts a program (`words` ends with nullptr) in a new session, so that Ctrl-C reaches only the lab. Set
 * on_end first. Call it from the main thread, because the death signal is tied to the starting thread. After
 * an error the loop must run to close the handles. */
int child_start(struct child *child, uv_loop_t *loop, const char *const *words,
                const struct child_options *options, struct error *error);

/* Writes a copy of `text` to the standard input of the process, if it runs. */
void child_type(struct child *child, struct text text);

/* Sends a signal to the process, if it runs. */
void child_signal(struct child *child, int number);

/* Copies the last line of a child's `output` that is not empty, without control characters. */
void child_read_last_line(const char *output, char *line, size_t size);

/* The same, without the last `skipped` lines. */
void child_read_line_from_end(const char *output, unsigned skipped, char *line, size_t size);

/* `lab guard`. Returns an exit status only if PROGRAM cannot be started. */
int child_command(int argc, char **argv);

#endif
