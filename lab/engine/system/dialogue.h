/* A child process that answers each line with one line: the student's program, or the checker. */
#ifndef ORDEM_ENGINE_DIALOGUE_H
#define ORDEM_ENGINE_DIALOGUE_H

#include "common/buffer.h"

#include <sys/types.h>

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
    pid_t pid;               /* 0 if it does not run */
    struct buffer questions; /* the caller appends whole lines, and dialogue_read sends them */
    struct buffer errors;    /* the end of its standard error */
    int exit_status;
    int end_signal; /* 0 if no signal ended it */

    /* The other fields are private. */
    int wait_status;
    int input, output, error_output; /* the pipes, named as the child sees them */
    size_t sent;                     /* bytes of `questions` */
    bool is_collected;               /* it has ended, and waitpid has returned it */
    struct buffer answers;
    size_t taken; /* bytes of `answers` */
};

/* Starts `command` in `folder`. `environment` has NAME=value. Both lists end with NULL. Returns 0 or an
 * errno: ENOENT if the program is not installed. */
int dialogue_start(struct dialogue *dialogue, const char *const *command, const char *const *environment,
                   const char *folder);

/* Reads the next answer, which is valid until the next call. After any other status, only the functions below
 * may follow. */
enum dialogue_status dialogue_read(struct dialogue *dialogue, struct text *line);

/* Sends SIGTERM, and returns what the program writes in the next moment. */
struct text dialogue_interrupt(struct dialogue *dialogue);

/* Kills the program, if it runs. The dialogue may be started again. */
void dialogue_stop(struct dialogue *dialogue);

/* Makes the system kill this process when its parent ends, where it can. */
void dialogue_die_with_parent(void);

/* The processor time that a program has for one answer: 5 s, or RULE_PATIENCE_MS. */
int64_t dialogue_patience_ms(void);

#endif
