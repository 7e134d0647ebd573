/* The levels of short programs that `lab run --level` can stage: the faults of one real run, and the
 * guarantees that decide it. The simulation has the same levels, and more (lab/try/short/levels.h). */
#ifndef ORDEM_RUN_LEVEL_H
#define ORDEM_RUN_LEVEL_H

#include "common/base/buffer.h"
#include "lab/plan/part_plan.h"

/* What the statement of a takeover promises to a program, and the time that it gives to the survivors. */
#define RUN_TAKEOVER_DELAY_MS 100
#define RUN_TAKEOVER_SECONDS  20

struct run_level {
    const char *name;
    const char *parts;  /* that have it, separated by spaces */
    const char *result; /* what a run that passes has shown; in English, pass it to _() */
    unsigned demands;   /* as bits: 1 << PROMISE_… */

    /* The defaults of the options with these names. */
    const char *delay, *loss, *duplicate; /* nullptr: none */
    unsigned operations, rate;
    unsigned patience_s; /* only for an edited program */

    bool races;
    bool is_takeover; /* the leader dies, and a survivor must accept writes again */
};

/* Returns nullptr if `lab run` has no such level for this part. */
const struct run_level *run_level_find(const char *part, struct text name);

/* Appends the names of the part's levels: "order, causal". Returns their number. */
unsigned run_level_add_names(const char *part, struct buffer *out);

#endif
