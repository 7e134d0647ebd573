/* Finds the program for a command of Linux, such as "python3" or "javac". */
#ifndef ORDEM_WINDOWS_COMMANDS_H
#define ORDEM_WINDOWS_COMMANDS_H

#include "common/system/path.h"

/* Stores the program's absolute path. Returns false if it is not installed. A name with a slash is a path,
 * relative to `folder` unless that is nullptr. As on Linux, a bare name never means the working directory. */
bool command_find(const char *name, const char *folder, char path[PATH_MAX]);

#endif
