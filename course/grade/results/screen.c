#include "course/grade/results/screen.h"

#include "common/base/words.h"
#include "course/grade/base/dates.h"

#include "lab/base/wrap.h"
#include <stdio.h>

#define LINE_WIDTH 79
#define NAME_WIDTH 34

static void print_padded(const char *text, size_t width)
{
    struct text cut = text_of_width(text_of(text), width);

    printf("%.*s%*s", (int)cut.length, cut.bytes, (int)(width - text_width(cut)), "");
}

static void print_wrapped(const char *text, int indent)
{
    struct buffer lines = {};

    wrap_text(&lines, text_of(text), (struct wrapping){(size_t)indent, (size_t)indent, LINE_WIDTH});
    printf("%*s%s\n", indent, "", buffer_string(&lines));
    buffer_free(&lines);
}

void screen_print_note(const char *text)
{
    putchar('\n');
    print_wrapped(text, 2);
}

const char *screen_name_of(const struct roster_row *row)
{
    bool has_name_of_file = row->submission != nullptr && strcmp(row->name, row->submission->name) == 0;

    return has_name_of_file ? roster_shown_name(row) : row->name;
}

/* ---- the roster ---- */

static void print_roster_line(const char *mark, const char *student, const char *group,
                              const char *submission, const char *time)
{
    printf("  %s ", mark);
    print_padded(student, 22);
    putchar(' ');
    print_padded(group, 10);
    putchar(' ');
    print_padded(submission, 24);
    printf(" %s\n", time);
}

static void print_roster_row(const struct roster_row *row)
{
    static const char *const marks[] = {[MATCH_NONE] = " ",
                                        [MATCH_EXACT] = " ",
                                        [MATCH_SIMILAR] = "~",
                                        [MATCH_UNLISTED] = "+"};
    const struct submission *submission = row->submission;
    time_t submitted = row->student.submitted;
    char time[DATE_TEXT_MAX] = "";

    if (submitted == 0 && submission != nullptr) {
        submitted = submission->submitted;
    }
    if (submitted != 0) {
        date_format(time, submitted);
    }
    const char *mark = row->problem[0] != '\0' ? "?" : marks[row->match];
    const char *submission_name = submission != nullptr ? submission->name : "-";
    print_roster_line(mark, row->student.name, row->student.group, submission_name, time);
}

void screen_print_roster(const struct roster *roster)
{
    bool is_exact = true;

    for (size_t r = 0; r < roster->count; r++) {
        const struct roster_row *row = &roster->rows[r];
        if (row->problem[0] != '\0' || row->match == MATCH_SIMILAR || row->match == MATCH_UNLISTED) {
            is_exact = false;
        }
    }
    if (is_exact) {
        return;
    }
    putchar('\n');
    print_roster_line(" ", _("Student"), _("Group"), _("Submission"), _("Handed in"));
    for (size_t i = 0; i < roster->count; i++) {
        print_roster_row(&roster->rows[i]);
    }
    screen_print_note(_("~ a similar name, + not on the list, ? not graded (see below)"));
}

/* ---- grades ---- */

/* The levels of the default points, in the order of their marks. */
static void print_ladder(const struct grading *grading)
{
    struct buffer line = {};

    for (int level = 0; level < grading_level_count(grading); level++) {
        double most = grade_level_most(grading, level);
        buffer_add_format(&line, " %s%s", grading->exercise.levels[level].key,
                          most > 0 ? STRING_OF("\u00A0(%g)", most) : "");
    }
    if (line.length > 0) {
        print_wrapped(STRING_OF("%s:%s", _("Levels"), buffer_string(&line)), 2);
    }
    buffer_free(&line);
}

