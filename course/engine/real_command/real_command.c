#include "course/engine/real_command/real_command.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/terminal.h"
#include "course/engine/command/answer_json.h"
#include "course/engine/command/try_exercise.h"
#include "course/engine/exercise/algorithm.h"
#include "course/engine/exercise/level_limit.h"
#include "course/engine/real/by_hand.h"
#include "course/engine/real/real_clients.h"
#include "course/engine/real_command/real_figures.h"
#include "course/engine/real_command/real_report.h"
#include "course/engine/system/system.h"
#include "lab/base/wrap.h"

#include <stdio.h>
#include <stdlib.h>

#define DEFAULT_SIZE 3

enum { STATUS_HOLDS, STATUS_VIOLATED, STATUS_CANNOT_TELL, STATUS_INTERRUPTED = 130 };

/* One of the programs that a command compares. */
struct contender {
    struct real_options rival_options; /* unused for the first */
    struct solution common, own[REAL_NODES_MAX];
    struct real_setup setup;
};

/* The state of one command. */
struct real_job {
    struct real_options options;
    struct exercise exercise;
    const struct exercise_level *level; /* of --level, or nullptr */
    unsigned expected;                  /* the guarantees of --expect, or 0 */
    struct contender contenders[REAL_PROGRAMS_MAX];
    struct checker checker;
    struct fatal_error fatal_error;
    struct real_result result;
    struct buffer warnings; /* that have been printed */
};

static volatile sig_atomic_t is_interrupted;

static void interrupt(int number)
{
    is_interrupted = true;
    signal(number, interrupt);
}

bool real_command_applies(int argc, char **argv)
{
    const char *subject = real_options_subject(argc, argv);

    return subject != nullptr && exercise_exists(subject);
}

void real_command_print_help(void)
{
    real_options_print_help(true);
}

/* ---- what the options name ---- */

static int find_level(struct real_job *job, struct error *error)
{
    if (job->options.level == nullptr) {
        return 0;
    }
    int level = exercise_read_level(&job->exercise, "--level", text_of(job->options.level), error);
    if (level < 0) {
        return ERROR_CONFIG;
    }
    job->level = &job->exercise.levels[level];
    return 0;
}

static int find_expected(struct real_job *job, struct error *error)
{
    for (struct text rest = text_of(job->options.expected); rest.length > 0;) {
        struct text key = text_trim(text_take(&rest, ','));
        int guarantee = exercise_read_guarantee(&job->exercise, "--expect", key, error);
        if (guarantee < 0) {
            return ERROR_CONFIG;
        }
        job->expected |= BIT_OF(guarantee);
    }
    return 0;
}

/* Three nodes, or the nearest number that the level has. */
static void choose_size(struct real_job *job)
{
    const struct exercise_level *first = &job->exercise.levels[exercise_first_full(&job->exercise)];
    const struct exercise_level *level = job->level != nullptr ? job->level : first;
    int most = level->sizes[level->size_count - 1];
    int size = level->sizes[0] > DEFAULT_SIZE ? level->sizes[0] : DEFAULT_SIZE;

    job->options.sizes[job->options.size_count++] = size < most ? size : most;
}

/* The schedule must fit the smallest run, and each node of the largest needs a solution. */
static int check_nodes(struct real_job *job, struct error *error)
{
    struct real_options *options = &job->options;
    struct buffer members = {};

    if (options->size_count == 0) {
        choose_size(job);
    }
    for (int node = 0; node < options->sizes[options->size_count - 1]; node++) {
        bool has_file = options->files.count > 0 || options->node_files[node] != nullptr;
        if (!has_file && options->programs[node] == nullptr) {
            return error_set(error, ERROR_CONFIG, "%s has no solution: give one without a node's name",
                             node_name(node));
        }
    }
    for (int node = 0; node < options->sizes[0]; node++) {
        buffer_add_format(&members, "%s%s", node > 0 ? ", " : "", node_name(node));
    }
    if (exercise_find_output(&job->exercise, symbol_of_string(REAL_LEADER)) != nullptr) {
        buffer_add_string(&members, ", " REAL_LEADER);
    }
    return schedule_complete(&options->schedule, symbol_take(&members)->string, error);
}

static int read_exercise(struct real_job *job, struct error *error)
{
    const struct real_options *options = &job->options;

    if (exercise_open(&job->exercise, options->exercise, error) != 0 ||
        algorithm_apply(&job->exercise, options->algorithm, error) != 0 ||
        exercise_limit_levels(&job->exercise, options->up_to, error) != 0) {
        return ERROR_CONFIG;
    }
    if (find_level(job, error) != 0 || find_expected(job, error) != 0) {
        return ERROR_CONFIG;
    }
    return check_nodes(job, error);
}

static bool build(struct real_job *job, struct solution *solution, const char *const *files)
{
    struct solution_options options = {job->exercise.home, files, .is_real = true};

    return solution_build(solution, &options, &job->fatal_error);
}

