/* Searches one level for failing runs, at random and in one process. */
#ifndef ORDEM_ENGINE_SEARCH_H
#define ORDEM_ENGINE_SEARCH_H

#include "course/engine/search/corpus.h"
#include "course/engine/search/level_result.h"
#include "course/engine/search/waits.h"

#include <signal.h>

/* The knowledge about a solution that the searches of one level share. Initialise it with zeros. */
struct experience {
    struct corpus corpus;   /* it stays empty if the nodes save nothing */
    int longest_count;      /* in events, after which a node has acted */
    uint64_t wasted_events; /* in the attempts to find a longer one */
    struct waits waits;
    uint64_t work;
};

struct search_options {
    int level;
    uint64_t seed;
    uint64_t work;
    int size_max;                            /* no run has more nodes; 0 for no limit */
    unsigned wanted;                         /* the search ends when it has broken one of these guarantees */
    const volatile sig_atomic_t *is_stopped; /* or when this is set; may be nullptr */
    struct experience *experience; /* which the search uses and extends; with nullptr all runs are new */
};

/* Adds its runs to `result`. With an experience, runs with lulls follow the others, and get more work. */
void search_level(struct harness *harness, const struct search_options *options, struct level_result *result);

#endif
