#include "course/engine/command/answer.h"

#include "common/base/words.h"
#include "course/engine/base/terminal.h"
#include "lab/base/program_image.h"

#include <stdio.h>

/* Prints each line as a paragraph, and frees the buffer. */
static void print_paragraphs(const char *head, struct buffer *lines)
{
    for (struct text rest = buffer_text(lines); rest.length > 0;) {
        terminal_print_paragraph(head, symbol_of(text_take(&rest, '\n'))->string);
    }
    buffer_free(lines);
}

const char *exercise_level_remark(const struct evaluation *evaluation, const struct score *score, int level)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    enum level_outcome outcome = evaluation->outcomes[level];
    int obstacle = score != nullptr ? score_find_obstacle(score, exercise, level) : -1;

    if (outcome == LEVEL_TOO_SLOW) {
        return STRING_KEPT(" (%s)", _("the nodes wait for too many steps"));
    }
    if (obstacle >= 0 && outcome != LEVEL_FAILS) {
        return STRING_KEPT(_(" (needs %s)"), exercise->levels[obstacle].key);
    }
    if (outcome == LEVEL_NOT_TRIED) {
        return _(" (not tried yet)");
    }
    return outcome == LEVEL_PASSES_SO_FAR ? _(" (so far)") : "";
}

/* Appends the column of the points. It is blank for a level that has none. */
static void add_points_column(struct buffer *out, const struct score *score, const struct exercise *exercise,
                              int level)
{
    int most = exercise->levels[level].points;

    buffer_add_format(out, "%5s  ",
                      most > 0 ? STRING_OF("%d/%d", score_of_level(score, exercise, level), most) : "");
}

static void print_level(const struct evaluation *evaluation, const struct score *score, int index,
                        int key_width)
{
    static const char *const signs[] = {[LEVEL_NOT_TRIED] = "·",
                                        [LEVEL_PASSES] = "✓",
                                        [LEVEL_PASSES_SO_FAR] = "✓",
                                        [LEVEL_FAILS] = "✗",
                                        [LEVEL_TOO_SLOW] = "?"};
    const struct exercise *exercise = evaluation->harness.exercise;
    const struct exercise_level *level = &exercise->levels[index];
    const char *kind = level->is_challenge ? _("challenge: ") : "";
    struct buffer columns = {};

    buffer_add_format(&columns, "%-*s  ", key_width, level->key);
    if (score != nullptr) {
        add_points_column(&columns, score, exercise, index);
    }
    terminal_print_paragraph(STRING_OF("  %s %s", signs[evaluation->outcomes[index]],
                                       buffer_string(&columns)),
                             STRING_OF("%s%s%s", kind, wording_choose(level->title),
                                       exercise_level_remark(evaluation, score, index)));
    for (int i = 0; i < exercise->guarantee_count; i++) {
        if (has_bit(evaluation->levels[index].broken, i)) {
            terminal_print_paragraph(STRING_OF("    %*s", (int)columns.length, ""),
                                     STRING_OF(_("Violated: %s"),
                                               wording_choose(exercise->guarantees[i].title)));
        }
    }
    buffer_free(&columns);
}

void exercise_print_levels(const struct evaluation *evaluation, const struct score *score)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    int key_width = 0;

    for (int i = 0; i < exercise->level_count; i++) {
        int width = (int)strlen(exercise->levels[i].key);
        key_width = width > key_width ? width : key_width;
    }
    for (int i = 0; i < exercise->level_count; i++) {
        print_level(evaluation, score, i, key_width);
    }
}

static void word_costs(const struct evaluation *evaluation, struct buffer *out)
{
    const struct costs *costs = &evaluation->costs;
    int failure = evaluation_first_failure(evaluation);
    char number[WORDS_NUMBER_MAX];

    if (costs->count == 0 || (failure >= 0 && failure <= exercise_first_full(evaluation->harness.exercise))) {
        return;
    }
    buffer_add_format(out, _("Messages for each request, with %d nodes:"), costs->nodes);
    for (int i = 0; i < costs->count; i++) {
        double messages = costs->items[i].messages;
        int decimals = messages == (int)messages ? 0 : 1;
        buffer_add_format(out, "%s %s %s", i > 0 ? ";" : "", costs->items[i].request,
                          words_number(number, messages, decimals));
    }
    buffer_add_format(out, ". %s\n", costs->never_rests ? _("The nodes also send without a request.") : "");
}

