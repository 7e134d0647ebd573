/* Tells a run in the user's language, as numbered lines and as a sequence diagram. */
#ifndef ORDEM_ENGINE_STORY_H
#define ORDEM_ENGINE_STORY_H

#include "course/engine/world/world.h"
#include "lab/base/diagram/diagram.h"

enum story_detail {
    STORY_SHORT, /* repeated rounds share a line */
    STORY_FULL,  /* every step, with all that the node sends, saves and sets */
};

/* A line of a story before it is wrapped, for a reader that has its own layout. */
struct story_line {
    enum story_line_kind {
        LINE_STEP,
        LINE_DETAIL,   /* what the node did in the step before */
        LINE_OMISSION, /* stands for several steps */
        LINE_REMARK,
        LINE_DRAWN, /* a remark for which the diagram has a row: a loss, or the calm ending */
    } kind;
    const char *text, *number, *time; /* they belong to symbols; the last two may be nullptr */
    size_t first, end;                /* of a step or an omission: its entries in the journal */
    size_t event;                     /* likewise: the event of the diagram with which its row begins */
};

/* Initialise it with zeros. */
struct story {
    bool is_broken;         /* the run breaks the guarantee */
    unsigned broken;        /* all guarantees that it breaks */
    struct buffer headline; /* "node2 waits forever. Violated: every waiting client enters" */
    const char *why;        /* what happened; it belongs to a symbol */
    struct buffer lines;    /* of at most 80 columns */
    struct diagram diagram;
    size_t steps; /* before the calm ending */

    struct trace trace;       /* as replay_record gives it */
    struct story_line *parts; /* owned; the same as `lines` */
    size_t part_count, part_capacity;
    struct happening *journal; /* owned; its actions are valid while the harness is open */
    size_t journal_count;
};

/* Repeats the run, and tells how it breaks `guarantee`. The harness may have a fatal error afterwards. */
void story_tell(struct harness *harness, const struct trace *trace, int guarantee, enum story_detail detail,
                struct story *story);

/* The same for a run that has been played in a world with a journal. `broken_at` is the length that the
 * journal had when the run broke the guarantee. It frees the world. */
void story_tell_played(struct world *played, int guarantee, size_t broken_at, enum story_detail detail,
                       struct story *story);

void story_free(struct story *story);

#endif
