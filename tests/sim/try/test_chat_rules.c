/* The chat's rules must survive many random schedules, and the simulation must find each known bug.
 * SIM_SEED=123 runs only that seed, and SIM_SHOW=1 prints its events. */
#include "lab/try/chat/chat_world.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdlib.h>

#define SEEDS_OF_BUG 5000 /* the most that a known bug may need */
#define OPTIONS(...) ((struct chat_options){__VA_ARGS__})

/* Options without servers select the simulation of clocks. A split must fail by having two primaries. */
static bool fails(struct chat_options options, uint64_t seed)
{
    recorder.echo = stderr;
    recorder_begin(getenv("SIM_SHOW") != nullptr);
    options.seed = seed;
    if (options.servers == 0) {
        chat_clocks_run(seed, options.variant);
        return recorder.failed;
    }
    bool two_primaries = chat_world_run(&options);
    bool needs_two_primaries = options.split && !options.majority;
    return recorder.failed && (two_primaries || !needs_two_primaries);
}

static void fail_seed(unsigned long long seed, const char *finding)
{
    fail_msg("one of the seeds failed; seed %llu: %s\nrun it again with: SIM_SEED=%llu SIM_SHOW=1 %s", seed,
             finding, seed, program_invocation_name);
}

/* Runs the seeds. A violated property is easier to understand than a failed invariant, so it is reported
 * first. */
static void expect_survival(unsigned seeds, struct chat_options options)
{
    const char *only = getenv("SIM_SEED");
    unsigned long long first = 0;
    unsigned long long end = seeds;

    if (only != nullptr) {
        first = strtoull(only, nullptr, 10);
        end = first + 1;
    }

    unsigned long long suspect = end; /* the first seed under which an invariant fails */
    for (unsigned long long seed = first; seed < end; seed++) {
        if (fails(options, seed)) {
            fail_seed(seed, recorder.finding);
        }
        if (recorder.failed_invariant[0] != '\0' && suspect == end) {
            suspect = seed;
        }
    }
    if (suspect < end) {
        fails(options, suspect);
        fail_seed(suspect, recorder.failed_invariant);
    }
}

static void expect_caught(const char *bug, struct chat_options options)
{
    if (getenv("SIM_SEED") != nullptr) {
        return; /* the user repeats one seed of the correct rules */
    }
    for (unsigned seed = 0; seed <= SEEDS_OF_BUG; seed++) {
        if (fails(options, seed)) {
            print_message("# %s: caught under seed %u: %s\n", bug, seed, recorder.finding);
            return;
        }
    }
    fail_msg("%s: not caught under %d seeds", bug, SEEDS_OF_BUG);
}

static void replicating_servers_lose_nothing(void **)
{
    expect_survival(20, OPTIONS(.servers = 3, .calm = true));
    expect_survival(200, OPTIONS(.servers = 3));
    expect_survival(200, OPTIONS(.servers = 5));
    expect_survival(200, OPTIONS(.servers = 5, .majority = true));
}

static void only_a_majority_survives_a_split(void **)
{
    expect_caught("two primaries", OPTIONS(.servers = 3, .split = true));
    expect_survival(200, OPTIONS(.servers = 3, .split = true, .majority = true));
}

static void only_a_split_brain_loses_writes(void **)
{
    for (enum chat_partition kind = PARTITION_ISOLATES; kind <= PARTITION_FIREWALL; kind++) {
        expect_survival(40, OPTIONS(.servers = 2, .partition = kind));
        expect_survival(40, OPTIONS(.servers = 3, .partition = kind, .restarts = true));
        expect_survival(10, OPTIONS(.servers = 3, .partition = kind, .majority = true));
    }
}

static void tiny_batches_lose_nothing(void **)
{
    expect_survival(30, OPTIONS(.servers = 3, .fetch_max = 1));
    expect_survival(20, OPTIONS(.servers = 3, .fetch_max = 2, .majority = true));
}