void exercise_print_story(const struct story *story)
{
    terminal_print_paragraph(story->is_broken ? "✗ " : "✓ ", story->headline.bytes);
    putchar('\n');
    terminal_print(stdout, story->lines.bytes);
}

static void print_failure(const struct exercise_answer *answer)
{
    const struct exercise_level *level = &answer->evaluation->harness.exercise->levels[answer->level];
    const struct trace *trace =
        &answer->evaluation->levels[answer->level].counterexamples[answer->guarantee].trace;

    terminal_print_paragraph("", STRING_OF(level->is_challenge
                                               ? _("The next step is the challenge %s. A run with %d nodes:")
                                               : _("A run at the level %s, with %d nodes:"),
                                           level->key, trace->size));
    exercise_print_story(&answer->story);
    putchar('\n');
    if (answer->diagram != nullptr) {
        printf(_("The diagram: %s\nEvery step:  %s --again\n"), answer->diagram, answer->command);
    }
    if (answer->scene != nullptr && !answer->is_in_handout) {
        const char *lab = program_lab_for_live(nullptr);
        printf(_("For lab live: %s\n"),
               lab != nullptr ? PATH_OF("%s live %s", lab, answer->scene) : answer->scene);
    }
}

static void word_complete_sizes(const struct level_result *result, struct buffer *out)
{
    for (int i = 0; i < result->complete_count; i++) {
        const struct complete_size *size = &result->complete[i];
        const char *nodes =
            STRING_OF(i == 0 ? _("every run with %d nodes") : _("with %d nodes"), size->nodes);
        const char *requests =
            size->requests == 1 ? _("1 request") : STRING_OF(_("%d requests"), size->requests);
        buffer_add_format(out, "%s%s", i > 0 ? "; " : "", nodes);
        if (size->faults == ANY_FAULTS) {
            buffer_add_format(out, _(" and %s"), requests);
        } else if (size->faults == 0) {
            buffer_add_format(out, _(", %s and no time-out"), requests);
        } else {
            buffer_add_format(out, _(", %s and at most one time-out or fault"), requests);
        }
    }
}

static void word_complete_levels(const struct evaluation *evaluation, struct buffer *out)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    struct buffer sizes = {};

    for (int level = 0; level < exercise->level_count; level++) {
        buffer_clear(&sizes);
        word_complete_sizes(&evaluation->levels[level], &sizes);
        if (evaluation->outcomes[level] == LEVEL_PASSES && !exercise->levels[level].is_gentle &&
            sizes.length > 0) {
            buffer_add_format(out, _("Complete at %s: %s."), exercise->levels[level].key,
                              buffer_string(&sizes));
            buffer_add_char(out, '\n');
        }
    }
    buffer_free(&sizes);
}

static void print_pass(const struct exercise_answer *answer)
{
    const struct evaluation *evaluation = answer->evaluation;
    uint64_t runs = 0;
    uint64_t steps = 0;
    struct buffer complete = {};

    for (int level = 0; level < LEVELS_MAX; level++) {
        if (evaluation->outcomes[level] == LEVEL_PASSES) {
            runs += evaluation->levels[level].runs;
            steps += evaluation->levels[level].steps;
        }
    }
    terminal_print_paragraph(
        "✓ ", STRING_OF(_("%s passes: nothing failed in %lu runs with %lu steps. That is no proof; "
                          "--seed %llu tries other runs."),
                        answer->solution->main, (unsigned long)runs, (unsigned long)steps,
                        (unsigned long long)answer->seed + 1));
    word_complete_levels(evaluation, &complete);
    print_paragraphs("  ", &complete);
}

