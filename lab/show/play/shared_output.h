/* One standard output for all processes of a short program. Their lines keep the order in which they were
 * printed, so no effect appears before its cause. */
#ifndef ORDEM_PLAY_SHARED_OUTPUT_H
#define ORDEM_PLAY_SHARED_OUTPUT_H

#include "common/base/buffer.h"
#include "lab/run/group.h"

/* Gets each line first. If it returns true, the line is not shown. */
struct output_filter {
    bool (*takes)(void *context, const char *writer, struct text line);
    void *context;
};

/* Initialise with zeros. */
struct shared_output {
    int ends[2]; /* the lab's and the members'; 0: not open */
    struct buffer lines;
    struct output_filter filter; /* zeros for none */
};

/* Call it before the members start. ERROR_FILE. */
int shared_output_open(struct shared_output *output, struct group *group, struct error *error);

/* Returns the new lines, each after its member's name. They last until the next call. */
const char *shared_output_read(struct shared_output *output, const struct group *group);

void shared_output_close(struct shared_output *output);

#endif
