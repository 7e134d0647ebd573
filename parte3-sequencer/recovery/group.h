/* Compares the numberings of two processes; see group.c. */
#ifndef ORDEM_SEQUENCER_GROUP_H
#define ORDEM_SEQUENCER_GROUP_H

#include <stdbool.h>
#include <stdint.h>

/* True if the numbering `group`, which has reached `seq`, has all commands of a process that has reached
 * `own_seq` in `own_group`. */
bool group_continues(int64_t group, int64_t seq, int64_t own_group, int64_t own_seq);

#endif
