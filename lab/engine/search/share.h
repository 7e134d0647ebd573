/* A share of a survey's search. It covers all levels, and depends only on its number and the seed. The first
 * share runs in the survey's process. Each other one runs in a child process, with programs of its own. */
#ifndef ORDEM_NODES_SHARE_H
#define ORDEM_NODES_SHARE_H

#include "lab/engine/search/search.h"

struct share {
    uint64_t seed;
    uint64_t work;
    unsigned levels;                         /* a set */
    bool is_complete;                        /* it goes on after a failure */
    struct atlas *atlases;                   /* one for each level; a child process extends its own copy */
    const volatile sig_atomic_t *is_stopped; /* may be NULL */

    pid_t pid; /* while its process runs */
    int results;
};

/* Searches the levels in their order. Unless it is complete, it ends at the first level that fails. */
void share_search(const struct share *share, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* Searches on a new testbed that is like `model`, and appends the results as a report. */
void share_work(const struct share *share, const struct testbed *model, struct buffer *out);

/* Adds a report's results to `levels`, and its trouble to the testbed. Returns false if it is cut short. */
bool share_read_report(struct text text, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* ---- what each system provides: share_process.c on POSIX ---- */

int share_count_processors(void);

/* Starts a process for the share, on a new testbed that is like this one. Failing that, it sets a trouble. */
void share_start(struct share *share, struct testbed *testbed);

/* Waits for the process. Adds its results to `levels`, and its trouble to the testbed. */
void share_finish(struct share *share, struct testbed *testbed, struct level_result levels[LEVELS_MAX]);

/* Ends the process, if it runs, and drops its results. */
void share_cancel(struct share *share);

#endif
