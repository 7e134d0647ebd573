/* Tells a run in the user's language, as numbered lines and as a sequence diagram. */
#ifndef ORDEM_NODES_TALE_H
#define ORDEM_NODES_TALE_H

#include "lab/diagram/diagram.h"
#include "lab/engine/world/world.h"

enum tale_detail {
    TALE_SHORT, /* repeated rounds share a line */
    TALE_FULL,  /* every step, with all that the node sends, saves and sets */
};

/* Initialise it with zeros. */
struct tale {
    bool is_broken;         /* the run breaks the guarantee */
    unsigned broken;        /* all guarantees that it breaks */
    struct buffer headline; /* "mutual exclusion: node2 enters while node1 is inside" */
    const char *why;        /* the part after the colon; it belongs to a symbol */
    struct buffer lines;    /* of at most 80 columns */
    struct diagram diagram;
    size_t steps; /* before the calm ending */
};

/* Repeats the run, and tells how it breaks `guarantee`. The testbed may have a trouble afterwards. */
void tale_tell(struct testbed *testbed, const struct course *course, int guarantee, enum tale_detail detail,
               struct tale *tale);

/* Appends `head` and then `text`, in lines of at most 80 columns. Later lines begin below the text. */
void tale_wrap(struct buffer *out, const char *head, const char *text);

void tale_free(struct tale *tale);

#endif
