#include "lab/report/columns.h"

#include "common/base/words.h"
#include "lab/base/shortening.h"
#include "lab/judge/history/sentence.h"

#include <sys/param.h>

/* ---- layout ---- */

const struct outcome_mark outcome_marks[] = {[OUTCOME_HOLDS] = {"✓ ", STYLE_GOOD},
                                             [OUTCOME_VIOLATED] = {"✗ ", STYLE_BAD},
                                             [OUTCOME_UNKNOWN] = {"? ", STYLE_DOUBT}};
const struct outcome_mark neutral_mark = {"– ", STYLE_PLAIN};

void column_add(struct column *column, enum style style, struct text text)
{
    if (column->count == COLUMN_ROWS_MAX) {
        column->cells[COLUMN_ROWS_MAX - 1] = (struct column_cell){"…", STYLE_FAINT};
        return;
    }
    struct column_cell *cell = &column->cells[column->count++];
    cell->style = style;
    text_copy(cell->text, sizeof cell->text, text_cut(text, sizeof cell->text - 1));
}

void column_fit(struct column *column, size_t least, size_t most)
{
    size_t widest = least;

    for (size_t row = 0; row < column->count; row++) {
        widest = MAX(widest, text_width(text_of(column->cells[row].text)));
    }
    column->width = MIN(widest, most);
}

/* Appends a cell, cut to the width of its column. The reader may compare it with any cell of the table. */
static void add_cut_cell(struct buffer *out, const struct column *columns, size_t count,
                         const struct column *own, size_t own_row)
{
    struct shortening cell = {.text = text_of(own->cells[own_row].text)};

    for (const struct column *column = columns; column < columns + count; column++) {
        for (size_t row = 0; row < column->count; row++) {
            shortening_compare(&cell, text_of(column->cells[row].text));
        }
    }
    shortening_add(out, &cell, own->width);
}

/* True if the column adds only spaces to this row. */
static bool is_blank(const struct column *column, size_t row)
{
    bool has_text = row < column->count && column->cells[row].text[0] != '\0';

    return !has_text && text_trim(text_of(column->margin)).length == 0;
}

static void print_row(const struct page *page, const struct column *columns, size_t count, size_t row)
{
    size_t padding = 0; /* of the previous cell; a line does not end in spaces */
    size_t filled = count;

    while (filled > 0 && is_blank(&columns[filled - 1], row)) {
        filled--;
    }
    for (const struct column *column = columns; column < columns + filled; column++) {
        fprintf(page->out, "%*s%s", (int)padding, "", column->margin);
        padding = column->width;
        if (row < column->count) {
            struct buffer cell = {};
            add_cut_cell(&cell, columns, count, column, row);
            page_print(page, column->cells[row].style, buffer_string(&cell));
            padding -= text_width(buffer_text(&cell));
            buffer_free(&cell);
        }
    }
    fputc('\n', page->out);
}

void columns_print(const struct page *page, const struct column *columns, size_t count)
{
    size_t rows = 0;

    for (size_t i = 0; i < count; i++) {
        rows = MAX(rows, columns[i].count);
    }
    for (size_t row = 0; row < rows; row++) {
        print_row(page, columns, count, row);
    }
}

/* ---- what a replica did ---- */

void column_add_step_of_kind(struct column *column, enum event_kind kind, struct text command)
{
    /* The verbs have equal widths, so that the commands line up. */
    static const char *const forms[] = {[EVENT_DELIVER] = N_("deliver {1}"),
                                        [EVENT_HOLD] = N_("hold    {1}"),
                                        [EVENT_DISCARD] = N_("discard {1}"),
                                        [EVENT_FAULT] = N_("lost    {1}"),
                                        [EVENT_RECOVER] = N_("copy up to {1}")};
    struct buffer step = {};

    sentence_add(&step, nullptr, _(forms[kind]), the_text(command));
    column_add(column, kind == EVENT_DELIVER ? STYLE_PLAIN : STYLE_DOUBT, buffer_text(&step));
    buffer_free(&step);
}

void column_remove_padding(struct column_cell *cell)
{
    char *gap = strchr(cell->text, ' ');

    if (gap != nullptr) {
        const char *command = gap + strspn(gap, " ");
        memmove(gap + 1, command, strlen(command) + 1);
    }
}

bool event_is_step(const struct history *history, uint32_t number)
{
    const struct event *event = &history->events[number];

    switch (event->kind) {
    case EVENT_DELIVER:
    case EVENT_HOLD:
    case EVENT_DISCARD:
        return true;
    case EVENT_FAULT:
        return history_is_fault(history, event, "loss");
    case EVENT_RECOVER:
        return event->recover.installed && event->seq > 0;
    default:
        return false;
    }
}

struct text json_as_typed(struct text json)
{
    if (json.length < 2 || json.bytes[0] != '"') {
        return json;
    }
    struct text word = {json.bytes + 1, json.length - 2};
    return text_is_name(word, word.length, "-_.") ? word : json;
}

struct text value_as_typed(const struct history *history, uint32_t value)
{
    return json_as_typed(history_text(history, value));
}

/* Appends "#2 x = 1", or "#2 1" without the key. */
static void describe_numbered(struct buffer *out, const struct history *history, int64_t number,
                              bool omits_key)
{
    const struct event *event = &history->events[number];

    if (event->kind == EVENT_RECOVER) {
        sentence_add(out, history, "#{1}", the_count(event->seq));
        return;
    }
    const struct command_record *command = history_command_at(history, (uint32_t)number);
    int64_t seq = event->seq;
    if (event->kind == EVENT_HOLD && seq == LOG_RECORD_NO_NUMBER) { /* a learner logs it at the delivery */
        seq = history->commands[event->command].seq;
    }
    if (seq != LOG_RECORD_NO_NUMBER) {
        sentence_add(out, history, "#{1} ", the_count(seq));
    }
    if (command->effect == EFFECT_SETS && command->key != NAMES_NONE && command->value != NAMES_NONE) {
        sentence_add(out, history, omits_key ? "{2}" : "{1} = {2}", the_name(command->key),
                     the_text(value_as_typed(history, command->value)));
    } else {
        describe_logged(out, history, number);
    }
}

void column_add_step(struct column *column, const struct history *history, uint32_t event)
{
    struct buffer command = {};

    describe_numbered(&command, history, event, column->omits_key);
    column_add_step_of_kind(column, history->events[event].kind, buffer_text(&command));
    buffer_free(&command);
}

/* True if the step writes this key. For a copied state, the last command that it contains decides. */
static bool is_about_key(const struct history *history, const struct event *step, const char *key)
{
    uint32_t command = step->command;

    for (size_t i = 0; step->kind == EVENT_RECOVER && i < history->numbered_count; i++) {
        if (history->numbered[i].seq <= step->seq) {
            command = history->numbered[i].command;
        }
    }
    return command != HISTORY_NONE && command_is_set(&history->commands[command]) &&
           text_is(history_text(history, history->commands[command].key), key);
}

void column_add_steps(struct column *column, const struct history *history, uint32_t replica, const char *key)
{
    size_t count_before = column->count;

    for (size_t i = 0; replica != HISTORY_NONE && i < history->processes[replica].event_count; i++) {
        uint32_t event = history->processes[replica].events[i];
        if (event_is_step(history, event) && is_about_key(history, &history->events[event], key)) {
            column_add_step(column, history, event);
        }
    }
    if (column->count == count_before) {
        column_add(column, STYLE_FAINT, text_of(_("(nothing)")));
    }
}
