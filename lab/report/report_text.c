/* A judgement as text: summary, verdicts, counterexamples, and tables of the differences. */
#include "common/base/words.h"
#include "common/system/clock.h"
#include "lab/history/sentence.h"
#include "lab/report/columns.h"
#include "lab/report/luck.h"

#include <inttypes.h>
#include <sys/param.h>

#define PLACE_WIDTH         16
#define PLACE_MAX           80
#define UUID_SHOWN          8
#define ORDER_ROWS_BEFORE   2 /* rows around the first difference */
#define ORDER_ROWS_AFTER    4
#define DIFFERENCES_SHOWN   12
#define REPLICAS_SHOWN      5
#define CELL_MAX            24 /* columns */
#define CELL_MIN            8
#define CELL_GAP            2
#define TABLE_INDENT        6
#define STEPS_SHOWN         8 /* of each replica, in a short run */
#define INTERVENTIONS_SHOWN 8
#define NODE_WIDTH          8
#define DATE_LENGTH         11 /* of "2000-01-01T", which precedes the time of day */

/* ---- one line ---- */

static void write_place(const struct page *page, const struct event *event, char place[PLACE_MAX])
{
    snprintf(place, PLACE_MAX, "%.60s:%" PRIu32,
             log_sources_name(&page->report->sources, event->place.source), event->place.number);
}

static void describe_number(struct buffer *out, const char *name, int64_t number)
{
    if (number != LOG_RECORD_NO_NUMBER) {
        bool first = out->bytes[out->length - 1] == ' ';
        buffer_add_format(out, "%s%s=%" PRId64, first ? "" : "  ", name, number);
    }
}

/* Appends the short form of a line: time, node, event and details. */
static void describe_event(struct buffer *out, const struct history *history, uint32_t number)
{
    static const char *const statuses[] = {N_("ok"), N_("error"), N_("unknown")};
    const struct event *event = &history->events[number];
    const struct operation *operation = history_operation_of(history, event->command);
    struct text node = history_process_name(history, event->process);
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(event->wall_us, time);
    if (!history->untimed || event->wall_us != 0) {
        buffer_add_format(out, "%.15s  ", time + DATE_LENGTH);
    }
    int node_bytes = (int)(NODE_WIDTH + node.length - text_width(node)); /* printf pads by bytes */
    buffer_add_format(out, "%-*.*s %-8s ", node_bytes, (int)node.length, node.bytes,
                      event_kind_name(event->kind));
    if (event->kind == EVENT_FAULT) { /* "loss ", "delay 26 ms " */
        const char *form = event->fault.delay_ms != LOG_RECORD_NO_NUMBER ? "{1} {2} ms " : "{1} ";
        sentence_add(out, history, form, the_name(event->fault.name), the_count(event->fault.delay_ms));
    }
    if (event->command != HISTORY_NONE) {
        describe_logged(out, history, number);
    }
    if (operation != NULL && operation->complete == number) { /* the value that a GET read, and the status */
        buffer_add_string(out, operation->value != NAMES_NONE ? " → " : "");
        describe_value(out, history, operation->value);
        buffer_add_format(out, "  %s", _(statuses[operation->status]));
    }
    describe_intervention(out, history, number);
    describe_number(out, event->kind == EVENT_RECOVER ? "installed_seq" : "seq", event->seq);
    describe_number(out, "epoch", event->epoch);
    describe_number(out, "ordem_local", event->ordem_local);
}

