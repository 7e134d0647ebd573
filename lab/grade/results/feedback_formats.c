#include "lab/grade/results/feedback_formats.h"

#include "common/words.h"
#include "lab/grade/base/html.h"

void feedback_as_html(const struct feedback *feedback, struct buffer *out)
{
    html_start(out, feedback->grade->row->name);
    html_add_element(out, "p", feedback->summary.bytes);
    if (feedback->details[0] != '\0') {
        html_add_element(out, "pre", feedback->details);
    }
    buffer_add_string(out, "<table>");
    for (size_t i = 0; i < feedback->count && feedback->grade->state == GRADE_TRIED; i++) {
        const struct feedback_item *item = &feedback->items[i];
        buffer_add_string(out, "<tr>");
        html_add_element(out, "td", item->criterion->title);
        html_add_element(out, "td", STRING_OF("%g / %g", item->points, item->criterion->points));
        html_add_element(out, "td", item->result);
    }
    buffer_add_string(out, "</table>");
    for (size_t i = 0; i < feedback->count; i++) {
        const struct feedback_item *item = &feedback->items[i];
        if (item->story != NULL) {
            html_add_element(out, "h2", item->criterion->title);
            html_add_element(out, "pre", item->story);
        }
        if (item->diagram != NULL) {
            buffer_add_format(out, "<figure>%s</figure>", item->diagram);
        }
        if (item->has_page) {
            buffer_add_format(out, "<p><a href=\"%s.html\">%s</a></p>", item->criterion->name,
                              _("The same run, drawn"));
        }
    }
}

void feedback_as_text(const struct feedback *feedback, struct buffer *out)
{
    buffer_add_format(out, "%s%s", feedback->summary.bytes, feedback->details);
    for (size_t i = 0; i < feedback->count && feedback->grade->state == GRADE_TRIED; i++) {
        const struct feedback_item *item = &feedback->items[i];
        buffer_add_format(out, "\n%s: %g / %g, %s\n", item->criterion->title, item->points,
                          item->criterion->points, item->result);
        buffer_add_string(out, item->story != NULL ? item->story : "");
    }
}

static void add_joined(cJSON *object, const char *name, const char *first, const char *second)
{
    struct buffer text = {0};

    buffer_add_format(&text, "%s\n%s", first, second != NULL ? second : "");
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
        cJSON *test = document_add(tests, NULL, cJSON_CreateObject());
        cJSON_AddStringToObject(test, "name", item->criterion->title);
        add_points(test, "score", item->points);
        add_points(test, "max_score", item->criterion->points);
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
                            feedback->grade->points >= feedback->rubric->total_points ? "pass" : "fail");
    add_points(results, "max_score", feedback->rubric->total_points);
    cJSON *tests = cJSON_AddArrayToObject(results, "tests");
    for (size_t i = 0; i < feedback->count; i++) {
        const struct feedback_item *item = &feedback->items[i];
        cJSON *test = document_add(tests, NULL, cJSON_CreateObject());
        cJSON_AddStringToObject(test, "name", item->criterion->title);
        cJSON_AddStringToObject(test, "status", item->points > 0 ? "pass" : "fail");
        add_points(test, "score", item->points);
        cJSON_AddStringToObject(test, "message", item->result);
    }
    document_write(out, results);
}

/* VPL shows the lines between <|-- and --|>. They are indented, so that none can end the block or set a
 * grade. */
static void add_vpl_block(struct buffer *out, const char *text)
{
    if (text == NULL || text[0] == '\0') {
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
        buffer_add_format(out, "Comment :=>>- %s\n", grade_state_words(feedback->grade->state));
    }
    add_vpl_block(out, feedback->summary.bytes);
    add_vpl_block(out, feedback->details);
    for (size_t i = 0; i < feedback->count && feedback->grade->state == GRADE_TRIED; i++) {
        const struct feedback_item *item = &feedback->items[i];
        buffer_add_format(out, "Comment :=>>- %s: %g / %g, %s\n", item->criterion->title, item->points,
                          item->criterion->points, item->result);
        add_vpl_block(out, item->story);
    }
    if (state_is_graded(feedback->grade->state)) {
        buffer_add_format(out, "Grade :=>> %g\n", feedback->grade->points);
    }
}
