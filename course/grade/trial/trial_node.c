#include "course/grade/trial/trial_node.h"

#include "common/base/random.h"
#include "common/base/words.h"
#include "common/json/document.h"
#include "common/system/directory.h"
#include "course/engine/command/answer.h"
#include "course/engine/search/evaluation.h"
#include "course/engine/story/story.h"
#include "course/grade/base/confined_solution.h"
#include "course/grade/base/files.h"
#include "course/grade/task/kit.h"
#include "course/grade/trial/code_copy.h"
#include "course/grade/trial/defence.h"

#include <inttypes.h>
#include <unistd.h>

int trial_node_prepare(const struct grading *grading, struct error *error)
{
    return kit_add(grading, grading->exercise.home, "lib", "", error);
}

/* ---- no verdict ---- */

/* Appends a text without the scratch folder, which would make two gradings differ. */
static void add_without_scratch(struct buffer *out, const char *text, const struct result *result)
{
    const char *folder = PATH_OF("%s/rule/", result->work);

    for (const char *found; (found = strstr(text, folder)) != nullptr; text = found + strlen(folder)) {
        buffer_add(out, text, (size_t)(found - text));
    }
    buffer_add_string(out, text);
}

/* `if_student` is the state if the student is to blame. */
static void take_fatal_error(struct result *result, struct fatal_error *fatal_error,
                             enum grade_state if_student)
{
    const char *output = buffer_string(&fatal_error->details);
    struct buffer details = {};

    add_without_scratch(&details, fatal_error->error.words, result);
    buffer_add_char(&details, '\n');
    add_without_scratch(&details, output, result);
    path_write(PATH_OF("%s/details", result->work), buffer_text(&details), nullptr);
    buffer_free(&details);

    if (fatal_error->blame == BLAME_WAITING) {
        result->state = GRADE_SLOW;
    } else if (fatal_error->blame != BLAME_STUDENT) {
        result->state = GRADE_REFUSED;
        text_copy(result->reason, sizeof result->reason, text_of(fatal_error->error.words));
    } else if (output[0] != '\0' && kit_blames_machine(output + strspn(output, " "))) {
        result->state = GRADE_PENDING;
    } else {
        result->state = if_student;
    }
    if (result->is_probe && output[0] != '\0') {
        text_copy(result->reason, sizeof result->reason,
                  text_cut(text_of(output), sizeof result->reason - 1));
    }
}

/* ---- building ---- */

static bool build(const struct grading *grading, struct result *result, struct solution *solution)
{
    const char *kit = symbol_of_string(KIT_OF(grading))->string;
    const char *folder = symbol_of_string(PATH_OF("%s/build", result->work))->string;
    struct arguments files = {};
    struct fatal_error fatal_error = {};

    directory_remove(folder, nullptr);
    directory_make(PATH_OF("%s/classes", folder), "--out", nullptr);
    kit_share_folder(grading, result, folder);
    code_copy_list(result, PATH_OF("%s/rule", result->work), &files);
    const char *classes = symbol_of_string(PATH_OF("%s/classes", kit))->string;
    struct solution_options options = {.home = kit,
                                       .files = files.items,
                                       .build_folder = folder,
                                       .library_folder = classes};
    bool is_built = confined_solution_build(solution, &grading->sandbox, kit, options, &fatal_error);
    if (!is_built) {
        take_fatal_error(result, &fatal_error, GRADE_NO_PROGRAM);
    }
    fatal_error_free(&fatal_error);
    arguments_free(&files);
    return is_built;
}

/* ---- the findings ---- */

/* True for more than 90 %. */
static bool is_nearly_all(uint64_t some, uint64_t all)
{
    return some * 10 > all * 9;
}

/* A node that does nothing keeps every safety guarantee, so such a level does not count. The limit is high
 * because an honest deadlock shows in about half of the runs, and its points must not depend on the seed. */
static bool is_idle_at(const struct exercise *exercise, const struct level_result *level)
{
    bool is_idle = level->outputs == 0 || is_nearly_all(level->counterexamples[NO_ERROR].runs, level->runs);

    for (int g = 0; g < exercise->guarantee_count; g++) {
        if (exercise->guarantees[g].is_progress &&
            is_nearly_all(level->counterexamples[g].runs, level->calm_runs)) {
            is_idle = true;
        }
    }
    return is_idle;
}

/* `lab try` finds the neighbours of a file by itself, but not the other packages of a Java project. */
static void add_own_files(struct buffer *out, const struct result *result)
{
    const char *name = strchr(result->main, '/') != nullptr ? "src" : result->main;

    buffer_add_char(out, ' ');
    argument_quote(name, out);
}

