/* The program behind `lab try PART --short`: searches each level, and prints the answer.
 *
 *     PROGRAM PART MODEL --text|--json|--again=LEVEL RULE SEED LEVEL
 *
 * MODEL is the part whose levels apply; it differs from PART for a part of one's own. RULE and LEVEL may be
 * empty. */
#include "common/config.h"
#include "lab/base/wrap.h"
#include "lab/sim/harness/checks.h"
#include "lab/sim/search/search.h"
#include "lab/sim/short/world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h> /* MAX */

#define LEVEL_COLUMNS 10
#define TITLE_COLUMNS 44

static struct {
    const char *program, *name, *rule, *level;
    const struct short_part *part;
    uint64_t seed;
} wanted;

/* The search of one level. All its properties have the level's name, so it saves one run under that name. */
struct trial {
    const struct level *level;
    struct cluster_property properties[CLUSTER_PROPERTIES];
    struct cluster_task task;
    struct cluster_engine engine;
    struct cluster_search *search;
};

static unsigned run_one(struct cluster_run *run)
{
    if (run->variant >= LEVELS_MAX || wanted.part->levels[run->variant].name == NULL) {
        return 0; /* a damaged file */
    }
    if (wanted.part->is_chat) {
        chat_run(wanted.part, run);
    } else {
        stores_run(wanted.part, run);
    }
    return 1U << FAILURE_CRASH | 1U << FAILURE_DISAGREEMENT | 1U << FAILURE_STALL;
}

static void prepare(struct trial *trial, unsigned number)
{
    trial->level = &wanted.part->levels[number];
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        trial->properties[p] = (struct cluster_property){trial->level->name, trial->level->title};
    }
    trial->task = (struct cluster_task){wanted.name, .properties = trial->properties};
    trial->engine = (struct cluster_engine){run_one,
                                            {wanted.part->runs},
                                            .scripted_stages = 1,
                                            .is_costly = true,
                                            .decisive = 1U << FAILURE_CRASH | 1U << FAILURE_DISAGREEMENT};
    trial->search = cluster_search_new((struct cluster_search){.engine = &trial->engine,
                                                               .task = &trial->task,
                                                               .program = wanted.program,
                                                               .seed = random_mix(wanted.seed, number),
                                                               .variant = number});
}

/* ---- the answer ---- */

/* Returns NULL if the level holds. */
static const struct property_result *failure_of(const struct trial *trial)
{
    unsigned property = cluster_find_shown(trial->search);

    return property < CLUSTER_PROPERTIES ? &trial->search->sum.of[property] : NULL;
}

static struct try_tally tally_of(const struct trial *trial)
{
    uint64_t held = trial->search->sum.of[FAILURE_CRASH].tally.held;

    return (struct try_tally){held, trial->search->sum.runs - held};
}

static void print_padded(const char *text, int columns)
{
    printf("%s%*s", text, MAX(columns - (int)text_width(text_of(text)), 1), "");
}

static void print_level(const struct trial *trial)
{
    static const char *const marks[] = {"✓", "✗", "?"};
    struct try_tally tally = tally_of(trial);

    printf("  %s ", marks[try_outcome(tally)]);
    print_padded(trial->level->name, LEVEL_COLUMNS);
    print_padded(_(trial->level->title), TITLE_COLUMNS);
    if (tally.broken > 0) {
        puts(_("fails"));
    } else {
        printf(_("holds in %" PRIu64 " runs\n"), tally.held);
    }
    if (tally.broken == 0 && trial->search->sum.ran_out_of_time) {
        puts(_("    Its time ended before the last run. Another --seed tries other runs."));
    }
    fflush(stdout);
}

/* Ends the line of a command. */
static void print_option(const char *option, const char *level)
{
    printf(" %s %s", option, level);
    if (wanted.rule[0] != '\0') {
        try_print_argument(stdout, "--rule", wanted.rule);
    }
    putchar('\n');
}

static void print_story(const struct trial *trial)
{
    const struct property_result *failure = failure_of(trial);
    const char *level = trial->level->name;
    const char *command = STRING_OF("%s try %s --short", config_text(TRY_LAB_VARIABLE, "lab"), wanted.name);
    struct buffer finding = {0};

    wrap_paragraph(&finding, "  ✗ ", STRING_OF("%s.", failure->finding));
    printf(_("\n  The smallest run found that breaks \"%s\":\n"), level);
    printf("%s%s\n", failure->story, buffer_string(&finding));
    buffer_free(&finding);
    printf("  %s\n", _("An arrow is the moment at which a message arrives."));
    printf(_("  All steps: %s"), command);
    print_option("--again", level);
    printf(_("  Picture:   %s\n"), cluster_saved_path(trial->search, level, ".html"));
    if (wanted.level[0] == '\0' && wanted.part->levels[1].name != NULL) {
        printf(_("  One level: %s"), command);
        print_option("--level", level);
    }
}