static bool build_solutions(struct real_job *job, struct contender *contender)
{
    const struct real_options *options = contender->setup.options;

    if (options->files.count > 0 && !build(job, &contender->common, options->files.items)) {
        return false;
    }
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        const char *file = options->node_files[node];
        contender->setup.solutions[node] =
            file != nullptr || options->files.count == 0 ? &contender->own[node] : &contender->common;
        if (file != nullptr && !build(job, &contender->own[node], LIST_OF(file))) {
            return false;
        }
    }
    return true;
}

static bool prepare_contenders(struct real_job *job)
{
    for (int i = 0; i <= job->options.rival_count; i++) {
        struct contender *contender = &job->contenders[i];
        if (i > 0) {
            contender->rival_options = real_options_for_rival(&job->options, i - 1);
        }
        contender->setup =
            (struct real_setup){i > 0 ? &contender->rival_options : &job->options, &job->exercise,
                                .checker = &job->checker, .fatal_error = &job->fatal_error,
                                .is_interrupted = &is_interrupted};
        if (!build_solutions(job, contender)) {
            return false;
        }
    }
    return true;
}

static void contender_free(struct contender *contender)
{
    real_options_free(&contender->rival_options);
    solution_free(&contender->common);
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        solution_free(&contender->own[node]);
    }
}

/* ---- files ---- */

/* Returns the absolute path, or nullptr after a fatal error. */
static const char *make_folder(struct real_job *job, const char *folder)
{
    char path[PATH_MAX];
    struct error error;

    if (directory_make(folder, "--out", &error) != 0) {
        *fatal_error_blame(&job->fatal_error, BLAME_MACHINE) = error;
        return nullptr;
    }
    return symbol_of_string(system_resolve(folder, path) ? path : folder)->string;
}

/* Returns the path, or nullptr after a warning. */
static const char *save(const char *folder, const char *name, struct text content)
{
    const char *path = symbol_of_string(PATH_OF("%s/%s", folder, name))->string;
    int number = file_replace(path, content, 0666);
    struct error error;

    if (number != 0) {
        error_set_errno(&error, ERROR_FILE, number, "%s cannot be written", path);
        fprintf(stderr, "lab: %s\n", error.words);
    }
    return number == 0 ? path : nullptr;
}

/* ---- runs ---- */

/* Several runs may have the same reason for a warning. */
static void warn(struct real_job *job, const char *sentence)
{
    struct buffer lines = {};

    wrap_paragraph(&lines, "lab: ", sentence);
    if (strstr(buffer_string(&job->warnings), buffer_string(&lines)) == nullptr) {
        buffer_add_text(&job->warnings, buffer_text(&lines));
        terminal_print(stderr, buffer_string(&lines));
        fflush(stderr);
    }
    buffer_free(&lines);
}

/* Says before the run what it will not be able to prove. */
static void announce(struct real_job *job, const struct real_run *run)
{
    const char *objection = conditions_objection(&run->conditions, run->level);
    const struct exercise_level *other = conditions_find_level(&run->conditions, &job->exercise);
    const char *remedy = other != nullptr ? STRING_KEPT(_(" --level %s allows it."), other->key) : "";

    if (objection != nullptr) {
        warn(job,
             STRING_OF(_("the level %s assumes that %s. This run goes beyond that, so a broken guarantee "
                         "will count as ?, not as ✗.%s"),
                       run->level->key, objection, remedy));
    } else if (job->options.has_program && run->conditions.has_partition && !run->level->loses) {
        warn(job,
             STRING_OF(_("the level %s assumes that no message is lost, but a partition drops UDP datagrams"),
                       run->level->key));
    }
    if (job->options.scripts > 0 && !real_clients_can_repeat(run->level)) {
        warn(job, STRING_OF(_("--ops has no effect: the level %s fixes its requests"), run->level->key));
    }
}

/* The folder has a level for each thing in which the runs differ: "program-2/5-nodes/seed-43". */
static const char *folder_of_run(const struct real_job *job, int program, const struct real_run *run)
{
    const struct real_options *options = &job->options;
    struct buffer path = {};

    buffer_add_string(&path, job->result.folder);
    if (options->rival_count > 0) {
        buffer_add_format(&path, "/program-%d", program + 1);
    }
    if (options->size_count > 1) {
        buffer_add_format(&path, "/%d-nodes", run->conditions.size);
    }
    if (options->repeats > 1) {
        buffer_add_format(&path, "/seed-%llu", (unsigned long long)run->seed);
    }
    return symbol_take(&path)->string;
}

