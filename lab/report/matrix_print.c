/* The matrix as a table and as JSON. */
#include "common/base/words.h"
#include "lab/report/matrix.h"

#include <sys/param.h>

/* ---- the table ---- */

#define PART_WIDTH   8
#define NAME_WIDTH   26 /* the part and its title */
#define CELL_WIDTH   8
#define CELL_MIN     7  /* fits "✗ 8/8 ", and "✗15/15 " */
#define PRICES_WIDTH 32 /* the sum of the widths in price_heads */
#define TABLE_WIDTH  (2 + NAME_WIDTH + PROMISE_TABLE_COUNT * CELL_WIDTH + PRICES_WIDTH)

static const struct {
    const char *text;
    int width;
} price_heads[] = {{N_("msgs\n/cmd"), 5},
                   {N_("hops\n/write"), 7},
                   {N_("p50\nms"), 6},
                   {N_("p99\nms"), 7},
                   {N_("cmds\n/s"), 7}};

#define PRICE_COUNT COUNT_OF(price_heads)

/* Returns the upper (0) or the lower (1) line of a column's head, translated. */
static struct text line_of(const char *head, int line)
{
    struct text lower = text_of(_(head));
    struct text upper = text_take(&lower, '\n');

    return line == 0 ? upper : lower;
}

static void print_right(struct text text, int width, FILE *out)
{
    int used = (int)text_width(text);
    fprintf(out, "%*s%.*s", MAX(width - used, 0), "", (int)text.length, text.bytes);
}

/* A narrow terminal gets two tables: the guarantees, then the price. */
static bool is_wide(const struct page *page)
{
    return page->width == 0 || page->width >= TABLE_WIDTH;
}

static int cell_width(const struct page *page, enum promise column)
{
    size_t upper = text_width(line_of(promise_head(column), 0));
    size_t lower = text_width(line_of(promise_head(column), 1));

    return is_wide(page) ? CELL_WIDTH : (int)MAX(MAX(upper, lower) + 1, CELL_MIN);
}

/* The groups of columns that a table has after the part's name. */
struct column_groups {
    bool titles, cells, prices;
};

static const struct column_groups all_columns = {.titles = true, .cells = true, .prices = true};

static void print_heads(const struct page *page, struct column_groups columns)
{
    for (int line = 0; line < 2; line++) {
        page_set_style(page, STYLE_FAINT);
        fprintf(page->out, "  %*s", columns.titles ? NAME_WIDTH : PART_WIDTH, "");
        for (enum promise column = 0; columns.cells && column < PROMISE_TABLE_COUNT; column++) {
            struct text head = line_of(promise_head(column), line);
            int padding = cell_width(page, column) - (int)text_width(head);
            fprintf(page->out, "%.*s%*s", (int)head.length, head.bytes, MAX(padding, 0), "");
        }
        for (size_t i = 0; columns.prices && i < PRICE_COUNT; i++) {
            print_right(line_of(price_heads[i].text, line), price_heads[i].width, page->out);
        }
        page_set_style(page, STYLE_PLAIN);
        fputc('\n', page->out);
    }
}

static const struct {
    const char *mark;
    enum style style;
} marks[] = {[CELL_UNKNOWN] = {"?", STYLE_DOUBT},
             [CELL_HOLDS] = {"✓", STYLE_GOOD},
             [CELL_VIOLATED] = {"✗", STYLE_BAD},
             [CELL_NOT_APPLICABLE] = {"–", STYLE_FAINT}};

/* True if no run has reached the cell yet. */
static bool cell_is_pending(const struct matrix_cell *cell)
{
    return cell->outcome == CELL_UNKNOWN && cell->unknown_runs == 0 && cell->why.length == 0;
}

/* Prints the mark, and in how many of the runs it applies. Returns their width. */
static int cell_print(const struct page *page, const struct matrix_cell *cell)
{
    char count[32] = "";

    if (cell_is_pending(cell)) {
        page_print(page, STYLE_FAINT, "·");
        return 1;
    }
    if (cell->outcome == CELL_HOLDS || cell->outcome == CELL_VIOLATED) {
        unsigned all = cell->runs + cell->unknown_runs;
        snprintf(count, sizeof count, "%s%u/%u", all < 10 ? " " : "",
                 cell->outcome == CELL_HOLDS ? cell->runs : cell->violated_runs, all);
    }
    page_print(page, marks[cell->outcome].style, marks[cell->outcome].mark);
    page_print(page, cell->outcome == CELL_VIOLATED ? STYLE_BAD : STYLE_FAINT, count);
    return 1 + (int)strlen(count);
}

