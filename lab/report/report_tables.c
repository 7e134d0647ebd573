/* The tables of a judgement, each with a column for each replica. */
#include "common/base/words.h"
#include "lab/judge/history/sentence.h"
#include "lab/report/columns.h"
#include "lab/report/report_parts.h"

#include <stdlib.h>
#include <sys/param.h>

#define ORDER_ROWS_BEFORE 2 /* rows around the first difference */
#define ORDER_ROWS_AFTER  4
#define DIFFERENCES_SHOWN 12
#define BRIEF_ROWS        3 /* of the keys, on one screen */
#define BRIEF_STEPS       6
#define REPLICAS_SHOWN    5
#define CELL_MAX          24 /* columns */
#define CELL_MIN          8
#define CELL_GAP          2
#define STEPS_SHOWN       8 /* of each replica, in a short run */

/* Returns the greatest width at which `count` cells fit beside the `used` columns. */
static size_t fit_cells(const struct page *page, size_t used, size_t count)
{
    if (page->width == 0) {
        return CELL_MAX;
    }
    size_t free_columns = page->width > used + 1 ? page->width - used - 1 : 0;
    size_t width = MAX(free_columns / count, CELL_MIN + CELL_GAP) - CELL_GAP;
    return MIN(width, CELL_MAX);
}

/* The first column names the rows. */
struct table {
    struct column columns[1 + REPLICAS_SHOWN];
    uint32_t processes[REPLICAS_SHOWN]; /* of the other columns, sorted by name */
    size_t replicas;
};

/* Gives the process a column, unless it has one or the table is full. */
static void table_include(struct table *table, uint32_t process)
{
    for (size_t r = 0; r < table->replicas; r++) {
        if (table->processes[r] == process) {
            return;
        }
    }
    if (table->replicas < REPLICAS_SHOWN) {
        table->processes[table->replicas++] = process;
    }
}

/* Puts node9 before node10. */
static int compare_names(const void *a, const void *b, void *history)
{
    const uint32_t *first = a;
    const uint32_t *second = b;
    return strverscmp(history_process_name(history, *first).bytes,
                      history_process_name(history, *second).bytes);
}

/* The two replicas that `verdict` compares get a column first. `verdict` may be nullptr. */
static void table_begin(struct table *table, const struct report *report, const struct verdict *verdict,
                        const char *margin, const char *corner)
{
    *table = (struct table){.columns[0].margin = margin};
    for (size_t i = 0; verdict != nullptr && i < COUNT_OF(verdict->compared); i++) {
        table_include(table, verdict->compared[i]);
    }
    for (size_t r = 0; r < report->judgement.replica_count; r++) {
        table_include(table, report->judgement.replicas[r]);
    }
    qsort_r(table->processes, table->replicas, sizeof *table->processes, compare_names,
            (void *)&report->history);
    column_add(&table->columns[0], STYLE_PLAIN, text_of(corner));
    for (size_t r = 0; r < table->replicas; r++) {
        struct column *column = &table->columns[1 + r];
        column->margin = "  ";
        column_add(column, STYLE_STRONG, history_process_name(&report->history, table->processes[r]));
    }
}

static void table_print(const struct page *page, struct table *table, const char *heading)
{
    struct column *first = &table->columns[0];

    column_fit(first, 0, fit_cells(page, strlen(first->margin), 1 + table->replicas));
    size_t most = fit_cells(page, strlen(first->margin) + first->width, table->replicas);
    for (size_t r = 0; r < table->replicas; r++) {
        column_fit(&table->columns[1 + r], CELL_MIN, most);
    }
    page_print_heading(page, heading);
    columns_print(page, table->columns, 1 + table->replicas);
}

/* ---- final values ---- */

/* Returns an entry of `texts`, or NAMES_NONE. `process` must be among the judgement's replicas. */
static uint32_t find_final_value(const struct report *report, const struct difference *difference,
                                 uint32_t process)
{
    size_t replica = 0;

    while (report->judgement.replicas[replica] != process) {
        replica++;
    }
    return history_value_of(&report->history, difference->last_set[replica], difference->key);
}

