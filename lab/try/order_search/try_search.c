#include "lab/try/order_search/try_search.h"

#include "common/base/random.h"
#include "common/stamp.h"
#include "lab/try/harness/checks.h"
#include "lab/try/order_search/lookahead.h"
#include "lab/try/order_search/try_saved.h"

#include <stdlib.h>
#include <string.h>

#define ENDLESS_MAX  20 /* the search stops after this many endless runs, because they are slow */
#define REPEAT_EVERY 50 /* one run in this many is repeated, and must write the same log */
#define SIMPLE_STEPS 8  /* a failing run of this length needs no simpler one */
#define SHRUNK_MAX   8  /* other runs that are shrunk to find a simpler one */

/* ---- counting runs ---- */

/* Hashes a log without the rule's own fields. A rule may put a clock or a random id there, which matters only
 * if it then acts differently. */
static uint64_t hash_steps(struct text log)
{
    static const char field[] = "\"stamp\":";
    uint64_t hash = 0;

    while (log.length > 0) {
        struct text line = text_take(&log, '\n');
        const char *stamp = memmem(line.bytes, line.length, field, strlen(field));
        size_t before = stamp != nullptr ? (size_t)(stamp - line.bytes) + strlen(field) : line.length;
        if (stamp_has_fields((struct text){line.bytes + before, line.length - before})) {
            line.length = before;
        }
        hash = random_mix(hash, random_hash(line));
    }
    return hash;
}

/* With `twice`, this function also checks that a replay of the run writes the same log. */
static struct run_summary summarize(struct search *search, const struct try_run *settings,
                                    struct try_path *path, bool twice)
{
    static struct try_run repeated;
    struct run_summary summary = trial_simulate(search, settings, nullptr, path);

    if (twice) {
        uint64_t hash = hash_steps(search_last_log(search));
        repeated = search->shared->trial.run;
        trial_simulate(search, &repeated, &repeated, nullptr);
        summary.replay_differs = hash_steps(search_last_log(search)) != hash;
    }
    return summary;
}

/* Returns a TRY_BIT for each finding for which this run is the simplest so far. */
static unsigned find_simplest(struct search *search, const struct run_summary *summary)
{
    unsigned simplest = 0;

    for (unsigned f = 0; f <= FINDING_PROBLEM; f++) {
        if (search->counts[f].broken == 0 || summary->effort < trial_effort(&search->smallest[f])) {
            simplest |= summary->findings & TRY_BIT(f);
        }
    }
    return simplest;
}

/* Adds a run to the totals. If the run is the simplest one for a finding, its steps must be in
 * `search->shared`. */
static void count_run(struct search *search, struct run_summary summary)
{
    unsigned simplest = find_simplest(search, &summary);

    trial_expect_repeatable(search, !summary.replay_differs);
    checks_called |= summary.called;
    search->runs++;
    search->has_sent |= summary.has_sent;
    search->endless += summary.result.endless;
    search->excused += summary.result.excused != 0 && !summary.result.endless;
    search->judged |= summary.findings | summary.held | summary.unknown;
    for (unsigned f = 0; f <= FINDING_PROBLEM; f++) {
        search->counts[f].broken += (summary.findings & TRY_BIT(f)) != 0;
        search->counts[f].held += (summary.held & TRY_BIT(f)) != 0;
        if ((simplest & TRY_BIT(f)) != 0) {
            search->smallest[f] = search->shared->trial.run;
        }
    }
}

/* ---- the random runs ---- */

/* Simulates the random run with this index. Later runs have more commands and worse faults. A search with
 * fewer than USUAL_RUNS runs takes a sample of these USUAL_RUNS runs. */
static struct run_summary summarize_random(struct search *search, uint64_t index)
{
    /* If a task does not support the faults of a stage, it uses milder ones. The numbers of runs add up to
     * USUAL_RUNS. */
    static const struct stage {
        unsigned commands;
        enum try_faults faults;
        unsigned runs;
    } stages[] = {{2, TRY_DELAYS, 100},
                  {4, TRY_DELAYS, 300},
                  {2, TRY_LINKS, 200},
                  {4, TRY_LINKS, 300},
                  {4, TRY_GAP, 10},
                  {12, TRY_LINKS, 190},
                  {2, TRY_CRASHES, 200},
                  {6, TRY_CRASHES, 300},
                  {8, TRY_TWO_LEADERS, 200},
                  {8, TRY_LIMITS, 100},
                  {TRY_COMMANDS_MAX, TRY_TWO_LEADERS, 100}};
    static struct try_run run;
    const struct stage *stage = stages;
    uint64_t usual_index = index * USUAL_RUNS / search->random_runs;

