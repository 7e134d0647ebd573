#include "lab/report/tables/runs_table.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/file.h"
#include "lab/base/wrap.h"
#include "lab/report/columns.h"
#include "lab/report/luck.h"
#include "lab/report/report_parts.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/param.h>

#define RUNS_SHOWN 5
#define MARGIN     "  "
#define CELL_MIN   5 /* columns */
#define CELL_MAX   24

/* What the screen says about a run below the table. If it is full, the later kinds are left out. */
enum note_kind { NOTE_DIFFERENCE, NOTE_DOUBT, NOTE_AGREEMENT, NOTE_KINDS };

struct run_summary {
    char name[COLUMN_TEXT_MAX];
    const char *part; /* "" if the logs name none */
    uint64_t nodes, commands;
    struct run_verdict {
        const char *sign;   /* nullptr if the guarantee does not apply */
        const char *remark; /* "" if there is none */
        enum style style;
    } verdicts[GUARANTEE_COUNT];
    struct buffer notes[NOTE_KINDS];
};

/* ---- one run ---- */

/* Returns the run's only file, or the folder of its files. Returns "" if they are in several folders. */
static const char *find_home(const struct log_sources *sources, const struct run_lines *run,
                             char home[PATH_MAX])
{
    char folder[PATH_MAX] = "";
    size_t files = 0;

    home[0] = '\0';
    for (uint32_t i = 0; i < sources->count; i++) {
        if (file_part_is_empty(run->files[i])) {
            continue;
        }
        const char *own = dirname(PATH_OF("%s", sources->items[i].path));
        if (files++ == 0) {
            path_format(folder, "%s", own);
            path_format(home, "%s", log_sources_name(sources, i));
        } else if (strcmp(own, folder) == 0) {
            path_format(home, "%s", basename(PATH_OF("%s", folder)));
        } else {
            return "";
        }
    }
    return home;
}

/* A run is called after its file or its folder, and numbered if that has several. If all runs are in one
 * place, only their numbers tell them apart. */
static void name_run(struct run_summary *run, const struct log_sources *sources,
                     const struct history_runs *runs, size_t number)
{
    char own_room[PATH_MAX];
    char other_room[PATH_MAX];
    const char *home = find_home(sources, &runs->items[number], own_room);
    size_t sharing = 0;
    size_t place = 0; /* among the runs that share the home, from 1 */

    for (size_t i = 0; i < runs->count; i++) {
        if (strcmp(find_home(sources, &runs->items[i], other_room), home) == 0) {
            sharing++;
            place += i <= number;
        }
    }
    const char *numbered = sharing > 1 ? STRING_OF("%s (%zu)", home, place) : home;
    bool is_telling = home[0] != '\0' && sharing < runs->count;
    const char *name = is_telling ? numbered : STRING_OF(_("run %zu"), number + 1);
    text_copy(run->name, sizeof run->name, text_cut(text_of(name), sizeof run->name - 1));
}

static struct run_verdict summarize_verdict(const struct report *report, enum guarantee guarantee)
{
    const struct verdict *verdict = &report->judgement.verdicts[guarantee];
    const char *remark = luck_mark(report, guarantee);

    if (judgement_why_unjudged(&report->judgement, guarantee).bytes != nullptr) {
        return (struct run_verdict){.remark = "", .style = STYLE_FAINT};
    }
    if (verdict->is_untested) {
        remark = _("not tested");
    } else if (remark == nullptr) {
        remark = verdict->so_far ? _("so far") : "";
    }
    return (struct run_verdict){verdict_sign(verdict), remark, report_style_of(report, guarantee)};
}

/* Appends the first warning about the logs, or else the reason for the first ?. */
static void describe_doubt(const struct report *report, struct buffer *out)
{
    if (report->history.problem_count > 0) {
        buffer_add_format(out, "%s.", report->history.problems[0].text);
        return;
    }
    for (enum guarantee g = report->judgement.first; g < report->judgement.end; g++) {
        const struct verdict *verdict = &report->judgement.verdicts[g];
        if (verdict->outcome == OUTCOME_UNKNOWN) {
            buffer_add_format(out, "%s: %.*s.", guarantee_title(g), (int)verdict->finding.length,
                              verdict->finding.bytes);
            return;
        }
    }
}

