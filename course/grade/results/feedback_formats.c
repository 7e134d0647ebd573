#include "course/grade/results/feedback_formats.h"

#include "common/base/words.h"
#include "course/grade/base/html.h"
#include "course/grade/results/level_table.h"

/* Appends "title: 1 / 2, result". */
static void add_item_line(struct buffer *out, const struct feedback_item *item)
{
    buffer_add_format(out, "%s: ", item->title);
    if (item->most > 0) {
        buffer_add_format(out, "%g / %g, ", item->points, item->most);
    }
    buffer_add_format(out, "%s\n", item->result);
}

/* ---- the page ---- */

static void add_item_table(struct buffer *out, const struct feedback *feedback, size_t count)
{
    buffer_add_string(out, "<table>");
    for (size_t i = 0; i < count; i++) {
        const struct feedback_item *item = &feedback->items[i];
        buffer_add_string(out, "<tr>");
        html_add_element(out, "td", item->title);
        html_add_element(out, "td", item->most > 0 ? STRING_OF("%g / %g", item->points, item->most) : "");
        html_add_element(out, "td", item->result);
    }
    buffer_add_string(out, "</table>");
}

static void add_mark(struct buffer *out, const struct grading *grading, size_t c, const void *context)
{
    const struct grade *grade = context;

    buffer_add_format(out, "%s %g / %g", check_mark(&grade->result->checks[c]),
                      grade_points_for(grading, grade, c), grading->rubric.criteria[c].points);
}

static void add_marks(struct buffer *out, const struct feedback *feedback)
{
    bool has_idle_level = false;

    level_table_add(out, feedback->grading, add_mark, feedback->grade);
    for (size_t c = 0; c < feedback->grading->rubric.count; c++) {
        const struct check *check = &feedback->grade->result->checks[c];
        bool has_points = feedback->grading->rubric.criteria[c].points > 0;
        has_idle_level = has_idle_level || (has_points && check->is_idle && check->broken == 0);
    }
    if (has_idle_level) {
        html_add_element(
            out, "p",
            STRING_OF("? %s", _("does not count: at this level the node hardly ever finishes its work")));
    }
}

static void add_tables(struct buffer *out, const struct feedback *feedback)
{
    const struct grading *grading = feedback->grading;

    if (grading->interface != INTERFACE_NODE) {
        add_item_table(out, feedback, feedback->count);
        return;
    }
    if (grading_level_count(grading) > 0) {
        add_item_table(out, feedback, (size_t)grading_level_count(grading));
    }
    if (rubric_has_own_points(&grading->rubric)) {
        add_marks(out, feedback);
    }
}

void feedback_as_html(const struct feedback *feedback, struct buffer *out)
{
    html_start(out, roster_shown_name(feedback->grade->row));
    html_add_element(out, "p", feedback->summary.bytes);
    if (feedback->details[0] != '\0') {
        html_add_element(out, "pre", feedback->details);
    }
    if (feedback->grade->state == GRADE_TRIED) {
        add_tables(out, feedback);
    }
    for (size_t i = 0; i < feedback->count; i++) {
        const struct feedback_item *item = &feedback->items[i];
        if (item->story != nullptr) {
            html_add_element(out, "h2", item->title);
            html_add_element(out, "pre", item->story);
        }
        if (item->diagram != nullptr) {
            buffer_add_format(out, "<figure>%s</figure>", item->diagram);
        }
        if (item->has_page) {
            buffer_add_format(out, "<p><a href=\"%s.html\">%s</a></p>", item->name, _("The same run, drawn"));
        }
    }
}

/* ---- text, and the formats of grading services ---- */

void feedback_as_text(const struct feedback *feedback, struct buffer *out)
{
    buffer_add_format(out, "%s%s", feedback->summary.bytes, feedback->details);
    for (size_t i = 0; i < feedback->count && feedback->grade->state == GRADE_TRIED; i++) {
        const struct feedback_item *item = &feedback->items[i];
        buffer_add_char(out, '\n');
        add_item_line(out, item);
        buffer_add_string(out, item->story != nullptr ? item->story : "");
    }
}