void exercise_word_fifo_failure(const struct evaluation *evaluation, int guarantee, struct buffer *out)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    int first = exercise_first_full(exercise);
    int failure = evaluation_first_failure(evaluation);

    if (evaluation_fifo_levels(evaluation) != 0 && has_bit(evaluation->levels[failure].broken, guarantee) &&
        evaluation->levels[first].counterexamples[guarantee].runs > 0) {
        buffer_add_format(out,
                          _("The program also breaks \"%s\" when messages keep their order. The level %s "
                            "does not demand that guarantee, but %s does."),
                          exercise->guarantees[guarantee].key, exercise->levels[first].key,
                          exercise->levels[failure].key);
        buffer_add_char(out, '\n');
    }
}

/* A FIFO level may pass because it demands less. The order of messages is to blame only if that level has
 * judged the guarantees that the later one finds broken, and they held. */
static void word_fifo_result(const struct exercise_answer *answer, struct buffer *out)
{
    const struct evaluation *evaluation = answer->evaluation;
    const struct exercise *exercise = evaluation->harness.exercise;
    int first = exercise_first_full(exercise);

    if (evaluation_fifo_levels(evaluation) == 0 || evaluation->outcomes[first] != LEVEL_PASSES) {
        return;
    }
    unsigned broken = evaluation->levels[evaluation_first_failure(evaluation)].broken;
    bool is_right_on_fifo = true;
    for (int guarantee = 0; guarantee < exercise->guarantee_count; guarantee++) {
        bool holds_on_fifo = level_judges(&exercise->levels[first], guarantee) &&
                             evaluation->levels[first].counterexamples[guarantee].runs == 0;
        if (has_bit(broken, guarantee) && !holds_on_fifo) {
            exercise_word_fifo_failure(evaluation, guarantee, out);
            is_right_on_fifo = false;
        }
    }
    if (is_right_on_fifo) {
        buffer_add_format(out,
                          _("%s is right on FIFO channels, as far as the search can tell. This "
                            "exercise also demands an algorithm for messages that overtake each other."),
                          answer->solution->main);
        buffer_add_char(out, '\n');
    }
}

static void word_failure_remarks(const struct exercise_answer *answer, struct buffer *out)
{
    word_fifo_result(answer, out);
    if (score_find_missing_outputs(answer->evaluation) >= 0) {
        buffer_add_string(out,
                          _("No points yet: without the outputs that the task describes, the lab would miss "
                            "mistakes. Add them, or practise with any algorithm (--algorithm any)."));
        buffer_add_char(out, '\n');
    }
}

void exercise_answer_add_remarks(const struct exercise_answer *answer, struct buffer *out)
{
    word_costs(answer->evaluation, out);
    if (answer->passes) {
        word_complete_levels(answer->evaluation, out);
    } else {
        word_failure_remarks(answer, out);
    }
}

static void print_score(const struct exercise_answer *answer)
{
    const struct exercise *exercise = answer->evaluation->harness.exercise;

    putchar('\n');
    printf(_("Points: %d of %d."), answer->score.points, LADDER_POINTS);
    if (!answer->passes) {
        putchar(' ');
        printf(_("The next level to pass is %s."),
               exercise->levels[evaluation_first_failure(answer->evaluation)].key);
    }
    putchar('\n');
}

void exercise_answer_print(const struct exercise_answer *answer)
{
    const struct evaluation *evaluation = answer->evaluation;
    struct buffer remarks = {};

    printf("%s: %s\n\n", wording_choose(evaluation->harness.exercise->title), answer->solution->main);
    exercise_print_levels(evaluation, answer->has_score ? &answer->score : nullptr);
    putchar('\n');
    if (answer->level >= 0) {
        print_failure(answer);
    }
    word_costs(evaluation, &remarks);
    print_paragraphs("", &remarks);
    if (answer->passes) {
        print_pass(answer);
    } else {
        word_failure_remarks(answer, &remarks);
        print_paragraphs("", &remarks);
    }
    if (answer->has_score) {
        print_score(answer);
    } else if (answer->points_file != nullptr) {
        printf(_("\nThe points for each guarantee are in %s.\n"), answer->points_file);
    }
}

void exercise_print_fatal_error(const struct fatal_error *fatal_error)
{
    struct text details = buffer_text(&fatal_error->details);

    fflush(stdout);
    fprintf(stderr, "lab: %s\n%.*s", fatal_error->error.words, (int)details.length,
            details.length > 0 ? details.bytes : "");
}
