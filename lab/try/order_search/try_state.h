/* The state of a search for runs that break a rule, and one run of it: simulated, and then judged. */
#ifndef ORDEM_RULES_TRY_STATE_H
#define ORDEM_RULES_TRY_STATE_H

#include "lab/report/report_page.h"
#include "lab/try/order_search/try.h"

#include <limits.h>

/* A finding is a broken guarantee, a problem that the judge cannot see, or a crash. */
enum { FINDING_PROBLEM = GUARANTEE_STORE_END, FINDING_CRASH, FINDINGS };

/* The parent process reads this after a crash of the search. */
struct search_state {
    struct try_trial trial;
    bool answered;
};

struct search {
    const struct try_task *task;
    void (*simulate)(struct try_trial *);
    const char *rule;
    char folder[PATH_MAX]; /* holds the saved run of each finding */
    unsigned promises;
    struct page page;
    int warnings; /* the original standard error */
    uint64_t seed, random_runs;
    bool has_workers;

    struct search_state *shared;
    struct history history; /* of the last run */
    struct judgement judgement;

    uint64_t runs, orders, endless;
    uint64_t excused; /* runs in which no rule can keep all guarantees */
    unsigned judged;  /* a TRY_BIT for each guarantee that a run has checked */
    bool has_sent;    /* a node has sent a command in some run */
    struct try_counts counts[FINDINGS];
    struct try_run smallest[FINDINGS];
};

/* The result of a run, without its steps. */
struct run_summary {
    struct try_result result;
    unsigned findings, held, unknown; /* a TRY_BIT for each finding or guarantee */
    unsigned called;                  /* checks_called after the run */
    size_t effort;
    bool has_sent; /* a node has sent a command */
    bool replay_differs;
};

/* Its name in --again, and the name of its saved run. */
const char *finding_name(unsigned finding);

bool search_is_promised(const struct search *search, unsigned guarantee);

/* Ends the process of the search, after it has printed its answer. */
[[noreturn]] void search_finish(struct search *search, enum outcome outcome);

struct text search_last_log(const struct search *search);

/* Simulates and judges a run. It ignores the steps of `settings`. */
struct run_summary trial_simulate(struct search *search, const struct try_run *settings,
                                  const struct try_run *replay, struct try_path *path);

/* Repeats the run, and returns true if it has that finding. */
bool trial_replay_shows(struct search *search, const struct try_run *run, unsigned finding);

/* If `repeated` is false, reports that the rule is not deterministic, and ends the search. */
void trial_expect_repeatable(struct search *search, bool repeated);

/* The effort to understand a run. Its faults weigh more than the number of its steps. */
size_t trial_effort(const struct try_run *run);

#endif