/* A value that is not that of the first replica stands out. */
static void add_final_values(struct table *table, const struct report *report,
                             const struct difference *difference)
{
    uint32_t first = find_final_value(report, difference, table->processes[0]);

    for (size_t r = 0; r < table->replicas; r++) {
        uint32_t value = find_final_value(report, difference, table->processes[r]);
        struct buffer cell = {};
        sentence_add(&cell, &report->history, "{1}",
                     value != NAMES_NONE ? the_value(value) : the_text(text_of(_("not set"))));
        column_add(&table->columns[1 + r], value == first ? STYLE_PLAIN : STYLE_BAD, buffer_text(&cell));
        buffer_free(&cell);
    }
}

/* Returns the index of the key that the explanation of convergence is about. */
static size_t find_difference(const struct report *report, const struct verdict *explanation)
{
    size_t index = 0;

    while (report->judgement.differences[index].key != explanation->key) {
        index++;
    }
    return index;
}

/* Appends "x is "2" at node1". */
static void describe_final_value(const struct report *report, const struct difference *difference,
                                 uint32_t process, struct buffer *out)
{
    uint32_t value = find_final_value(report, difference, process);

    sentence_add(out, &report->history,
                 value != NAMES_NONE ? _("{1} is {2} at {3}") : _("{1} is not set at {3}"),
                 the_name(difference->key), the_value(value), the_process(process));
}

void report_describe_difference(const struct report *report, struct buffer *out)
{
    const struct verdict *convergence = &report->judgement.verdicts[GUARANTEE_CONVERGENCE];
    const struct difference *difference =
        &report->judgement.differences[find_difference(report, convergence)];

    describe_final_value(report, difference, convergence->compared[0], out);
    buffer_add_string(out, _(", but "));
    describe_final_value(report, difference, convergence->compared[1], out);
}

/* Prints up to `most` keys, including that of the explanation of convergence. */
static void print_differences(const struct page *page, size_t most)
{
    const struct report *report = page->report;
    const struct judgement *judgement = &report->judgement;
    const struct verdict *convergence = &judgement->verdicts[GUARANTEE_CONVERGENCE];
    const struct verdict *explanation = convergence->outcome == OUTCOME_VIOLATED ? convergence : nullptr;
    size_t shown = MIN(most, judgement->difference_count);
    size_t told = explanation != nullptr ? find_difference(report, explanation) : 0;
    struct table table;

    table_begin(&table, report, explanation, "      ", _("key"));
    for (size_t row = 0; row < shown; row++) {
        bool is_last = row + 1 == shown;
        const struct difference *difference = &judgement->differences[is_last ? MAX(row, told) : row];
        column_add(&table.columns[0], STYLE_PLAIN, history_text(&report->history, difference->key));
        add_final_values(&table, report, difference);
    }
    table_print(page, &table, _("Keys that end differently"));
    if (shown < judgement->difference_count) {
        fprintf(page->out, _("      … and %zu more\n"), judgement->difference_count - shown);
    }
}

/* ---- orders ---- */

/* Returns the command of a replica's next delivery, or HISTORY_NONE. `*next` counts the events that were
 * read. It reads only the first incarnation, because the positions in later incarnations cannot be compared
 * between replicas. */
static uint32_t next_command(const struct report *report, uint32_t process, size_t *next)
{
    const struct incarnation *incarnation = &report->history.processes[process].incarnations[0];

    while (*next < incarnation->event_count) {
        const struct event *event = &report->history.events[incarnation->events[(*next)++]];
        if (event->kind == EVENT_DELIVER) {
            return event->command;
        }
    }
    return HISTORY_NONE;
}

/* The first place, from 1, at which two replicas delivered different commands; 0 if there is none, or if
 * total order holds. */
static size_t find_divergence(const struct report *report)
{
    size_t divergence = 0;

    if (report->judgement.verdicts[GUARANTEE_TOTAL].count == 0) {
        return 0;
    }
    for (size_t r = 1; r < report->judgement.replica_count; r++) {
        size_t next[2] = {0, 0};
        for (size_t place = 1; divergence == 0 || place < divergence; place++) {
            uint32_t one = next_command(report, report->judgement.replicas[0], &next[0]);
            uint32_t other = next_command(report, report->judgement.replicas[r], &next[1]);
            if (one == HISTORY_NONE || other == HISTORY_NONE) {
                break;
            }
            if (one != other) {
                divergence = place;
            }
        }
    }
    return divergence;
}

