/* The output of `lab demo`: the table, or JSON. If all goes as expected, the table with its head and its end
 * has at most 23 lines of 80 columns. */
#include "lab/show/demo/demo.h"

#include "common/base/container_of.h"
#include "common/base/min_max.h"
#include "common/base/words.h"
#include "common/system/program.h"
#include "common/system/terminal.h"
#include "lab/base/arguments.h"
#include "lab/base/program_image.h"
#include "lab/plan/run_programs.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- the head and the end ---- */

#define COLUMNS 80

static struct page page_of(const struct demo *demo)
{
    return (struct page){.out = stdout, .colour = demo->options->colour, .width = COLUMNS};
}

static void print_paragraph(const struct page *page, const char *words)
{
    page_print_wrapped(page, text_of(words), 0, 0);
    fputc('\n', page->out);
}

static void print_head(const struct demo *demo, const struct page *page)
{
    const struct fault_settings *network = &demo->options->run.network;

    print_paragraph(
        page,
        STRING_OF(_("The full programs on one bad network: %u-%u ms of delay, %g%% loss, %g%% duplicates."),
                  network->delay_min_ms, network->delay_max_ms, network->loss * 100,
                  network->duplicate * 100));
}

void demo_print_json(const struct demo *demo, enum demo_outcome outcome, const char *report)
{
    static const char *const outcomes[] = {"as_promised", "not_as_promised", "cannot_tell"};
    cJSON *result = cJSON_CreateObject();

    cJSON_AddStringToObject(result, "outcome", outcomes[outcome]);
    document_add_unsigned(result, "seed", demo->options->run.network.seed);
    document_add_text(result, "directory", text_of(demo->options->run.directory));
    if (report != nullptr) {
        document_add_text(result, "report", text_of(report));
    } else {
        cJSON_AddNullToObject(result, "report");
    }
    if (demo->sides.count > 0) {
        cJSON_AddStringToObject(result, "experiment", run_experiment_name(demo->sides.experiment));
        document_add(result, "parts", sides_document(&demo->sides));
    } else {
        document_add(result, "rows", matrix_document(&demo->matrix));
    }
    document_print(stdout, result);
}

void demo_print_interrupted(const struct demo *demo)
{
    const struct page page = page_of(demo);

    if (demo->is_on_terminal && demo->matrix.row_count > 0) {
        matrix_print(&page, &demo->matrix);
    }
}

#define NAMED_CELLS_MAX 2                  /* of one row */
#define LESSON          "docs/lesson.html" /* in a clone */

static bool is_unexpected(const struct matrix_row *row, enum promise promise)
{
    return demo_judge_cell(row, promise) == DEMO_NOT_AS_PROMISED;
}

static bool is_unknown(const struct matrix_row *row, enum promise promise)
{
    return row->file == nullptr && demo_judge_cell(row, promise) == DEMO_CANNOT_TELL;
}

static bool is_lucky(const struct matrix_row *row, enum promise promise)
{
    return demo_misses_violation(row, promise) && row->cells[promise].outcome == CELL_HOLDS;
}

static bool is_unmeasured_violation(const struct matrix_row *row, enum promise promise)
{
    return demo_misses_violation(row, promise) && !is_lucky(row, promise);
}

/* Appends the selected cells: "parte3 (survives a node), paxos (9 cells)". It counts the cells of a row that
 * has more than `named_max`. */
static void add_cells(struct buffer *out, const struct matrix *matrix,
                      bool (*is_selected)(const struct matrix_row *, enum promise), unsigned named_max)
{
    for (const struct matrix_row *row = matrix->rows; row < matrix->rows + matrix->row_count; row++) {
        struct buffer titles = {};
        unsigned count = 0;
        for (enum promise p = 0; p < PROMISE_COUNT; p++) {
            if (is_selected(row, p)) {
                buffer_add_format(&titles, "%s%s", count > 0 ? ", " : "", _(promise_title(p)));
                count++;
            }
        }
        if (count > 0) {
            buffer_add_format(out, "%s%s (%s)", out->length > 0 ? ", " : "", row->name,
                              count > named_max ? STRING_OF(_("%u cells"), count) : titles.bytes);
        }
        buffer_free(&titles);
    }
}

/* Names the cells for which demo_misses_violation is true: first the unmeasured ones, then those that
 * held. */
static void add_missing_violations(struct buffer *out, const struct matrix *matrix)
{
    struct buffer unmeasured = {};
    struct buffer lucky = {};

    add_cells(&unmeasured, matrix, is_unmeasured_violation, NAMED_CELLS_MAX);
    add_cells(&lucky, matrix, is_lucky, PROMISE_COUNT);
    if (unmeasured.length > 0) {
        buffer_add_char(out, ' ');
        buffer_add_format(out, _("Not promised, and not measured: %s."), buffer_string(&unmeasured));
    }
    if (lucky.length > 0) {
        buffer_add_char(out, ' ');
        buffer_add_format(out, _("Not promised, but held by luck, or because of your options or edits: %s."),
                          buffer_string(&lucky));
    }
    buffer_free(&unmeasured);
    buffer_free(&lucky);
}