/* One line for each level at which a guarantee has points of its own. */
static void print_levels(const struct grading *grading)
{
    const struct exercise *exercise = &grading->exercise;
    const struct rubric *rubric = &grading->rubric;

    for (int level = 0; level < exercise->level_count; level++) {
        struct buffer line = {};
        for (size_t c = 0; c < rubric->count; c++) {
            const struct criterion *criterion = &rubric->criteria[c];
            if (criterion->level == level && criterion->points > 0) {
                buffer_add_format(&line, " %s (%g)", exercise->guarantees[criterion->guarantee].key,
                                  criterion->points);
            }
        }
        if (line.length > 0) {
            print_wrapped(STRING_OF("%s:%s", exercise->levels[level].key, buffer_string(&line)), 2);
        }
        buffer_free(&line);
    }
}

static void print_guarantees(const struct rubric *rubric)
{
    size_t column = LINE_WIDTH;
    unsigned number = 0;

    for (size_t c = 0; c < rubric->count; c++) {
        const struct criterion *criterion = &rubric->criteria[c];
        if (criterion->points == 0) {
            continue;
        }
        const char *entry = STRING_OF(" %u %s (%g) ", ++number, criterion->title, criterion->points);
        if (column + text_width(text_of(entry)) > LINE_WIDTH) {
            fputs("\n ", stdout);
            column = 1;
        }
        column += text_width(text_of(entry));
        fputs(entry, stdout);
    }
    fputs("\n\n", stdout);
}

void screen_print_criteria(const struct grading *grading)
{
    if (grading->interface == INTERFACE_NODE) {
        putchar('\n');
        if (grading->exercise.algorithm != nullptr) {
            print_wrapped(STRING_OF(_("Demanded algorithm: %s"), grading->exercise.algorithm), 2);
        } else if (grading->exercise.default_algorithm != nullptr) {
            print_wrapped(
                STRING_OF(_("These terms leave outputs optional, so some wrong programs pass. To demand "
                            "the outputs, add --algorithm %s."),
                          grading->exercise.default_algorithm),
                2);
        }
        print_ladder(grading);
        print_levels(grading);
        putchar('\n');
    } else {
        print_guarantees(&grading->rubric);
    }
}

/* The marks of a rule are spaced. An exercise has one for each level, and then those of its guarantees with
 * points, grouped by level. */
static void print_marks(const struct grading *grading, const struct result *result)
{
    int level = -1;

    for (int each = 0; each < grading_level_count(grading); each++) {
        printf("%s%s", each == 0 ? " " : "", level_mark(&result->score, each));
    }
    for (size_t c = 0; c < grading->rubric.count; c++) {
        const struct criterion *criterion = &grading->rubric.criteria[c];
        if (criterion->points > 0) {
            bool is_spaced = grading->interface != INTERFACE_NODE || criterion->level != level;
            printf("%s%s", is_spaced ? " " : "", check_mark(&result->checks[c]));
            level = criterion->level;
        }
    }
}

void screen_print_grade(const struct grading *grading, const struct grade *grade)
{
    fputs("  ", stdout);
    print_padded(screen_name_of(grade->row), NAME_WIDTH);
    printf(" %6s ", state_is_graded(grade->state) ? STRING_OF("%.4g", grade->points) : "-");
    const char *remark = grade_remark(grading, grade);
    if (remark[0] != '\0' && grading->interface == INTERFACE_NODE) {
        printf(" %s", remark);
    } else if (grade->state == GRADE_TRIED) {
        print_marks(grading, grade->result);
    } else {
        printf(" %s", grade_words(grade));
    }
    printf("%s\n", grade->is_late ? _("  late") : "");
    fflush(stdout);
}

size_t screen_print_ungraded(const struct grade *grades, size_t count)
{
    size_t ungraded = 0;

    for (const struct grade *grade = grades; grade < grades + count; grade++) {
        ungraded += !state_is_graded(grade->state);
    }
    if (ungraded == 0) {
        return 0;
    }
    printf(_("\n  Not graded: %zu. To grade one of them, add --only NAME.\n"), ungraded);
    for (const struct grade *grade = grades; grade < grades + count; grade++) {
        if (grade->state == GRADE_REFUSED) {
            print_wrapped(STRING_OF("%s: %s.", screen_name_of(grade->row), grade->reason), 4);
        }
    }
    return ungraded;
}
