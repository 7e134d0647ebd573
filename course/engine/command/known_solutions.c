#include "course/engine/command/known_solutions.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/file.h"
#include "course/engine/base/source_text.h"
#include "course/engine/base/terminal.h"
#include "course/engine/command/answer.h"
#include "course/engine/command/mutants.h"
#include "course/engine/program/lazy_programs.h"

#include <stdio.h>
#include <stdlib.h>

#define LIST_MAX  (256 * 1024)
#define FILES_MAX 16 /* in one line */

#define CHEAT_POINTS_MAX 20

/* A line of the list:  right|wrong|cheat [at LEVEL] [breaks GUARANTEE]: FILE…
 * A cheat is a wrong solution that does not attempt the algorithm. */
struct claim {
    const char *line;
    bool is_right, is_cheat;
    int level, guarantee; /* -1 if the line names none */
    const char *files[FILES_MAX + 1];
};

/* ---- reading the list ---- */

/* The path of a file that is named from the list's folder. It belongs to a symbol. */
static const char *path_beside(const char *list, const char *file)
{
    int folder_length = file[0] == '/' ? 0 : (int)(path_name(list) - list);

    return symbol_of_string(PATH_OF("%.*s%s", folder_length, list, file))->string;
}

static bool read_head(const struct exercise *exercise, struct text head, struct claim *claim)
{
    struct text kind = source_take_word(&head);

    claim->is_right = text_is(kind, "right");
    claim->is_cheat = text_is(kind, "cheat");
    if (source_take_if(&head, "at")) {
        claim->level = exercise_find_level(exercise, source_take_word(&head));
        if (claim->level < 0) {
            return false;
        }
    }
    if (!claim->is_right && source_take_if(&head, "breaks")) {
        claim->guarantee = exercise_find_guarantee(exercise, source_take_word(&head));
        if (claim->guarantee < 0) {
            return false;
        }
    }
    return head.length == 0 && (claim->is_right || text_is_one_of(kind, "wrong cheat"));
}

static bool read_claim(const struct exercise *exercise, const char *list, struct text line,
                       struct claim *claim)
{
    size_t count = 0;

    *claim = (struct claim){symbol_of(line)->string, .level = -1, .guarantee = -1};
    if (!read_head(exercise, text_take(&line, ':'), claim)) {
        return false;
    }
    for (line = text_trim(line); line.length > 0 && count < FILES_MAX; count++) {
        claim->files[count] = path_beside(list, symbol_of(source_take_word(&line))->string);
    }
    return count > 0 && line.length == 0;
}

/* The caller frees `*claims`. ERROR_CONFIG. */
static int read_list(const struct exercise *exercise, const char *list, struct claim **claims, size_t *count,
                     struct error *error)
{
    struct buffer content = {};
    size_t capacity = 0;
    int number = source_read(list, LIST_MAX, &content);
    int code = number != 0 ? error_set_errno(error, ERROR_CONFIG, number, "%s cannot be read", list) : 0;
    struct text rest = buffer_text(&content);

    for (int line_number = 1; code == 0 && rest.length > 0; line_number++) {
        struct text line = text_take(&rest, '\n');
        line = text_trim(text_take(&line, '#'));
        if (line.length > 0 && !read_claim(exercise, list, line, memory_add(*claims, *count, capacity))) {
            code = error_set(
                error, ERROR_CONFIG,
                "%.150s:%d: this line must look like: right|wrong|cheat [at LEVEL] [breaks GUARANTEE]: "
                "FILE, with names that exercise.txt defines",
                list, line_number);
        }
    }
    if (code == 0 && *count == 0) {
        code = error_set(error, ERROR_CONFIG, "%.200s lists no solution", list);
    }
    buffer_free(&content);
    return code;
}

/* ---- checking ---- */

/* The levels that decide a claim: up to the one that it names, or else all but the challenges. */
static unsigned levels_of(const struct exercise *exercise, const struct claim *claim)
{
    return claim->level >= 0 ? BIT_OF(claim->level + 1) - 1 : exercise_required_levels(exercise);
}

