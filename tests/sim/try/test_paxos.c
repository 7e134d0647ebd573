/* Paxos must survive 20,000 random schedules (PAXOS_SCHEDULES=N for another number, PAXOS_SEED=S for one),
 * and keep its invariants in all of them. Each known bug (PAXOS_VARIANT) must be found within 10,000. A
 * failing schedule is shrunk and printed. */
#include "lab/try/paxos/paxos_world.h"
#include "tests/unit/unit.h"

#include "lab/base/processors.h"
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#ifdef PAXOS_TINY_LIMITS
#define SCHEDULES 3000
#elif defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SCHEDULES 5000 /* sanitizers are slow */
#else
#define SCHEDULES 20000
#endif
#define SCHEDULES_OF_BAD 10000
#define SHRINK_WORK      10000000 /* steps and packets */
#define WORKERS_MAX      64

static bool rules_have_failed; /* the real rules fail, so the known bugs prove nothing */

static uint64_t number_from_environment(const char *name, uint64_t fallback)
{
    const char *text = getenv(name);
    char *end = nullptr;

    if (text == nullptr) {
        return fallback;
    }
    errno = 0;
    uint64_t number = strtoull(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || *text == '-') {
        fail_msg("%s is not a number: %s", name, text);
    }
    return number;
}

static struct world_options options_of(uint64_t seed, enum paxos_variant variant)
{
    struct world_options options = paxos_world_options_of(seed, variant);

    options.reuses_ids = variant == PAXOS_SKIPS_SESSIONS || (variant == PAXOS_RIGHT && seed % 4 == 0);
#ifdef PAXOS_TINY_LIMITS
    options.window = 1 + (unsigned)(seed % 3);
#endif
    return options;
}

static void print_trace(struct world_options options)
{
    bool skipped[WORLD_STEPS] = {false};
    unsigned left = paxos_world_shrink(&options, skipped, SHRINK_WORK);

    print_error("the shortest schedule found has %u of %u steps, with %u acceptors and %u stores;\n"
                "2.1 is round 2 of proposer 1, and [3: x=7] is that write in instance 3:\n",
                left, options.steps, options.acceptors, options.stores);
    options.recorded = true;
    recorder.echo = stderr;
    options.brief = recorder.property == PAXOS_LIVENESS;
    paxos_world_run(&options);
    print_error("seed %llu: %s\nrun it again with: PAXOS_SEED=%llu PAXOS_VARIANT=%d %s\n",
                (unsigned long long)options.seed, recorder.finding, (unsigned long long)options.seed,
                (int)options.variant, program_invocation_name);
}

static enum paxos_variant chosen_variant(void)
{
    uint64_t variant = number_from_environment("PAXOS_VARIANT", PAXOS_RIGHT);

    if (variant >= PAXOS_VARIANTS) {
        fail_msg("PAXOS_VARIANT is %d at most", PAXOS_VARIANTS - 1);
    }
    return (enum paxos_variant)variant;
}

/* Runs one seed, and prints its trace if it fails. A violated property is easier to understand than a failed
 * invariant, so the first run finds out whether there is one. */
static void run_one(uint64_t seed)
{
    struct world_options options = options_of(seed, chosen_variant());

    recorder.invariants_end_run = paxos_world_run(&options) < 0;
    if (paxos_world_run(&options) >= 0) {
        print_trace(options);
        rules_have_failed = true;
        fail();
    }
    recorder.invariants_end_run = false;
}

/* ---- many schedules ---- */

struct share {
    uint64_t found;            /* the first seed that violates a property; 0: none */
    uint64_t failed_invariant; /* a seed under which an invariant of a rule fails; 0: none */
    uint64_t applied, leaders, most_leaders, snapshots, restores, changes, finished, clashes;
};

/* Runs every `workers`-th seed from `first` up to `end`. A failing seed lowers `end` for all workers. */
static struct share run_share(uint64_t first, _Atomic uint64_t *end, unsigned workers)
{
    const enum paxos_variant variant = chosen_variant();
    struct share share = {};

