#include "course/grade/results/class_page.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/grade/base/files.h"
#include "course/grade/base/html.h"
#include "course/grade/results/gradebook.h"
#include "course/grade/results/level_table.h"
#include "lab/base/diagram/diagram.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>

#define NAMES_MAX 10 /* a row of the table of messages names its students up to this number */

#define BARS       12
#define BAR_PIXELS 70
#define DISTRIBUTION_STYLE                                                                                   \
    ".distribution td{width:3.4em;padding:0 2px;text-align:center;vertical-align:bottom;font-size:.85em}"    \
    ".distribution th{border:0;vertical-align:bottom}.distribution "                                         \
    "div{background:#4a80c8;border-bottom:1px solid #8888}"

static size_t count_lines(const cJSON *gradebook, int column, const char *value)
{
    size_t count = 0;

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        count += strcmp(csv_cell_at(line, column), value) == 0;
    }
    return count;
}

static void add_to_address(struct buffer *out, const char *name)
{
    for (const unsigned char *at = (const unsigned char *)name; *at != '\0'; at++) {
        if (*at < 0x80 && isalnum(*at)) {
            buffer_add_char(out, (char)*at);
        } else {
            buffer_add_format(out, "%%%02X", *at);
        }
    }
}

/* The name that is shown for a value of the column `name`. */
static const char *find_shown_name(const cJSON *gradebook, const char *name)
{
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (strcmp(csv_cell(gradebook, line, "name"), name) == 0) {
            return gradebook_shown_name(gradebook, line);
        }
    }
    return name;
}

static void add_link(struct buffer *out, const cJSON *gradebook, const cJSON *line)
{
    buffer_add_string(out, "<a href=\"pages/");
    add_to_address(out, csv_cell(gradebook, line, "name"));
    buffer_add_string(out, "/index.html\">");
    diagram_add_escaped(out, text_of(gradebook_shown_name(gradebook, line)));
    buffer_add_string(out, "</a>");
}

/* `titles` end with nullptr. */
static void start_table(struct buffer *out, const char *heading, const char *const *titles)
{
    html_add_element(out, "h2", heading);
    buffer_add_string(out, "<table><tr>");
    for (; *titles != nullptr; titles++) {
        html_add_element(out, "th", *titles);
    }
}

/* ---- the distribution ---- */

/* From 0 to 1. A student who was graded again may have another scale than the class. */
static double share_of_points(const cJSON *gradebook, const cJSON *line)
{
    double most = csv_number(gradebook, line, "most");

    return most > 0 ? fmin(1, fmax(0, csv_number(gradebook, line, "points") / most)) : 0;
}

static bool has_points(const cJSON *gradebook, const cJSON *line)
{
    return csv_cell(gradebook, line, "points")[0] != '\0';
}

/* The first bar counts the grades of 0, and the last those with all points. Each other one ends at a tenth.
 */
static size_t bar_of(double share)
{
    return share < 1 ? (size_t)ceil(share * (BARS - 2) - 1e-9) : BARS - 1;
}

static void add_distribution(struct buffer *out, const cJSON *gradebook, double most)
{
    size_t counts[BARS] = {};
    size_t highest = 1;

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (has_points(gradebook, line)) {
            size_t count = ++counts[bar_of(share_of_points(gradebook, line))];
            highest = count > highest ? count : highest;
        }
    }
    buffer_add_string(out, "<style>" DISTRIBUTION_STYLE "</style><table class=\"distribution\"><tr>");
    html_add_element(out, "th", _("Students"));
    for (size_t bar = 0; bar < BARS; bar++) {
        buffer_add_format(out, "<td>%s<div style=\"height:%zupx\"></div>",
                          counts[bar] > 0 ? STRING_OF("%zu", counts[bar]) : "",
                          BAR_PIXELS * counts[bar] / highest);
    }
    buffer_add_string(out, "<tr>");
    html_add_element(out, "th", _("Points"));
    html_add_element(out, "td", "0");
    for (int tenth = 1; tenth < BARS - 2; tenth++) {
        html_add_element(out, "td", STRING_OF("≤\u00A0%.3g", most * tenth / (BARS - 2)));
    }
    html_add_element(out, "td", STRING_OF("<\u00A0%g", most));
    html_add_element(out, "td", STRING_OF("%g", most));
    buffer_add_string(out, "</table>");
}

/* ---- levels, guarantees and messages ---- */

static void add_meter(struct buffer *out, const cJSON *gradebook, const char *column)
{
    size_t students = (size_t)cJSON_GetArraySize(gradebook) - 1;
    size_t holding = count_lines(gradebook, csv_column(gradebook, column), "holds");

    buffer_add_format(out, "<meter value=\"%zu\" max=\"%zu\"></meter> %zu&nbsp;/&nbsp;%zu", holding, students,
                      holding, students);
}

