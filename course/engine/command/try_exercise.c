#include "course/engine/command/try_exercise.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/source_text.h"
#include "course/engine/command/answer_json.h"
#include "course/engine/command/known_solutions.h"
#include "course/engine/command/saved_scene.h"
#include "course/engine/exercise/algorithm.h"
#include "course/engine/exercise/level_limit.h"
#include "course/engine/system/platform.h"
#include "course/engine/system/system.h"
#include "lab/base/wrap.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

#define DEFAULT_SEED  1
#define SAVED_RUN_MAX (16 * 1024 * 1024)

struct request {
    const char *exercise;
    const char *const *files; /* ends with nullptr */
    const char *algorithm, *level, *guarantee, *up_to;
    int64_t seed;
    bool is_again, is_complete, checks_solutions, tries_mutants, is_json;
    bool wants_help, wants_whole_help;
};

/* The state of one command. */
struct job {
    struct request request;
    struct exercise exercise;
    int level, guarantee; /* of the options; -1 if not given */
    struct solution solution;
    struct evaluation evaluation;
    const char *folder;                       /* of the saved run and the diagram */
    const struct exercise_listener *listener; /* may be nullptr */
};

static const char *const common_options =
    N_("  --again            repeat the last failing run, with every step\n"
       "  --seed N           try other runs (default: 1)\n"
       "  --level NAME       try only this level\n"
       "  --up-to LEVEL      leave out the later levels; a challenge becomes required\n"
       "  --all              go on after a failure, as lab grade does\n");

static const char *const further_options =
    N_("  --algorithm NAME   also demand an algorithm that the exercise's page names;\n"
       "                     any: do not demand the outputs of raft and consensus\n"
       "  --guarantee NAME   as --all; show a run that breaks it, at --level if given\n"
       "  --solutions        check the exercise against the list of right and wrong\n"
       "                     solutions in FILE (default: its solutions.txt)\n"
       "  --mutants          as --solutions, but list the small changes of the first\n"
       "                     right solution in Python that still pass\n"
       "  --json             print the result as JSON\n");

void exercise_print_help(bool is_whole)
{
    char home[PATH_MAX];
    struct buffer names = {};
    struct buffer lines = {};

    if (exercise_find_home(home, nullptr) == 0) {
        exercise_list(home, &names);
    }
    wrap_paragraph(&lines, "  ", buffer_string(&names));
    printf(_("usage: lab try EXERCISE FILE… [options]\n"
             "Tries your node on a simulated network, and shows a short run that fails.\n"
             "\n"
             "FILE is in Python, Java, JavaScript or C, or is a folder with such files.\n"
             "EXERCISE is the path of a folder with an exercise.txt, or one of these:\n"
             "%s"),
           buffer_string(&lines));
    fputs(_("\nExample: lab try election bully.py\n\n"), stdout);
    printf("%s%s\n", _(common_options), is_whole ? _(further_options) : "");
    puts(_("Exit status: 0 it passes, 1 a guarantee is broken, 2 no verdict (it does not\n"
           "compile or start, has an endless loop, or does not do the same twice)."));
    if (!is_whole) {
        printf(_("For all options, type lab %s --help-all.\n"), "try");
    }
    buffer_free(&names);
    buffer_free(&lines);
}

/* ---- arguments ---- */

static int read_option(struct request *request, int letter, const char *word, struct error *error)
{
    switch (letter) {
    case 'a':
        request->is_again = true;
        return 0;
    case 'A':
        request->algorithm = optarg;
        return 0;
    case 'c':
        request->is_complete = true;
        return 0;
    case 'g':
        request->guarantee = optarg;
        request->is_complete = true;
        return 0;
    case 'h':
    case 'H':
        request->wants_help = true;
        request->wants_whole_help = letter == 'H';
        return 0;
    case 'j':
        request->is_json = true;
        return 0;
    case 'l':
        request->level = optarg;
        return 0;
    case 'm':
        request->tries_mutants = request->checks_solutions = true;
        return 0;
    case 'o':
        request->checks_solutions = true;
        return 0;
    case 'u':
        request->up_to = optarg;
        return 0;
    case 's':
        if (!text_to_int(text_of(optarg), 0, INT64_MAX, &request->seed)) {
            return error_set(error, ERROR_CONFIG, "--seed must be a whole number, not \"%.40s\"", optarg);
        }
        return 0;
    default:
        return error_set(error, ERROR_CONFIG, "unknown option or missing value: %.60s; see lab try --help",
                         word);
    }
}

