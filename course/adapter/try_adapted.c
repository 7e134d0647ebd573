/* Tries a rule for election or mutual-exclusion on the engine of the exercises. The settings and the checker
 * are beside the task's order.c. The answer has the form that try_answer.c gives for all other rules. */
#include "course/adapter/exercise_main.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/system/file.h"
#include "common/system/program.h"
#include "course/adapter/rule_node.h"
#include "course/adapter/rule_run.h"
#include "course/engine/command/answer.h"
#include "course/engine/world/calm.h"
#include "lab/base/subprocess.h"
#include "lab/bridge/course.h"
#include "lab/report/report_page.h"
#include "lab/try/order_search/try.h"
#include "lab/try/rule/rule_program.h"
#include "lab/try/rule/rule_watch.h"

#include <inttypes.h>
#include <stdlib.h>

/* The engine starts this program once more, as the adapter: PROGRAM --adapter TASK [--prints]. */
#define ADAPTER_OPTION "--adapter"
#define PRINTS_OPTION  "--prints"

#define SETTLE_MS 3000 /* the messages of an election are counted for this long */

struct rule_trial {
    const char *task, *rule;
    const char *found; /* the folder of the saved runs */
    uint64_t seed;
    struct exercise exercise;
    struct solution solution;
    struct evaluation evaluation;
};

static bool is_election(const char *task)
{
    return strcmp(task, "election") == 0;
}

/* The name of a guarantee in the answer and in --again. It has "_" where its key in the settings has "-". */
static const char *name_of(const struct rule_trial *trial, int guarantee)
{
    char *name = STRING_OF("%s", guarantee == NO_ERROR ? "rest" : trial->exercise.guarantees[guarantee].key);

    for (char *hyphen; (hyphen = strchr(name, '-')) != nullptr;) {
        *hyphen = '_';
    }
    return symbol_of_string(name)->string;
}

static const char *folder_of(const struct rule_trial *trial, int guarantee)
{
    return symbol_of_string(PATH_OF("%s/%s", trial->found, name_of(trial, guarantee)))->string;
}

/* ---- the results ---- */

/* The first level that breaks the guarantee, or -1. */
static int first_level(const struct evaluation *evaluation, int guarantee)
{
    for (int level = 0; level < evaluation->harness.exercise->level_count; level++) {
        if (has_bit(evaluation->levels[level].broken, guarantee)) {
            return level;
        }
    }
    return -1;
}

/* Challenges do not count. */
static struct try_counts counts_of(const struct evaluation *evaluation, int guarantee)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    struct try_counts counts = {};

    for (int level = 0; level < exercise->level_count; level++) {
        const struct level_result *result = &evaluation->levels[level];
        uint64_t judged = exercise->guarantees[guarantee].is_progress ? result->calm_runs : result->runs;
        if (!exercise->levels[level].is_challenge) {
            counts.broken += result->counterexamples[guarantee].runs;
            counts.held += judged - result->counterexamples[guarantee].runs;
        }
    }
    return counts;
}

static uint64_t count_runs(const struct evaluation *evaluation)
{
    struct try_counts all = counts_of(evaluation, NO_ERROR);

    return all.held + all.broken;
}

/* Fills the story with the smallest run that breaks the guarantee, and saves it. The caller frees the story.
 */
