/* Starts a program in a job object. Windows ends the program and its descendants when the job is closed, also
 * if the lab crashes. */
#ifndef ORDEM_WINDOWS_PROCESS_H
#define ORDEM_WINDOWS_PROCESS_H

#include <windows.h>

enum { PROCESS_INPUT, PROCESS_OUTPUT, PROCESS_ERRORS, PROCESS_STREAMS };

struct process_options {
    const char *const *command;     /* ends with nullptr; command_find gets its first word */
    const char *const *environment; /* changes: "NAME=value" sets a variable, "NAME" removes it; or nullptr */
    const char *folder;             /* the working directory; may be nullptr */
    HANDLE streams[PROCESS_STREAMS]; /* the program gets copies; nullptr stands for the device NUL */
};

struct process {
    HANDLE handle, job;
    int pid;
};

/* Returns 0 or an errno: ENOENT if the program is not installed. */
int process_start(struct process *process, const struct process_options *options);

/* Waits for the end of the program, and returns its exit status. */
DWORD process_wait(const struct process *process);

/* Ends the program and its descendants, and waits for the program. */
void process_kill(const struct process *process);

/* Kills the program, and closes its handles. */
void process_close(struct process *process);

#endif