/* PowerShell completes a file's name to .\mutex.py. Only on Windows can no name contain a backslash. */
static void accept_backslashes(char *path)
{
    if (!PLATFORM_IS_WINDOWS && system_is_file(path)) {
        return;
    }
    for (char *at = strchr(path, '\\'); at != nullptr; at = strchr(at, '\\')) {
        *at = '/';
    }
}

static int read_arguments(struct request *request, int argc, char **argv, struct error *error)
{
    static const struct option known[] = {
        {"again", no_argument, nullptr, 'a'},
        {"algorithm", required_argument, nullptr, 'A'},
        {"all", no_argument, nullptr, 'c'},
        {"guarantee", required_argument, nullptr, 'g'},
        {"help", no_argument, nullptr, 'h'},
        {"json", no_argument, nullptr, 'j'},
        {"level", required_argument, nullptr, 'l'},
        {"mutants", no_argument, nullptr, 'm'},
        {"solutions", no_argument, nullptr, 'o'},
        {"seed", required_argument, nullptr, 's'},
        {"up-to", required_argument, nullptr, 'u'},
        {"help-all", no_argument, nullptr, 'H'},
        {nullptr},
    };

    *request = (struct request){.seed = DEFAULT_SEED};
    optind = opterr = 0;
    for (int letter; (letter = getopt_long(argc, argv, "h", known, nullptr)) != -1;) {
        if (read_option(request, letter, argv[optind - 1], error) != 0) {
            return ERROR_CONFIG;
        }
    }
    if (request->wants_help) {
        return 0;
    }
    int files = argc - optind - 1;
    bool has_right_files = request->checks_solutions ? files <= 1 : files >= 1;
    if (files < 0 || !has_right_files) {
        return error_set(error, ERROR_CONFIG,
                         "give an exercise and your file, as in: lab try %.60s solution.py",
                         files < 0 ? "mutual-exclusion" : argv[optind]);
    }
    if (request->is_json && (request->is_again || request->checks_solutions)) {
        return error_set(error, ERROR_CONFIG, "--json does not work with --again or --solutions");
    }
    for (int i = optind; i < argc; i++) {
        accept_backslashes(argv[i]);
    }
    request->exercise = argv[optind];
    request->files = (const char *const *)&argv[optind + 1];
    return 0;
}

static int find_names(struct job *job, struct error *error)
{
    struct exercise *exercise = &job->exercise;
    const struct request *request = &job->request;
    /* The list solutions.txt is that of the exercise as it is. */
    bool takes_default = request->algorithm == nullptr && !request->checks_solutions;

    if (algorithm_apply(exercise, takes_default ? exercise->default_algorithm : request->algorithm, error) !=
            0 ||
        exercise_limit_levels(exercise, request->up_to, error) != 0) {
        return ERROR_CONFIG;
    }
    job->level = job->guarantee = -1;
    if (request->level != nullptr) {
        job->level = exercise_read_level(exercise, "--level", text_of(request->level), error);
        if (job->level < 0) {
            return ERROR_CONFIG;
        }
    }
    if (request->guarantee != nullptr) {
        job->guarantee = exercise_read_guarantee(exercise, "--guarantee", text_of(request->guarantee), error);
        if (job->guarantee < 0) {
            return ERROR_CONFIG;
        }
    }
    return 0;
}

/* The command without its options, except the algorithm. */
static const char *repeat_command(const struct request *request)
{
    const char *own = getenv(EXERCISE_COMMAND_VARIABLE);
    struct buffer out = {};

    if (own != nullptr) {
        buffer_add_string(&out, own);
    } else {
        argument_quote(system_program_name(), &out);
        buffer_add_string(&out, " try ");
        argument_quote(request->exercise, &out);
    }
    for (const char *const *file = request->files; *file != nullptr; file++) {
        buffer_add_char(&out, ' ');
        argument_quote(*file, &out);
    }
    if (request->algorithm != nullptr) {
        buffer_add_format(&out, " --algorithm %s", request->algorithm);
    }
    return symbol_take(&out)->string;
}

/* ---- the saved run ---- */

const char *exercise_runs_folder(void)
{
    bool is_in_sources =
        system_is_file("course/engine/command/try_exercise.c") && system_is_writable("build");

    return is_in_sources ? "build/runs" : "runs";
}

