/* The backend of a scene: the processes that play it. They are those of a part (part_backend.c), or the nodes
 * of an exercise with a student's program (course/live/). The backend shows them on its board, and judges
 * them.
 *
 * Its functions block. They run the event loop until an action has had its effect, so they must not be called
 * from a callback of the loop. They return false on an interrupt, after the deadline, and on a failure, whose
 * reason is then in `notice`. */
#ifndef ORDEM_BACKEND_H
#define ORDEM_BACKEND_H

#include "lab/base/diagram/diagram.h"
#include "lab/plan/run_options.h"
#include "lab/run/run_host.h"
#include "lab/show/live/board.h"

struct backend;

/* A verdict in one language. */
struct backend_verdict {
    cJSON *kept, *violated; /* arrays of titles */
    cJSON *blocked; /* the same for progress that is missing while a node is down and no message travels */
    struct buffer sentence; /* explains the first violation */
    struct buffer names;    /* of the violated guarantees, separated by spaces */
};

/* The operations that differ between the two kinds of backends. */
struct backend_kind {
    bool (*open)(struct backend *); /* `close` follows in any case */
    void (*close)(struct backend *);

    /* Brings the board up to date. Returns true if the processes have nothing more to do for now. */
    bool (*look)(struct backend *);

    /* Releases, loses or duplicates a message. */
    bool (*move)(struct backend *, const struct board_item *message, enum cue_verb verb);

    /* Performs a cue from CUE_HOLD to CUE_CALM. */
    bool (*act)(struct backend *, const struct cue *);

    /* These use the current language. */
    void (*judge)(struct backend *, struct backend_verdict *);
    void (*draw)(struct backend *, struct diagram *);

    /* Puts the number of a step into the margin of the diagram. */
    void (*mark_step)(struct backend *, const char *number);

    /* Adds the members that only this kind has to the state for the page. */
    void (*describe)(struct backend *, cJSON *state);
};

extern const struct backend_kind part_backend;

/* The caller sets the first five fields, and zeroes the others. */
struct backend {
    const struct scene *scene;
    struct run_host *host;
    struct run_options options;        /* the folder for the logs, and --program */
    int timeout_s;                     /* the time limit for the effect of one action */
    void (*on_turn)(struct backend *); /* called when the state may have changed */

    struct board board;
    char hold[SCENE_TEXT_MAX]; /* the kinds of messages that are held; empty while they flow */
    struct error notice;       /* the error of the last action */
    cJSON *verdict;            /* {"en": …, "pt": …} */
    bool is_client_waiting;    /* the latest request has no answer */
    bool is_violated;
    struct buffer violated; /* as backend_verdict.names */
    struct buffer diagram;  /* JSON: {"en": HTML, "pt": HTML} */

    /* For the kinds. */
    const struct backend_kind *kind;
    void *processes;                  /* the kind's own state */
    uint64_t changed_ms, deadline_ms; /* in the host's time */
    bool is_quiet;                    /* the last result of `look` */
    int64_t seen, judged;             /* board.changes at the last turn, and at the last verdict */
};

/* Starts the processes and waits until they are ready. The caller calls backend_close in any case. */
bool backend_open(struct backend *backend);

/* Sets the deadline for an action. */
void backend_begin(struct backend *backend);

/* Runs the loop for a moment, and brings the board and the diagram up to date. */
void backend_turn(struct backend *backend);

/* Runs one turn of a wait. */
bool backend_wait_more(struct backend *backend);

/* Waits until the board is quiet and the verdict is up to date. Returns false only on an interrupt. */
bool backend_settle(struct backend *backend);

static inline bool backend_is_settled(const struct backend *backend)
{
    return backend->judged == backend->board.changes;
}

/* Adds the cards, the hold and the verdict to the state for the page. */
void backend_describe(struct backend *backend, cJSON *state);

/* Stops the processes and frees everything. */
void backend_close(struct backend *backend);

#endif
