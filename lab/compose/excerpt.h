/* The log of one race, written as if the group had started just before it.
 *
 * The group's own log does not suit the judge after a restart or an edit: it lacks the commands that the
 * nodes recover, and it keeps the violations of earlier races. So the excerpt has only these lines:
 *
 * - From before the race: how each running member started, and how the chat's servers set their clocks.
 * - From the race: all lines, except those about earlier commands. `seq` and `ordem_local` count from 1. */
#ifndef ORDEM_EXCERPT_H
#define ORDEM_EXCERPT_H

#include "common/base/error.h"

#include <stdint.h>

/* Writes the excerpt of the race that began at `begin_us` to `path`. `folder` is the group's. ERROR_FILE. */
int excerpt_write(const char *folder, int64_t begin_us, const char *path, struct error *error);

#endif
