/* The cast of a scene: the processes that play it. They are those of a part (part_cast.c), or the nodes of an
 * exercise with a student's program (course/live/). The cast shows them on its board, and judges them.
 *
 * Its functions block. They run the event loop until an action has had its effect, so they must not be called
 * from a callback of the loop. They return false on an interrupt, after the deadline, and on a failure, whose
 * reason is then in `notice`. */
#ifndef ORDEM_CAST_H
#define ORDEM_CAST_H

#include "lab/diagram/diagram.h"
#include "lab/live/board.h"
#include "lab/plan/run_options.h"
#include "lab/run/run_host.h"

struct cast;

/* A verdict in one language. */
struct cast_verdict {
    cJSON *kept, *violated; /* arrays of titles */
    cJSON *blocked; /* the same for progress that is missing while a node is down and no message travels */
    struct buffer sentence; /* explains the first violation */
    struct buffer names;    /* of the violated guarantees, separated by spaces */
};

/* The operations that differ between the two kinds of casts. */
struct cast_kind {
    bool (*open)(struct cast *); /* `close` follows in any case */
    void (*close)(struct cast *);

    /* Brings the board up to date. Returns true if the processes have nothing more to do for now. */
    bool (*look)(struct cast *);

    /* Releases, loses or duplicates a message. */
    bool (*move)(struct cast *, const struct board_item *message, enum cue_verb verb);

    /* Performs a cue from CUE_HOLD to CUE_CALM. */
    bool (*act)(struct cast *, const struct cue *);

    /* These use the current language. */
    void (*judge)(struct cast *, struct cast_verdict *);
    void (*draw)(struct cast *, struct diagram *);

    /* Puts the number of a step into the margin of the diagram. */
    void (*mark_step)(struct cast *, const char *number);

    /* Adds the members that only this kind has to the state for the page. */
    void (*describe)(struct cast *, cJSON *state);
};

extern const struct cast_kind part_cast;

/* The caller sets the first five fields, and zeroes the others. */
struct cast {
    const struct scene *scene;
    struct run_host *host;
    struct run_options options;     /* the folder for the logs, and --program */
    int patience_s;                 /* the time limit for the effect of one action */
    void (*on_turn)(struct cast *); /* called when the state may have changed */

    struct board board;
    char hold[SCENE_TEXT_MAX]; /* the kinds of messages that are held; empty while they flow */
    struct error notice;       /* the error of the last action */
    cJSON *verdict;            /* {"en": …, "pt": …} */
    bool is_client_waiting;    /* the latest request has no answer */
    bool is_violated;
    struct buffer violated; /* as cast_verdict.names */
    struct buffer diagram;  /* JSON: {"en": HTML, "pt": HTML} */

    /* For the kinds. */
    const struct cast_kind *kind;
    void *processes;                  /* the kind's own state */
    uint64_t changed_ms, deadline_ms; /* in the host's time */
    bool is_quiet;                    /* the last result of `look` */
    int64_t seen, judged;             /* board.changes at the last turn, and at the last verdict */
};

/* Starts the processes and waits until they are ready. The caller calls cast_close in any case. */
bool cast_open(struct cast *cast);

/* Sets the deadline for an action. */
void cast_begin(struct cast *cast);

/* Runs the loop for a moment, and brings the board and the diagram up to date. */
void cast_turn(struct cast *cast);

/* Runs one turn of a wait. */
bool cast_wait_more(struct cast *cast);

/* Waits until the board is quiet and the verdict is up to date. Returns false only on an interrupt. */
bool cast_settle(struct cast *cast);

static inline bool cast_is_settled(const struct cast *cast)
{
    return cast->judged == cast->board.changes;
}

/* Adds the cards, the hold and the verdict to the state for the page. */
void cast_describe(struct cast *cast, cJSON *state);

/* Stops the processes and frees everything. */
void cast_close(struct cast *cast);

#endif
