/* Keeps the processes of a submission from each other's files and memory, so that they need messages.
 *
 * The grader's sandbox surrounds the whole simulation, and so cannot do that. A kernel without Landlock or
 * seccomp leaves the process as it is. */
#ifndef ORDEM_SHORT_ISOLATION_H
#define ORDEM_SHORT_ISOLATION_H

/* `folders` is the absolute path that contains the folders of all processes. From now on, this process can
 * write only in its current folder, and can read no other file in `folders`. It cannot reach the memory of
 * another process, or create a socket or an object of System V. */
void isolation_enter(const char *folders);

#endif