static void add_story(const struct grading *grading, const struct result *result,
                      struct evaluation *evaluation, int level, int guarantee, cJSON *found)
{
    const struct exercise *exercise = &grading->exercise;
    const struct counterexample *counterexample = &evaluation->levels[level].counterexamples[guarantee];
    struct story story = {};
    struct buffer text = {};

    story_tell(&evaluation->harness, &counterexample->trace, guarantee, STORY_SHORT, &story);
    buffer_add_format(&text, "✗ %s\n\n%s\n", buffer_string(&story.headline), buffer_string(&story.lines));
    if (level == evaluation_first_failure(evaluation)) {
        exercise_word_fifo_failure(evaluation, guarantee, &text);
    }
    buffer_add_format(&text, "%s\n  ./lab try", _("To repeat this run, in the folder of the handout:"));
    add_own_files(&text, result);
    if (exercise->algorithm != nullptr) {
        buffer_add_format(&text, " --algorithm %s", exercise->algorithm);
    }
    if (grading->rubric.last_level != nullptr) {
        buffer_add_format(&text, " --up-to %s", grading->rubric.last_level);
    }
    buffer_add_format(&text, " --seed %" PRId64 " --level %s --guarantee %s\n", grading->options.seed,
                      exercise->levels[level].key, exercise->guarantees[guarantee].key);
    cJSON_AddStringToObject(found, "story", buffer_string(&text));
    buffer_clear(&text);
    diagram_write_html(&story.diagram, buffer_string(&story.headline), &text);
    cJSON_AddStringToObject(found, "diagram", buffer_string(&text));
    buffer_free(&text);
    story_free(&story);
}

static void take_costs(struct result *result, const struct costs *costs)
{
    result->cost_count = costs->count;
    result->cost_nodes = costs->nodes;
    for (int i = 0; i < costs->count; i++) {
        text_copy(result->costs[i].request, sizeof result->costs[i].request,
                  text_of(costs->items[i].request));
        result->costs[i].messages = costs->items[i].messages;
    }
}

/* A level gets a story if it is the first that fails, or if it fails although all that it needs passes. */
static void add_level_stories(const struct grading *grading, const struct result *result,
                              struct evaluation *evaluation, cJSON *stories)
{
    const struct exercise *exercise = &grading->exercise;

    for (int level = 0; level <= exercise_last_required(exercise); level++) {
        bool costs_points = exercise->levels[level].points > 0 && has_bit(result->score.failed, level) &&
                            score_find_obstacle(&result->score, exercise, level) < 0;
        if (costs_points || level == evaluation_first_failure(evaluation)) {
            add_story(grading, result, evaluation, level, evaluation_first_guarantee(evaluation, level),
                      cJSON_AddObjectToObject(stories, exercise->levels[level].key));
        }
    }
}

/* Writes the stories to WORK/found. A guarantee with points of its own gets one, at the first level that
 * breaks it. */
static bool take_findings(const struct grading *grading, struct result *result, struct evaluation *evaluation)
{
    cJSON *findings = cJSON_CreateObject();
    cJSON *stories = cJSON_AddObjectToObject(findings, "guarantees");
    struct buffer text = {};
    unsigned told = 0;

    for (size_t c = 0; c < grading->rubric.count; c++) {
        const struct criterion *criterion = &grading->rubric.criteria[c];
        const struct level_result *level = &evaluation->levels[criterion->level];
        bool has_failing_run = has_bit(level->broken, criterion->guarantee);
        if (!rubric_grades(&grading->rubric, criterion)) {
            continue;
        }
        struct check *check = &result->checks[c];
        uint64_t broken_runs = level->counterexamples[criterion->guarantee].runs;
        *check = (struct check){.holds = broken_runs == 0 && level->runs > 0 && !level->is_too_slow,
                                .is_idle = is_idle_at(&grading->exercise, level),
                                .runs = criterion->is_progress ? level->calm_runs : level->runs,
                                .broken = broken_runs};
        if (has_failing_run && criterion->points > 0 && !has_bit(told, criterion->guarantee)) {
            add_story(grading, result, evaluation, criterion->level, criterion->guarantee,
                      cJSON_AddObjectToObject(stories, criterion->name));
            told |= BIT_OF(criterion->guarantee);
        }
    }
    if (grading->rubric.default_points > 0) {
        add_level_stories(grading, result, evaluation, cJSON_AddObjectToObject(findings, "levels"));
    }
    if (!is_idle_at(&grading->exercise, &evaluation->levels[exercise_first_full(&grading->exercise)])) {
        take_costs(result, &evaluation->costs);
    }
    document_write(&text, findings);
    bool is_saved = path_write(PATH_OF("%s/found", result->work), buffer_text(&text), nullptr) == 0;
    buffer_free(&text);
    return is_saved;
}