static void add_joined(cJSON *object, const char *name, const char *first, const char *second)
{
    struct buffer text = {};

    buffer_add_format(&text, "%s\n%s", first, second != nullptr ? second : "");
    document_add_text(object, name, buffer_text(&text));
    buffer_free(&text);
}

static void add_points(cJSON *object, const char *name, double points)
{
    document_add_json(object, name, text_of(STRING_OF("%g", points)));
}

/* Gradescope requires a score, also for a submission that was not graded. Without the formats, it would show
 * the output as HTML. */
void feedback_for_gradescope(const struct feedback *feedback, struct buffer *out)
{
    cJSON *results = cJSON_CreateObject();

    add_points(results, "score", feedback->grade->points);
    add_joined(results, "output", feedback->summary.bytes, feedback->details);
    cJSON_AddStringToObject(results, "output_format", "text");
    cJSON_AddStringToObject(results, "test_output_format", "text");
    cJSON *tests = cJSON_AddArrayToObject(results, "tests");
    for (size_t i = 0; i < feedback->count; i++) {
        const struct feedback_item *item = &feedback->items[i];
        cJSON *test = document_add(tests, nullptr, cJSON_CreateObject());
        cJSON_AddStringToObject(test, "name", item->title);
        add_points(test, "score", item->points);
        add_points(test, "max_score", item->most);
        if (item->most == 0) { /* 0 of 0 would always count as passed */
            cJSON_AddStringToObject(test, "status", item->passes ? "passed" : "failed");
        }
        add_joined(test, "output", item->result, item->story);
    }
    document_write(out, results);
    buffer_add_char(out, '\n');
}

void feedback_for_classroom(const struct feedback *feedback, struct buffer *out)
{
    cJSON *results = cJSON_CreateObject();

    document_add_int(results, "version", 1);
    cJSON_AddStringToObject(results, "status",
                            feedback->grade->points >= feedback->grading->rubric.total_points ? "pass"
                                                                                              : "fail");
    add_points(results, "max_score", feedback->grading->rubric.total_points);
    cJSON *tests = cJSON_AddArrayToObject(results, "tests");
    for (size_t i = 0; i < feedback->count; i++) {
        const struct feedback_item *item = &feedback->items[i];
        cJSON *test = document_add(tests, nullptr, cJSON_CreateObject());
        cJSON_AddStringToObject(test, "name", item->title);
        bool passes = item->most > 0 ? item->points >= item->most : item->passes;
        cJSON_AddStringToObject(test, "status", passes ? "pass" : "fail");
        add_points(test, "score", item->points);
        cJSON_AddStringToObject(test, "message", item->result);
    }
    document_write(out, results);
}

/* VPL shows the lines between <|-- and --|>. They are indented, so that none can end the block or set a
 * grade. */
static void add_vpl_block(struct buffer *out, const char *text)
{
    if (text == nullptr || text[0] == '\0') {
        return;
    }
    buffer_add_string(out, "<|--\n");
    while (*text != '\0') {
        size_t length = strcspn(text, "\r\n");
        buffer_add_format(out, "  %.*s\n", (int)length, text);
        text += length + (text[length] != '\0');
    }
    buffer_add_string(out, "--|>\n");
}

void feedback_for_vpl(const struct feedback *feedback, struct buffer *out)
{
    if (feedback->grade->state != GRADE_TRIED) {
        buffer_add_format(out, "Comment :=>>- %s\n", grade_words(feedback->grade));
    }
    add_vpl_block(out, feedback->summary.bytes);
    add_vpl_block(out, feedback->details);
    for (size_t i = 0; i < feedback->count && feedback->grade->state == GRADE_TRIED; i++) {
        const struct feedback_item *item = &feedback->items[i];
        buffer_add_string(out, "Comment :=>>- ");
        add_item_line(out, item);
        add_vpl_block(out, item->story);
    }
    if (state_is_graded(feedback->grade->state)) {
        buffer_add_format(out, "Grade :=>> %g\n", feedback->grade->points);
    }
}