static void writes_resume_while_a_minority_stays_faulty(void **)
{
    for (enum chat_lasting kind = LASTING_CRASH; kind < LASTING_KINDS; kind++) {
        expect_survival(15, OPTIONS(.servers = 3, .lasting = kind));
        expect_survival(15, OPTIONS(.servers = 3, .lasting = kind, .majority = true));
    }
    expect_survival(15, OPTIONS(.servers = 3, .lasting = LASTING_CRASH, .leased = true));

    /* Under this seed, the chat has not begun when the other faults stop. */
    assert_false(fails(OPTIONS(.servers = 3, .lasting = LASTING_CRASH, .majority = true), 129));
}

static void one_server_holds_the_lease(void **)
{
    expect_survival(20, OPTIONS(.servers = 3, .leased = true, .calm = true));
    expect_survival(400, OPTIONS(.servers = 3, .leased = true));
    expect_survival(400, OPTIONS(.servers = 5, .leased = true));
}

static void clocks_stay_within_the_bound(void **)
{
    expect_survival(2000, OPTIONS(0));
}

#define EXPECT_CAUGHT(bug, ...) expect_caught(#bug, OPTIONS(.variant = (bug), __VA_ARGS__))

static void known_bugs_are_caught(void **)
{
    EXPECT_CAUGHT(CHAT_ANSWERS_EARLY, .servers = 3);
    EXPECT_CAUGHT(CHAT_FORGETS_REQUESTS, .servers = 3);
    EXPECT_CAUGHT(CHAT_CLOCK_STAYS, .servers = 3);
    EXPECT_CAUGHT(CHAT_SKIPS_FETCH, .servers = 3);
    EXPECT_CAUGHT(CHAT_IGNORES_IN_SYNC, .servers = 3);
    EXPECT_CAUGHT(CHAT_TRUSTS_PINGS, .servers = 3);
    EXPECT_CAUGHT(CHAT_RECORDS_IDLE, .servers = 2, .partition = PARTITION_ANY);
    EXPECT_CAUGHT(CHAT_IGNORES_BROKER, .servers = 2, .partition = PARTITION_ISOLATES);
    EXPECT_CAUGHT(CHAT_ALWAYS_FIT, .servers = 3, .lasting = LASTING_NO_BROKER);
    EXPECT_CAUGHT(CHAT_ALWAYS_FIT, .servers = 3, .lasting = LASTING_NO_INPUT, .majority = true);
    EXPECT_CAUGHT(CHAT_NO_FENCING, .servers = 3, .leased = true);
    EXPECT_CAUGHT(CHAT_CHECKS_LEASE_LATE, .servers = 3, .leased = true);
    EXPECT_CAUGHT(CHAT_IMPATIENT_LEASE, .servers = 3, .leased = true);
    EXPECT_CAUGHT(CHAT_ANSWERS_EARLY, .servers = 3, .leased = true);
    EXPECT_CAUGHT(CHAT_FORGETS_REQUESTS, .servers = 3, .leased = true);
    EXPECT_CAUGHT(CHAT_TRUSTS_ALL_CLOCKS, .servers = 0);
    EXPECT_CAUGHT(CHAT_TRUSTS_SLOW, .servers = 0);
    EXPECT_CAUGHT(CHAT_CORRECTS_TWICE, .servers = 0);
}

UNIT_MAIN(cmocka_unit_test(replicating_servers_lose_nothing),
          cmocka_unit_test(only_a_majority_survives_a_split),
          cmocka_unit_test(only_a_split_brain_loses_writes), cmocka_unit_test(tiny_batches_lose_nothing),
          cmocka_unit_test(writes_resume_while_a_minority_stays_faulty),
          cmocka_unit_test(one_server_holds_the_lease), cmocka_unit_test(clocks_stay_within_the_bound),
          cmocka_unit_test(known_bugs_are_caught))
