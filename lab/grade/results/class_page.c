#include "lab/grade/results/class_page.h"

#include "common/words.h"
#include "lab/diagram/diagram.h"
#include "lab/grade/base/files.h"
#include "lab/grade/base/html.h"
#include "lab/grade/results/gradebook.h"

#include <ctype.h>

#define NAMES_MAX 10 /* a row of the table of messages names its students up to this number */

static size_t count_lines(const cJSON *gradebook, int column, const char *value)
{
    size_t count = 0;

    for (const cJSON *line = csv_first_row(gradebook); line != NULL; line = line->next) {
        count += strcmp(csv_cell_at(line, column), value) == 0;
    }
    return count;
}

static void add_link(struct buffer *out, const char *name)
{
    buffer_add_string(out, "<a href=\"pages/");
    for (const unsigned char *at = (const unsigned char *)name; *at != '\0'; at++) {
        if (*at < 0x80 && isalnum(*at)) {
            buffer_add_char(out, (char)*at);
        } else {
            buffer_add_format(out, "%%%02X", *at);
        }
    }
    buffer_add_string(out, "/index.html\">");
    diagram_add_escaped(out, text_of(name));
    buffer_add_string(out, "</a>");
}

/* `titles` end with NULL. */
static void start_table(struct buffer *out, const char *heading, const char *const *titles)
{
    html_add_element(out, "h2", heading);
    buffer_add_string(out, "<table><tr>");
    for (; *titles != NULL; titles++) {
        html_add_element(out, "th", *titles);
    }
}

static void add_guarantees(struct buffer *out, const struct rubric *rubric, const cJSON *gradebook)
{
    size_t tried = count_lines(gradebook, csv_column(gradebook, "state"), "tried");

    start_table(out, _("Guarantees"), LIST_OF(_("Guarantee"), _("Kept by"), ""));
    for (size_t c = 0; c < rubric->count; c++) {
        const struct criterion *criterion = &rubric->criteria[c];
        if (criterion->points > 0) {
            size_t holding = count_lines(gradebook, csv_column(gradebook, criterion->name), "holds");
            buffer_add_string(out, "<tr>");
            html_add_element(out, "td", criterion->title);
            buffer_add_format(out, "<td>%zu / %zu<td><meter value=\"%zu\" max=\"%zu\"></meter>", holding,
                              tried, holding, tried);
        }
    }
    buffer_add_string(out, "</table>");
}

/* Returns the smallest number above `after` in this column, as it is written; or NULL. */
static const char *next_count(const cJSON *gradebook, const char *column, double *after)
{
    const char *next = NULL;
    double least = 0;

    for (const cJSON *line = csv_first_row(gradebook); line != NULL; line = line->next) {
        const char *cell = csv_cell(gradebook, line, column);
        double number = csv_number(gradebook, line, column);
        bool is_above = cell[0] != '\0' && number > *after;
        if (is_above && (next == NULL || number < least)) {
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

    for (const cJSON *line = csv_first_row(gradebook); line != NULL; line = line->next) {
        if (strcmp(csv_cell_at(line, column), value) == 0) {
            buffer_add_string(out, separator);
            add_link(out, csv_cell(gradebook, line, "name"));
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
    for (const char *value; (value = next_count(gradebook, column, &after)) != NULL;) {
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

static void add_remarks(struct buffer *out, const struct rubric *rubric, const cJSON *gradebook,
                        const cJSON *line)
{
    const char *same_as = csv_cell(gradebook, line, "same_as");
    const char *reason = csv_cell(gradebook, line, "reason");
    struct buffer remarks = {0};

    buffer_add_format(&remarks, "%s", grade_state_words(gradebook_state(gradebook, line)));
    if (reason[0] != '\0') {
        buffer_add_format(&remarks, ": %s", reason);
    }
    for (size_t c = 0; c < rubric->count; c++) {
        const struct criterion *criterion = &rubric->criteria[c];
        if (criterion->points > 0 && strcmp(csv_cell(gradebook, line, criterion->name), "violated") == 0) {
            buffer_add_format(&remarks, "✗\u00A0%s ", criterion->name);
        }
    }
    if (strcmp(csv_cell(gradebook, line, "late"), "yes") == 0) {
        buffer_add_format(&remarks, "%s ", _("  late"));
    }
    if (same_as[0] != '\0') {
        buffer_add_format(&remarks, _(" (the same code as %s)"), same_as);
    }
    html_add_element(out, "td", buffer_string(&remarks));
    buffer_free(&remarks);
}

static void add_students(struct buffer *out, const struct grading *grading, const cJSON *gradebook)
{
    start_table(out, _("Students"), LIST_OF(_("Student"), _("Points"), _("Language")));
    for (const cJSON *column = gradebook->child->child; column != NULL; column = column->next) {
        if (is_messages_column(column->valuestring)) {
            html_add_element(out, "th", column->valuestring + strlen(MESSAGES_COLUMN));
        }
    }
    html_add_element(out, "th", "");
    for (const cJSON *line = csv_first_row(gradebook); line != NULL; line = line->next) {
        buffer_add_string(out, "<tr><td>");
        add_link(out, csv_cell(gradebook, line, "name"));
        html_add_element(out, "td", csv_cell(gradebook, line, "points"));
        html_add_element(out, "td", csv_cell(gradebook, line, "language"));
        for (const cJSON *column = gradebook->child->child; column != NULL; column = column->next) {
            if (is_messages_column(column->valuestring)) {
                html_add_element(out, "td", csv_cell(gradebook, line, column->valuestring));
            }
        }
        add_remarks(out, &grading->rubric, gradebook, line);
    }
    buffer_add_string(out, "</table>");
}

int class_page_write(const struct grading *grading, const cJSON *gradebook, struct error *error)
{
    const char *most = STRING_OF("%g", grading->rubric.total_points);
    int points = csv_column(gradebook, "points");
    struct buffer out = {0};

    html_start(&out, grading->task.name);
    html_add_element(&out, "p",
                     STRING_OF(_("Students: %d. With all %s points: %zu. Not graded: %zu."),
                               cJSON_GetArraySize(gradebook) - 1, most, count_lines(gradebook, points, most),
                               count_lines(gradebook, points, "")));
    html_add_element(
        &out, "p",
        _("The lab checks the guarantees of the problem, not which algorithm was used. If you asked for a "
          "particular algorithm, read the code."));
    add_guarantees(&out, &grading->rubric, gradebook);
    for (const cJSON *column = gradebook->child->child; column != NULL; column = column->next) {
        if (is_messages_column(column->valuestring)) {
            add_messages(&out, gradebook, column->valuestring);
            html_add_element(
                &out, "p",
                _("Counted in runs without faults. An unusual number often means another algorithm."));
        }
    }
    add_students(&out, grading, gradebook);
    int code = path_replace(PATH_OF("%s/index.html", grading->out), buffer_text(&out), 0666, error);
    buffer_free(&out);
    return code;
}