static bool is_true(const struct claim *claim, const struct evaluation *evaluation)
{
    int level = evaluation_first_failure(evaluation);
    bool fails = level >= 0 && has_bit(levels_of(evaluation->harness.exercise, claim), level);

    if (claim->is_right) {
        return !fails;
    }
    return fails && (claim->level < 0 || claim->level == level) &&
           (claim->guarantee < 0 || has_bit(evaluation->levels[level].broken, claim->guarantee));
}

static void print_outcome(struct evaluation *evaluation)
{
    int level = evaluation_first_failure(evaluation);
    struct story story = {};

    if (level < 0) {
        terminal_print_paragraph("    ", _("It passes."));
    } else {
        int guarantee = evaluation_first_guarantee(evaluation, level);
        const struct exercise *exercise = evaluation->harness.exercise;
        story_tell(&evaluation->harness, &evaluation->levels[level].counterexamples[guarantee].trace,
                   guarantee, STORY_SHORT, &story);
        terminal_print_paragraph("    ", STRING_OF(_("It breaks %s at the level %s: %s"),
                                                   exercise->guarantees[guarantee].key,
                                                   exercise->levels[level].key, story.why));
    }
    story_free(&story);
}

/* The evaluation that gives the points ends early, so it may not have reached the failure that the claim
 * names. A claim about a full level does not concern the gentle ones, which may fail before it. */
static void pursue_claim(struct evaluation *evaluation, const struct claim *claim, uint64_t seed)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    const struct solution *solution = evaluation->harness.host.solution;
    struct evaluation_options options = {seed, .is_complete = true, .levels = levels_of(exercise, claim)};

    if (claim->is_right || evaluation_first_failure(evaluation) < 0 || is_true(claim, evaluation)) {
        return;
    }
    if (claim->level < 0 || !exercise->levels[claim->level].is_gentle) {
        options.levels &= ~exercise_gentle_levels(exercise);
    }
    evaluation_close(evaluation);
    evaluation_run(evaluation, exercise, solution, &options);
}

/* Returns the points. */
static int evaluate_claim(struct evaluation *evaluation, const struct exercise *exercise,
                          const struct solution *solution, const struct claim *claim, uint64_t seed)
{
    unsigned levels = exercise_required_levels(exercise) | levels_of(exercise, claim);

    evaluation_run(evaluation, exercise, solution,
                   &(struct evaluation_options){seed, .levels = levels, .wants_points = true});
    int points = score_evaluation(evaluation).points;
    if (!harness_has_fatal_error(&evaluation->harness)) {
        pursue_claim(evaluation, claim, seed);
    }
    return points;
}

static void print_true_claim(const struct claim *claim, int points)
{
    terminal_print(stdout, "✓");
    printf(" %s (%s)\n", claim->line, STRING_OF(_("points: %d"), points));
    if (claim->is_cheat && points > CHEAT_POINTS_MAX) {
        terminal_print_paragraph(
            "    ", _("That is too much for a cheat. Give fewer points to the levels that it passes, "
                      "or let them need a level that it fails."));
    }
}

static enum exercise_status check(const struct exercise *exercise, const struct claim *claim, uint64_t seed)
{
    struct evaluation *evaluation = memory_new_zeroed(1, sizeof *evaluation);
    struct solution solution;
    enum exercise_status status = EXERCISE_NO_VERDICT;
    int points = 0;

    if (solution_build(&solution, &(struct solution_options){exercise->home, claim->files},
                       &evaluation->harness.fatal_error)) {
        points = evaluate_claim(evaluation, exercise, &solution, claim, seed);
    }
    bool holds = !harness_has_fatal_error(&evaluation->harness) && is_true(claim, evaluation);
    if (harness_has_fatal_error(&evaluation->harness)) {
        printf("? %s\n", claim->line);
        exercise_print_fatal_error(&evaluation->harness.fatal_error);
    } else if (holds) {
        print_true_claim(claim, points);
        status = EXERCISE_PASSES;
    } else {
        terminal_print(stdout, "✗");
        printf(" %s\n", claim->line);
        print_outcome(evaluation);
        status = EXERCISE_FAILS;
    }
    fflush(stdout);
    evaluation_close(evaluation);
    free(evaluation);
    solution_free(&solution);
    return status;
}

/* ---- lazy programs ---- */

