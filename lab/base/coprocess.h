/* The child process behind a dialogue, with a pipe for each of its standard streams. coprocess.c is for POSIX
 * systems; course/engine/system has the file for Windows. */
#ifndef ORDEM_COPROCESS_H
#define ORDEM_COPROCESS_H

#include "lab/base/dialogue.h"

struct coprocess;

/* Returns 0, or an errno and sets `*started` to nullptr. */
int coprocess_start(struct coprocess **started, const struct dialogue_options *options);

int coprocess_pid(const struct coprocess *child);

/* Waits up to `timeout_ms` until a pipe is ready, and serves it. It sends `input`, and empties it in this
 * call or a later one. It appends what arrives to `output` and `errors`. */
void coprocess_exchange(struct coprocess *child, struct buffer *input, struct buffer *output,
                        struct buffer *errors, int timeout_ms);

/* True once coprocess_exchange has read the standard output to its end. */
bool coprocess_has_closed_output(const struct coprocess *child);

/* Does not wait. */
bool coprocess_has_ended(struct coprocess *child);

/* Asks the program to end. A library of the exercises first reports the line that is running. */
void coprocess_interrupt(struct coprocess *child);

struct coprocess_end {
    int exit_status;
    int signal; /* 0 if no signal ended it */
};

/* Kills the program unless it has ended, and waits for it. */
struct coprocess_end coprocess_kill(struct coprocess *child);

/* Kills the program, and closes the pipes. */
void coprocess_free(struct coprocess *child);

/* The monotonic clock for time limits. It is the real one, also in a simulated process. */
int64_t coprocess_clock_ms(void);

/* Makes the system kill this process when its parent ends, where it can. */
void coprocess_die_with_parent(void);

#endif