static void print_ending(const struct trial *trials, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (failure_of(&trials[i]) != NULL) {
            print_story(&trials[i]);
            break;
        }
    }
    putchar('\n');
}

static void print_json(const struct trial *trials, size_t count)
{
    cJSON *document = cJSON_CreateObject();
    uint64_t runs = 0;

    cJSON_AddStringToObject(document, "part", wanted.name);
    document_add_unsigned(document, "seed", wanted.seed);
    cJSON *levels = cJSON_AddObjectToObject(document, "guarantees");
    for (size_t i = 0; i < count; i++) {
        const struct property_result *failure = failure_of(&trials[i]);
        const char *level = trials[i].level->name;
        cJSON *item = try_add_tally(levels, level, i == 0, tally_of(&trials[i]));

        runs += trials[i].search->sum.runs;
        if (failure != NULL) {
            cJSON_AddStringToObject(item, "story", failure->finding);
            cJSON_AddStringToObject(item, "run", failure->story);
            cJSON_AddStringToObject(item, "picture", cluster_saved_path(trials[i].search, level, ".html"));
        }
    }
    document_add_unsigned(document, "runs", runs);
    document_print(stdout, document);
}

/* ---- the program ---- */

/* Returns the number of the level. For an unknown one, it prints an error and returns LEVELS_MAX. */
static unsigned find_level(const char *name)
{
    struct buffer names = {0};

    for (unsigned number = 0; wanted.part->levels[number].name != NULL; number++) {
        if (text_is_caseless(text_of(name), wanted.part->levels[number].name)) {
            buffer_free(&names);
            return number;
        }
        buffer_add_format(&names, "%s%s", number > 0 ? ", " : "", wanted.part->levels[number].name);
    }
    fprintf(stderr, _("lab: %s has no level %.40s; its levels are: %s\n"), wanted.name, name,
            buffer_string(&names));
    buffer_free(&names);
    return LEVELS_MAX;
}

static int run_again(const char *level)
{
    static struct trial trial;
    unsigned number = find_level(level);

    if (number == LEVELS_MAX) {
        return OUTCOME_UNKNOWN;
    }
    prepare(&trial, number);
    return cluster_search_again(trial.search, trial.level->name);
}

/* The first level that is tried decides the exit status. */
static int try_levels(bool is_json)
{
    static struct trial trials[LEVELS_MAX];
    bool is_single = wanted.level[0] != '\0';
    unsigned first = is_single ? find_level(wanted.level) : 0;
    size_t count = 0;

    if (first == LEVELS_MAX) {
        return OUTCOME_UNKNOWN;
    }
    if (!is_json) {
        printf(_("\n  %s, on a simulated network\n\n"), checks_rule_file);
        fflush(stdout);
    }
    do {
        struct trial *trial = &trials[count];

        prepare(trial, first + (unsigned)count++);
        if (!cluster_search_run(trial->search)) {
            return OUTCOME_UNKNOWN;
        }
        if (!is_json) {
            print_level(trial);
        }
    } while (!is_single && wanted.part->levels[count].name != NULL);
    if (is_json) {
        print_json(trials, count);
    } else {
        print_ending(trials, count);
    }
    return try_outcome(tally_of(&trials[0]));
}

int main(int argc, char **argv)
{
    enum { PART = 1, MODEL, FORM, RULE, SEED, LEVEL, COUNT }; /* the positions of the arguments */

    words_open();
    if (argc != COUNT || short_part_find(argv[MODEL]) == NULL) {
        fprintf(stderr, _("%s is started by lab try\n"), argv[0]);
        return OUTCOME_UNKNOWN;
    }
    wanted.program = argv[0];
    wanted.name = argv[PART];
    wanted.part = short_part_find(argv[MODEL]);
    wanted.rule = argv[RULE];
    wanted.seed = strtoull(argv[SEED], NULL, 10);
    wanted.level = argv[LEVEL];
    if (!processes_prepare()) {
        return OUTCOME_UNKNOWN;
    }
    if (strncmp(argv[FORM], TRY_AGAIN_OPTION, strlen(TRY_AGAIN_OPTION)) == 0) {
        return run_again(argv[FORM] + strlen(TRY_AGAIN_OPTION));
    }
    return try_levels(strcmp(argv[FORM], "--json") == 0);
}
