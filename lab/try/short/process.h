/* The real processes in which a short program runs. Each is a child of the engine, and has a temporary folder
 * for its files. It takes one step for each event (mailbox.h). */
#ifndef ORDEM_SHORT_PROCESS_H
#define ORDEM_SHORT_PROCESS_H

#include "common/base/buffer.h"
#include "lab/try/short/levels.h"
#include "lab/try/short/mailbox.h"

#include <limits.h>
#include <sys/types.h>

struct short_process {
    const struct short_member *member;
    const char *nodes;  /* the value of MEMBERS */
    const char *folder; /* its name */
    unsigned number;    /* in its run */
    pid_t pid;          /* 0 while it does not run */
    int socket;
    int events[2];   /* a pipe; while the engine keeps both ends, a write cannot raise SIGPIPE */
    int status;      /* of waitpid, after it has ended */
    long memory_kib; /* the most that it has used, after it has ended */
    unsigned incarnations;
    uint64_t timer_due_us;
};

enum step_end {
    STEP_DONE,
    STEP_KILLED, /* at the event's `dies_at` */
    STEP_ENDED,  /* the process has crashed or exited */
};

/* The mailbox of the process that has taken the last step. The clock moves with it. */
extern struct mailbox *mailbox;

/* A grader must not trust the short program, so it builds this simulation twice. The engine runs in a copy
 * without the student's code. TRY_PROCESS_VARIABLE names the other copy, which each process then executes.
 * There, this function runs that process, and does not return. */
void process_run_if_started(int argc, char **argv);

/* The file that has the short program's code. */
const char *process_program(void);

/* Creates the temporary folder for all files. It is removed when this program ends. Call this function before
 * the search forks. Returns false after it has printed an error. */
bool processes_prepare(void);

/* Begins a run: the processes have no files, and the clock is at 0. If `keeps_output` is false, what the
 * processes print is dropped. */
void processes_begin(bool keeps_output);

/* Starts a process, and waits until it enters its event loop. `dies_at` is as in a struct step_event. */
enum step_end process_start(struct short_process *process, uint64_t seed, unsigned dies_at);

/* Makes a process take a step. `input` has the event's line or message. */
enum step_end process_step(struct short_process *process, struct step_event event, struct text input);

/* Sends SIGKILL to those of these processes that run, and waits for them. */
void processes_kill(struct short_process *processes, size_t count);

/* Replaces the content of `out` by the end of what the last step has printed. */
void process_read_output(struct buffer *out);

/* Returns how many bytes the last step has printed after its last act. */
size_t process_printed_after_acts(void);

/* Writes the path of the process's folder, and returns it. */
const char *process_folder(const struct short_process *process, char path[PATH_MAX]);

#endif