    for (uint64_t seed = first; seed < *end; seed += workers) {
        struct world_options options = options_of(seed, variant);
        if (paxos_world_run(&options) >= 0) {
            uint64_t before = *end;
            while (seed < before && !atomic_compare_exchange_weak(end, &before, seed)) {
                /* Another worker has changed `end`. */
            }
        }
        if (recorder.failed_invariant[0] != '\0' && share.failed_invariant == 0) {
            share.failed_invariant = seed;
        }
        struct world_counts counts = paxos_world_counts();
        share.applied += counts.writes;
        share.leaders += counts.leaders;
        share.most_leaders = MAX(share.most_leaders, counts.leaders);
        share.snapshots += counts.snapshots;
        share.restores += counts.restores;
        share.changes += counts.changes;
        share.clashes += counts.clashes;
        share.finished += counts.finished;
    }
    return share;
}

static void add_share(struct share *sum, const struct share *share)
{
    sum->failed_invariant = MAX(sum->failed_invariant, share->failed_invariant);
    sum->applied += share->applied;
    sum->leaders += share->leaders;
    sum->most_leaders = MAX(sum->most_leaders, share->most_leaders);
    sum->snapshots += share->snapshots;
    sum->restores += share->restores;
    sum->changes += share->changes;
    sum->clashes += share->clashes;
    sum->finished += share->finished;
}

/* A worker sends its result through a pipe. */
static int start_worker(uint64_t first, _Atomic uint64_t *end, unsigned workers)
{
    int ends[2];

    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        const struct share share = run_share(first, end, workers);
        bool was_written = write(ends[1], &share, sizeof share) == sizeof share;
        _exit(was_written ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    close(ends[1]);
    return ends[0];
}

static struct share run_all(uint64_t count)
{
    long cores = processors_available(INT_MAX);
    unsigned workers = (unsigned)MIN(MAX(cores, 1), WORKERS_MAX);
    int from[WORKERS_MAX];
    struct share sum = {};
    _Atomic uint64_t *end =
        mmap(nullptr, sizeof *end, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    assert_true(end != MAP_FAILED);
    *end = count + 1;
    for (unsigned i = 0; i < workers; i++) {
        from[i] = start_worker(i + 1, end, workers);
    }
    for (unsigned i = 0; i < workers; i++) {
        struct share share;
        ssize_t length = read(from[i], &share, sizeof share);
        close(from[i]);
        if (length != sizeof share) {
            fail_msg("a process that ran schedules died");
        }
        add_share(&sum, &share);
    }
    while (wait(nullptr) > 0) {
        /* Collects the workers. */
    }
    sum.found = *end <= count ? *end : 0;
    munmap(end, sizeof *end);
    return sum;
}

static double seconds_since(const struct timespec *from)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)(now.tv_sec - from->tv_sec) + (double)(now.tv_nsec - from->tv_nsec) / 1e9;
}

static void print_totals(uint64_t count, double seconds, const struct share *all)
{
    print_message("# %" PRIu64 " schedules, %.0f a second: ", count, (double)count / seconds);
    print_message("%" PRIu64 " writes applied, ", all->applied);
    print_message("%" PRIu64 " times a leader, in one world %" PRIu64 "; ", all->leaders, all->most_leaders);
    print_message("%" PRIu64 " snapshots; %" PRIu64 " backups installed; ", all->snapshots, all->restores);
    print_message("%" PRIu64 " changes of members; ", all->changes);
    print_message("%" PRIu64 " reused ids refused; ", all->clashes);
    print_message("stores finished writes %" PRIu64 " times\n", all->finished);
}

static void the_rules_survive_all_schedules(void **)
{
    uint64_t count = number_from_environment("PAXOS_SCHEDULES", SCHEDULES);
    uint64_t seed = number_from_environment("PAXOS_SEED", 0);
    struct timespec from;

    if (seed > 0) {
        run_one(seed);
        return;
    }

    clock_gettime(CLOCK_MONOTONIC, &from);
    struct share all = run_all(count);
    if (all.found > 0) {
        run_one(all.found);
    }
    if (all.failed_invariant > 0) {
        run_one(all.failed_invariant);
    }
    print_totals(count, seconds_since(&from), &all);

    if (count >= 1000) { /* the schedules must exercise the rules, or they would prove nothing */
        assert_true(all.applied > count && all.leaders > count && all.most_leaders > 10);
        assert_true(all.snapshots > count / 100 && all.changes > count / 100 && all.finished > count);
        assert_true(all.restores > count / 1000 && all.clashes > count / 20);
    }
}