static void add_levels(struct buffer *out, const struct grading *grading, const cJSON *gradebook)
{
    start_table(out, _("Students who passed each level"),
                LIST_OF(_("Level"), "", _("Points"), _("Students")));
    for (int i = 0; i < grading_level_count(grading); i++) {
        const struct exercise_level *level = &grading->exercise.levels[i];
        buffer_add_string(out, "<tr>");
        html_add_element(out, "td", level->key);
        html_add_element(out, "td", wording_choose(level->title));
        html_add_element(out, "td", level->points > 0 ? STRING_OF("%g", grade_level_most(grading, i)) : "");
        buffer_add_string(out, "<td>");
        add_meter(out, gradebook, STRING_OF(LEVELS_COLUMN "%s", level->key));
    }
    buffer_add_string(out, "</table>");
}

static void add_kept_by(struct buffer *out, const struct grading *grading, size_t c, const void *gradebook)
{
    add_meter(out, gradebook, grading->rubric.criteria[c].name);
}

static void add_guarantees(struct buffer *out, const struct grading *grading, const cJSON *gradebook)
{
    const char *heading = _("Students who kept each guarantee");

    if (grading->interface == INTERFACE_NODE) {
        html_add_element(out, "h2", heading);
        level_table_add(out, grading, add_kept_by, gradebook);
        return;
    }
    start_table(out, heading, LIST_OF(_("Guarantee"), _("Kept by")));
    for (size_t c = 0; c < grading->rubric.count; c++) {
        if (grading->rubric.criteria[c].points > 0) {
            buffer_add_string(out, "<tr>");
            html_add_element(out, "td", grading->rubric.criteria[c].title);
            buffer_add_string(out, "<td>");
            add_kept_by(out, grading, c, gradebook);
        }
    }
    buffer_add_string(out, "</table>");
}

/* Returns the smallest number above `after` in this column, as it is written; or nullptr. */
static const char *next_count(const cJSON *gradebook, const char *column, double *after)
{
    const char *next = nullptr;
    double least = 0;

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        const char *cell = csv_cell(gradebook, line, column);
        double number = csv_number(gradebook, line, column);
        bool is_above = cell[0] != '\0' && number > *after;
        if (is_above && (next == nullptr || number < least)) {
            next = cell;
            least = number;
        }
    }
    *after = least;
    return next;
}

/* Appends links to the students who have this value in the column. */
static void add_links(struct buffer *out, const cJSON *gradebook, int column, const char *value)
{
    const char *separator = "";

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (strcmp(csv_cell_at(line, column), value) == 0) {
            buffer_add_string(out, separator);
            add_link(out, gradebook, line);
            separator = ", ";
        }
    }
}

/* Students who wrote the same algorithm usually share a row. */
static void add_messages(struct buffer *out, const cJSON *gradebook, const char *column)
{
    int index = csv_column(gradebook, column);
    double after = -1;

    start_table(out, STRING_OF(_("Messages for each %s"), column + strlen(MESSAGES_COLUMN)),
                LIST_OF(_("Messages"), _("Students"), ""));
    for (const char *value; (value = next_count(gradebook, column, &after)) != nullptr;) {
        size_t count = count_lines(gradebook, index, value);
        buffer_add_string(out, "<tr>");
        html_add_element(out, "td", value);
        buffer_add_format(out, "<td>%zu<td>", count);
        if (count <= NAMES_MAX) {
            add_links(out, gradebook, index, value);
        }
    }
    buffer_add_string(out, "</table>");
}

static bool is_messages_column(const char *column)
{
    return strncmp(column, MESSAGES_COLUMN, strlen(MESSAGES_COLUMN)) == 0;
}

/* ---- the students ---- */

/* The sections of the table. The teacher must act on the first two, and should look at the next two. */
enum section { NOT_GRADED, NO_OWNER, DOES_NOT_RUN, SAME_CODE, NO_WORK, SOME_POINTS, ALL_POINTS };

struct ranked_line {
    const cJSON *line;
    enum section section;
    double share;
    size_t position; /* in the gradebook */
};

static bool has_same_code(const cJSON *gradebook, const cJSON *line)
{
    int same_as = csv_column(gradebook, "same_as");
    bool is_first = count_lines(gradebook, same_as, csv_cell(gradebook, line, "name")) > 0;

    return is_first || csv_cell_at(line, same_as)[0] != '\0' ||
           csv_cell(gradebook, line, "same_as_solution")[0] != '\0';
}

static enum section section_of(const cJSON *gradebook, const cJSON *line, const struct student_list *list)
{
    enum grade_state state = gradebook_state(gradebook, line);
    double share = share_of_points(gradebook, line);

