/* Keeps the processes of a submission from each other's files and memory, so that they need messages.
 *
 * The grader's sandbox surrounds the whole simulation, and so cannot do that. Landlock does it, or else
 * namespaces do, which cost more for each process. A kernel that offers neither leaves the files open. */
#ifndef ORDEM_SHORT_ISOLATION_H
#define ORDEM_SHORT_ISOLATION_H

#include <stdbool.h>

#define ISOLATION_PROBE "--isolation"

/* `folders` is the absolute path that contains the folders of all processes. From now on, this process can
 * write only in its current folder, and can read no other file in `folders`. It cannot reach the memory of
 * another process, or create a socket or an object of System V. The process must call execv next.
 *
 * Returns false if the kernel could enforce only a part of that. */
bool isolation_enter(const char *folders);

/* With the arguments ISOLATION_PROBE FOLDER, exits: with 0 if this kernel isolates a process, else with 1. */
void isolation_probe_if_asked(int argc, char **argv);

#endif