static bool has_heartbeats(const struct matrix *matrix)
{
    for (const struct matrix_row *row = matrix->rows; row < matrix->rows + matrix->row_count; row++) {
        for (size_t i = 0; i < DEMO_SIZES_MAX; i++) {
            if (row->costs[i].has_heartbeats) {
                return true;
            }
        }
    }
    return false;
}

static void print_conclusion(const struct demo *demo, const struct page *page, enum demo_outcome outcome)
{
    struct machine_load load = machine_load();
    struct buffer cells = {};
    struct buffer missing = {};
    struct buffer words = {};

    add_cells(&cells, &demo->matrix, outcome == DEMO_CANNOT_TELL ? is_unknown : is_unexpected,
              NAMED_CELLS_MAX);
    add_missing_violations(&missing, &demo->matrix);
    if (cells.length == 0 && demo->options->has_rule_files) {
        buffer_add_string(
            &words, has_heartbeats(&demo->matrix)
                        ? _("A rule's ✓ is a measurement, and not a proof.  +: it also sends on a timer.")
                        : _("A rule's ✓ is a measurement, and not a proof."));
    } else if (outcome == DEMO_AS_PROMISED && missing.length > 0) {
        buffer_add_string(&words, _("Each part kept its promises."));
    } else if (outcome == DEMO_AS_PROMISED) {
        buffer_add_string(&words, _("As expected: each ✗ marks a guarantee that the part does not promise."));
    } else if (outcome == DEMO_NOT_AS_PROMISED) {
        buffer_add_format(
            &words, _("Not as expected: %s. A promise was broken, or an expected violation did not occur."),
            buffer_string(&cells));
    } else if (demo->has_failed_run) {
        buffer_add_format(&words, _("Not measured: %s. A run failed; see the reason above."),
                          buffer_string(&cells));
    } else {
        buffer_add_format(&words, _("Not measured: %s. No promise was broken (load %.0f, processors: %d)."),
                          buffer_string(&cells), load.processes, load.processors);
    }
    buffer_add_text(&words, buffer_text(&missing));
    print_paragraph(page, buffer_string(&words));
    buffer_free(&cells);
    buffer_free(&missing);
    buffer_free(&words);
}

/* Chooses the cell of a row to explain: a broken promise, else a ? with a reason. PROMISE_COUNT if it has
 * neither. */
static enum promise find_surprise(const struct matrix_row *row)
{
    enum promise unknown = PROMISE_COUNT;

    for (enum promise p = 0; p < PROMISE_COUNT; p++) {
        const struct matrix_cell *cell = &row->cells[p];
        if (cell->outcome == CELL_VIOLATED && is_unexpected(row, p)) {
            return p;
        }
        if (cell->outcome == CELL_UNKNOWN && cell->unknown_runs > 0 && unknown == PROMISE_COUNT) {
            unknown = p;
        }
    }
    return unknown;
}

static void print_failures(const struct page *page, const struct matrix *matrix)
{
    for (const struct matrix_row *row = matrix->rows; row < matrix->rows + matrix->row_count; row++) {
        if (row->failure.code != ERROR_NONE) {
            page_print_entry(page, STYLE_DOUBT, "? ", row->name, text_of(row->failure.words));
        }
    }
}

static void print_unknown_cost(const struct page *page, const struct matrix_row *row)
{
    for (size_t i = 0; i < MAX(row->sizes.count, 1); i++) {
        if (row->costs[i].state != COST_KNOWN) {
            page_print_entry(page, STYLE_DOUBT, "? ", row->name,
                             text_of(write_cost_obstacle(&row->costs[i])));
            return;
        }
    }
}

/* Prints at most one explanation for each part. The report has them all. */
static void print_surprises(const struct page *page, const struct matrix *matrix)
{
    for (const struct matrix_row *row = matrix->rows; row < matrix->rows + matrix->row_count; row++) {
        enum promise surprise = find_surprise(row);
        if (row->failure.code != ERROR_NONE) {
            continue;
        }
        if (!row->is_built) {
            page_print_entry(page, STYLE_FAINT, "– ", row->part, text_of(_("not built")));
        } else if (surprise != PROMISE_COUNT) {
            matrix_print_reason(page, row, surprise);
        } else if (row->is_measured) {
            print_unknown_cost(page, row);
        }
    }
}

