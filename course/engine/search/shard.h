/* The shards of an evaluation's search. A shard covers all full levels, and depends only on its seed and on
 * the experience of the first shard. So any process may search it. A process that searches several keeps its
 * programs, and what its host remembers. */
#ifndef ORDEM_ENGINE_SHARD_H
#define ORDEM_ENGINE_SHARD_H

#include "course/engine/search/search.h"
#include "course/engine/system/worker.h"

#define LATER_SHARDS 4 /* after the first, in which most mistakes show */

/* The shards of one process. */
struct shards {
    uint64_t seed;                           /* of the evaluation */
    int first, count;                        /* the evaluation's first shard has the number 0 */
    uint64_t work;                           /* of each */
    unsigned levels;                         /* a set */
    bool is_complete;                        /* they go on after a failure */
    struct experience *experiences;          /* one for each level; only shard 0 extends them */
    const volatile sig_atomic_t *is_stopped; /* may be nullptr */

    const struct harness *model; /* see shards_start */
    struct worker worker;
};

/* The work of a shard, for an exercise or a level with this `work` setting. */
uint64_t shard_work(int percent);

/* Searches one level of the first of the shards. */
void shards_search_level(const struct shards *shards, struct harness *harness, int level,
                         struct level_result *result);

/* Searches the shards, and in each the levels in their order. Unless they are complete, a shard ends at the
 * first level that fails, and no shard follows if that is no challenge. */
void shards_search(const struct shards *shards, struct harness *harness,
                   struct level_result levels[LEVELS_MAX]);

/* Starts a worker for the shards, on a new harness that is like this one. Failing that, it sets a fatal
 * error. */
void shards_start(struct shards *shards, struct harness *harness);

/* Waits for the worker. Adds its results to `levels`, and its fatal error to the harness. */
void shards_finish(struct shards *shards, struct harness *harness, struct level_result levels[LEVELS_MAX]);

#endif