/* A large figure loses its decimals. A space always separates it from the column before. */
static void print_figure(double figure, int decimals, int width, FILE *out)
{
    char text[WORDS_NUMBER_MAX];

    while (decimals > 0 && (int)strlen(words_number(text, figure, decimals)) >= width) {
        decimals--;
    }
    fputc(' ', out);
    print_right(text_of(figure < 0 ? "·" : words_number(text, figure, decimals)), width - 1, out);
}

static void print_cells(const struct page *page, const struct matrix_row *row)
{
    for (enum promise column = 0; column < PROMISE_TABLE_COUNT; column++) {
        int used = cell_print(page, &row->cells[column]);
        fprintf(page->out, "%*s", cell_width(page, column) - used, "");
    }
}

static void print_price(const struct page *page, const struct matrix_row *row)
{
    const struct matrix_price *price = &row->price;

    print_figure(price->messages, 1, price_heads[0].width, page->out);
    print_figure(price->hops, 0, price_heads[1].width, page->out);
    print_figure((double)price->p50_us / 1000, 2, price_heads[2].width, page->out);
    print_figure((double)price->p99_us / 1000, 1, price_heads[3].width, page->out);
    print_figure(price->rate, 0, price_heads[4].width, page->out);
}

static void print_row(const struct page *page, const struct matrix_row *row, struct column_groups columns)
{
    fputs("  ", page->out);
    page_set_style(page, STYLE_STRONG);
    page_print_padded(page, row->part, PART_WIDTH);
    page_set_style(page, STYLE_PLAIN);
    if (columns.titles) {
        page_print_padded(page, _(row->title), NAME_WIDTH - PART_WIDTH);
    }
    if (columns.cells && !row->is_measured) {
        page_print(page, STYLE_FAINT, row->lacks_broker ? _("needs RabbitMQ") : _("not built"));
    } else {
        if (columns.cells) {
            print_cells(page, row);
        }
        if (columns.prices) {
            print_price(page, row);
        }
    }
    fputc('\n', page->out);
}

static void print_table(const struct page *page, const struct matrix *matrix, struct column_groups columns)
{
    print_heads(page, columns);
    for (size_t i = 0; i < matrix->row_count; i++) {
        print_row(page, &matrix->rows[i], columns);
    }
}

void matrix_print_head(const struct page *page)
{
    print_heads(page, all_columns);
}

void matrix_print_row(const struct page *page, const struct matrix_row *row)
{
    print_row(page, row, all_columns);
}

void matrix_print(const struct page *page, const struct matrix *matrix)
{
    fputc('\n', page->out);
    if (is_wide(page)) {
        print_table(page, matrix, all_columns);
    } else {
        print_table(page, matrix, (struct column_groups){.cells = true});
        print_table(page, matrix, (struct column_groups){.titles = true, .prices = true});
    }
    page_print(page, STYLE_FAINT,
               _("  ✓ held, ✗ violated: in so many of the runs   ?: unknown   –: does not apply\n"
                 "  surv.: answers and loses nothing while a node, or the coordinator, is down\n"
                 "  msgs: messages  hops: network delays  p50, p99: latency  cmds/s: throughput\n"));
}

/* ---- the legend, and the reason for each ✗ and ? ---- */

#define OTHER_WIDTH 8

/* Prints a line for each promise that has no column. */
static void print_other_columns(const struct page *page, const struct matrix *matrix)
{
    for (enum promise column = PROMISE_TABLE_COUNT; column < PROMISE_COUNT; column++) {
        fprintf(page->out, "  %s:", _(promise_title(column)));
        for (size_t r = 0; r < matrix->row_count; r++) {
            const struct matrix_cell *cell = &matrix->rows[r].cells[column];
            if (matrix->rows[r].is_measured && cell->outcome != CELL_NOT_APPLICABLE &&
                !cell_is_pending(cell)) {
                fprintf(page->out, "  %s ", matrix->rows[r].part);
                int used = cell_print(page, cell);
                fprintf(page->out, "%*s", page->width > 0 ? 0 : OTHER_WIDTH - used, "");
            }
        }
        fputc('\n', page->out);
    }
}

