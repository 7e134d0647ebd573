/* One random run of a search, up to its calm ending.
 *
 * A run can pause when it needs a reaction that the host does not know. The search plays many runs side by
 * side, so that the host asks the program for many reactions in one exchange. A run depends only on its plan,
 * so the pauses change nothing. */
#ifndef ORDEM_ENGINE_RUN_H
#define ORDEM_ENGINE_RUN_H

#include "course/engine/nemesis/nemesis.h"
#include "course/engine/search/corpus.h"

struct run_plan {
    struct trace start; /* its settings, and the steps that it repeats first; the run does not own them */
    size_t free_steps;  /* those of them in which a node counts */
    size_t steps;       /* after `start` */
    uint64_t seed;
    int count_max;         /* the events that a node may count in a row (counting.h) */
    int first_count_max;   /* until a node has not acted after so many */
    bool is_busy;          /* see swarm_draw */
    bool is_comeback;      /* see struct swarm */
    bool ends_calmly;      /* for the search */
    bool notes_situations; /* for a corpus */
    bool has_forgotten;    /* of the situation that `start` leads to */
    struct table *shapes;  /* which all runs share */
};

/* Initialise it with zeros. It may be begun many times. */
struct run {
    struct run_plan plan;
    struct world world;
    struct nemesis nemesis;
    struct situations situations;
    struct random random;
    struct corpus_visit *visits; /* the situations that it has reached */
    size_t visit_count, visit_capacity;
    uint64_t free_work; /* of the steps in which a node counts, except for idle ticks, which cost little */

    /* The other fields are private. */
    enum { RUN_REPEATS, RUN_CHOOSES, RUN_HAS_CHOSEN, RUN_IS_OVER } state;
    struct move chosen;
    size_t length;
    size_t free_steps; /* in which a node counts */
    bool probes;
};

void run_begin(struct run *run, struct harness *harness, struct run_plan plan);

/* Takes steps. Returns true at the end of the run, and false if it waits for host_flush. */
bool run_advance(struct run *run);

void run_free(struct run *run);

#endif