    if (gradebook_lacks_owner(gradebook, line, list)) {
        return NO_OWNER;
    }
    if (!has_points(gradebook, line)) {
        return NOT_GRADED;
    }
    if (state != GRADE_TRIED && state != GRADE_MISSING) {
        return DOES_NOT_RUN;
    }
    if (has_same_code(gradebook, line)) {
        return SAME_CODE;
    }
    if (share == 0) {
        return NO_WORK;
    }
    return share < 1 ? SOME_POINTS : ALL_POINTS;
}

static int compare_lines(const void *a, const void *b)
{
    const struct ranked_line *left = a;
    const struct ranked_line *right = b;

    if (left->section != right->section) {
        return left->section < right->section ? -1 : 1;
    }
    if (left->share != right->share) {
        return left->share < right->share ? -1 : 1;
    }
    return left->position < right->position ? -1 : 1;
}

static void add_first_failure(struct buffer *out, const struct grading *grading, const cJSON *gradebook,
                              const cJSON *line)
{
    for (int level = 0; level < grading_level_count(grading); level++) {
        const char *key = grading->exercise.levels[level].key;
        if (strcmp(csv_cell(gradebook, line, STRING_OF(LEVELS_COLUMN "%s", key)), "violated") == 0) {
            buffer_add_format(out, "✗\u00A0%s ", key);
            return;
        }
    }
}

/* An exercise's guarantee is named once, at the first level that breaks it. */
static void add_violations(struct buffer *out, const struct rubric *rubric, const cJSON *gradebook,
                           const cJSON *line)
{
    unsigned named = 0;

    for (size_t c = 0; c < rubric->count; c++) {
        const struct criterion *criterion = &rubric->criteria[c];
        bool is_violated = strcmp(csv_cell(gradebook, line, criterion->name), "violated") == 0;
        if (is_violated && criterion->points > 0 && !has_bit(named, criterion->guarantee)) {
            buffer_add_format(out, "✗\u00A0%s ", criterion->name);
            named |= rubric->has_levels ? BIT_OF(criterion->guarantee) : 0;
        }
    }
}

static void add_remarks(struct buffer *out, const struct grading *grading, const cJSON *gradebook,
                        const cJSON *line)
{
    const char *same_as = csv_cell(gradebook, line, "same_as");
    const char *solution = csv_cell(gradebook, line, "same_as_solution");
    const char *reason = csv_cell(gradebook, line, "reason");
    const char *remark = csv_cell(gradebook, line, "remark");
    struct buffer remarks = {};

    buffer_add_string(&remarks,
                      remark[0] != '\0' ? remark : grade_state_words(gradebook_state(gradebook, line)));
    if (reason[0] != '\0') {
        buffer_add_format(&remarks, ": %s", reason);
    }
    if (remark[0] == '\0') {
        add_first_failure(&remarks, grading, gradebook, line);
        add_violations(&remarks, &grading->rubric, gradebook, line);
    }
    if (solution[0] != '\0') {
        buffer_add_format(&remarks, _(" (the same code as the solution %s)"), solution);
    } else if (same_as[0] != '\0') {
        buffer_add_format(&remarks, _(" (the same code as %s)"), find_shown_name(gradebook, same_as));
    }
    html_add_element(out, "td", buffer_string(&remarks));
    buffer_free(&remarks);
}

static void add_student(struct buffer *out, const struct grading *grading, const cJSON *gradebook,
                        const cJSON *line)
{
    const struct rubric *rubric = &grading->rubric;
    const char *name = csv_cell(gradebook, line, "name");
    const char *points = csv_cell(gradebook, line, "points");
    const char *most = csv_cell(gradebook, line, "most");
    bool has_own_scale = points[0] != '\0' && strcmp(most, STRING_OF("%g", rubric->total_points)) != 0;

    buffer_add_string(out, "<tr><td>");
    if (path_exists(PATH_OF("%s/pages/%s", grading->out, name))) {
        add_link(out, gradebook, line);
    } else {
        diagram_add_escaped(out, text_of(gradebook_shown_name(gradebook, line)));
    }
    html_add_element(out, "td", has_own_scale ? STRING_OF("%s / %s", points, most) : points);
    html_add_element(out, "td", strcmp(csv_cell(gradebook, line, "late"), "yes") == 0 ? _("late") : "");
    html_add_element(out, "td", csv_cell(gradebook, line, "language"));
    for (const cJSON *column = gradebook->child->child; column != nullptr; column = column->next) {
        if (is_messages_column(column->valuestring)) {
            html_add_element(out, "td", csv_cell(gradebook, line, column->valuestring));
        }
    }
    add_remarks(out, grading, gradebook, line);
    buffer_add_string(out, "<td>");
    if (path_exists(PATH_OF("%s/defence/%s.html", grading->out, name))) {
        buffer_add_string(out, "<a href=\"defence/");
        add_to_address(out, name);
        buffer_add_format(out, ".html\">%s</a>", _("questions"));
    }
}

