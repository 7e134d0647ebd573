/* The experiment that `lab play` proposes in its greeting. */
#ifndef ORDEM_PLAY_EXPERIMENT_H
#define ORDEM_PLAY_EXPERIMENT_H

#include "common/base/buffer.h"
#include "lab/run/group.h"

/* Appends the aim and the lines to type. Appends nothing if the group is too small for the experiment. */
void experiment_write(const struct group *group, struct buffer *out);

/* Returns the command of a row that was pasted from an experiment with its remark. Other lines stay as they
 * are. */
struct text experiment_without_remark(struct text line);

#endif
