/* A Paxos cluster in one process: the real roles, a faulty network, disks, jumping clocks, clients and
 * stores. Step i of a random schedule depends only on the seed and on i, so that steps can be skipped to
 * shrink a failing run. */
#ifndef ORDEM_SIMULATED_PAXOS_WORLD_H
#define ORDEM_SIMULATED_PAXOS_WORLD_H

#include "lab/try/cluster_search/cluster.h"

#define WORLD_STEPS 6000 /* at most */

/* Known bugs, which the tests must find. */
enum paxos_variant {
    PAXOS_RIGHT,
    PAXOS_ANSWERS_EARLY,    /* an acceptor answers before its records are durable */
    PAXOS_FORGETS_PROMISE,  /* an acceptor does not record what it promised */
    PAXOS_COUNTS_TWICE,     /* a duplicated answer counts as another acceptor's */
    PAXOS_SKIPS_PREPARE,    /* a leader that lost its ballot continues in a higher one */
    PAXOS_ACROSS_BALLOTS,   /* a learner counts acceptors across ballots */
    PAXOS_IGNORES_ACCEPTED, /* a proposer ignores the values in promises */
    PAXOS_REUSES_ROUND,     /* a proposer does not record its round, and acceptors promise it again */
    PAXOS_READS_AT_ONCE,    /* a leader answers reads without asking whether it still leads */
    PAXOS_DECIDES_ALONE,    /* a leader reports a decision after one acceptance */
    PAXOS_REFUSES_LATE,     /* a deposed leader refuses commands that it has proposed */
    PAXOS_KEEPS_SILENT,     /* a deposed leader does not answer its clients */
    PAXOS_APPLIES_TWICE,    /* a learner applies a repeated command again */
    PAXOS_NAMES_ONE,        /* a proposer that knows one acceptor ignores its member list */
    PAXOS_COUNTS_NEW_DISK,  /* a proposer counts an acceptor that lost its disk */
    STORE_ANSWERS_EARLY,    /* a store votes before its disk has the write */
    STORE_REJOINS_UNSEEN,   /* a coordinator lets an outdated store rejoin */
    STORE_READS_ANYHOW,     /* an outdated store answers reads */
    STORE_SHUT_OUT,         /* a coordinator lets no store rejoin while it commits (breaks liveness) */
    STORE_COUNTS_GAPS,      /* a store takes its last write as proof of all earlier ones */
    STORE_NOT_AWAITED,      /* a learner lets acceptors forget instances that are in no backup */
    PAXOS_SKIPS_SESSIONS,   /* a new leader does not copy the learners' sessions */
    PAXOS_VARIANTS,
};

struct world_options {
    uint64_t seed;
    unsigned acceptors, stores;
    unsigned window; /* of the proposers; 0 for the usual one */
    enum paxos_variant variant;
    const bool *skipped; /* one flag for each of WORLD_STEPS, or nullptr */
    unsigned steps;
    bool reuses_ids; /* see paxos_outcomes.h */
    bool scripted;   /* the caller chooses the steps */
    bool recorded;   /* record events in the recorder */
    bool brief;      /* record only the start of the healing */
};

/* Counts the events of a run. The tests check with it that the schedules reach the hard cases. */
struct world_counts {
    unsigned snapshots, restores, leaders, changes, finished, clashes;
    size_t writes; /* that learners have applied */
};

/* Chooses the size and the length of a seed's run. */
struct world_options paxos_world_options_of(uint64_t seed, enum paxos_variant variant);

/* Runs a schedule. Returns the step of the first violation, which is in `recorder`, or -1. Healing counts as
 * one last step. */
int paxos_world_run(const struct world_options *options);

/* Skips steps as long as the same property is violated, within a budget of steps and packets. `skipped` has
 * WORLD_STEPS entries, all false. Returns how many steps remain. */
unsigned paxos_world_shrink(struct world_options *options, bool *skipped, uint64_t budget);

/* The counts of the last run. */
struct world_counts paxos_world_counts(void);

/* A caller that chooses the steps itself calls these instead of paxos_world_run. */
void paxos_world_begin(const struct world_options *options);
void paxos_world_end(void);

#endif