static void add_section_head(struct buffer *out, const cJSON *gradebook, enum section section)
{
    static const char *const titles[] = {[NOT_GRADED] = N_("Not graded"),
                                         [NO_OWNER] = N_("Not on the class list"),
                                         [DOES_NOT_RUN] = N_("Does not run"),
                                         [SAME_CODE] = N_("The same code"),
                                         [NO_WORK] = N_("No points"),
                                         [SOME_POINTS] = N_("Some points"),
                                         [ALL_POINTS] = N_("All points")};

    buffer_add_string(out, "<tr class=\"section\">");
    html_add_element(out, "th", _(titles[section]));
    html_add_element(out, "th", _("Points"));
    html_add_element(out, "th", "");
    html_add_element(out, "th", _("Language"));
    for (const cJSON *column = gradebook->child->child; column != nullptr; column = column->next) {
        if (is_messages_column(column->valuestring)) {
            html_add_element(out, "th",
                             STRING_OF(_("Messages for each %s"),
                                       column->valuestring + strlen(MESSAGES_COLUMN)));
        }
    }
    buffer_add_string(out, "<th colspan=\"2\">");
}

static void add_students(struct buffer *out, const struct grading *grading, const cJSON *gradebook,
                         const struct student_list *list)
{
    struct ranked_line *lines = memory_new_zeroed((size_t)cJSON_GetArraySize(gradebook), sizeof *lines);
    size_t count = 0;
    bool has_copies = false;

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next, count++) {
        enum section section = section_of(gradebook, line, list);
        lines[count] = (struct ranked_line){line, section, share_of_points(gradebook, line), count};
    }
    qsort(lines, count, sizeof *lines, compare_lines);
    buffer_add_string(out, "<style>.section th{padding-top:1em}</style><table>");
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || lines[i].section != lines[i - 1].section) {
            add_section_head(out, gradebook, lines[i].section);
        }
        add_student(out, grading, gradebook, lines[i].line);
        has_copies = has_copies || lines[i].section == SAME_CODE;
    }
    buffer_add_string(out, "</table>");
    if (has_copies) {
        html_add_element(
            out, "p",
            _("The same code may differ in names, strings, comments, layout, the order of its "
              "functions, and functions that are empty or never called. Short programs can be the "
              "same by chance, so ask the students before you conclude anything."));
    }
    html_add_element(
        out, "p",
        _("The search for the same code does not find a copy with one changed or moved statement, "
          "a translation into another language, or a program that a language model wrote."));
    free(lines);
}

int class_page_write(const struct grading *grading, const cJSON *gradebook, const struct student_list *list,
                     struct error *error)
{
    cJSON *students = gradebook_of_students(gradebook, list);
    const char *most = STRING_OF("%g", grading->rubric.total_points);
    int points = csv_column(students, "points");
    struct buffer out = {};

    html_start(&out, grading->task.name);
    if (grading->exercise.algorithm != nullptr) {
        html_add_element(&out, "p", STRING_OF(_("Demanded algorithm: %s"), grading->exercise.algorithm));
    }
    html_add_element(&out, "p",
                     STRING_OF(_("Students: %d. With all %s points: %zu. Not graded: %zu."),
                               cJSON_GetArraySize(students) - 1, most, count_lines(students, points, most),
                               count_lines(students, points, "")));
    if (grading->has_weak_isolation) {
        html_add_element(&out, "p", _(WEAK_ISOLATION));
    }
    add_distribution(&out, students, grading->rubric.total_points);
    add_students(&out, grading, gradebook, list);
    if (grading->exercise.algorithm == nullptr && grading->interface != INTERFACE_SHORT) {
        html_add_element(
            &out, "p",
            _("The lab checks the guarantees of the problem, not which algorithm was used. If you "
              "asked for a particular algorithm, grade with --algorithm, or read the code."));
    }
    if (grading_level_count(grading) > 0) {
        add_levels(&out, grading, students);
    }
    if (rubric_has_own_points(&grading->rubric)) {
        add_guarantees(&out, grading, students);
    }
    for (const cJSON *column = students->child->child; column != nullptr; column = column->next) {
        if (is_messages_column(column->valuestring)) {
            add_messages(&out, students, column->valuestring);
            html_add_element(
                &out, "p",
                _("Counted in runs without faults. An unusual number often means another algorithm."));
        }
    }
    int code = path_replace(PATH_OF("%s/index.html", grading->out), buffer_text(&out), 0666, error);
    buffer_free(&out);
    cJSON_Delete(students);
    return code;
}
