/* Measures how soon the random search of one level finds a mistake, for `make test-tactics`.
 *
 *     search_level EXERCISE FILE LEVEL FINDS SEARCHES WORK [TACTIC]
 *
 * It searches with one seed after the other, also at a gentle level, until it reaches one of the three
 * limits. The tactic is switched off. It prints the searches that found a failure, all searches, and their
 * work. */
#include "common/system/program.h"
#include "course/engine/nemesis/tactic.h"
#include "course/engine/search/shard.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void fail(const char *message)
{
    fprintf(stderr, "search_level: %s\n", message);
    exit(2);
}

static bool finds_failure(struct harness *harness, int level, uint64_t seed)
{
    struct experience experiences[LEVELS_MAX] = {};
    struct level_result result = {};
    struct shards shards = {seed, .work = shard_work(harness->exercise->work_percent),
                            .experiences = experiences};
    int last = harness->exercise->levels[level].is_gentle ? 0 : LATER_SHARDS;

    for (; shards.first <= last && result.broken == 0; shards.first++) {
        harness_forget(harness);
        shards_search_level(&shards, harness, level, &result);
    }
    bool has_failed = result.broken != 0;
    corpus_free(&experiences[level].corpus);
    level_result_free(&result);
    return has_failed;
}

int main(int argc, char **argv)
{
    static struct exercise exercise;
    static struct solution solution;
    static struct harness harness;
    struct error *error = &harness.fatal_error.error;

    program_start();
    if (argc < 7 || argc > 8) {
        fail("usage: search_level EXERCISE FILE LEVEL FINDS SEARCHES WORK [TACTIC]");
    }
    if (exercise_open(&exercise, argv[1], error) != 0 ||
        !solution_build(&solution, &(struct solution_options){exercise.home, LIST_OF(argv[2])},
                        &harness.fatal_error)) {
        fail(error->text);
    }
    int level = exercise_read_level(&exercise, "LEVEL", text_of(argv[3]), error);
    if (level < 0) {
        fail(error->text);
    }
    uint64_t finds_max = strtoull(argv[4], nullptr, 10);
    uint64_t searches_max = strtoull(argv[5], nullptr, 10);
    uint64_t work_max = strtoull(argv[6], nullptr, 10);
    uint64_t finds = 0;
    uint64_t searches = 0;

    tactic_switch_off(argv[7]);
    harness_open(&harness, &exercise, &solution, HOST_NUMBERED);
    while (finds < finds_max && searches < searches_max && harness.work < work_max) {
        finds += finds_failure(&harness, level, ++searches);
        if (harness_has_fatal_error(&harness)) {
            fail(error->text);
        }
    }
    printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", finds, searches, harness.work);
    harness_close(&harness);
    solution_free(&solution);
    return 0;
}