/* Returns the path, or nullptr after a warning. */
static const char *save(const struct job *job, const char *name, struct buffer *content)
{
    const char *path = symbol_of_string(PATH_OF("%s/%s", job->folder, name))->string;
    struct error error;
    int code = directory_make(job->folder, "cd", &error);
    int number = code == 0 ? file_replace(path, buffer_text(content), 0666) : 0;

    buffer_free(content);
    if (number != 0) {
        code = error_set_errno(&error, ERROR_FILE, number, "%s cannot be written", path);
    }
    if (code != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
    }
    return code == 0 ? path : nullptr;
}

static const char *save_diagram(const struct job *job, const struct story *story)
{
    struct buffer page = {};

    diagram_write_page(&story->diagram, wording_choose(job->exercise.title), story->headline.bytes, &page);
    return save(job, "diagram.html", &page);
}

/* The file `run` has the guarantee's key in its first line, and then the trace. */
static void save_failure(struct job *job, struct exercise_answer *answer)
{
    const struct trace *trace =
        &job->evaluation.levels[answer->level].counterexamples[answer->guarantee].trace;
    struct buffer run = {};

    buffer_add_format(&run, "%s\n", job->exercise.guarantees[answer->guarantee].key);
    trace_write(trace, &job->exercise, &run);
    if (save(job, "run", &run) == nullptr) {
        return;
    }
    answer->diagram = save_diagram(job, &answer->story);
    if (exercise_scene_save(&job->evaluation.harness, &job->solution, trace, answer->guarantee,
                            job->folder)) {
        answer->scene = symbol_of_string(PATH_OF("%s/" EXERCISE_SCENE_FILE, job->folder))->string;
    }
}

/* Returns the guarantee, or -1 after a fatal error. */
static int load_failure(struct job *job, struct trace *trace)
{
    struct buffer content = {};

    source_read(PATH_OF("%s/run", job->folder), SAVED_RUN_MAX, &content);
    struct text text = text_of(buffer_string(&content));
    int guarantee = exercise_find_guarantee(&job->exercise, text_take(&text, '\n'));
    if (guarantee < 0 || !trace_read(trace, &job->exercise, &text)) {
        error_set(fatal_error_blame(&job->evaluation.harness.fatal_error, BLAME_EXERCISE), ERROR_FILE,
                  "%.200s has no failing run of this exercise: first run the command without --again",
                  job->folder);
        guarantee = -1;
    }
    buffer_free(&content);
    return guarantee;
}

/* ---- the two ways to try a solution ---- */

/* The student may have changed the solution since. The run then takes the steps that are still possible. */
static enum exercise_status try_again(struct job *job)
{
    struct harness *harness = &job->evaluation.harness;
    struct trace trace = {};
    struct story story = {};

    harness_open(harness, &job->exercise, &job->solution, HOST_REPEATING);
    int guarantee = load_failure(job, &trace);
    if (guarantee >= 0) {
        story_tell(harness, &trace, guarantee, STORY_FULL, &story);
    }
    if (story.broken != 0 && !story.is_broken) { /* the run now breaks other guarantees: show the first */
        guarantee = __builtin_ctz(story.broken);
        story_free(&story);
        story_tell(harness, &trace, guarantee, STORY_FULL, &story);
    }
    if (!harness_has_fatal_error(harness)) {
        exercise_print_story(&story);
        const char *diagram = save_diagram(job, &story);
        putchar('\n');
        if (diagram != nullptr) {
            printf(_("The diagram: %s\n"), diagram);
        }
        if (!story.is_broken) {
            printf(_("This run does not fail any more. To try all runs again:\n  %s\n"),
                   repeat_command(&job->request));
        }
        if (job->listener != nullptr) {
            job->listener->on_repetition(harness, &story);
        }
    }
    enum exercise_status status = story.is_broken ? EXERCISE_FAILS : EXERCISE_PASSES;
    story_free(&story);
    trace_free(&trace);
    return status;
}

/* The options may ask for another story than that of the first failure. */
static void choose_failure(const struct job *job, struct exercise_answer *answer)
{
    unsigned wanted = job->guarantee >= 0 ? BIT_OF(job->guarantee) : ~0U;

    answer->level = -1;
    for (int level = job->exercise.level_count - 1; level >= 0; level--) {
        if ((job->level < 0 || job->level == level) && (job->evaluation.levels[level].broken & wanted) != 0) {
            answer->level = level;
        }
    }
    if (answer->level >= 0) {
        answer->guarantee = job->guarantee >= 0 ? job->guarantee
                                                : evaluation_first_guarantee(&job->evaluation, answer->level);
    }
}

