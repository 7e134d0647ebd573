/* How busy another process is. activity.c is for Linux; course/engine/system has the files for other systems.
 */
#ifndef ORDEM_ACTIVITY_H
#define ORDEM_ACTIVITY_H

#include <stdint.h>

/* Initialise it with zeros. */
struct activity {
    int64_t used_ms;  /* of processor time */
    bool is_runnable; /* a thread runs, or waits for a processor or the disk */
};

/* Adds the activity of a process and of its descendants, because the process may be only a sandbox, a script
 * or a launcher. */
void activity_add(struct activity *activity, int pid);

/* Only for Linux. Returns true if the process's main thread is in one of these states of proc(5), as in "D
 * T". It may sleep (S), be runnable (R), wait for a disk (D) or be stopped (T). */
bool activity_is_in_state(int pid, const char *states);

#endif
