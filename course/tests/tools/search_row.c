/* One row of `make test-search`: tries a program until its first failure, in one process. It tries a
 * challenge only with --level.
 *
 *     search_row EXERCISE FILE… [--algorithm NAME] [--level NAME] [--seed N] [--without TACTIC]
 *
 * It prints the work, and then the level and the guarantee, "passes" or "no-verdict". */
#include "common/system/program.h"
#include "course/engine/exercise/algorithm.h"
#include "course/engine/nemesis/tactic.h"
#include "course/engine/search/evaluation.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { ALGORITHM, LEVEL, SEED, WITHOUT, OPTIONS };

static void fail(const char *message)
{
    fprintf(stderr, "search_row: %s\n", message);
    exit(2);
}

static void read_options(int argc, char **argv, const char *values[OPTIONS])
{
    static const struct option known[] = {{"algorithm", required_argument, nullptr, ALGORITHM},
                                          {"level", required_argument, nullptr, LEVEL},
                                          {"seed", required_argument, nullptr, SEED},
                                          {"without", required_argument, nullptr, WITHOUT},
                                          {nullptr}};

    for (int option; (option = getopt_long(argc, argv, "", known, nullptr)) != -1;) {
        if (option >= OPTIONS) {
            fail("unknown option");
        }
        values[option] = optarg;
    }
    if (argc - optind < 2) {
        fail("give an exercise and a file");
    }
}

static void print_result(const struct evaluation *evaluation)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    int level = evaluation_first_failure(evaluation);

    printf("%" PRIu64 " ", evaluation->harness.work);
    if (harness_has_fatal_error(&evaluation->harness)) {
        puts("no-verdict");
    } else if (level < 0) {
        puts("passes");
    } else {
        printf("%s %s\n", exercise->levels[level].key,
               exercise->guarantees[evaluation_first_guarantee(evaluation, level)].key);
    }
}

int main(int argc, char **argv)
{
    static struct exercise exercise;
    static struct solution solution;
    static struct evaluation evaluation;
    struct fatal_error *fatal_error = &evaluation.harness.fatal_error;
    const char *values[OPTIONS] = {[SEED] = "1"};
    struct error error;

    program_start();
    read_options(argc, argv, values);
    tactic_switch_off(values[WITHOUT]);
    if (exercise_open(&exercise, argv[optind], &error) != 0 ||
        algorithm_apply(&exercise, values[ALGORITHM], &error) != 0) {
        fail(error.text);
    }
    struct evaluation_options options = {strtoull(values[SEED], nullptr, 10),
                                         .levels = exercise_required_levels(&exercise), .processors = 1,
                                         .wants_only_verdict = true};
    if (values[LEVEL] != nullptr) {
        int level = exercise_read_level(&exercise, "--level", text_of(values[LEVEL]), &error);
        if (level < 0) {
            fail(error.text);
        }
        options.levels = BIT_OF(level);
    }
    const char *const *files = (const char *const *)&argv[optind + 1];
    if (!solution_build(&solution, &(struct solution_options){exercise.home, files}, fatal_error)) {
        fail(fatal_error->error.text);
    }
    evaluation_run(&evaluation, &exercise, &solution, &options);
    print_result(&evaluation);
    evaluation_close(&evaluation);
    solution_free(&solution);
    return 0;
}
