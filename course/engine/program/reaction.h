/* The actions of a node after one event: one answer of the student's program, parsed. */
#ifndef ORDEM_ENGINE_REACTION_H
#define ORDEM_ENGINE_REACTION_H

#include "course/engine/base/symbol.h"

#define ACTIONS_MAX  1000
#define TIMER_MS_MAX (24 * 3600 * 1000)

/* A library reports this name as forbidden when a step passes the limit of an answer. */
#define NODE_TOO_LARGE "more than 1 MiB in one step"

enum node_action_kind {
    NODE_SENDS,
    NODE_SAVES,
    NODE_OUTPUTS,
    NODE_SETS_TIMER,
    NODE_CANCELS_TIMER,
    NODE_PRINTS,
    NODE_FAILS,     /* an exception */
    NODE_FORBIDDEN, /* a call that a node may not make, such as sleep */
    NODE_STUCK,     /* an endless loop */
    NODE_RUNS_LINE, /* only in the answer to host_trace_lines; its name is a file and line */
};

struct node_action {
    enum node_action_kind kind;
    int to;                          /* the receiver; -1 if `target` names no node */
    int low_ms, high_ms;             /* of a timer */
    const struct symbol *written_ms; /* a timer's longer time, as the node wrote it; only with a `target` */

    /* A body's type (nullptr without one), a key, a timer, a printed line, an error, or a forbidden thing. */
    const struct symbol *name;
    const struct symbol *body;   /* JSON: what is sent, saved or output, or a timer's name */
    const struct symbol *target; /* the receiver as the node wrote it; or a file and line; may be nullptr */
    const struct symbol *portuguese; /* an error in Portuguese; may be nullptr */
};

struct reaction {
    uint64_t digest;     /* equal for the same actions in any order, without prints */
    bool has_clock_mark; /* the node read the clock */
    bool reads_clock;    /* the same, unless the clock is frozen: another time may give another reaction */
    bool draws_random;   /* another seed may give another reaction */
    bool has_more;       /* the program has fired the same timer again, and that answer follows */
    size_t count;
    struct node_action actions[];
};

/* Other nodes, the disk or a client can observe such an action. A crash can come between two of them. */
static inline bool node_action_is_visible(const struct node_action *action)
{
    return action->kind == NODE_SENDS || action->kind == NODE_SAVES || action->kind == NODE_OUTPUTS;
}

/* Parses a list of actions. The caller frees the result with free(). For a wrong answer it returns nullptr,
 * and `wrong` is the part of the answer that is wrong. */
struct reaction *reaction_parse(struct text answer, struct text *wrong);

#endif