/* Suggests the search for the first rule that has failed, or else for the first rule. */
static void print_search(const struct matrix *matrix)
{
    const struct matrix_row *chosen = nullptr;
    struct buffer file = {};

    for (const struct matrix_row *row = matrix->rows; row < matrix->rows + matrix->row_count; row++) {
        bool is_better =
            chosen == nullptr || (chosen->failure.code == ERROR_NONE && row->failure.code != ERROR_NONE);
        if (row->file != nullptr && is_better) {
            chosen = row;
        }
    }
    if (chosen != nullptr) {
        argument_quote(chosen->file, &file);
        printf(_("Next:                %s try %s --rule %s\n"), program_command(), chosen->part,
               buffer_string(&file));
    }
    buffer_free(&file);
}

static void print_next_steps(const struct demo *demo, const struct page *page, const char *report)
{
    struct error in_image;

    printf(_("The story of each ✗: %s\n"), report);
    if (demo->options->has_rule_files) {
        print_search(&demo->matrix);
    } else if (access(LESSON, R_OK) == 0) {
        printf(_("The lesson:          %s (open it in a browser)\n"), LESSON);
    }
    if (demo->has_rabbitmq && demo->options->has_rule_files) {
        return;
    }
    if (demo->has_rabbitmq) {
        printf(_("Next:                %s demo %s\n"), program_command(),
               demo->options->has_intro ? "parte3 parte4" : "parte2 parte3");
    } else if (program_is_missing_in_image("RabbitMQ", &in_image)) {
        print_paragraph(page, in_image.words);
    } else {
        print_paragraph(
            page, STRING_OF(_("For parts 2 to 4, install rabbitmq-server: %s. Without root, set "
                              "AMQP_URL to a broker on another machine (there: %s broker --host ADDRESS)."),
                            run_rabbitmq_installer(), program_command()));
    }
}

void demo_print_end(const struct demo *demo, enum demo_outcome outcome, const char *report)
{
    const struct page page = page_of(demo);

    if (demo->options->has_intro) {
        putchar('\n');
    }
    print_head(demo, &page);
    matrix_print(&page, &demo->matrix);
    if (demo->options->sizes.count < DEMO_SIZES_MAX) {
        putchar('\n');
    }
    print_failures(&page, &demo->matrix);
    print_surprises(&page, &demo->matrix);
    print_conclusion(demo, &page, outcome);
    print_next_steps(demo, &page, report);
}

/* ---- the alternate screen, which leaves no remains of a table when the terminal is resized ---- */

#define ENTER     "\x1b[?1049h"
#define LEAVE     "\x1b[?1049l"
#define HOME      "\x1b[H"
#define WRAP_OFF  "\x1b[?7l" /* long lines are cut */
#define WRAP_ON   "\x1b[?7h"
#define NEXT_LINE "\x1b[K\r\n"
#define PLAIN     "\x1b[0m"
#define CLEAR     "\x1b[J"

#define ROWS_UNKNOWN 24

static void draw_screen(const struct demo *demo)
{
    size_t rows = terminal_size(STDOUT_FILENO).rows;
    size_t room = (rows > 1 ? rows : ROWS_UNKNOWN) - 1;
    struct page page = page_of(demo);
    char *bytes = nullptr;
    size_t length = 0;

    page.out = open_memstream(&bytes, &length);
    if (page.out == nullptr) {
        return;
    }
    print_head(demo, &page);
    matrix_print(&page, &demo->matrix);
    print_failures(&page, &demo->matrix);
    fclose(page.out);

    struct text rest = {bytes, length};
    fputs(WRAP_OFF HOME, stdout);
    for (; room > 0 && rest.length > 0 && memchr(rest.bytes, '\n', rest.length) != nullptr; room--) {
        struct text line = text_take(&rest, '\n');
        printf("%.*s" NEXT_LINE, (int)line.length, line.bytes);
    }
    fputs(PLAIN CLEAR WRAP_ON, stdout);
    free(bytes);
}

void demo_draw(struct demo *demo)
{
    progress_clear();
    if (demo->has_screen) {
        draw_screen(demo);
    }
    fflush(stdout);
    if (demo->ended < demo->count) {
        progress_draw(_("runs"), (unsigned)demo->ended, (unsigned)demo->count);
    }
}

static void on_resize(uv_signal_t *handle, int)
{
    demo_draw(container_of(handle, struct demo, resized));
}

void demo_begin_output(struct demo *demo)
{
    if (demo->is_on_terminal && demo->options->has_intro) {
        printf("\n%s\n", _("While you read this, the lab measures all parts on a bad network."));
    } else if (demo->is_on_terminal) {
        demo->has_screen = true;
        uv_signal_init(&demo->host.loop, &demo->resized);
        uv_signal_start(&demo->resized, on_resize, SIGWINCH);
        fputs(ENTER, stdout);
    }
}

void demo_close_screen(struct demo *demo)
{
    if (demo->has_screen) {
        demo->has_screen = false;
        uv_close((uv_handle_t *)&demo->resized, nullptr);
        fputs(LEAVE, stdout);
        fflush(stdout);
    }
}
