/* The log of one race, written as if the group had started just before it.
 *
 * The group's own log does not suit the judge after a restart or an edit: it lacks the commands that the
 * nodes recover, and it keeps the violations of earlier races. So the excerpt has only these lines:
 *
 * - From before the race: how each running member started, and how the chat's servers set their clocks.
 * - Since its beginning: all lines, except those about earlier and later commands. The chat's bots go on
 * writing, and a later command may have reached only some servers. `ordem_local` counts from 1. */
#ifndef ORDEM_EXCERPT_H
#define ORDEM_EXCERPT_H

#include "common/base/error.h"

#include <stdint.h>

/* The wall-clock times between which the commands of the race were sent. */
struct excerpt_period {
    int64_t begin_us, end_us;
};

/* Writes the excerpt of the race to `path`. `folder` is the group's. `omitted_seq` becomes the last number
 * before the race. ERROR_FILE. */
int excerpt_write(const char *folder, struct excerpt_period race, const char *path, int64_t *omitted_seq,
                  struct error *error);

#endif