void runs_table_add(struct runs_table *table, const struct report *report, const struct history_runs *runs,
                    size_t number)
{
    const struct part_plan *plan = subject_find_part(&report->history);
    struct run_summary *run = memory_add(table->runs, table->count, table->capacity);
    const struct verdict *agreement = report_find_agreement(report);

    *run = (struct run_summary){.part = plan != nullptr ? plan->name : "",
                                .nodes = report->judgement.nodes,
                                .commands = report->judgement.commands};
    name_run(run, &report->sources, runs, number);
    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        run->verdicts[g] = summarize_verdict(report, g);
    }
    if (agreement != nullptr && agreement->outcome != OUTCOME_UNKNOWN) {
        report_describe_answer(
            report, &run->notes[agreement->outcome == OUTCOME_HOLDS ? NOTE_AGREEMENT : NOTE_DIFFERENCE]);
    }
    describe_doubt(report, &run->notes[NOTE_DOUBT]);
}

/* ---- the table ---- */

struct runs_screen {
    struct page page;
    const struct run_summary *runs[RUNS_SHOWN];
    size_t count;
    struct column columns[1 + RUNS_SHOWN]; /* the row that is printed next; the first has its label */
    size_t rows;                           /* that the screen has used */
    bool has_dash, has_star;
};

static void print_row(struct runs_screen *screen, const char *label)
{
    column_add(&screen->columns[0], STYLE_PLAIN, text_of(label));
    columns_print(&screen->page, screen->columns, 1 + screen->count);
    for (size_t i = 0; i <= screen->count; i++) {
        screen->columns[i].count = 0;
    }
    screen->rows++;
}

static bool has_row(const struct runs_screen *screen, enum guarantee guarantee)
{
    for (size_t i = 0; i < screen->count; i++) {
        if (screen->runs[i]->verdicts[guarantee].sign != nullptr) {
            return true;
        }
    }
    return false;
}

static void set_widths(struct runs_screen *screen, const char *last_label)
{
    size_t labels = text_width(text_of(last_label));

    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        if (has_row(screen, g)) {
            labels = MAX(labels, text_width(text_of(guarantee_title(g))));
        }
    }
    size_t used = strlen(MARGIN) + labels + 1 + screen->count * strlen(MARGIN);
    size_t share = screen->page.width > used ? (screen->page.width - used) / screen->count : 0;
    for (size_t i = 0; i <= screen->count; i++) {
        screen->columns[i].margin = MARGIN;
        screen->columns[i].width = i == 0 ? labels : MIN(MAX(share, CELL_MIN), CELL_MAX);
    }
}

static void print_headings(struct runs_screen *screen)
{
    bool has_parts = false;

    for (size_t i = 0; i < screen->count; i++) {
        column_add(&screen->columns[1 + i], STYLE_STRONG, text_of(screen->runs[i]->name));
        has_parts |= screen->runs[i]->part[0] != '\0';
    }
    print_row(screen, "");
    if (has_parts) {
        for (size_t i = 0; i < screen->count; i++) {
            column_add(&screen->columns[1 + i], STYLE_FAINT, text_of(screen->runs[i]->part));
        }
        print_row(screen, "");
    }
}

/* A remark that does not fit becomes a star. */
static void print_verdicts(struct runs_screen *screen, enum guarantee guarantee)
{
    for (size_t i = 0; i < screen->count; i++) {
        const struct run_verdict *verdict = &screen->runs[i]->verdicts[guarantee];
        struct column *column = &screen->columns[1 + i];
        const char *sign = verdict->sign != nullptr ? verdict->sign : "–";
        struct text cell = text_trim(text_of(STRING_OF("%s %s", sign, verdict->remark)));
        bool fits = text_width(cell) <= column->width;
        column_add(column, verdict->style, fits ? cell : text_of(STRING_OF("%s *", sign)));
        screen->has_dash |= verdict->sign == nullptr;
        screen->has_star |= !fits;
    }
    print_row(screen, guarantee_title(guarantee));
}

