#include "lab/try_command.h"

#include "common/base/words.h"
#include "common/config.h"
#include "course/engine/command/try_exercise.h"
#include "course/engine/exercise/exercise.h"
#include "course/engine/program/solution.h"
#include "lab/base/encoding.h"
#include "lab/rules/try/try.h"
#include "lab/rules/try/try_program.h"

#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <unistd.h>

static const char *const help =
    N_("usage: lab try TASK [--rule FILE | --program COMMAND] [--again NAME] [--json]\n"
       "Tries a rule in thousands of simulated runs and shows the smallest that fails.\n"
       "\n"
       "TASK is a part (parte1 to parte5, paxos) or an exercise: causal-order,\n"
       "total-order, mutual-exclusion, election, paxos-acceptor, paxos-proposer.\n"
       "\n"
       "  --rule FILE        a rule in C (default: the task's own order.c); in parte3,\n"
       "                     a file named sequencer.c replaces the sequencer's rule;\n"
       "                     in paxos and parte5, FILE replaces its namesake in rules/\n"
       "  --program COMMAND  a rule in another language\n"
       "  --again NAME       repeat the saved run that broke this guarantee, with every\n"
       "                     step and the rule's output\n"
       "  --json             print the result as JSON\n"
       "\n"
       "Settings: TRY_RUNS, the number of random runs (2000); RULE_PATIENCE_MS, the\n"
       "time that --program has for each answer (5000; 15000 for the first).\n"
       "Exit status: 0 all promises held, 1 one is broken, 2 no verdict (the rule does\n"
       "not compile, crashes, is not deterministic, or delivers nothing).\n");

struct try_options {
    const char *task;
    const char *rule, *program, *again; /* NULL if not given */
    bool json, help;
};

static bool read_arguments(struct try_options *options, int argc, char **argv)
{
    static const struct option known[] = {{"rule", required_argument, NULL, 'r'},
                                          {"program", required_argument, NULL, 'p'},
                                          {"again", required_argument, NULL, 'a'},
                                          {"json", no_argument, NULL, 'j'},
                                          {"help", no_argument, NULL, 'h'},
                                          {NULL}};

    optind = opterr = 0;
    for (int letter; (letter = getopt_long(argc, argv, "h", known, NULL)) != -1;) {
        if (letter == '?') {
            fprintf(stderr, _("lab: unknown option or missing value: %s\n"), argv[optind - 1]);
            return false;
        }
        if (letter == 'h') {
            options->help = true;
        } else if (letter == 'j') {
            options->json = true;
        } else if (letter == 'r') {
            options->rule = optarg;
        } else if (letter == 'a') {
            options->again = optarg;
        } else {
            options->program = optarg;
        }
    }
    options->task = argv[optind];
    int operands = argc - optind;
    if (operands == 2 && options->rule == NULL && language_of(argv[argc - 1]) == LANGUAGE_C) {
        options->rule = argv[argc - 1]; /* "lab try TASK FILE.c" */
        operands--;
    }
    bool has_two_rules = options->rule != NULL && options->program != NULL;
    return options->help || (operands == 1 && !has_two_rules);
}

/* ---- the command ---- */

/* Replaces this process by the program, with the arguments that try_main or cluster_main expects. */
static int exec_search(const struct task *task, const struct try_options *options, const char *program,
                       struct error *error)
{
    const char *form = options->json ? "--json" : "--text";
    const char *mode = options->again != NULL ? STRING_OF(TRY_AGAIN_OPTION "%s", options->again) : form;

    setenv(TRY_LAB_VARIABLE, program_invocation_name, 1);
    if (task->cluster != NULL) {
        execl(program, program, task->name, mode, options->rule != NULL ? options->rule : "", "0", NULL);
    } else {
        execl(program, program, mode, options->program != NULL ? options->program : options->rule, NULL);
    }
    return error_set_errno(error, ERROR_PROCESS, errno, "%s", program);
}