static enum exercise_status try_lazy_program(const struct exercise *exercise, size_t index, uint64_t seed)
{
    struct evaluation *evaluation = memory_new_zeroed(1, sizeof *evaluation);
    struct evaluation_options options = {seed, .levels = exercise_required_levels(exercise)};
    struct solution solution;
    enum exercise_status status = EXERCISE_NO_VERDICT;

    if (lazy_program_build(&solution, exercise, index, &evaluation->harness.fatal_error)) {
        evaluation_run(evaluation, exercise, &solution, &options);
    }
    if (harness_has_fatal_error(&evaluation->harness)) {
        terminal_print_paragraph("? ", STRING_OF(_("There is no verdict for a program that %s."),
                                                 lazy_program_description(index)));
        exercise_print_fatal_error(&evaluation->harness.fatal_error);
    } else if (evaluation_passes(evaluation)) {
        terminal_print_paragraph("! ", STRING_OF(_("The exercise passes a program that %s."),
                                                 lazy_program_description(index)));
        status = EXERCISE_PASSES;
    } else {
        status = EXERCISE_FAILS;
    }
    evaluation_close(evaluation);
    free(evaluation);
    solution_free(&solution);
    return status;
}

/* Only warns: in a very simple exercise, such a program may be a right solution. */
static void report_lazy_programs(const struct exercise *exercise, uint64_t seed)
{
    size_t counts[EXERCISE_NO_VERDICT + 1] = {};

    for (size_t i = 0; i < LAZY_PROGRAM_COUNT && counts[EXERCISE_NO_VERDICT] == 0; i++) {
        counts[try_lazy_program(exercise, i, seed)]++;
    }
    printf(_("Lazy programs that the exercise refutes: %zu of %d.\n"), counts[EXERCISE_FAILS],
           LAZY_PROGRAM_COUNT);
    if (counts[EXERCISE_PASSES] > 0) {
        terminal_print_paragraph(
            "", _("If a program that passes does not solve the problem, add a guarantee or a level "
                  "that it breaks."));
    }
}

enum exercise_status exercise_check_solutions(const struct exercise *exercise, const char *list,
                                              uint64_t seed)
{
    size_t counts[EXERCISE_NO_VERDICT + 1] = {};
    struct claim *claims = nullptr;
    size_t count = 0;
    struct error error;

    if (read_list(exercise, list, &claims, &count, &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
        free(claims);
        return EXERCISE_NO_VERDICT;
    }
    for (size_t i = 0; i < count; i++) {
        counts[check(exercise, &claims[i], seed)]++;
    }
    printf(_("\nAs the list says: %zu of %zu.\n"), counts[EXERCISE_PASSES], count);
    free(claims);
    report_lazy_programs(exercise, seed);
    puts(_("To look for promises that no run tests, add --mutants."));
    if (counts[EXERCISE_FAILS] > 0) {
        return EXERCISE_FAILS;
    }
    return counts[EXERCISE_NO_VERDICT] > 0 ? EXERCISE_NO_VERDICT : EXERCISE_PASSES;
}

static bool is_right_in_python(const struct claim *claim)
{
    return claim->is_right && language_of(claim->files[0]) == LANGUAGE_PYTHON;
}

enum exercise_status exercise_check_mutants(const struct exercise *exercise, const char *list, uint64_t seed)
{
    enum exercise_status status = EXERCISE_NO_VERDICT;
    struct claim *claims = nullptr;
    size_t count = 0;
    size_t first = 0;
    struct error error;
    int code = read_list(exercise, list, &claims, &count, &error);

    while (first < count && !is_right_in_python(&claims[first])) {
        first++;
    }
    if (code == 0 && first == count) {
        error_set(&error, ERROR_CONFIG, "--mutants needs a right solution in Python in %.200s", list);
    }
    if (code == 0 && first < count) {
        struct evaluation_options options = {seed, .levels = levels_of(exercise, &claims[first])};
        const char *harmless = path_beside(list, HARMLESS_MUTANTS_FILE);
        status = exercise_try_mutants(exercise, claims[first].files, harmless, options);
    } else {
        fprintf(stderr, "lab: %s\n", error.words);
    }
    free(claims);
    return status;
}