/* Adds the commands that the replicas delivered at one place. */
static void add_place(struct page *page, struct table *table, const char *mark, size_t place,
                      const uint32_t *commands)
{
    column_add(&table->columns[0], STYLE_PLAIN, text_of(STRING_OF("%s %5zu", mark, place)));
    for (size_t r = 0; r < table->replicas; r++) {
        buffer_clear(&page->scratch);
        if (commands[r] != HISTORY_NONE) {
            describe_command(&page->scratch, &page->report->history, commands[r]);
        }
        column_add(&table->columns[1 + r], commands[r] == commands[0] ? STYLE_PLAIN : STYLE_BAD,
                   text_of(buffer_string(&page->scratch)));
    }
}

/* Reads the next delivery of each column. Returns false if all have ended. */
static bool next_place(const struct report *report, const struct table *table, size_t *next,
                       uint32_t *commands)
{
    bool has_command = false;

    for (size_t r = 0; r < table->replicas; r++) {
        commands[r] = next_command(report, table->processes[r], &next[r]);
        has_command |= commands[r] != HISTORY_NONE;
    }
    return has_command;
}

static void print_orders(struct page *page, size_t divergence)
{
    size_t next[REPLICAS_SHOWN] = {};
    uint32_t commands[REPLICAS_SHOWN] = {};
    struct table table;

    table_begin(&table, page->report, nullptr, "    ", STRING_OF("  %s", _("place")));
    for (size_t place = 1;
         place <= divergence + ORDER_ROWS_AFTER && next_place(page->report, &table, next, commands);
         place++) {
        if (place + ORDER_ROWS_BEFORE >= divergence) {
            add_place(page, &table, place == divergence ? "→" : " ", place, commands);
        }
    }
    table_print(page, &table, _("Where the delivery orders diverge"));
}

static bool cites_delivery(const struct verdict *explanation, uint32_t process, uint32_t command)
{
    for (size_t i = 0; i < explanation->evidence_count; i++) {
        const struct event *line = &explanation->history->events[explanation->evidence[i]];
        if (line->process == process && line->command == command) {
            return true;
        }
    }
    return false;
}

/* Prints the places at which the explanation's two replicas delivered its two commands, unless that was after
 * a restart. */
static void print_race(struct page *page, const struct verdict *explanation)
{
    size_t next[REPLICAS_SHOWN] = {};
    uint32_t commands[REPLICAS_SHOWN] = {};
    struct table table;

    for (size_t i = 0; i < explanation->evidence_count; i++) {
        const struct incarnation *incarnation =
            history_incarnation_of(explanation->history, explanation->evidence[i]);
        if (incarnation == nullptr || incarnation->number > 1) {
            return;
        }
    }
    table_begin(&table, page->report, explanation, "    ", STRING_OF("  %s", _("place")));
    for (size_t place = 1; next_place(page->report, &table, next, commands); place++) {
        bool is_cited = false;
        for (size_t r = 0; r < table.replicas; r++) {
            is_cited |= cites_delivery(explanation, table.processes[r], commands[r]);
        }
        if (is_cited) {
            add_place(page, &table, " ", place, commands);
        }
    }
    table_print(page, &table, _("Where the delivery orders diverge"));
}

/* ---- all steps of a short run ---- */

/* True if one table can show all that the replicas of a store did. A restart would need an explanation. */
static bool is_short_run(const struct report *report, size_t steps_max)
{
    const struct judgement *judgement = &report->judgement;
    bool is_store = judgement->first == GUARANTEE_DELIVERY && report->history.about_commands;

    if (!is_store || judgement->deliveries == 0 || judgement->replica_count < 2 ||
        judgement->replica_count > REPLICAS_SHOWN) {
        return false;
    }
    for (size_t r = 0; r < judgement->replica_count; r++) {
        const struct process *process = &report->history.processes[judgement->replicas[r]];
        size_t steps = 0;
        for (size_t i = 0; i < process->event_count && steps <= steps_max; i++) {
            steps += event_is_step(&report->history, process->events[i]);
        }
        if (steps > steps_max || process->incarnation_count > 1) {
            return false;
        }
    }
    return true;
}

/* The steps of one replica in a short run. */
struct steps {
    uint32_t events[COLUMN_ROWS_MAX];
    size_t count;
    size_t next; /* the first that has no row yet */
};

static struct steps steps_of(const struct history *history, const struct process *process)
{
    struct steps steps = {};

    for (size_t i = 0; i < process->event_count && steps.count < COUNT_OF(steps.events); i++) {
        if (event_is_step(history, process->events[i])) {
            steps.events[steps.count++] = process->events[i];
        }
    }
    return steps;
}

