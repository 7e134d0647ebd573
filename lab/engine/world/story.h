/* Tells a run in the user's language, as numbered lines and as a sequence diagram. */
#ifndef ORDEM_ENGINE_STORY_H
#define ORDEM_ENGINE_STORY_H

#include "lab/diagram/diagram.h"
#include "lab/engine/world/world.h"

enum story_detail {
    STORY_SHORT, /* repeated rounds share a line */
    STORY_FULL,  /* every step, with all that the node sends, saves and sets */
};

/* Initialise it with zeros. */
struct story {
    bool is_broken;         /* the run breaks the guarantee */
    unsigned broken;        /* all guarantees that it breaks */
    struct buffer headline; /* "mutual exclusion: node2 enters while node1 is inside" */
    const char *why;        /* the part after the colon; it belongs to a symbol */
    struct buffer lines;    /* of at most 80 columns */
    struct diagram diagram;
    size_t steps; /* before the calm ending */
};

/* Repeats the run, and tells how it breaks `guarantee`. The testbed may have a fatal error afterwards. */
void story_tell(struct testbed *testbed, const struct trace *trace, int guarantee, enum story_detail detail,
                struct story *story);

void story_free(struct story *story);

#endif
