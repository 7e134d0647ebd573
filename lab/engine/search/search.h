/* Searches one level for failing runs, in one process. */
#ifndef ORDEM_ENGINE_SEARCH_H
#define ORDEM_ENGINE_SEARCH_H

#include "lab/engine/search/corpus.h"

#include <signal.h>

/* Initialise it with zeros. */
struct level_result {
    uint64_t runs, calm_runs, steps;
    uint64_t clean_runs, clean_calm_runs; /* those of them that broke no guarantee */
    uint64_t outputs;                     /* 0 for a program that does nothing */
    unsigned broken;                      /* a set of guarantees */
    struct finding {
        uint64_t runs;      /* that broke the guarantee */
        struct trace trace; /* one of them */
    } findings[GUARANTEES_MAX];
};

struct search_options {
    int level;
    uint64_t seed;
    uint64_t work;
    int size_max;                            /* no run has more nodes; 0 for no limit */
    unsigned wanted;                         /* the search ends when it has broken one of these guarantees */
    const volatile sig_atomic_t *is_stopped; /* or when this is set; may be NULL */
    struct corpus *corpus; /* of this level, which the search uses and extends; with NULL all runs are new */
};

/* Adds its runs to `result`. */
void search_level(struct testbed *testbed, const struct search_options *options, struct level_result *result);

/* Adds the counts of `more`, and its failing runs for guarantees that have none yet. */
void level_result_add(struct level_result *result, const struct level_result *more);

void level_result_free(struct level_result *result);

#endif