    for (uint64_t end = stage->runs; usual_index >= end; end += stage->runs) {
        stage++;
    }
    run.seed = search->seed + 1 + (search->random_runs < USUAL_RUNS ? usual_index : index);
    run.commands = stage->commands;
    run.faults = stage->faults;
    if (getenv(TRY_LIMITS_VARIABLE) != nullptr) {
        run.commands = TRY_COMMANDS_MAX / 2;
        run.faults = TRY_LIMITS;
    }
    while (run.faults != TRY_DELAYS && (search->task->faults & TRY_BIT(run.faults)) == 0) {
        run.faults--;
    }
    return summarize(search, &run, nullptr, index % REPEAT_EVERY == 0);
}

/* Runs in a worker of lookahead.h. The worker must not overwrite the current run of the search. */
static void summarize_ahead(void *context, size_t index, void *summary)
{
    struct search *search = context;
    static struct search_state own;

    search->shared = &own;
    *(struct run_summary *)summary = summarize_random(search, index);
}

static void try_random_runs(struct search *search)
{
    for (size_t index = 0; index < search->random_runs && search->endless < ENDLESS_MAX; index++) {
        const struct run_summary *summary = lookahead_take(index);
        if (summary == nullptr) {
            count_run(search, summarize_random(search, index));
            continue;
        }
        if (find_simplest(search, summary) != 0) { /* the search needs the steps of this run */
            trial_expect_repeatable(search, summarize_random(search, index).findings == summary->findings);
        }
        count_run(search, *summary);
    }
}

/* ---- the search ---- */

/* Advances to the next branch, depth first. Returns false after the last one. */
static bool next_path(struct try_path *path)
{
    path->count = path->at;
    path->at = 0;
    for (; path->count > 0; path->count--) {
        size_t last = path->count - 1;
        path->taken[last]++;
        if (path->taken[last] < path->of[last]) {
            return true;
        }
    }
    return false;
}

/* Tries every order of two commands at two nodes, unless there are more than `most`. */
static void try_orders(struct search *search, uint64_t most)
{
    static struct try_run settings;
    struct try_path path = {};

    settings.commands = 2;
    for (uint64_t count = 1; count <= most && search->orders == 0 && search->endless < ENDLESS_MAX; count++) {
        count_run(search, summarize(search, &settings, &path, count % REPEAT_EVERY == 0));
        if (!next_path(&path)) {
            search->orders = count;
        }
    }
}

void search_all_runs(struct search *search)
{
    static struct try_run saved;

    if (search->has_workers) {
        lookahead_start(search->random_runs, sizeof(struct run_summary), summarize_ahead, search);
    }
    for (unsigned finding = 0; finding < FINDINGS; finding++) {
        if (saved_run_read(search, finding, &saved)) {
            count_run(search, trial_simulate(search, &saved, &saved, nullptr));
        }
    }
    try_orders(search, search->random_runs);
    try_random_runs(search);
    if (!search->has_sent) { /* a rule that sends nothing at all gets no verdict */
        search->counts[GUARANTEE_DELIVERY].broken = 0;
    }
}

void search_shrink(struct search *search, struct try_run *run, unsigned finding)
{
    static struct try_run shorter;

    for (size_t chunk = (run->count + 1) / 2; chunk > 0;) {
        size_t before = run->count;
        for (size_t at = 0; at + chunk <= run->count;) {
            shorter = *run;
            shorter.count -= chunk;
            memcpy(shorter.steps + at, run->steps + at + chunk, (shorter.count - at) * sizeof *run->steps);
            if (trial_replay_shows(search, &shorter, finding)) {
                *run = search->shared->trial.run;
            } else {
                at += chunk;
            }
        }
        if (chunk > 1) {
            chunk = (chunk + 1) / 2;
        } else if (run->count == before) {
            return; /* no single step can be removed */
        }
    }
}

void search_simpler(struct search *search, struct try_run *best, unsigned finding)
{
    static struct try_run run;
    unsigned shrunk = 0;

    trial_replay_shows(search, best, finding);
    size_t shortest = search_last_log(search).length;
    for (run.seed = 0; run.seed < USUAL_RUNS / 2 && shrunk < SHRUNK_MAX && best->count > SIMPLE_STEPS;
         run.seed++) {
        run.faults = best->faults;
        run.commands = run.seed < USUAL_RUNS / 4 ? 2 : 3;
        if ((trial_simulate(search, &run, nullptr, nullptr).findings & TRY_BIT(finding)) != 0) {
            run = search->shared->trial.run;
            search_shrink(search, &run, finding);
            shrunk++;
            if (trial_replay_shows(search, &run, finding) && search_last_log(search).length < shortest) {
                shortest = search_last_log(search).length;
                *best = run;
            }
        }
    }
}

void search_replay_smallest(struct search *search, unsigned finding)
{
    trial_expect_repeatable(search, trial_replay_shows(search, &search->smallest[finding], finding));
}
