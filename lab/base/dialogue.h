/* A child process that answers each line with one line: a student's node or rule, or a checker. */
#ifndef ORDEM_DIALOGUE_H
#define ORDEM_DIALOGUE_H

#include "common/base/buffer.h"

#define DIALOGUE_LINE_MAX (1024 * 1024)

enum dialogue_status {
    DIALOGUE_ANSWERED,
    DIALOGUE_ENDED,    /* see `exit_status` and `end_signal` */
    DIALOGUE_COMPUTES, /* it used up its processor time for one answer */
    DIALOGUE_WAITS,    /* it neither answers nor computes */
    DIALOGUE_TOO_LONG,
};

/* Initialise it with zeros. */
struct dialogue {
    int pid;                 /* 0 if it does not run */
    struct buffer questions; /* the caller appends whole lines, and the next read sends them */
    struct buffer errors;    /* the end of its standard error */
    int exit_status;
    int end_signal; /* 0 if no signal ended it */

    /* Only the functions dialogue_… use the other fields. */
    size_t line_max;
    struct coprocess *child;
    struct buffer answers;
    size_t taken; /* bytes of `answers` */
};

struct dialogue_options {
    const char *const *command;     /* ends with nullptr */
    const char *const *environment; /* NAME=value, and nullptr at the end; may be nullptr */
    const char *folder;             /* the working directory; may be nullptr */
    size_t line_max;                /* bytes of an answer; 0 for DIALOGUE_LINE_MAX */
    bool shows_errors;              /* its standard error is that of this process */

    /* The program has children, as a shell does. They all run until this process ends, and are then killed.
     * Such a dialogue is not stopped. */
    bool is_group;
};

/* Returns 0 or an errno: ENOENT if the program is not installed. */
int dialogue_start(struct dialogue *dialogue, const struct dialogue_options *options);

/* Reads the next answer, which is valid until the next call. Returns DIALOGUE_WAITS after `patience_ms` of
 * real time. It sets no exit status. */
enum dialogue_status dialogue_read_within(struct dialogue *dialogue, int64_t patience_ms, struct text *line);

/* Waits up to `timeout_ms` until it can send questions, or collect answers or errors, and does that. */
void dialogue_exchange(struct dialogue *dialogue, int timeout_ms);

/* The bytes that have arrived after the last answer. */
struct text dialogue_unread(const struct dialogue *dialogue);

#endif