static void print_legend(const struct page *page, const struct matrix *matrix)
{
    const char *legend = _(
        "✓ 8/8: held in all 8 runs; ✗ 5/8: violated in 5 of 8 runs; –: does not apply. The report counts "
        "the violations. A part survives a node if the "
        "other nodes keep answering, and the restarted node ends with the same data. It survives the "
        "coordinator (broker, sequencer or leader) if it answers before the restart and loses no "
        "acknowledged command. Messages count every receiver's copy. "
        "A hop is one network delay on a write's way to the last replica; crossing the broker counts as one. "
        "Latency runs from a call to its effect at that node. On one machine it measures the disk and "
        "RabbitMQ, and not the hops. Paxos puts concurrent commands into "
        "one message, and it uses no broker. The chat has other guarantees: see lab run parte5.");

    fputc('\n', page->out);
    print_other_columns(page, matrix);
    fputs("\n  ", page->out);
    page_set_style(page, STYLE_FAINT);
    page_print_wrapped(page, text_of(legend), 2, 2);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

/* Prints the counterexample of a ✗, or the reason for a ?. */
static void print_reason(const struct page *page, const struct matrix_cell *cell, const char *title)
{
    if (cell->outcome == CELL_UNKNOWN) {
        page_print_entry(page, STYLE_DOUBT, "? ", title,
                         cell->why.length > 0 ? buffer_text(&cell->why) : text_of(_("no run measured it")));
        return;
    }
    page_print_entry(page, STYLE_BAD, "✗ ", title, buffer_text(&cell->proof.story));
    page_set_style(page, STYLE_FAINT);
    fputs("    ", page->out);
    page_print_line(page, buffer_text(&cell->proof.places), 4, 6);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

void matrix_print_foot(const struct page *page, const struct matrix *matrix)
{
    print_legend(page, matrix);
    for (size_t r = 0; r < matrix->row_count; r++) {
        const struct matrix_row *row = &matrix->rows[r];
        bool first = true;
        for (enum promise column = 0; row->is_measured && column < PROMISE_COUNT; column++) {
            const struct matrix_cell *cell = &row->cells[column];
            if (cell->outcome != CELL_VIOLATED && cell->outcome != CELL_UNKNOWN) {
                continue;
            }
            if (first) {
                char heading[120];
                snprintf(heading, sizeof heading, "%s  %s", row->part, _(row->title));
                page_print_heading(page, heading);
                first = false;
            }
            print_reason(page, cell, _(promise_title(column)));
        }
    }
}

/* ---- JSON ---- */

/* A path may be invalid UTF-8, which JSON cannot hold. */
static void add_string(cJSON *parent, const char *name, struct text text)
{
    document_add_text(parent, name, text.bytes != NULL && text_is_utf8(text) ? text : text_of(""));
}

static cJSON *describe_proof(const struct proof *proof)
{
    cJSON *object = cJSON_CreateObject();

    add_string(object, "run", text_of(proof->directory));
    document_add_unsigned(object, "seed", proof->seed);
    add_string(object, "story", buffer_text(&proof->story));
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
                 cell->proof.directory != NULL ? describe_proof(&cell->proof) : cJSON_CreateNull());
    return object;
}

static void add_figure(cJSON *price, const char *name, double figure)
{
    document_add(price, name, figure < 0 ? cJSON_CreateNull() : cJSON_CreateNumber(figure));
}

cJSON *matrix_describe_cost(const struct matrix_price *price)
{
    cJSON *object = cJSON_CreateObject();

    add_figure(object, "messages_per_command", price->messages);
    add_figure(object, "hops", price->hops);
    return object;
}

static cJSON *describe_row(const struct matrix_row *row)
{
    cJSON *object = cJSON_CreateObject();

    cJSON_AddStringToObject(object, "part", row->part);
    cJSON_AddBoolToObject(object, "built", row->is_built);
    cJSON *runs = cJSON_AddArrayToObject(object, "runs");
    for (size_t i = 0; i < row->runs; i++) {
        add_string(runs, NULL, text_of(row->directories[i]));
    }
    cJSON *cells = cJSON_AddObjectToObject(object, "cells");
    for (enum promise column = 0; column < PROMISE_COUNT; column++) {
        document_add(cells, promise_name(column), describe_cell(&row->cells[column]));
    }
    cJSON *price = document_add(object, "price", matrix_describe_cost(&row->price));
    add_figure(price, "p50_us", (double)row->price.p50_us);
    add_figure(price, "p99_us", (double)row->price.p99_us);
    add_figure(price, "commands_per_second", row->price.rate);
    if (row->lacks_broker) {
        cJSON_AddTrueToObject(object, "needs_rabbitmq");
    }
    return object;
}

cJSON *matrix_document(const struct matrix *matrix)
{
    cJSON *rows = cJSON_CreateArray();

    for (size_t i = 0; i < matrix->row_count; i++) {
        document_add(rows, NULL, describe_row(&matrix->rows[i]));
    }
    return rows;
}
