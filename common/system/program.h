/* The first step of every main(), and the state that a process inherits from its parent. */
#ifndef ORDEM_PROGRAM_H
#define ORDEM_PROGRAM_H

#include <limits.h>

/* Repairs closed standard streams, and selects the user's language. */
void program_start(void);

/* The file of this program. It also starts this program after a build has replaced that file. */
#define PROGRAM_SELF "/proc/self/exe"

/* Writes the full path of this program's file. Returns false, and sets errno, if it cannot. */
bool program_path(char path[PATH_MAX]);

/* This program as a suggested command begins: as the user typed it, and in quotes if its path needs them. */
const char *program_command(void);

/* True for -h and --help. */
bool program_is_help(const char *argument);

/* True if the first argument is --version. */
bool program_wants_version(int argc, char **argv);

/* Prints the program's name and Ordem's version. Returns the exit status. */
int program_print_version(const char *name);

#define EXIT_ARGUMENTS 2

/* Both print what is wrong with the command line, and return EXIT_ARGUMENTS. Call them after the usage, so
 * that a small screen shows the cause. `valued` lists the options that take a value, separated by spaces. */
int program_refuse_argument(const char *name, const char *argument, const char *valued);
int program_refuse_role(const char *name, const char *role);

/* False for a signal that the parent has set to be ignored, as nohup does with SIGHUP.
 * Always true for SIGINT: a shell script starts its background jobs with SIGINT ignored, but may use it to
 * stop them. */
bool program_may_handle(int signal);

/* Raises the soft limit of open files, often 1024, to the hard limit. A server needs one file for each
 * connection. */
void program_raise_file_limit(void);

#endif
