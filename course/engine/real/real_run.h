/* One real run: starts the nodes, plays the clients and the schedule of faults, and ends calmly. */
#ifndef ORDEM_ENGINE_REAL_RUN_H
#define ORDEM_ENGINE_REAL_RUN_H

#include "course/engine/exercise/checker.h"
#include "course/engine/program/solution.h"
#include "course/engine/real/assumptions.h"
#include "course/engine/real/stage.h"

#include <signal.h>

#define REAL_EVENTS_MAX 300000 /* of one run */

/* What all runs of one program share. */
struct real_setup {
    const struct real_options *options;
    const struct exercise *exercise;
    const struct solution *solutions[REAL_NODES_MAX]; /* of each node; unused with --program */
    struct checker *checker;
    struct fatal_error *fatal_error;
    const volatile sig_atomic_t *is_interrupted;
};

enum real_ending {
    REAL_ENDS_WELL,    /* the checker misses nothing */
    REAL_ENDS_AT_REST, /* it misses something, and the nodes will never act again */
    REAL_ENDS_LATE,    /* it misses something, and the lab has stopped waiting */
    REAL_ENDS_EARLY,   /* without a calm ending: a node has failed, or the run is too long */
};

/* Set the first five fields, and the others to zero. */
struct real_run {
    const struct real_setup *setup;
    const struct exercise_level *level;
    struct conditions conditions;
    uint64_t seed;
    const char *folder; /* absolute; it exists */

    int clock_leads_ms[REAL_NODES_MAX];
    struct stage stage;
    size_t count;     /* of the stage's events, until the lab began to end the processes */
    int64_t began_us; /* the first request was due */
    enum real_ending ending;
    bool has_missed_fault; /* the schedule names the leader, and no node became it */
};

void real_run_play(struct real_run *run);

/* The level's value for a node. `choice` is a random number. */
const struct symbol *real_given(const struct exercise_level *level, int node, uint64_t choice);

#endif
