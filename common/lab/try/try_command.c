#include "common/lab/try/try_command.h"

#include "common/config.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/lab/try/try.h"
#include "common/lab/try/try_build.h"
#include "common/lab/try/try_cluster.h"
#include "common/rule_program.h"
#include "common/words.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXIT_CANNOT_TELL 2
#define HEADER_MAX       (1024 * 1024)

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
    const char *part;
    const char *rule;    /* a file; NULL for the part's own */
    const char *program; /* a command, in place of a file; NULL for none */
    const char *again;   /* the name of a saved run, or NULL */
    bool json, help;
    char parts[PATH_MAX]; /* see try_find_parts */
};

static int refuse(const char *words)
{
    fprintf(stderr, "lab: %s\n", words);
    return EXIT_CANNOT_TELL;
}

static bool read_arguments(struct try_options *options, int argc, char **argv)
{
    static const struct option known[] = {{"rule", required_argument, NULL, 'r'},
                                          {"program", required_argument, NULL, 'p'},
                                          {"again", required_argument, NULL, 'a'},
                                          {"json", no_argument, NULL, 'j'},
                                          {"help", no_argument, NULL, 'h'},
                                          {NULL, 0, NULL, 0}};
    int letter;

    optind = 0; /* lab has read its own */
    opterr = 0;
    while ((letter = getopt_long(argc, argv, "h", known, NULL)) != -1) {
        if (letter == '?') {
            fprintf(stderr, _("lab: unknown option or missing value: %s\n"), argv[optind - 1]);
            return false;
        }
        options->help = options->help || letter == 'h';
        options->json = options->json || letter == 'j';
        options->rule = letter == 'r' ? optarg : options->rule;
        options->again = letter == 'a' ? optarg : options->again;
        options->program = letter == 'p' ? optarg : options->program;
    }
    options->part = optind == argc - 1 ? argv[optind] : NULL;
    return options->help || (options->part != NULL && (options->rule == NULL || options->program == NULL));
}

/* Chooses the path of the program: below build/ of the sources, or below ./runs/ for an installed lab. */
static bool find_place(const struct try_options *options, bool has_sources, char *place, size_t size)
{
    char here[PATH_MAX];
    bool inside = getcwd(here, sizeof here) != NULL && strcmp(here, options->parts) == 0;
    struct error error;

    if (!has_sources && directory_make("runs", "lab try", &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
        return false;
    }
    snprintf(place, size, "%s%s/try-%.40s%s", has_sources && !inside ? options->parts : "",
             !has_sources ? "runs"
             : inside     ? "build"
                          : "/build",
             options->part,
             options->program != NULL ? "-program"
             : options->rule != NULL  ? "-own"
                                      : "");
    return true;
}

static void find_rule(const struct try_options *options, const char *folder, char *rule, size_t size)
{
    bool exercise = strncmp(options->part, folder, strlen(options->part)) != 0;

    if (options->rule != NULL) {
        snprintf(rule, size, "%s", options->rule);
    } else {
        snprintf(rule, size, "%s/%s%s/order.c", options->parts, exercise ? "docs/exercises/" : "",
                 exercise ? options->part : folder);
    }
}

/* The precompiled node cannot use a changed `struct order`. */
static bool has_own_header(const struct try_options *options, const char *folder, const char *rule)
{
    struct buffer own = {0};
    struct buffer standard = {0};
    char path[PATH_MAX + 96];

    snprintf(path, sizeof path, "%s/%s/order.h", options->parts, folder);
    file_read(path, HEADER_MAX, &standard);
    snprintf(path, sizeof path, "%.*sorder.h", (int)(basename(rule) - rule), rule);
    bool differs =
        file_read(path, HEADER_MAX, &own) == 0 && !text_equal(buffer_text(&own), buffer_text(&standard));
    buffer_free(&own);
    buffer_free(&standard);
    return differs && strcmp(basename(rule), "sequencer.c") != 0;
}

/* A rule with its own order.h runs as a separate program, as in `lab grade`. */
static bool build(const struct try_options *options, const char *folder, const char *rule,
                  const char *program)
{
    char path[PATH_MAX + 96];

    if (options->program != NULL) {
        setenv(RULE_PROGRAM_VARIABLE, options->program, 1);
    } else {
        setenv(TRY_FILE_VARIABLE, realpath(rule, path) != NULL ? path : rule, 1);
        if (!has_own_header(options, folder, rule)) {
            return try_build(options->parts, folder, rule, program);
        }
        snprintf(path, sizeof path, "%s.rule", program);
        setenv("TRY_PIPED", path, 1);
        setenv(RULE_PROGRAM_VARIABLE, "exec \"$TRY_PIPED\"", 1);
        if (!try_compile(options->parts, folder, "pipe", rule, path)) {
            return false;
        }
    }
    snprintf(path, sizeof path, "%s/common/lab/program/order_program.c", options->parts);
    return try_build(options->parts, folder, path, program);
}

int try_command(int argc, char **argv)
{
    struct try_options options = {0};
    char rule[PATH_MAX + 80];
    char program[PATH_MAX + 64];
    char how[64];
    struct error error;
    int64_t runs;

    if (!read_arguments(&options, argc, argv)) {
        return refuse(_("lab try takes one task, and either --rule or --program; see lab try --help"));
    }
    if (options.help) {
        fputs(_(help), stdout);
        return 0;
    }
    if (config_int(TRY_RUNS_VARIABLE, 0, INT32_MAX, 0, &runs, &error) != 0) {
        return refuse(error.words);
    }
    const struct cluster_task *cluster = cluster_task_find(options.part);
    if (cluster != NULL) {
        return options.program != NULL
                   ? refuse(_("--program works only for parts 1 to 4 and their exercises"))
                   : cluster_try(cluster, options.rule, options.again, options.json);
    }
    if (!try_find_parts(options.parts, sizeof options.parts)) {
        return refuse(_("lab try finds neither Ordem's sources nor the installed lib/ordem"));
    }
    const char *folder = try_part_folder(options.parts, options.part);
    if (folder == NULL) {
        fprintf(stderr, _("lab: %s is not a part or an exercise; see lab try --help\n"), options.part);
        return EXIT_CANNOT_TELL;
    }
    if (options.rule != NULL && access(options.rule, R_OK) != 0) {
        perror(options.rule);
        return EXIT_CANNOT_TELL;
    }
    char sources[PATH_MAX];
    bool has_sources = try_find_sources(sources, sizeof sources);
    find_rule(&options, folder, rule, sizeof rule);
    if (!has_sources && options.program == NULL) {
        options.rule = rule; /* the answer shows the full path of an installed rule */
    }
    if (!find_place(&options, has_sources, program, sizeof program) ||
        !build(&options, folder, rule, program)) {
        return EXIT_CANNOT_TELL;
    }
    snprintf(how, sizeof how, options.again != NULL ? "--again=%s" : "%s",
             options.again != NULL ? options.again
             : options.json        ? "--json"
                                   : "--text");
    char *arguments[] = {program, how, (char *)(options.program != NULL ? options.program : options.rule),
                         NULL};
    setenv(TRY_LAB_VARIABLE, program_invocation_name, 1);
    execv(program, arguments);
    perror(program);
    return EXIT_CANNOT_TELL;
}