/* Returns true if the replica delivers the command, but only after its next step. */
static bool delivers_later(const struct history *history, const struct steps *steps, uint32_t command)
{
    for (size_t i = steps->next; i < steps->count; i++) {
        const struct event *step = &history->events[steps->events[i]];
        if (step->kind == EVENT_DELIVER && step->command == command) {
            return i > steps->next;
        }
    }
    return false;
}

/* Returns true if the next step of replica `own` is a delivery that another replica has further down. */
static bool step_waits(const struct history *history, const struct steps *steps, size_t count, size_t own)
{
    const struct event *step = &history->events[steps[own].events[steps[own].next]];

    for (size_t r = 0; r < count && step->kind == EVENT_DELIVER; r++) {
        if (delivers_later(history, &steps[r], step->command)) {
            return true;
        }
    }
    return false;
}

/* Adds the next step of each replica. A delivery waits for those of the same command, so that they share a
 * row. If all steps wait, the orders differ, and the row shows that. Returns the number of steps added. */
static size_t add_row_of_steps(struct table *table, const struct history *history, struct steps *steps)
{
    bool is_ready[REPLICAS_SHOWN] = {false};
    bool all_wait = true;
    size_t added = 0;

    for (size_t r = 0; r < table->replicas; r++) {
        if (steps[r].next < steps[r].count) {
            is_ready[r] = !step_waits(history, steps, table->replicas, r);
            all_wait &= !is_ready[r];
        }
    }
    for (size_t r = 0; r < table->replicas; r++) {
        if (steps[r].next < steps[r].count && (is_ready[r] || all_wait)) {
            column_add_step(&table->columns[1 + r], history, steps[r].events[steps[r].next++]);
            added++;
        } else {
            column_add(&table->columns[1 + r], STYLE_PLAIN, text_of(""));
        }
    }
    return added;
}

/* Returns false, and prints nothing, if the page is too narrow for whole steps. */
static bool print_steps(const struct page *page, size_t most)
{
    const struct history *history = &page->report->history;
    struct steps steps[REPLICAS_SHOWN];
    size_t left = 0;
    struct table table;

    table_begin(&table, page->report, nullptr, "    ", "");
    size_t room = fit_cells(page, strlen(table.columns[0].margin), table.replicas);
    for (size_t r = 0; r < table.replicas; r++) {
        steps[r] = steps_of(history, &history->processes[table.processes[r]]);
        left += steps[r].count;
    }
    while (left > 0) {
        left -= add_row_of_steps(&table, history, steps);
    }
    for (size_t r = 0; r < table.replicas; r++) {
        struct column *column = &table.columns[1 + r];
        if (column->count - 1 > most) { /* the first cell has the replica's name */
            column->count = most;
            column_add(column, STYLE_FAINT, text_of("…"));
        }
        column_fit(column, 0, SIZE_MAX);
        if (column->width > room) {
            return false;
        }
    }
    table_print(page, &table, _("What each replica did"));
    return true;
}

/* ---- the choice of tables ---- */

void report_print_tables(struct page *page)
{
    size_t divergence = find_divergence(page->report);

    if (page->report->judgement.difference_count > 0) {
        print_differences(page, DIFFERENCES_SHOWN);
    }
    bool has_shown_all = is_short_run(page->report, STEPS_SHOWN) && print_steps(page, COLUMN_ROWS_MAX);
    if (divergence > 0 && !has_shown_all) {
        print_orders(page, divergence);
    }
}

bool report_is_short_run(const struct report *report)
{
    return is_short_run(report, COLUMN_ROWS_MAX - 1);
}

void report_print_best_table(struct page *page, enum guarantee guarantee, bool is_brief)
{
    const struct verdict *verdicts = page->report->judgement.verdicts;
    bool is_short = report_is_short_run(page->report);
    bool is_race = guarantee != GUARANTEE_COUNT && verdicts[guarantee].is_race;

    if (!is_brief && is_short && print_steps(page, COLUMN_ROWS_MAX)) {
        return;
    }
    /* For the convergence of a long run, print the final values, because two of its many places explain
     * little. */
    if (is_race && (is_short || guarantee == GUARANTEE_TOTAL)) {
        print_race(page, &verdicts[guarantee]);
    } else if (guarantee == GUARANTEE_CONVERGENCE) {
        print_differences(page, BRIEF_ROWS);
    } else if (is_short && guarantee == GUARANTEE_COUNT) {
        print_steps(page, BRIEF_STEPS);
    }
}
