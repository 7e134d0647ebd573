#include "lab/engine/real/real_report.h"

#include "common/words.h"
#include "common/wrap.h"
#include "lab/engine/base/body.h"

#define STORY_LINES   8
#define STORY_COLUMNS 58
#define TITLE_COLUMNS 24
#define CELL_COLUMNS  9

static void add_paragraph(struct buffer *out, const char *head, struct buffer *text)
{
    wrap_paragraph(out, head, buffer_string(text));
    buffer_clear(text);
}

static void add_padding(struct buffer *out, const char *text, size_t columns)
{
    for (size_t width = text_width(text_of(text)); width < columns; width++) {
        buffer_add_char(out, ' ');
    }
}

static bool is_in_story(const struct real_run *run, size_t at)
{
    struct buffer line = {0};

    real_result_event(run, &run->stage.events[at], &line);
    bool has_line = line.length > 0;
    buffer_free(&line);
    return has_line;
}

/* The last requests, outputs and faults before a violation. The page has the messages. */
static void add_story(struct buffer *out, const struct real_run *run, size_t count)
{
    struct buffer line = {0};
    size_t first = count;

    for (int lines = 0; first > 0 && lines < STORY_LINES;) {
        lines += is_in_story(run, --first);
    }
    buffer_add_string(out, first > 0 ? "\n          …\n" : "\n");
    for (const struct real_event *event = &run->stage.events[first]; event < run->stage.events + count;
         event++) {
        buffer_clear(&line);
        real_result_event(run, event, &line);
        if (line.length > 0) {
            int64_t ms = event->at_us > run->began_us ? (event->at_us - run->began_us) / 1000 : 0;
            buffer_add_format(out, "  %6d ms  %s%s%s", (int)ms,
                              event->node >= 0 ? node_name(event->node) : "", event->node >= 0 ? "  " : "",
                              event->kind == REAL_OUTPUT ? "⇒ " : "");
            body_show_text(out, buffer_text(&line), STORY_COLUMNS);
            buffer_add_char(out, '\n');
        }
    }
    buffer_free(&line);
}

static void add_costs(struct buffer *out, const struct real_result *result)
{
    size_t columns = CELL_COLUMNS;

    for (int i = 0; i < result->run_count; i++) {
        size_t width = strlen(result->runs[i].run.level->key);
        columns = width > columns ? width : columns;
    }
    buffer_add_char(out, '\n');
    for (int row = 0; row < REAL_COST_ROWS; row++) {
        buffer_add_format(out, "  %s", real_result_cost_title(row));
        add_padding(out, real_result_cost_title(row), TITLE_COLUMNS);
        for (int i = 0; i < result->run_count; i++) {
            const char *cell = real_result_cost_cell(&result->runs[i], row);
            add_padding(out, cell, columns);
            buffer_add_format(out, "  %s", cell);
        }
        buffer_add_char(out, '\n');
    }
}

void real_report_text(const struct real_result *result, struct buffer *out)
{
    struct buffer text = {0};

    real_result_heading(result, &text);
    add_paragraph(out, "", &text);
    buffer_add_char(out, '\n');
    for (int i = 0; i < result->setup->exercise->guarantee_count; i++) {
        real_result_verdict(result, i, &text);
        enum real_outcome outcome = real_result_worst(result, i)->verdicts[i].outcome;
        add_paragraph(out, STRING_OF("  %s ", real_outcome_mark(outcome)), &text);
    }
    for (const struct judged_run *judged = result->runs; judged < result->runs + result->run_count;
         judged++) {
        const struct real_verdict *failure = judged_run_failure(judged);
        if (failure != NULL && failure->outcome == REAL_VIOLATED) {
            add_story(out, &judged->run, failure->shown_count);
            break;
        }
    }
    add_costs(out, result);
    buffer_add_char(out, '\n');
    for (size_t i = 0; i < result->problems.count; i++) {
        wrap_paragraph(out, "! ", result->problems.items[i]);
    }
    wrap_paragraph(out, "", real_result_caveat());
    buffer_add_format(out, _("The logs: %s\n"), result->folder);
    if (result->page != NULL) {
        buffer_add_format(out, _("The report: %s\n"), result->page);
    }
    buffer_free(&text);
}
