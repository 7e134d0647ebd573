/* The matrix as a table and as JSON. */
#include "common/base/min_max.h"
#include "common/base/words.h"
#include "lab/report/columns.h"
#include "lab/report/tables/matrix.h"

/* ---- the table ---- */

#define GAP       "  "
#define WIDTH_MIN 7 /* fits "✗ 15/15", so the columns do not move while the table fills */
#define WIDTH_CUT 9 /* five such columns fit 80 */
#define WIDTH_MAX 30
#define NO_RESULT "·"

static const struct {
    const char *mark;
    enum style style;
} marks[] = {[CELL_UNKNOWN] = {"?", STYLE_DOUBT},
             [CELL_HOLDS] = {"✓", STYLE_GOOD},
             [CELL_VIOLATED] = {"✗", STYLE_BAD},
             [CELL_NOT_APPLICABLE] = {"–", STYLE_FAINT}};

/* Adds the mark, and in how many of the runs it applies. */
static void add_cell(struct column *column, const struct matrix_cell *cell)
{
    const char *mark = marks[cell->outcome].mark;
    enum style style = marks[cell->outcome].style;

    if (cell->outcome == CELL_UNKNOWN && cell->unknown_runs == 0) {
        column_add(column, STYLE_FAINT, text_of(NO_RESULT));
    } else if (cell->outcome == CELL_HOLDS || cell->outcome == CELL_VIOLATED) {
        unsigned runs = cell->outcome == CELL_HOLDS ? cell->runs : cell->violated_runs;
        column_add(column, style,
                   text_of(STRING_OF("%s %u/%u", mark, runs, cell->runs + cell->unknown_runs)));
    } else {
        column_add(column, style, text_of(mark));
    }
}

/* `figures` appear only if the cost is known. */
static void add_figures(struct column *column, const struct write_cost *cost, const char *figures)
{
    if (cost->state == COST_KNOWN) {
        column_add(column, STYLE_STRONG, text_of(figures));
    } else if (cost->state == COST_UNMEASURED) {
        column_add(column, STYLE_FAINT, text_of(NO_RESULT));
    } else {
        column_add(column, STYLE_DOUBT, text_of("?"));
    }
}

/* Adds the messages and the delays of a write. A table with several sizes has only one line for both. */
static void add_cost(struct column *column, const struct write_cost *cost, bool is_one_line)
{
    char number[WORDS_NUMBER_MAX];
    const char *messages =
        STRING_OF("%s%s", write_cost_number(number, cost->messages), cost->has_heartbeats ? "+" : "");

    if (is_one_line) {
        add_figures(column, cost, STRING_OF("%s; %d", messages, cost->delays));
    } else {
        add_figures(column, cost, messages);
        add_figures(column, cost, STRING_OF("%d", cost->delays));
    }
}

static void add_labels(struct column *column, const struct demo_sizes *sizes)
{
    column_add(column, STYLE_PLAIN, text_of(""));
    column_add(column, STYLE_PLAIN, text_of(""));
    for (enum promise promise = 0; promise < PROMISE_TABLE_COUNT; promise++) {
        column_add(column, STYLE_PLAIN, text_of(_(promise_title(promise))));
    }
    if (sizes->count > 1) {
        for (size_t i = 0; i < sizes->count; i++) {
            column_add(column, STYLE_STRONG,
                       text_of(STRING_OF(_("n=%u: messages; delays"), sizes->nodes[i])));
        }
        return;
    }
    column_add(column, STYLE_STRONG, text_of(_("messages per write")));
    column_add(column, STYLE_STRONG, text_of(_("network delays")));
}

static void add_part(struct column *column, const struct matrix_row *row)
{
    const char *heading =
        row->file != nullptr ? STRING_OF(_("on %s"), row->part) : _(part_plan_find(row->part)->heading);

    column_add(column, STYLE_STRONG, text_of(row->name));
    column_add(column, STYLE_FAINT, text_of(heading));
    for (enum promise promise = 0; promise < PROMISE_TABLE_COUNT; promise++) {
        add_cell(column, &row->cells[promise]);
    }
    for (size_t i = 0; i < MAX(row->sizes.count, 1); i++) {
        add_cost(column, &row->costs[i], row->sizes.count > 1);
    }
}

/* Cuts the longest headings until the table fits the page. The labels in the first column stay whole. */
static void fit_columns(struct column *columns, size_t count, size_t page_width)
{
    column_fit(&columns[0], WIDTH_MIN, WIDTH_MAX);
    for (size_t most = WIDTH_MAX; most >= WIDTH_CUT; most--) {
        size_t width = columns[0].width;
        for (size_t i = 1; i < count; i++) {
            column_fit(&columns[i], WIDTH_MIN, most);
            width += strlen(GAP) + columns[i].width;
        }
        if (width <= page_width) {
            return;
        }
    }
}

/* Continues a name that is too wide in the next row, in place of the heading. Only their names tell rules
 * apart. */
static void wrap_name(struct column *column)
{
    char *name = column->cells[0].text;
    char *rest = name + text_of_width(text_of(name), column->width).length;

    if (*rest != '\0') {
        column->cells[1].style = STYLE_STRONG;
        text_copy(column->cells[1].text, sizeof column->cells[1].text, text_of(rest));
        *rest = '\0';
    }
}

