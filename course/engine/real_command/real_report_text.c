#include "course/engine/real_command/real_report.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/real_command/real_figures.h"
#include "course/engine/real_command/real_words.h"
#include "lab/base/wrap.h"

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
    struct buffer line = {};

    real_words_event(run, &run->stage.events[at], &line);
    bool has_line = line.length > 0;
    buffer_free(&line);
    return has_line;
}

/* The last requests, outputs and faults before a violation. The page has the messages. */
static void add_story(struct buffer *out, const struct real_run *run, size_t count)
{
    struct buffer line = {};
    size_t first = count;

    for (int lines = 0; first > 0 && lines < STORY_LINES;) {
        lines += is_in_story(run, --first);
    }
    buffer_add_string(out, first > 0 ? "\n          …\n" : "\n");
    for (const struct real_event *event = &run->stage.events[first]; event < run->stage.events + count;
         event++) {
        buffer_clear(&line);
        real_words_event(run, event, &line);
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

static size_t widest_cell(const struct real_column *columns, int count)
{
    size_t widest = CELL_COLUMNS;

    for (const struct real_column *column = columns; column < columns + count; column++) {
        for (const struct real_cell *cell = column->cells; cell < column->cells + column->count; cell++) {
            size_t value = text_width(text_of(cell->value));
            size_t range = text_width(text_of(cell->range));
            widest = value > widest ? value : widest;
            widest = range > widest ? range : widest;
        }
    }
    return widest;
}

/* Appends a row's values, or its ranges. It leaves out a line that would be empty. */
static void add_row(struct buffer *out, const struct real_column *columns, int count, int row, size_t width,
                    bool shows_ranges)
{
    const char *title = shows_ranges ? "" : columns->cells[row].title;
    struct buffer line = {};
    size_t length = 0; /* up to the last text */

    buffer_add_format(&line, "  %s", title);
    add_padding(&line, title, TITLE_COLUMNS);
    for (int i = 0; i < count; i++) {
        const char *text = shows_ranges ? columns[i].cells[row].range : columns[i].cells[row].value;
        add_padding(&line, text, width);
        buffer_add_format(&line, "  %s", text);
        length = text[0] != '\0' ? line.length : length;
    }
    if (length > 0) {
        buffer_add(out, line.bytes, length);
        buffer_add_char(out, '\n');
    }
    buffer_free(&line);
}

/* Columns that do not fit the terminal go into a further table. */
static void add_costs(struct buffer *out, const struct real_result *result, int program)
{
    const struct real_options *options = real_result_repeats(result, program, 0)->run.setup->options;
    struct real_column columns[REAL_NODES_MAX] = {};

    for (int i = 0; i < options->size_count; i++) {
        columns[i] = real_figures_column(result, program, i);
    }
    size_t width = widest_cell(columns, options->size_count);
    int fitting = (int)((WRAP_COLUMNS - strlen("  ") - TITLE_COLUMNS) / (width + strlen("  ")));

    for (int first = 0; first < options->size_count; first += fitting) {
        int count = options->size_count - first < fitting ? options->size_count - first : fitting;
        buffer_add_char(out, '\n');
        if (first == 0 && options->rival_count > 0) {
            wrap_paragraph(out, "", real_options_name_program(options));
        }
        for (int row = 0; row < columns->count; row++) {
            add_row(out, &columns[first], count, row, width, false);
            add_row(out, &columns[first], count, row, width, true);
        }
    }
}

void real_report_text(const struct real_result *result, struct buffer *out)
{
    struct buffer text = {};

    real_words_heading(result, &text);
    add_paragraph(out, "", &text);
    buffer_add_char(out, '\n');
    for (int i = 0; i < result->setup->exercise->guarantee_count; i++) {
        real_words_verdict(result, i, &text);
        enum real_outcome outcome = real_result_deciding_run(result, i)->verdicts[i].outcome;
        add_paragraph(out, STRING_OF("  %s ", real_words_mark(outcome)), &text);
    }
    for (const struct judged_run *judged = result->runs; judged < result->runs + result->run_count;
         judged++) {
        const struct real_verdict *failure = judged_run_failure(judged);
        if (failure != nullptr && failure->outcome == REAL_VIOLATED) {
            add_story(out, &judged->run, failure->shown_count);
            break;
        }
    }
    for (int program = 0; program <= result->setup->options->rival_count; program++) {
        add_costs(out, result, program);
    }
    buffer_add_char(out, '\n');
    for (size_t i = 0; i < result->problems.count; i++) {
        wrap_paragraph(out, "! ", result->problems.items[i]);
    }
    real_figures_explain(result, &text);
    buffer_add_string(&text, real_words_caveat());
    add_paragraph(out, "", &text);
    buffer_add_format(out, _("The logs: %s\n"), result->folder);
    if (result->page != nullptr) {
        buffer_add_format(out, _("The report: %s\n"), result->page);
    }
    if (result->table != nullptr && result->run_count > 1) {
        buffer_add_format(out, _("The figures: %s\n"), result->table);
    }
    buffer_free(&text);
}