static void print_evidence(struct page *page, uint32_t number, size_t place_width)
{
    const struct event *event = &page->report->history.events[number];
    char place[PLACE_MAX];

    write_place(page, event, place);
    buffer_clear(&page->scratch);
    describe_event(&page->scratch, &page->report->history, number);
    page_set_style(page, STYLE_FAINT);
    fputs("      ", page->out);
    page_print_padded(page, place, place_width);
    page_set_style(page, STYLE_PLAIN);
    fputc(' ', page->out);
    size_t column = TABLE_INDENT + place_width + 1;
    page_print_line(page, buffer_text(&page->scratch), column, TABLE_INDENT + 3);
    column += text_width(buffer_text(&page->scratch));
    bool lacks_id = event->command != HISTORY_NONE &&
                    command_has_content(history_command_at(&page->report->history, number));
    bool has_room = page->width == 0 || column + 2 + UUID_SHOWN <= page->width;
    if (lacks_id && has_room) {
        struct text uuid = text_cut(names_text(&page->report->history.uuids, event->command), UUID_SHOWN);
        page_set_style(page, STYLE_FAINT);
        fprintf(page->out, "  %.*s", (int)uuid.length, uuid.bytes);
        page_set_style(page, STYLE_PLAIN);
    }
    fputc('\n', page->out);
}

/* ---- counterexamples ---- */

void report_print_counterexample(struct page *page, enum guarantee guarantee)
{
    const struct verdict *verdict = &page->report->judgement.verdicts[guarantee];
    size_t width = PLACE_WIDTH;
    char place[PLACE_MAX];

    page_print_entry(page, STYLE_BAD, "✗ ", guarantee_title(guarantee), buffer_text(&verdict->story));
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        write_place(page, &page->report->history.events[verdict->evidence[i]], place);
        width = MAX(width, text_width(text_of(place)));
    }
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        print_evidence(page, verdict->evidence[i], width);
    }
}

/* ---- tables with a column for each replica ---- */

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
    size_t replicas;
};