/* Returns only with an error. */
static int run_task(struct try_options options, struct error *error)
{
    struct task task;
    char program[PATH_MAX];
    int64_t runs;

    if (config_int(TRY_RUNS_VARIABLE, 0, INT32_MAX, 0, &runs, error) != 0 ||
        task_find(&task, options.task, error) != 0) {
        return ERROR_CONFIG;
    }
    if (task.folder == NULL) {
        return error_set(error, ERROR_CONFIG, "%s is not a part or an exercise; see lab try --help",
                         task.name);
    }
    if (task.cluster != NULL && options.program != NULL) {
        return error_set(error, ERROR_CONFIG, "--program works only for parts 1 to 4 and their exercises");
    }
    if (task.is_installed && task.cluster == NULL && options.rule == NULL && options.program == NULL) {
        options.rule = task.own_rule; /* the answer shows the full path of an installed rule */
    }
    struct rule_choice choice = {.file = options.rule, .command = options.program};
    if (try_program_build(&task, choice, program, error) != 0) {
        return error->code;
    }
    return exec_search(&task, &options, program, error);
}

/* ---- a rule or a node ---- */

/* getopt accepts the beginning of an option, too. */
static bool is_option(const char *word, const char *option)
{
    size_t length = strcspn(word, "=");

    return length > strlen("--") && strncmp(word, option, length) == 0;
}

static bool may_be_file(const char *word)
{
    return access(word, F_OK) == 0 || language_of(word) != LANGUAGE_UNKNOWN;
}

static bool is_rule_file(const char *path)
{
    char *source = language_of(path) == LANGUAGE_C ? utf8_from_file(path) : NULL;
    bool is_rule = source != NULL && strstr(source, "\"order.h\"") != NULL;

    free(source);
    return is_rule;
}

#define NODE_OPTIONS "--seed --level --guarantee --all --solutions --mutants --up-to --algorithm"

/* Four names are both a task for rules and an exercise for nodes. The arguments mean the exercise if they
 * have a file that is no rule, or an option that only exercises have. */
static bool is_for_node(int argc, char **argv)
{
    const char *words[2] = {NULL, NULL}; /* the name and the first file */
    bool has_node_option = false;
    size_t count = 0;
    struct task task;

    for (int i = 1; i < argc; i++) {
        if (is_option(argv[i], "--rule") || is_option(argv[i], "--program")) {
            return false;
        }
        if (is_option(argv[i], "--again")) { /* for a rule, a guarantee follows */
            if (strchr(argv[i], '=') == NULL && i + 1 < argc && !may_be_file(argv[i + 1])) {
                i++;
            }
        } else if (text_is_one_of(text_of(argv[i]), NODE_OPTIONS)) {
            has_node_option = true;
        } else if (argv[i][0] != '-' && count < COUNT_OF(words)) {
            words[count++] = argv[i];
        }
    }
    if (count == 0 || (count == 2 && is_rule_file(words[1]))) {
        return false;
    }
    bool is_task = task_find(&task, words[0], NULL) == 0 && task.folder != NULL;
    if (exercise_exists(words[0])) {
        return !is_task || count == 2 || has_node_option;
    }
    return !is_task && (count == 2 || has_node_option);
}

int try_command(int argc, char **argv)
{
    struct try_options options = {0};
    struct error error;

    if (is_for_node(argc, argv)) {
        return exercise_command(argc, argv);
    }
    if (!read_arguments(&options, argc, argv)) {
        error_set(&error, ERROR_CONFIG,
                  "lab try takes one task, and either --rule or --program; see lab try --help");
    } else if (options.help) {
        exercise_print_help();
        printf("\n%s", _(help));
        return EXIT_SUCCESS;
    } else {
        run_task(options, &error);
    }
    fprintf(stderr, "lab: %s\n", error.words);
    return OUTCOME_UNKNOWN;
}