static void print_table(struct runs_screen *screen)
{
    const char *counts = _("nodes; commands");

    set_widths(screen, counts);
    print_headings(screen);
    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        if (has_row(screen, g)) {
            print_verdicts(screen, g);
        }
    }
    for (size_t i = 0; i < screen->count; i++) {
        const struct run_summary *run = screen->runs[i];
        column_add(&screen->columns[1 + i], STYLE_PLAIN,
                   text_of(STRING_OF("%" PRIu64 "; %" PRIu64, run->nodes, run->commands)));
    }
    print_row(screen, counts);
}

/* ---- the lines below the table ---- */

/* Appends whole lines, and returns their number. */
static size_t add_paragraph(const struct runs_screen *screen, struct buffer *out, const char *text)
{
    size_t lines = 0;
    size_t first = out->length;

    buffer_add_string(out, MARGIN);
    wrap_text(out, text_of(text), (struct wrapping){2, 4, screen->page.width - 1, .cuts_words = true});
    buffer_add_char(out, '\n');
    for (size_t i = first; i < out->length; i++) {
        lines += out->bytes[i] == '\n';
    }
    return lines;
}

static size_t add_footer(const struct runs_screen *screen, size_t all_runs, struct buffer *out)
{
    size_t rows = 0;

    if (screen->has_dash || screen->has_star) {
        const char *dash = screen->has_dash ? _("–: does not apply.") : "";
        const char *star = screen->has_star ? _("*: --all has a remark on it.") : "";
        rows +=
            add_paragraph(screen, out,
                          STRING_OF("%s%s%s", dash, screen->has_dash && screen->has_star ? " " : "", star));
    }
    if (screen->count < all_runs) {
        rows +=
            add_paragraph(screen, out, STRING_OF(_("These are %zu of %zu runs."), screen->count, all_runs));
    }
    buffer_add_string(out, _("  Add --all for every counterexample and warning.\n"));
    return rows + 1;
}

/* Prints the notes that fit into `rows`, in the order of the runs. */
static void print_notes(const struct runs_screen *screen, size_t rows)
{
    static const char *const signs[] = {[NOTE_DIFFERENCE] = "✗", [NOTE_DOUBT] = "!", [NOTE_AGREEMENT] = "✓"};
    struct buffer lines[RUNS_SHOWN] = {};

    for (enum note_kind kind = 0; kind < NOTE_KINDS; kind++) {
        for (size_t i = 0; i < screen->count; i++) {
            const struct run_summary *run = screen->runs[i];
            const struct buffer *note = &run->notes[kind];
            size_t length = lines[i].length;
            if (note->length == 0) {
                continue;
            }
            size_t needed = add_paragraph(screen, &lines[i],
                                          STRING_OF("%s %s: %.*s", signs[kind], run->name, (int)note->length,
                                                    note->bytes));
            if (needed <= rows) {
                rows -= needed;
            } else {
                lines[i].length = length;
            }
        }
    }
    for (size_t i = 0; i < screen->count; i++) {
        fputs(buffer_string(&lines[i]), screen->page.out);
        buffer_free(&lines[i]);
    }
}

void runs_table_print(const struct runs_table *table, size_t worst, FILE *out, bool colour)
{
    struct runs_screen screen = {.page = page_on(out, colour), .count = MIN(table->count, RUNS_SHOWN)};
    size_t first = table->count - screen.count;
    struct buffer footer = {};

    for (size_t i = 0; i < screen.count; i++) {
        screen.runs[i] = &table->runs[i == 0 ? MIN(first, worst) : first + i];
    }
    print_table(&screen);
    fputc('\n', out);
    size_t used = screen.rows + 1 + add_footer(&screen, table->count, &footer);
    size_t rows = report_screen_rows(out);
    print_notes(&screen, rows > used ? rows - used : 0);
    fputs(buffer_string(&footer), out);
    fflush(out);
    buffer_free(&footer);
}

void runs_table_free(struct runs_table *table)
{
    for (size_t i = 0; i < table->count; i++) {
        for (enum note_kind kind = 0; kind < NOTE_KINDS; kind++) {
            buffer_free(&table->runs[i].notes[kind]);
        }
    }
    free(table->runs);
    *table = (struct runs_table){};
}