static void table_begin(struct table *table, const struct report *report, const char *margin,
                        const char *corner)
{
    *table = (struct table){.columns[0].margin = margin,
                            .replicas = MIN(REPLICAS_SHOWN, report->judgement.replica_count)};
    column_add(&table->columns[0], STYLE_PLAIN, text_of(corner));
    for (size_t r = 0; r < table->replicas; r++) {
        struct column *column = &table->columns[1 + r];
        column->margin = "  ";
        column_add(column, STYLE_STRONG,
                   history_process_name(&report->history, report->judgement.replicas[r]));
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

static struct text final_value(const struct history *history, uint32_t last_set)
{
    uint32_t value = history_value_at(history, last_set);

    if (value != NAMES_NONE) {
        return history_text(history, value);
    }
    return text_of(_("not set"));
}

static void print_differences(const struct page *page)
{
    const struct history *history = &page->report->history;
    const struct judgement *judgement = &page->report->judgement;
    size_t shown = MIN(DIFFERENCES_SHOWN, judgement->difference_count);
    struct table table;

    table_begin(&table, page->report, "      ", _("key"));
    for (size_t d = 0; d < shown; d++) {
        const struct difference *difference = &judgement->differences[d];
        column_add(&table.columns[0], STYLE_PLAIN, history_text(history, difference->key));
        for (size_t r = 0; r < table.replicas; r++) {
            struct text value = final_value(history, difference->last_set[r]);
            bool same = text_equal(value, final_value(history, difference->last_set[0]));
            column_add(&table.columns[1 + r], same ? STYLE_PLAIN : STYLE_BAD, value);
        }
    }
    table_print(page, &table, _("Keys that end differently"));
    if (shown < judgement->difference_count) {
        fprintf(page->out, _("      … and %zu more\n"), judgement->difference_count - shown);
    }
}

/* Returns the command of a replica's next delivery, or HISTORY_NONE. `*next` counts the events that were
 * read. It reads only the first life, because the positions in later lives cannot be compared between
 * replicas. */
static uint32_t next_command(const struct report *report, size_t replica, size_t *next)
{
    const struct life *life = &report->history.processes[report->judgement.replicas[replica]].lives[0];

    while (*next < life->event_count) {
        const struct event *event = &report->history.events[life->events[(*next)++]];
        if (event->kind == EVENT_DELIVER) {
            return event->command;
        }
    }
    return HISTORY_NONE;
}

/* The first place, from 1, at which two replicas delivered different commands; 0 if there is none. */
static size_t find_divergence(const struct report *report)
{
    size_t divergence = 0;

    for (size_t r = 1; r < report->judgement.replica_count; r++) {
        size_t next[2] = {0, 0};
        for (size_t place = 1; divergence == 0 || place < divergence; place++) {
            uint32_t one = next_command(report, 0, &next[0]);
            uint32_t other = next_command(report, r, &next[1]);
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

static void print_orders(struct page *page, size_t divergence)
{
    size_t next[REPLICAS_SHOWN] = {0};
    uint32_t commands[REPLICAS_SHOWN] = {0};
    struct table table;

    table_begin(&table, page->report, "    ", STRING_OF("  %s", _("place")));
    for (size_t place = 1; place <= divergence + ORDER_ROWS_AFTER; place++) {
        bool has_command = false;
        for (size_t r = 0; r < table.replicas; r++) {
            commands[r] = next_command(page->report, r, &next[r]);
            has_command |= commands[r] != HISTORY_NONE;
        }
        if (!has_command && place > divergence) {
            break;
        }
        if (place + ORDER_ROWS_BEFORE < divergence) {
            continue;
        }
        column_add(&table.columns[0], STYLE_PLAIN,
                   text_of(STRING_OF("%s %5zu", place == divergence ? "→" : " ", place)));
        for (size_t r = 0; r < table.replicas; r++) {
            buffer_clear(&page->scratch);
            if (commands[r] != HISTORY_NONE) {
                describe_command(&page->scratch, &page->report->history, commands[r]);
            }
            column_add(&table.columns[1 + r], commands[r] == commands[0] ? STYLE_PLAIN : STYLE_BAD,
                       text_of(buffer_string(&page->scratch)));
        }
    }
    table_print(page, &table, _("Where the delivery orders diverge"));
}

/* True if one table can show all that the replicas of a store did. A restart would need an explanation. */
static bool is_short_run(const struct report *report)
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
        for (size_t i = 0; i < process->event_count && steps <= STEPS_SHOWN; i++) {
            steps += event_is_step(&report->history, process->events[i]);
        }
        if (steps > STEPS_SHOWN || process->life_count > 1) {
            return false;
        }
    }
    return true;
}

/* Returns false, and prints nothing, if the page is too narrow for whole steps. */
static bool print_steps(const struct page *page)
{
    const struct history *history = &page->report->history;
    struct table table;

    table_begin(&table, page->report, "    ", "");
    size_t room = fit_cells(page, strlen(table.columns[0].margin), table.replicas);
    for (size_t r = 0; r < table.replicas; r++) {
        const struct process *process = &history->processes[page->report->judgement.replicas[r]];
        struct column *column = &table.columns[1 + r];
        for (size_t i = 0; i < process->event_count; i++) {
            if (event_is_step(history, process->events[i])) {
                column_add_step(column, history, process->events[i]);
            }
        }
        column_fit(column, 0, SIZE_MAX);
        if (column->width > room) {
            return false;
        }
    }
    table_print(page, &table, _("What each replica did"));
    return true;
}

/* ---- summary ---- */

static void print_scratch(const struct page *page)
{
    page_print_line(page, buffer_text(&page->scratch), 0, 4);
    fputc('\n', page->out);
}

static void print_clients(struct page *page)
{
    const struct clients_summary *clients = &page->report->judgement.clients;
    struct buffer *line = &page->scratch;

    if (clients->operations == 0) {
        return;
    }
    buffer_clear(line);
    buffer_add_format(line,
                      ngettext("  clients: %" PRIu64 " operation", "  clients: %" PRIu64 " operations",
                               clients->operations),
                      clients->operations);
    buffer_add_format(line, _(", %" PRIu64 " ok"), clients->ok);
    buffer_add_format(line, ngettext(", %" PRIu64 " error", ", %" PRIu64 " errors", clients->errors),
                      clients->errors);
    buffer_add_format(line, _(", %" PRIu64 " unknown"), clients->unknown);
    if (clients->p50_us >= 0) {
        char p50[WORDS_NUMBER_MAX];
        char p99[WORDS_NUMBER_MAX];
        buffer_add_format(line, _("; ok after %s ms (p50), %s ms (p99)"),
                          words_number(p50, (double)clients->p50_us / 1000, 1),
                          words_number(p99, (double)clients->p99_us / 1000, 1));
    }
    print_scratch(page);
}

/* Prints "  06:14:26.708732  ". */
static void print_time(const struct page *page, uint32_t event)
{
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(history_time(&page->report->history, event), time);
    page_set_style(page, STYLE_FAINT);
    fprintf(page->out, "  %.15s  ", time + DATE_LENGTH);
    page_set_style(page, STYLE_PLAIN);
}

/* Prints a line such as "06:14:26.708732  kill node2" for each event of the lab. */
static void print_interventions(struct page *page)
{
    const struct history *history = &page->report->history;
    size_t shown = MIN(INTERVENTIONS_SHOWN, history->intervention_count);

    for (size_t i = 0; i < shown; i++) {
        uint32_t event = history->interventions[i].event;
        buffer_clear(&page->scratch);
        describe_intervention(&page->scratch, history, event);
        if (history->interventions[i].too_late) {
            buffer_add_string(&page->scratch, _(": too late, all commands had finished"));
        }
        print_time(page, event);
        fprintf(page->out, "%s %.*s\n", event_kind_name(history->events[event].kind),
                (int)page->scratch.length, page->scratch.bytes);
    }
    if (shown < history->intervention_count) {
        fprintf(page->out, _("  … and %zu more\n"), history->intervention_count - shown);
    }
}

static void print_silence(struct page *page)
{
    const struct silence *silence = &page->report->judgement.clients.silence;
    double ms = (double)silence->longest_us / 1000;

    if (silence->after != HISTORY_NONE) {
        print_time(page, silence->after);
        fprintf(page->out, _("the longest time without an answer: %.0f ms\n"), ms);
    } else if (silence->longest_us >= 0) {
        fprintf(page->out, _("  the longest time without an answer: %.0f ms, to the end\n"), ms);
    }
}

/* Names the clients, sequencers and files that are left out. Each possible replica is among the problems. */
static void print_left_out(struct page *page)
{
    const struct history *history = &page->report->history;
    struct buffer *line = &page->scratch;

    buffer_clear(line);
    for (size_t i = 0; i < history->left_out_count; i++) {
        enum left_out_kind kind = history->left_out[i].kind;
        if (kind == LEFT_OUT_BY_DESIGN || kind == LEFT_OUT_OTHER_FILE) {
            buffer_add_string(line, line->length == 0 ? _("  not counted as replicas: ") : ", ");
            buffer_add_text(line, history_text(history, history->left_out[i].name));
        }
    }
    if (line->length > 0) {
        print_scratch(page);
    }
}

static void print_summary(struct page *page)
{
    const struct judgement *judgement = &page->report->judgement;
    struct buffer *line = &page->scratch;

    buffer_clear(line);
    buffer_add_string(line, "  ");
    buffer_add_format(line, ngettext("%" PRIu64 " node", "%" PRIu64 " nodes", judgement->nodes),
                      judgement->nodes);
    if (judgement->auxiliaries > 0) {
        buffer_add_format(line,
                          ngettext(", %" PRIu64 " other process", ", %" PRIu64 " other processes",
                                   judgement->auxiliaries),
                          judgement->auxiliaries);
    }
    if (page->report->history.about_commands || judgement->commands > 0) {
        buffer_add_format(line,
                          ngettext(", %" PRIu64 " command", ", %" PRIu64 " commands", judgement->commands),
                          judgement->commands);
        buffer_add_format(line,
                          ngettext(", %" PRIu64 " delivery", ", %" PRIu64 " deliveries",
                                   judgement->deliveries),
                          judgement->deliveries);
    }
    buffer_add_string(line, page->report->history.running ? _("; still running (no stop event)") : "");
    fputc('\n', page->out);
    print_scratch(page);
    print_left_out(page);
    print_clients(page);
    print_interventions(page);
    print_silence(page);
    fputc('\n', page->out);
}

static void print_problems(struct page *page)
{
    const struct history *history = &page->report->history;

    for (size_t i = 0; i < history->problem_count; i++) {
        page_print(page, STYLE_DOUBT, "  ! ");
        page_print_line(page, text_of(history->problems[i].text), 4, 4);
        fputc('\n', page->out);
    }
    if (history->further_problems > 0) {
        fprintf(page->out, _("  ! and %" PRIu64 " more of the kind\n"), history->further_problems);
    }
    if (history->problem_count > 0) {
        fputc('\n', page->out);
    }
}

/* ---- verdicts ---- */

static void print_verdicts(struct page *page)
{
    static const enum style styles[] = {
        [OUTCOME_HOLDS] = STYLE_GOOD, [OUTCOME_VIOLATED] = STYLE_BAD, [OUTCOME_UNKNOWN] = STYLE_DOUBT};
    const struct judgement *judgement = &page->report->judgement;
    size_t sign_end = page->report->history.running ? 5 : 3; /* the column after the sign */
    size_t width = 0;                                        /* the longest title, plus a space */

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        if (!judgement->verdicts[g].not_applicable) {
            width = MAX(width, text_width(text_of(guarantee_title(g))) + 1);
        }
    }
    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        const struct verdict *verdict = &judgement->verdicts[g];
        if (verdict->not_applicable) {
            continue;
        }
        page_print_padded(page, "", sign_end - text_width(text_of(verdict_sign(verdict))));
        const char *luck = luck_remark(page->report, g);
        bool is_doubtful = verdict->so_far || luck != NULL;
        page_print(page, is_doubtful ? STYLE_DOUBT : styles[verdict->outcome], verdict_sign(verdict));
        fputc(' ', page->out);
        page_print_padded(page, guarantee_title(g), width + 1);
        buffer_clear(&page->scratch);
        if (verdict->so_far) {
            buffer_add_format(&page->scratch, "%s: ", _("so far"));
        }
        buffer_add_text(&page->scratch, buffer_text(&verdict->finding));
        if (luck != NULL) {
            buffer_add_format(&page->scratch, " (%s)", luck);
        }
        page_print_line(page, buffer_text(&page->scratch), sign_end + 2 + width, sign_end + 2 + width);
        fputc('\n', page->out);
    }
}

static void print_proofs(struct page *page)
{
    const struct judgement *judgement = &page->report->judgement;
    size_t divergence = judgement->verdicts[GUARANTEE_TOTAL].count > 0 ? find_divergence(page->report) : 0;

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        if (judgement->verdicts[g].outcome == OUTCOME_VIOLATED) {
            fputc('\n', page->out);
            report_print_counterexample(page, g);
        }
    }
    if (judgement->difference_count > 0) {
        print_differences(page);
    }
    bool has_shown_all = is_short_run(page->report) && print_steps(page);
    if (divergence > 0 && !has_shown_all) {
        print_orders(page, divergence);
    }
}

void report_text(const struct report *report, FILE *out, bool colour)
{
    struct page page = page_on(out, colour);
    bool is_terminal = page.width > 0;

    page.report = report;
    if (is_terminal) { /* the verdicts come last, so that they stay on the screen */
        print_proofs(&page);
    }
    print_summary(&page);
    print_problems(&page);
    print_verdicts(&page);
    luck_print(&page, report, false, "\n");
    if (!is_terminal) {
        print_proofs(&page);
    }
    fputc('\n', out);
    fflush(out);
    buffer_free(&page.scratch);
}