void matrix_print(const struct page *page, const struct matrix *matrix)
{
    struct column columns[1 + MATRIX_ROWS_MAX] = {{.margin = ""}};
    size_t count = 1;

    add_labels(&columns[0], &matrix->rows[0].sizes);
    for (const struct matrix_row *row = matrix->rows; row < matrix->rows + matrix->row_count; row++) {
        if (row->is_measured) {
            columns[count].margin = GAP;
            add_part(&columns[count++], row);
        }
    }
    fit_columns(columns, count, page->width);
    for (size_t i = 1; i < count; i++) {
        wrap_name(&columns[i]);
    }
    columns_print(page, columns, count);
    page_print(page, STYLE_FAINT,
               _("✓ 8/8: held in all 8 runs.  ✗ 5/8: violated in 5 of them.  –: does not apply.\n"
                 "Survives: after a kill -9, the part still answers and loses no write.\n"
                 "Coordinator: the broker, the sequencer or the leader.\n"));
}

void matrix_print_reason(const struct page *page, const struct matrix_row *row, enum promise promise)
{
    const struct matrix_cell *cell = &row->cells[promise];
    const char *title = STRING_OF("%s, %s", row->name, _(promise_title(promise)));

    if (cell->outcome == CELL_UNKNOWN) {
        page_print_entry(page, STYLE_DOUBT, "? ", title,
                         cell->why.length > 0 ? buffer_text(&cell->why) : text_of(_("no run measured it")));
        return;
    }
    page_print_entry(page, STYLE_BAD, "✗ ", title, buffer_text(&cell->proof.explanation));
    page_set_style(page, STYLE_FAINT);
    fputs("    ", page->out);
    page_print_line(page, buffer_text(&cell->proof.places), 4, 6);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

/* ---- JSON ---- */

/* A path may be invalid UTF-8, which JSON cannot hold. */
static void add_string(cJSON *parent, const char *name, struct text text)
{
    document_add_text(parent, name, text.bytes != nullptr && text_is_utf8(text) ? text : text_of(""));
}

static cJSON *describe_proof(const struct proof *proof)
{
    cJSON *object = cJSON_CreateObject();

    add_string(object, "run", text_of(proof->directory));
    document_add_unsigned(object, "seed", proof->seed);
    add_string(object, "story", buffer_text(&proof->explanation));
    document_add(object, "evidence", cJSON_Duplicate(proof->evidence, true));
    return object;
}

static cJSON *describe_cell(const struct matrix_cell *cell)
{
    static const char *const outcomes[] = {[CELL_UNKNOWN] = "unknown",
                                           [CELL_HOLDS] = "holds",
                                           [CELL_VIOLATED] = "violated",
                                           [CELL_NOT_APPLICABLE] = "not_applicable"};
    cJSON *object = cJSON_CreateObject();

    cJSON_AddStringToObject(object, "outcome", outcomes[cell->outcome]);
    document_add_unsigned(object, "count", cell->count);
    document_add_int(object, "runs", cell->runs);
    document_add_int(object, "violated_runs", cell->violated_runs);
    document_add_int(object, "unknown_runs", cell->unknown_runs);
    add_string(object, "why", buffer_text(&cell->why));
    document_add(object, "counterexample",
                 cell->proof.directory != nullptr ? describe_proof(&cell->proof) : cJSON_CreateNull());
    return object;
}

static void add_figure(cJSON *cost, const char *name, double figure)
{
    document_add(cost, name, figure < 0 ? cJSON_CreateNull() : cJSON_CreateNumber(figure));
}

cJSON *matrix_describe_cost(const struct write_cost *cost)
{
    cJSON *object = cJSON_CreateObject();

    add_figure(object, "messages_per_command", cost->state == COST_KNOWN ? cost->messages : -1);
    add_figure(object, "hops", cost->state == COST_KNOWN ? cost->hops : -1);
    add_figure(object, "delays", cost->state == COST_KNOWN ? cost->delays : -1);
    if (cost->has_heartbeats) {
        cJSON_AddTrueToObject(object, "heartbeats");
    }
    return object;
}

static cJSON *describe_row(const struct matrix_row *row)
{
    cJSON *object = cJSON_CreateObject();

    cJSON_AddStringToObject(object, "part", row->name);
    if (row->file != nullptr) {
        add_string(object, "file", text_of(row->file));
        cJSON_AddStringToObject(object, "runs_on", row->part);
        add_string(object, "error", text_of(row->failure.words));
    }
    cJSON_AddBoolToObject(object, "built", row->is_built);
    cJSON *runs = cJSON_AddArrayToObject(object, "runs");
    for (size_t i = 0; i < row->runs; i++) {
        add_string(runs, nullptr, text_of(row->directories[i]));
    }
    cJSON *cells = cJSON_AddObjectToObject(object, "cells");
    for (enum promise column = 0; column < PROMISE_COUNT; column++) {
        document_add(cells, promise_name(column), describe_cell(&row->cells[column]));
    }
    cJSON *cost = document_add(object, "price", matrix_describe_cost(&row->costs[0]));
    add_figure(cost, "p50_us", (double)row->speed.p50_us);
    add_figure(cost, "p99_us", (double)row->speed.p99_us);
    add_figure(cost, "commands_per_second", row->speed.rate);
    cJSON *costs = row->sizes.count > 0 ? cJSON_AddArrayToObject(object, "prices") : nullptr;
    for (size_t i = 0; i < row->sizes.count; i++) {
        cJSON *size = document_add(costs, nullptr, matrix_describe_cost(&row->costs[i]));
        document_add_int(size, "nodes", row->sizes.nodes[i]);
    }
    if (row->lacks_broker) {
        cJSON_AddTrueToObject(object, "needs_rabbitmq");
    }
    return object;
}

cJSON *matrix_document(const struct matrix *matrix)
{
    cJSON *rows = cJSON_CreateArray();

    for (size_t i = 0; i < matrix->row_count; i++) {
        document_add(rows, nullptr, describe_row(&matrix->rows[i]));
    }
    return rows;
}
