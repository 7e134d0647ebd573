/* The search (search.c), its results, and their output for Paxos and the chat (search_answer.c). */
#ifndef ORDEM_CLUSTER_SEARCH_H
#define ORDEM_CLUSTER_SEARCH_H

#include "lab/sim/search/cluster.h"
#include "lab/sim/try/try.h"

#define SHARES 4 /* the runs are divided among this many processes */

struct property_result {
    struct try_tally tally;
    struct cluster_run smallest;
    size_t length; /* of the smallest run's story, in lines */
    char finding[sizeof recorder.finding];
    char story[RECORDER_WHOLE_LINES * 160];
};

struct search_share {
    struct cluster_run current;
    bool finished, ran_out_of_time;
    uint64_t runs;
    struct property_result of[CLUSTER_PROPERTIES];
};

struct cluster_search {
    const struct cluster_engine *engine;
    const struct cluster_task *task;
    const char *program, *rule;
    uint64_t seed;
    unsigned variant;
    bool stops_at_first;
    _Atomic bool found;
    struct search_share shares[SHARES];
    struct search_share sum;
};

/* Returns a copy in memory that the processes of the search share. Exits if there is no such memory. */
struct cluster_search *cluster_search_new(struct cluster_search settings);

/* Makes all runs, and saves the smallest failing ones. Returns false after it has printed an error. */
bool cluster_search_run(struct cluster_search *search);

/* Repeats the saved run that violates the property with this name, and prints each step. Returns the exit
 * status. */
int cluster_search_again(struct cluster_search *search, const char *name);

/* The path of a saved file. It is valid until the next call. */
const char *cluster_saved_path(const struct cluster_search *search, const char *name, const char *extension);

/* Returns why the smallest run has no scene, or NULL if it has one. */
const char *cluster_scene_obstacle(const struct cluster_search *search, unsigned property);

/* Chooses the violation to show. Returns CLUSTER_PROPERTIES if there is none. */
unsigned cluster_find_shown(const struct cluster_search *search);

void cluster_print_text(const struct cluster_search *search);
void cluster_print_json(const struct cluster_search *search);

#endif
