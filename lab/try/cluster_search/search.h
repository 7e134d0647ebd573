/* The search (search.c), its results, and their output (search_answer.c). */
#ifndef ORDEM_CLUSTER_SEARCH_H
#define ORDEM_CLUSTER_SEARCH_H

#include "lab/try/cluster_search/cluster.h"
#include "lab/try/order_search/screen.h"
#include "lab/try/order_search/try.h"

#define SHARES 4 /* the runs are divided among this many processes */

/* How much work a search does, and how much it shows. The times are one share's CPU time, in seconds. */
struct search_limits {
    unsigned run_s;      /* a longer run counts as an endless loop */
    double search_s;     /* after this time, a share leaves out its remaining runs */
    unsigned decisive;   /* a bit for each property whose violation ends a share */
    unsigned candidates; /* a share shrinks this many failing runs of a property, and keeps the shortest */

    uint64_t replays; /* to shrink one run, or to reorder it */
    double shrink_s, reorder_s;
    bool shrinks_forward; /* first; it saves replays, because a removed step takes its effects along */
    bool removes_blocks;  /* of steps, while a run is long */
    bool tries_all_moves; /* otherwise reordering only moves a step behind one with the same message */

    struct trace_style trace;
    bool saves_only_first; /* of the violated properties */
    bool repeats_saved;    /* if no new run fails; the properties must share one name, and so one saved run */
};

struct property_result {
    struct try_counts counts;
    struct cluster_run smallest;
    struct cluster_run original; /* before it was shrunk */
    size_t length;               /* of the smallest run's trace, in lines */
    char finding[sizeof recorder.finding];
    char trace[RECORDER_WHOLE_LINES * 160];
};

struct search_share {
    struct cluster_run current;
    bool finished, ran_out_of_time;
    char obstacle[SHORT_STRING_MAX]; /* the reason of cluster_give_up, or "" */
    _Atomic uint64_t runs;
    struct property_result of[CLUSTER_PROPERTIES];
};

struct cluster_search {
    const struct cluster_engine *engine;
    const struct cluster_task *task;
    const struct search_limits *limits;
    const char *program, *rule;
    const char *progress_label; /* nullptr for no progress bar */
    uint64_t seed;
    unsigned variant;
    bool stops_at_first;
    _Atomic bool found;
    struct search_share shares[SHARES];
    struct search_share sum;
};

/* Returns a copy in memory that the processes of the search share. Exits if there is no such memory. */
struct cluster_search *cluster_search_new(struct cluster_search settings);

/* Makes all runs, and saves the smallest failing ones. Returns false after it has printed an error. If the
 * rule is not at fault, `sum.obstacle` then has that error. */
bool cluster_search_run(struct cluster_search *search);

/* Repeats the saved run that violates the property with this name, and prints each step. Returns the exit
 * status. */
int cluster_search_again(struct cluster_search *search, const char *name);

/* The path of a saved file. It is valid until the next call. */
const char *cluster_saved_path(const struct cluster_search *search, const char *name, const char *extension);

/* The same for a file that belongs to the rule's path, so that no other rule uses it. */
const char *cluster_own_path(const struct cluster_search *search, const char *name, const char *extension);

/* Returns why the smallest run has no scene, or nullptr if it has one. */
const char *cluster_scene_obstacle(const struct cluster_search *search, unsigned property);

/* Chooses the violation to show. Returns CLUSTER_PROPERTIES if there is none. */
unsigned cluster_find_shown(const struct cluster_search *search);

/* Prints how often a property has held, and ends the line. */
void cluster_print_held(struct try_counts counts);

/* Prints a line such as "  All steps: lab try paxos --again agreement". */
void cluster_print_command(FILE *out, const char *label, const char *options);

/* Prints the trace of the smallest run, and where to see more. `legend` may be nullptr. `again` has the
 * options that repeat it. The trace becomes the screen's steps, and the legend its details. */
void cluster_print_smallest(struct screen *screen, const struct cluster_search *search, unsigned property,
                            const char *title, const char *legend, const char *again);

/* Adds the same to an object of --json. */
void cluster_add_smallest(const struct cluster_search *search, unsigned property, cJSON *item);

/* The whole output for Paxos and the chat. */
void cluster_print_text(const struct cluster_search *search);
void cluster_print_json(const struct cluster_search *search);

#endif
