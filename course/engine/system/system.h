/* All that the engine needs from an operating system. The rest of the engine is ISO C, which lint checks.
 *
 * A port to another system implements this header and worker.h, and these functions of common/:
 *
 *     coprocess.h, activity.h       a program that answers lines; or all of dialogue.h
 *     subprocess.h, processors.h    a compiler; the number of workers
 *     file.h, directory.h           file_read, file_replace, directory_make and directory_remove
 *     words.h                       gettext, ngettext, words_are_portuguese and words_use_portuguese
 *
 * course/engine/sources.txt lists the files for Linux, macOS and Windows. platform.h has their conventions.
 *
 * The engine reads no clock. Paths have "/" between their parts on every system. */
#ifndef ORDEM_ENGINE_SYSTEM_H
#define ORDEM_ENGINE_SYSTEM_H

#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/base/arguments.h"

#include <stdio.h>

/* ---- files ---- */

bool system_is_file(const char *path);
bool system_is_folder(const char *path);
bool system_is_link(const char *path);
bool system_is_writable(const char *path);

/* Stores the absolute path, on POSIX systems without links. Returns false if the file does not exist. */
bool system_resolve(const char *path, char resolved[PATH_MAX]);

/* Appends the names in a folder, in the order of their bytes, without those that begin with a point. */
void system_list(const char *folder, struct arguments *names);

/* The time since the file was last written; 0 if it does not exist. */
int64_t system_age_seconds(const char *path);

/* Opens or creates a file for reading and writing, and waits until no other process has it open in this way.
 * Returns nullptr if it cannot open it. A file system without locks only loses the waiting. */
FILE *system_open_locked(const char *path);

/* ---- programs ---- */

/* True for an executable file that the system can start. */
bool system_is_program(const char *path);

/* True if a program of this name is installed. The names are those of Linux, such as "python3". */
bool system_has_command(const char *name);

/* As subprocess_run with inherited streams, but the program ends whenever the lab does. On POSIX systems it
 * takes the place of this process, so the function returns only a negative errno. */
int system_hand_over(const struct subprocess *subprocess);

/* The name with which the user started this program. */
const char *system_program_name(void);

/* Stores the absolute path of this program. Returns false if it is unknown. */
bool system_program_path(char path[PATH_MAX]);

/* Sets a variable of the environment. */
void system_set_variable(const char *name, const char *value);

/* "Segmentation fault" */
const char *system_signal_name(int signal);

#endif