static void describe_and_save(struct rule_trial *trial, int level, int guarantee, struct story *story)
{
    const struct trace *trace = &trial->evaluation.levels[level].counterexamples[guarantee].trace;
    struct error error;

    story_tell(&trial->evaluation.harness, trace, guarantee, STORY_SHORT, story);
    if (rule_run_save(folder_of(trial, guarantee), &trial->evaluation.harness, trace, story, &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
    }
}

/* ---- counting messages ---- */

/* A rule sends each message to all nodes. That counts as one message. */
struct message_count {
    unsigned by_node[RULE_NODES], total;
    unsigned rounds; /* entries, or elections */
};

/* Runs without faults: the client of each node enters once, or the lowest node begins an election. */
static struct message_count count_messages(struct rule_trial *trial)
{
    struct message_count count = {.rounds = is_election(trial->task) ? 1 : RULE_NODES};
    struct world world = {.keeps_journal = true};

    world_begin(&world, &trial->evaluation.harness, &(struct trace){.size = RULE_NODES});
    world_become_calm(&world);
    for (unsigned node = 0; node < count.rounds && !world_has_stopped(&world); node++) {
        int64_t until_ms = world.clock_ms + SETTLE_MS;
        world_take(&world, (struct move){MOVE_REQUEST, (int8_t)node, (int8_t)node});
        bool is_busy = true;
        while (is_busy && world.packets_sent < PACKETS_MAX) {
            is_busy = calm_advance(&world, until_ms, 1);
        }
    }
    for (const struct happening *entry = world.journal; entry < world.journal + world.journal_count;
         entry++) {
        bool is_send = entry->kind == HAPPENED_ACTION && entry->action->kind == NODE_SENDS;
        if (is_send && entry->action->to == entry->node) {
            count.by_node[entry->node]++;
            count.total++;
        }
    }
    world_free(&world);
    return count;
}

/* ---- the answer as text ---- */

static void print_messages(struct rule_trial *trial)
{
    struct message_count count = count_messages(trial);
    char number[WORDS_NUMBER_MAX];

    words_number(number, (double)count.total / count.rounds, 1);
    if (is_election(trial->task)) {
        printf(_("Messages for each election: %s"), number);
    } else {
        printf(_("Messages for each entry: %s"), number);
    }
    for (int node = 0; node < RULE_NODES; node++) {
        printf("%s%s %s", node == 0 ? " (" : "; ", node_name(node),
               words_number(number, (double)count.by_node[node] / count.rounds, 1));
    }
    puts(")");
}

static void print_commands(const struct rule_trial *trial, int guarantee)
{
    const char *lab = getenv(TRY_LAB_VARIABLE);
    const char *own_rule = PATH_OF("exercises/%s/rule/order.c", trial->task);

    if (lab == nullptr) { /* lab grade has started this program, and deletes the saved runs */
        return;
    }
    printf(_("The diagram: %s\n"), PATH_OF("%s/diagram.html", folder_of(trial, guarantee)));
    printf("%s\n  %s try %s --again %s", _("Again, with every step and what the rule prints:"), lab,
           trial->task, name_of(trial, guarantee));
    if (strcmp(trial->rule, own_rule) != 0) {
        bool is_command = text_is(text_of(getenv(RULE_PROGRAM_VARIABLE)), trial->rule);
        try_print_argument(stdout, is_command ? "--program" : "--rule", trial->rule);
    }
    putchar('\n');
}

/* The search's harness remembers the rule's answers, so the watch needs a new one. */
static void print_unsimulated(struct rule_trial *trial, int level, int guarantee)
{
    const struct trace *trace = &trial->evaluation.levels[level].counterexamples[guarantee].trace;
    struct page page = page_on(stdout, false);
    struct harness harness;
    struct story story = {};
    struct buffer sentence = {};

    if (getenv(RULE_WATCH_VARIABLE) == nullptr) {
        return;
    }
    rule_watch_begin();
    harness_open(&harness, &trial->exercise, &trial->solution, HOST_REPEATING);
    story_tell(&harness, trace, guarantee, STORY_SHORT, &story);
    story_free(&story);
    harness_close(&harness);
    if (rule_watch_end(&sentence)) {
        putchar('\n');
        page_print_wrapped(&page, buffer_text(&sentence), 0, 0);
        putchar('\n');
    }
    buffer_free(&sentence);
}

static void print_text(struct rule_trial *trial)
{
    struct evaluation *evaluation = &trial->evaluation;
    int level = evaluation_first_failure(evaluation);

    printf("%s: %s\n\n", wording_choose(trial->exercise.title), trial->rule);
    exercise_print_levels(evaluation, nullptr);
    putchar('\n');
    if (evaluation_passes(evaluation)) {
        printf(_("Everything that is promised held in %" PRIu64 " runs. That is no proof.\n"),
               count_runs(evaluation));
        print_messages(trial);
    }
    if (level >= 0) {
        struct story story = {};
        int guarantee = evaluation_first_guarantee(evaluation, level);
        describe_and_save(trial, level, guarantee, &story);
        if (evaluation_passes(evaluation)) {
            printf(_("\nThe next step is the challenge %s:\n"), trial->exercise.levels[level].key);
        }
        exercise_print_story(&story);
        print_unsimulated(trial, level, guarantee);
        putchar('\n');
        print_commands(trial, guarantee);
        story_free(&story);
    }
}

/* ---- the answer as JSON ---- */

static void add_failure(struct rule_trial *trial, int guarantee, cJSON *object, const char *name_of_reason)
{
    struct story story = {};

    describe_and_save(trial, first_level(&trial->evaluation, guarantee), guarantee, &story);
    cJSON_AddStringToObject(object, name_of_reason, story.why);
    story_free(&story);
}

static void print_json(struct rule_trial *trial)
{
    const struct evaluation *evaluation = &trial->evaluation;
    struct message_count count = count_messages(trial);
    uint64_t restless_runs = counts_of(evaluation, NO_ERROR).broken;
    cJSON *answer = cJSON_CreateObject();

    cJSON_AddStringToObject(answer, "part", trial->task);
    document_add_unsigned(answer, "runs", count_runs(evaluation));
    document_add_unsigned(answer, "orders", 0);
    document_add_unsigned(answer, "restless_runs", restless_runs);
    cJSON *guarantees = cJSON_AddObjectToObject(answer, "guarantees");
    for (int guarantee = NO_ERROR + 1; guarantee < trial->exercise.guarantee_count; guarantee++) {
        struct try_counts counts = counts_of(evaluation, guarantee);
        cJSON *object = try_add_counts(guarantees, name_of(trial, guarantee), true, counts);
        if (counts.broken > 0) {
            cJSON_AddStringToObject(object, "logs", folder_of(trial, guarantee));
            add_failure(trial, guarantee, object, "story");
        }
    }
    document_add_unsigned(answer, "messages", count.total);
    document_add_unsigned(answer, is_election(trial->task) ? "elections" : "entries", count.rounds);
    if (restless_runs > 0) {
        add_failure(trial, NO_ERROR, answer, "problem");
    }
    cJSON_AddArrayToObject(answer, "never_called");
    document_print(stdout, answer);
}

/* ---- the two ways to try a rule ---- */

static void search(struct rule_trial *trial, int processors)
{
    struct evaluation_options options = {.seed = trial->seed, .is_complete = true, .processors = processors};

    evaluation_run(&trial->evaluation, &trial->exercise, &trial->solution, &options);
}

static enum outcome try_all_runs(struct rule_trial *trial, bool is_json, int processors)
{
    search(trial, processors);
    if (harness_has_fatal_error(&trial->evaluation.harness)) {
        return OUTCOME_UNKNOWN;
    }
    if (is_json) {
        print_json(trial);
    } else {
        print_text(trial);
    }
    return evaluation_passes(&trial->evaluation) ? OUTCOME_HOLDS : OUTCOME_VIOLATED;
}

static int find_guarantee(const struct rule_trial *trial, const char *name)
{
    for (int guarantee = 0; guarantee < trial->exercise.guarantee_count; guarantee++) {
        if (strcmp(name, name_of(trial, guarantee)) == 0) {
            return guarantee;
        }
    }
    return -1;
}

/* The engine cannot take the steps that version 1.1 saved. It searches for a run that breaks the same
 * guarantee, and leaves `trace` empty if there is none. */
static void replace_foreign_run(struct rule_trial *trial, int guarantee, struct trace *trace)
{
    puts(_("An earlier version saved this run. Searching for a run with the same failure."));
    search(trial, 0);
    int level = first_level(&trial->evaluation, guarantee);
    trace_free(trace);
    *trace = (struct trace){.size = RULE_NODES};
    if (level >= 0) {
        trace_copy(trace, &trial->evaluation.levels[level].counterexamples[guarantee].trace);
    }
    evaluation_close(&trial->evaluation);
}

static enum outcome try_again(struct rule_trial *trial, const char *name)
{
    struct harness *harness = &trial->evaluation.harness;
    int guarantee = find_guarantee(trial, name);
    enum rule_run_state state = RULE_RUN_MISSING;
    struct trace trace = {};
    struct story story = {};

    if (guarantee >= 0) {
        state = rule_run_load(folder_of(trial, guarantee), &trial->exercise, &trace);
    }
    if (state == RULE_RUN_MISSING) {
        fprintf(stderr, _("lab: no saved run breaks %s: run lab try without --again first\n"), name);
        return OUTCOME_UNKNOWN;
    }
    if (state == RULE_RUN_FOREIGN) {
        replace_foreign_run(trial, guarantee, &trace);
    }
    arguments_add(&trial->solution.command, LIST_OF(PRINTS_OPTION));
    harness_open(harness, &trial->exercise, &trial->solution, HOST_REPEATING);
    story_tell(harness, &trace, guarantee, STORY_FULL, &story);
    bool is_broken = story.is_broken;
    if (!harness_has_fatal_error(harness)) {
        exercise_print_story(&story);
        printf(is_broken ? _("\n  ✗ %s is broken\n") : _("\n  ✓ %s is not broken any more\n"), name);
    }
    story_free(&story);
    trace_free(&trace);
    return is_broken ? OUTCOME_VIOLATED : OUTCOME_HOLDS;
}

/* ---- the program ---- */

static int open_trial(struct rule_trial *trial, struct error *error)
{
    static char program[PATH_MAX];
    const char *top = config_text(TRY_TOP_VARIABLE, ".");
    int64_t runs;

    setenv(EXERCISES_VARIABLE, PATH_OF("%s/exercises", top), 1);
    if (config_int(TRY_RUNS_VARIABLE, 0, INT32_MAX, USUAL_RUNS, &runs, error) != 0 ||
        exercise_open(&trial->exercise, PATH_OF("%s/exercises/%s/rule", top, trial->task), error) != 0) {
        return ERROR_CONFIG;
    }
    trial->exercise.name = trial->task; /* and not "rule", as its folder */

    /* The engine counts work instead of runs, so TRY_RUNS scales the work. */
    int64_t percent = trial->exercise.work_percent * runs / USUAL_RUNS;
    trial->exercise.work_percent = percent > 0 ? (int)percent : 1;

    if (!program_path(program)) {
        return error_set(error, ERROR_PROCESS, "the simulation could not be built");
    }
    trial->solution = (struct solution){LANGUAGE_UNKNOWN, trial->rule, "."};
    arguments_add(&trial->solution.command, LIST_OF(program, ADAPTER_OPTION, trial->task));
    return 0;
}

/* The reason goes to standard output, where `lab grade` reads it for the student. */
static int refuse(const struct fatal_error *fatal_error, bool is_graded)
{
    struct text details = buffer_text(&fatal_error->details);

    printf("  %s\n%.*s", fatal_error->error.words, (int)details.length,
           details.length > 0 ? details.bytes : "");
    if (is_graded && fatal_error->blame == BLAME_WAITING) {
        return RULE_PROGRAM_LATE;
    }
    if (is_graded && fatal_error->blame != BLAME_STUDENT) {
        return EXIT_FAILURE; /* without findings, `lab grade` gives no grade */
    }
    return OUTCOME_UNKNOWN;
}

int rule_exercise_main(int argc, char **argv)
{
    static struct rule_trial trial;
    const char *form = argc > 1 ? argv[1] : "";
    bool is_graded = argc > 3; /* lab grade passes a seed, and runs several searches at once */
    enum outcome outcome;
    struct error error;

    words_open();
    if (argc > 2 && strcmp(form, ADAPTER_OPTION) == 0) {
        return rule_node_main(is_election(argv[2]), argc > 3);
    }
    trial.task = strstr(basename(argv[0]), "election") != nullptr ? "election" : "mutual-exclusion";
    trial.rule =
        argc > 2 ? argv[2] : symbol_of_string(PATH_OF("exercises/%s/rule/order.c", trial.task))->string;
    trial.found = symbol_of_string(PATH_OF("%s.found", argv[0]))->string;
    trial.seed = is_graded ? strtoull(argv[3], nullptr, 10) : 1;
    if (open_trial(&trial, &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
        return OUTCOME_UNKNOWN;
    }

    if (strncmp(form, TRY_AGAIN_OPTION, strlen(TRY_AGAIN_OPTION)) == 0) {
        outcome = try_again(&trial, form + strlen(TRY_AGAIN_OPTION));
    } else {
        outcome = try_all_runs(&trial, strcmp(form, "--json") == 0, is_graded ? 1 : 0);
    }
    const struct fatal_error *fatal_error = &trial.evaluation.harness.fatal_error;
    int status = (int)outcome;
    if (fatal_error->blame != BLAME_NONE) {
        status = refuse(fatal_error, is_graded);
    }
    evaluation_close(&trial.evaluation);
    solution_free(&trial.solution);
    return status;
}
