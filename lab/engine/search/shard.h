/* A shard of an evaluation's search. It covers all levels, and depends only on its number and the seed. The
 * first shard runs in the evaluation's process. Each other one runs in a worker, with programs of its
 * own. */
#ifndef ORDEM_ENGINE_SHARD_H
#define ORDEM_ENGINE_SHARD_H

#include "lab/engine/search/search.h"
#include "lab/engine/system/worker.h"

struct shard {
    uint64_t seed;
    uint64_t work;
    unsigned levels;                         /* a set */
    bool is_complete;                        /* it goes on after a failure */
    struct corpus *corpora;                  /* one for each level; a worker extends its own copy */
    const volatile sig_atomic_t *is_stopped; /* may be NULL */

    const struct testbed *model; /* see shard_start */
    struct worker worker;
};

/* Searches the levels in their order. Unless it is complete, it ends at the first level that fails. */
void shard_search(const struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* Starts a worker for the shard, on a new testbed that is like this one. Failing that, it sets a fatal
 * error. */
void shard_start(struct shard *shard, struct testbed *testbed);

/* Waits for the worker. Adds its results to `levels`, and its fatal error to the testbed. */
void shard_finish(struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

#endif