/* The points belong to all required levels, so an option that selects a part leaves them out. */
static void add_points(const struct job *job, struct exercise_answer *answer)
{
    const char *points_file = getenv(EXERCISE_POINTS_VARIABLE);

    if (job->level >= 0 || job->guarantee >= 0) {
        return;
    }
    if (points_file == nullptr) {
        answer->score = score_evaluation(&job->evaluation);
        answer->has_score = answer->score.is_known;
    } else if (job->request.is_complete) {
        answer->points_file = points_file;
    }
}

static enum exercise_status try_all_runs(struct job *job)
{
    const struct request *request = &job->request;
    struct evaluation *evaluation = &job->evaluation;
    struct evaluation_options options = {(uint64_t)request->seed, request->is_complete};
    struct exercise_answer answer = {evaluation, &job->solution, options.seed, repeat_command(request),
                                     .is_in_handout = getenv(EXERCISE_COMMAND_VARIABLE) != nullptr};

    options.wants_points = job->listener != nullptr && job->listener->wants_points;
    if (job->level >= 0 && (job->guarantee < 0 || job->exercise.levels[job->level].is_gentle)) {
        options.levels = BIT_OF(job->level);
    }
    evaluation_run(evaluation, &job->exercise, &job->solution, &options);
    choose_failure(job, &answer);
    if (answer.level >= 0 && !harness_has_fatal_error(&evaluation->harness)) {
        story_tell(&evaluation->harness,
                   &evaluation->levels[answer.level].counterexamples[answer.guarantee].trace,
                   answer.guarantee, STORY_SHORT, &answer.story);
    }
    add_points(job, &answer);
    answer.passes =
        options.levels != 0 ? evaluation_first_failure(evaluation) < 0 : evaluation_passes(evaluation);
    if (!harness_has_fatal_error(&evaluation->harness)) {
        if (answer.level >= 0) {
            save_failure(job, &answer);
        }
        if (request->is_json) {
            exercise_answer_print_json(&answer);
        } else {
            exercise_answer_print(&answer);
        }
        if (job->listener != nullptr) {
            job->listener->on_answer(&answer);
        }
    }
    story_free(&answer.story);
    return answer.passes ? EXERCISE_PASSES : EXERCISE_FAILS;
}

static enum exercise_status run_job(struct job *job)
{
    const struct request *request = &job->request;
    struct fatal_error *fatal_error = &job->evaluation.harness.fatal_error;

    if (exercise_open(&job->exercise, request->exercise, &fatal_error->error) != 0 ||
        find_names(job, &fatal_error->error) != 0) {
        fatal_error->blame = BLAME_EXERCISE;
        return EXERCISE_NO_VERDICT;
    }
    if (request->checks_solutions) {
        const char *own = PATH_OF("%s/%s", job->exercise.folder, algorithm_solutions_file(&job->exercise));
        const char *list = request->files[0] != nullptr ? request->files[0] : own;
        if (request->tries_mutants) {
            return exercise_check_mutants(&job->exercise, list, (uint64_t)request->seed);
        }
        return exercise_check_solutions(&job->exercise, list, (uint64_t)request->seed);
    }
    job->folder =
        symbol_of_string(PATH_OF("%s/try-%s-node", exercise_runs_folder(), job->exercise.name))->string;
    if (!solution_build(&job->solution, &(struct solution_options){job->exercise.home, request->files},
                        fatal_error)) {
        return EXERCISE_NO_VERDICT;
    }
    return request->is_again ? try_again(job) : try_all_runs(job);
}

int exercise_command(int argc, char **argv)
{
    return exercise_command_with(argc, argv, nullptr);
}

int exercise_command_with(int argc, char **argv, const struct exercise_listener *listener)
{
    struct job *job = memory_new_zeroed(1, sizeof *job);
    enum exercise_status status = EXERCISE_NO_VERDICT;
    struct error error;

    job->listener = listener;
    if (read_arguments(&job->request, argc, argv, &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
    } else if (job->request.wants_help) {
        exercise_print_help(job->request.wants_whole_help);
        status = EXERCISE_PASSES;
    } else {
        status = run_job(job);
    }
    if (harness_has_fatal_error(&job->evaluation.harness)) {
        exercise_print_fatal_error(&job->evaluation.harness.fatal_error);
        if (job->request.is_json) {
            exercise_print_fatal_error_json(&job->evaluation.harness.fatal_error);
        }
        status = EXERCISE_NO_VERDICT;
    }
    evaluation_close(&job->evaluation);
    solution_free(&job->solution);
    free(job);
    return status;
}
