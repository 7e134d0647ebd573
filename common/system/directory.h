/* Creates, flushes and removes folders. */
#ifndef ORDEM_DIRECTORY_H
#define ORDEM_DIRECTORY_H

#include "common/base/error.h"

struct log;

/* As mkdir -p. ERROR_FILE names the folder and the `setting` that selects it. */
int directory_make(const char *path, const char *setting, struct error *error);

/* The same, but only its owner may enter the last folder. A folder that exists keeps its permissions. */
int directory_make_private(const char *path, const char *setting, struct error *error);

/* As rm -rf. ERROR_FILE. */
int directory_remove(const char *path, struct error *error);

/* Copies the small files whose names match a pattern of the shell into another folder, which it creates.
 * Returns false if that fails. */
bool directory_copy(const char *from, const char *pattern, const char *to);

/* Flushes the folder, so that its entries survive a power failure. Returns 0 or an errno. It also returns 0
 * if the file system cannot flush folders, such as VirtualBox's shared folders. */
int directory_flush(const char *path);

/* Logs a warning if the folder cannot be flushed. Call it once for each data folder. */
void directory_warn(const char *path, struct log *log);

#endif
