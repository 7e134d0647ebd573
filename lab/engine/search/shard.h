/* A shard of an evaluation's search. It covers all levels, and depends only on its number and the seed. The
 * first shard runs in the evaluation's process. Each other one runs in a child process, with programs of its
 * own. */
#ifndef ORDEM_ENGINE_SHARD_H
#define ORDEM_ENGINE_SHARD_H

#include "lab/engine/search/search.h"

struct shard {
    uint64_t seed;
    uint64_t work;
    unsigned levels;                         /* a set */
    bool is_complete;                        /* it goes on after a failure */
    struct corpus *corpora;                  /* one for each level; a child process extends its own copy */
    const volatile sig_atomic_t *is_stopped; /* may be NULL */

    pid_t pid; /* while its process runs */
    int results;
};

/* Searches the levels in their order. Unless it is complete, it ends at the first level that fails. */
void shard_search(const struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* Searches on a new testbed that is like `model`, and appends the results as a report. */
void shard_work(const struct shard *shard, const struct testbed *model, struct buffer *out);

/* Adds a report's results to `levels`, and its fatal error to the testbed. Returns false if it is cut short.
 */
bool shard_read_report(struct text text, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* ---- what each system provides: shard_process.c on POSIX ---- */

int shard_count_processors(void);

/* Starts a process for the shard, on a new testbed that is like this one. Failing that, it sets a fatal
 * error. */
void shard_start(struct shard *shard, struct testbed *testbed);

/* Waits for the process. Adds its results to `levels`, and its fatal error to the testbed. */
void shard_finish(struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* Ends the process, if it runs, and drops its results. */
void shard_cancel(struct shard *shard);

#endif
