/* Follows the standard error of the members, which the group keeps in a file for each. A rule's `print` goes
 * there, too. */
#ifndef ORDEM_PLAY_ERROR_OUTPUT_H
#define ORDEM_PLAY_ERROR_OUTPUT_H

#include "common/base/buffer.h"
#include "lab/run/group.h"

/* Initialise with zeros. */
struct error_output {
    off_t *read_to; /* for each member; owned */
    struct buffer lines;
};

/* Returns the new lines, each after its member's name. They last until the next call. */
const char *error_output_read(struct error_output *output, const struct group *group);

void error_output_free(struct error_output *output);

#endif