/* Writes WORK/defence. The name of the submission selects the runs, so a copy gets other ones. An error in
 * these runs costs no points. */
static void write_questions(const struct grading *grading, const struct result *result,
                            struct evaluation *evaluation)
{
    uint64_t student = random_hash(text_of(result->submission->entry));
    struct buffer questions = {};

    defence_add_questions(&questions, evaluation, random_mix((uint64_t)grading->options.seed, student));
    if (questions.length > 0) {
        path_write(PATH_OF("%s/defence", result->work), buffer_text(&questions), nullptr);
    }
    buffer_free(&questions);
}

/* ---- trying ---- */

/* Returns the set of levels at which the teacher's points file pays for a guarantee. */
static unsigned levels_with_criteria(const struct rubric *rubric)
{
    unsigned levels = 0;

    for (size_t c = 0; c < rubric->count; c++) {
        if (rubric->criteria[c].points > 0) {
            levels |= BIT_OF(rubric->criteria[c].level);
        }
    }
    return levels;
}

/* A submission gets the evaluation of `lab try --all`, so that this command repeats its runs. But an endless
 * loop in a run that decides about no points must not cost any. A probe ends at its first failure. */
static void run_evaluation(const struct grading *grading, const struct result *result,
                           const struct solution *solution, struct evaluation *evaluation)
{
    const struct exercise *exercise = &grading->exercise;
    struct evaluation_options options = {(uint64_t)grading->options.seed, .is_complete = !result->is_probe,
                                         .processors = 1, .accepts_slowness = true};

    options.levels = result->is_probe ? BIT_OF(0) : BIT_OF(exercise->level_count) - 1;
    evaluation_run(evaluation, exercise, solution, &options);
    if (evaluation->harness.fatal_error.blame != BLAME_STUDENT || result->is_probe) {
        return;
    }

    struct evaluation_options least = options;
    least.levels = levels_with_criteria(&grading->rubric);
    least.is_complete = least.levels != 0;
    least.wants_points = true;
    least.levels |= grading->rubric.default_points > 0 ? exercise_required_levels(exercise) : 0;
    if (least.levels != options.levels || !least.is_complete) {
        evaluation_close(evaluation);
        evaluation_run(evaluation, exercise, solution, &least);
    }
}

/* Such a program may be correct, so it does not get 0. But without the outputs, a wrong one may pass. */
static void refuse_missing_outputs(struct result *result, struct evaluation *evaluation, int level)
{
    int guarantee = evaluation_first_guarantee(evaluation, level);
    struct story story = {};

    story_tell(&evaluation->harness, &evaluation->levels[level].counterexamples[guarantee].trace, guarantee,
               STORY_SHORT, &story);
    snprintf(result->reason, sizeof result->reason,
             _("the program lacks outputs that the task demands: %.250s"), story.why);
    text_make_printable(result->reason);
    result->state = GRADE_REFUSED;
    story_free(&story);
}

static void try_solution(const struct grading *grading, struct result *result,
                         const struct solution *solution)
{
    struct evaluation evaluation;

    run_evaluation(grading, result, solution, &evaluation);
    result->score = score_evaluation(&evaluation);
    bool is_saved = false;
    if (!harness_has_fatal_error(&evaluation.harness)) {
        /* This repeats runs, so it may cause a fatal error. */
        is_saved = take_findings(grading, result, &evaluation);
    }
    if (harness_has_fatal_error(&evaluation.harness)) {
        struct fatal_error *fatal_error = &evaluation.harness.fatal_error;
        take_fatal_error(result, fatal_error,
                         fatal_error->is_syntax_error ? GRADE_NO_PROGRAM : GRADE_STOPPED);
    } else if (result->is_probe && has_bit(evaluation.levels[0].broken, NO_ERROR)) {
        result->state = GRADE_STOPPED; /* the library does not work with this version of the language */
    } else if (is_saved && score_find_missing_outputs(&evaluation) >= 0) {
        refuse_missing_outputs(result, &evaluation, score_find_missing_outputs(&evaluation));
    } else if (is_saved) {
        result->state = GRADE_TRIED;
    }
    if (result->state == GRADE_TRIED && !result->is_probe && !result->is_reference) {
        write_questions(grading, result, &evaluation);
    }
    evaluation_close(&evaluation);
}

void trial_node_run(const struct grading *grading, struct result *result)
{
    struct solution solution = {};

    unlink(PATH_OF("%s/details", result->work));
    if (build(grading, result, &solution)) {
        try_solution(grading, result, &solution);
    }
    solution_free(&solution);
}