#ifdef PAXOS_TINY_LIMITS

UNIT_MAIN(cmocka_unit_test(the_rules_survive_all_schedules))

#else

/* ---- bad variants ---- */

/* STORE_SHUT_OUT must break liveness, every other bug a safety property. */
static void expect_caught(enum paxos_variant variant, const char *name)
{
    bool skipped[WORLD_STEPS] = {false};

    if (number_from_environment("PAXOS_SEED", 0) > 0 || rules_have_failed) {
        return;
    }
    for (uint64_t seed = 1; seed <= SCHEDULES_OF_BAD; seed++) {
        struct world_options options = options_of(seed, variant);
        bool has_failed = paxos_world_run(&options) >= 0;
        if (has_failed && (recorder.property == PAXOS_LIVENESS) == (variant == STORE_SHUT_OUT)) {
            unsigned left = paxos_world_shrink(&options, skipped, SHRINK_WORK);
            print_message("# %s: caught under seed %llu, in %u steps: %s\n", name, (unsigned long long)seed,
                          left, recorder.finding);
            return;
        }
    }
    fail_msg("%s: not caught under %d seeds", name, SCHEDULES_OF_BAD);
}

static void bad_acceptors_are_caught(void **)
{
    expect_caught(PAXOS_ANSWERS_EARLY, "an acceptor that answers before its disk has it");
    expect_caught(PAXOS_FORGETS_PROMISE, "an acceptor that forgets its promise");
}

static void bad_proposers_are_caught(void **)
{
    expect_caught(PAXOS_COUNTS_TWICE, "a majority counted with duplicates");
    expect_caught(PAXOS_SKIPS_PREPARE, "a leader that goes on in a higher ballot without Prepare");
    expect_caught(PAXOS_IGNORES_ACCEPTED, "a proposer that ignores the highest accepted value");
    expect_caught(PAXOS_REUSES_ROUND, "a proposer that uses a round again");
    expect_caught(PAXOS_READS_AT_ONCE, "a leader that reads without a confirmation");
    expect_caught(PAXOS_DECIDES_ALONE, "a leader that reports a decision after one vote");
    expect_caught(PAXOS_KEEPS_SILENT, "a leader that steps down without answering");
    expect_caught(PAXOS_REFUSES_LATE, "a leader that refuses what it has proposed");
    expect_caught(PAXOS_NAMES_ONE, "a proposer that decides with one acceptor of several");
    expect_caught(PAXOS_COUNTS_NEW_DISK, "a proposer that counts a disk that is new");
    expect_caught(PAXOS_SKIPS_SESSIONS, "a new leader that does not copy the ids of earlier commands");
}

static void bad_learners_are_caught(void **)
{
    expect_caught(PAXOS_ACROSS_BALLOTS, "a learner that counts across ballots");
    expect_caught(PAXOS_APPLIES_TWICE, "a learner that takes a repetition for a new command");
}

static void bad_stores_are_caught(void **)
{
    expect_caught(STORE_ANSWERS_EARLY, "a store that answers before its disk has it");
    expect_caught(STORE_REJOINS_UNSEEN, "a coordinator that does not compare what a store has");
    expect_caught(STORE_SHUT_OUT, "a coordinator that lets no store take part again while it commits");
    expect_caught(STORE_READS_ANYHOW, "a read at a store that has not synchronised");
    expect_caught(STORE_NOT_AWAITED, "a learner that does not wait for a backup");
    expect_caught(STORE_COUNTS_GAPS, "a store that takes its last write as proof of all earlier ones");
}

UNIT_MAIN(cmocka_unit_test(the_rules_survive_all_schedules), cmocka_unit_test(bad_acceptors_are_caught),
          cmocka_unit_test(bad_proposers_are_caught), cmocka_unit_test(bad_learners_are_caught),
          cmocka_unit_test(bad_stores_are_caught))

#endif