/* Plays the run that is next in the result's order. */
static void play_run(struct real_job *job)
{
    const struct real_options *options = &job->options;
    struct real_result *result = &job->result;
    struct real_run *run = &result->runs[result->run_count].run;
    int repetition = result->run_count % options->repeats;
    int size = options->sizes[result->run_count / options->repeats % options->size_count];
    int program = result->run_count / options->repeats / options->size_count;

    *run = (struct real_run){&job->contenders[program].setup, job->level, conditions_of(options, size),
                             options->network.seed + (uint64_t)repetition};
    if (run->level == nullptr) {
        run->level = conditions_choose_level(&run->conditions, &job->exercise);
    }
    if (run->level->has_true_time && job->options.has_program) {
        error_set(
            fatal_error_blame(&job->fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
            "the level %s needs clocks that differ, and --program would have the machine's clock at all "
            "nodes. Give the file of a node instead",
            run->level->key);
        return;
    }
    run->folder = make_folder(job, folder_of_run(job, program, run));
    if (run->folder == nullptr) {
        return;
    }
    announce(job, run);
    if (!options->is_json && repetition == 0 && (options->repeats > 1 || options->rival_count > 0)) {
        warn(job, STRING_OF(_("measuring %s with %d nodes"), real_options_name_program(run->setup->options),
                            size));
    }
    real_result_add_run(result);
    save(run->folder, "events.jsonl", buffer_text(&run->stage.log));
    buffer_free(&run->stage.log);
}

/* With --expect, a guarantee that the run did not try counts as unknown. */
static int status_of(const struct real_job *job)
{
    enum real_outcome worst = REAL_HOLDS;

    if (job->expected == 0) {
        worst = judged_run_outcome(judged_runs_worst(job->result.runs, job->result.run_count));
    }
    for (int i = 0; i < job->exercise.guarantee_count; i++) {
        enum real_outcome outcome = real_result_deciding_run(&job->result, i)->verdicts[i].outcome;
        outcome = outcome == REAL_NOT_TRIED ? REAL_UNKNOWN : outcome;
        worst = has_bit(job->expected, i) && outcome > worst ? outcome : worst;
    }
    if (worst == REAL_HOLDS) {
        return STATUS_HOLDS;
    }
    return worst == REAL_VIOLATED ? STATUS_VIOLATED : STATUS_CANNOT_TELL;
}

static void report(struct real_job *job)
{
    struct buffer out = {};

    real_report_page(&job->result, &out);
    job->result.page = save(job->result.folder, "report.html", buffer_text(&out));
    buffer_clear(&out);
    real_figures_csv(&job->result, &out);
    job->result.table = save(job->result.folder, "figures.csv", buffer_text(&out));
    buffer_clear(&out);
    if (job->options.is_json) {
        real_report_json(&job->result, &out);
        fputs(buffer_string(&out), stdout);
    } else {
        real_report_text(&job->result, &out);
        terminal_print(stdout, buffer_string(&out));
    }
    buffer_free(&out);
}

static int play_runs(struct real_job *job)
{
    signal(SIGINT, interrupt);
    while (job->result.run_count < real_options_count_runs(&job->options)) {
        play_run(job);
        if (is_interrupted) {
            return STATUS_INTERRUPTED;
        }
        if (job->fatal_error.blame != BLAME_NONE) {
            return STATUS_CANNOT_TELL;
        }
    }
    report(job);
    return status_of(job);
}

static int run_job(struct real_job *job)
{
    const struct real_options *options = &job->options;

    job->checker = (struct checker){&job->exercise, &job->fatal_error};
    if (read_exercise(job, &job->fatal_error.error) != 0) {
        job->fatal_error.blame = BLAME_EXERCISE;
        return STATUS_CANNOT_TELL;
    }
    if (!prepare_contenders(job)) {
        return STATUS_CANNOT_TELL;
    }
    const char *usual =
        symbol_of_string(PATH_OF("%s/run-%s", exercise_runs_folder(), job->exercise.name))->string;
    real_result_open(&job->result, &job->contenders->setup,
                     options->folder != nullptr ? options->folder : usual);
    if (options->own_name == nullptr) {
        return play_runs(job);
    }
    const char *folder = make_folder(job, job->result.folder);
    return folder != nullptr ? by_hand_run(job->result.setup, folder) : STATUS_CANNOT_TELL;
}

int real_command(int argc, char **argv)
{
    struct real_job *job = memory_new_zeroed(1, sizeof *job);
    int status = STATUS_CANNOT_TELL;
    struct error error;

    if (real_options_read(&job->options, argc, argv, &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
    } else if (job->options.wants_help) {
        real_options_print_help(job->options.wants_whole_help);
        status = STATUS_HOLDS;
    } else {
        status = run_job(job);
    }
    if (job->fatal_error.blame != BLAME_NONE && !is_interrupted) {
        exercise_print_fatal_error(&job->fatal_error);
        if (job->options.is_json) {
            exercise_print_fatal_error_json(&job->fatal_error);
        }
        status = STATUS_CANNOT_TELL;
    }
    real_result_free(&job->result);
    checker_close(&job->checker);
    for (int i = 0; i < REAL_PROGRAMS_MAX; i++) {
        contender_free(&job->contenders[i]);
    }
    fatal_error_free(&job->fatal_error);
    real_options_free(&job->options);
    buffer_free(&job->warnings);
    free(job);
    return status;
}
