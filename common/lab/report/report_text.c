/* A judgement as text: summary, verdicts, counterexamples, and tables of the differences. */
#include "common/clock.h"
#include "common/lab/history/tell.h"
#include "common/lab/report/report_page.h"
#include "common/words.h"

#include <inttypes.h>
#include <sys/param.h>

#define PLACE_WIDTH         16
#define PLACE_MAX           80
#define UUID_SHOWN          8
#define ORDER_ROWS_BEFORE   2 /* rows around the first difference */
#define ORDER_ROWS_AFTER    4
#define DIFFERENCES_SHOWN   12
#define REPLICAS_SHOWN      5
#define TABLE_INDENT        6
#define POSITION_WIDTH      6
#define INTERVENTIONS_SHOWN 8

/* ---- one line ---- */

static void write_place(const struct page *page, const struct event *event, char place[PLACE_MAX])
{
    snprintf(place, PLACE_MAX, "%.60s:%" PRIu32, log_sources_name(page->report->sources, event->place.source),
             event->place.number);
}

/* "loss ", "delay 26 ms " */
static void tell_fault(struct page *page, uint32_t number)
{
    const struct fault_record *fault = history_fault_of(page->report->history, number);
    struct text name = history_text(page->report->history, fault->name);

    buffer_add_format(&page->scratch, "%.*s ", (int)name.length, name.bytes);
    if (fault->delay_ms != LOG_RECORD_NO_NUMBER) {
        buffer_add_format(&page->scratch, "%" PRId64 " ms ", fault->delay_ms);
    }
}

/* " ok", and of a GET " → "1" ok" */
static void tell_completion(struct page *page, uint32_t number)
{
    static const char *const statuses[] = {N_("ok"), N_("error"), N_("unknown")};
    const struct history *history = page->report->history;
    const struct operation *operation = history_operation_of(history, history->events[number].command);

    if (operation == NULL || operation->complete != number) {
        return; /* it has no invoke */
    }
    if (operation->value != NAMES_NONE) {
        buffer_add_string(&page->scratch, " → ");
        tell_value(&page->scratch, history, operation->value);
    }
    buffer_add_format(&page->scratch, "  %s", _(statuses[operation->status]));
}

static void tell_number(struct page *page, const char *name, int64_t number)
{
    if (number != LOG_RECORD_NO_NUMBER) {
        bool first = page->scratch.bytes[page->scratch.length - 1] == ' ';
        buffer_add_format(&page->scratch, "%s%s=%" PRId64, first ? "" : "  ", name, number);
    }
}

/* Writes the short form of a line into `scratch`: time, node, event and details. */
static void tell_event(struct page *page, uint32_t number)
{
    const struct history *history = page->report->history;
    const struct event *event = &history->events[number];
    struct text node = history_process_name(history, event->process);
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(event->wall_us, time);
    buffer_clear(&page->scratch);
    buffer_add_format(&page->scratch, "%.15s  %-*.*s %-8s ", time + 11,
                      (int)(8 + node.length - text_width(node)), (int)node.length, node.bytes,
                      event_kind_name(event->kind));
    if (event->kind == EVENT_FAULT) {
        tell_fault(page, number);
    }
    if (event->command != HISTORY_NONE) {
        tell_logged(&page->scratch, history, number);
    }
    if (event->kind == EVENT_COMPLETE) {
        tell_completion(page, number);
    }
    tell_intervention(&page->scratch, history, number);
    tell_number(page, event->kind == EVENT_RECOVER ? "installed_seq" : "seq", event->seq);
    tell_number(page, "epoch", event->epoch);
    tell_number(page, "ordem_local", event->ordem_local);
}

/* Prints the beginning of the command's UUID if the line has room. */
static void print_uuid(const struct page *page, uint32_t command, size_t column)
{
    struct text uuid = names_text(&page->report->history->uuids, command);
    int length = (int)text_cut(uuid, UUID_SHOWN).length;

    if (page->width == 0 || column + 2 + UUID_SHOWN <= page->width) {
        page_set_style(page, STYLE_FAINT);
        fprintf(page->out, "  %.*s", length, uuid.bytes);
        page_set_style(page, STYLE_PLAIN);
    }
}

static void print_evidence(struct page *page, uint32_t number, size_t place_width)
{
    const struct event *event = &page->report->history->events[number];
    char place[PLACE_MAX];

    write_place(page, event, place);
    tell_event(page, number);
    page_set_style(page, STYLE_FAINT);
    fputs("      ", page->out);
    page_print_padded(page, place, place_width);
    page_set_style(page, STYLE_PLAIN);
    fputc(' ', page->out);
    page_print_line(page, buffer_text(&page->scratch), 7 + place_width, 9);
    if (event->command != HISTORY_NONE) {
        print_uuid(page, event->command, 7 + place_width + text_width(buffer_text(&page->scratch)));
    }
    fputc('\n', page->out);
}

/* ---- counterexamples ---- */

static void print_lines(struct page *page, const struct verdict *verdict)
{
    size_t width = PLACE_WIDTH;
    char place[PLACE_MAX];

    for (size_t i = 0; i < verdict->evidence_count; i++) {
        write_place(page, &page->report->history->events[verdict->evidence[i]], place);
        width = text_width(text_of(place)) > width ? text_width(text_of(place)) : width;
    }
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        print_evidence(page, verdict->evidence[i], width);
    }
}

static void print_counterexample(struct page *page, enum guarantee guarantee)
{
    const struct verdict *verdict = &page->report->judgement->verdicts[guarantee];

    fputs("  ", page->out);
    page_print(page, STYLE_BAD, "✗ ");
    page_print(page, STYLE_STRONG, guarantee_title(guarantee));
    fputs(": ", page->out);
    page_print_wrapped(page, buffer_text(&verdict->story),
                       6 + text_width(text_of(guarantee_title(guarantee))), 4);
    fputs(".\n", page->out);
    print_lines(page, verdict);
}

void report_counterexample(const struct report *report, enum guarantee guarantee, FILE *out, bool colour)
{
    struct page page = page_on(report, out, colour);

    print_counterexample(&page, guarantee);
    buffer_free(&page.scratch);
}

/* ---- the states at the end ---- */

static void print_table_head(const struct page *page, const char *first, size_t first_width, size_t replicas,
                             size_t width)
{
    fputs("      ", page->out);
    page_print_padded(page, first, first_width);
    for (size_t r = 0; r < replicas; r++) {
        fputs("  ", page->out);
        page_print_cell(page, STYLE_STRONG,
                        history_process_name(page->report->history, page->report->judgement->replicas[r]),
                        width);
    }
    fputc('\n', page->out);
}

static struct text final_value(const struct page *page, const struct difference *difference, size_t replica)
{
    const struct history *history = page->report->history;
    uint32_t event = difference->last_set[replica];
    if (event == HISTORY_NONE) {
        return text_of(_("not set"));
    }
    return history_text(history, history_value_at(history, event));
}

static void print_differences(struct page *page)
{
    const struct history *history = page->report->history;
    const struct judgement *judgement = page->report->judgement;
    size_t shown = MIN(DIFFERENCES_SHOWN, judgement->difference_count);
    size_t replicas = MIN(REPLICAS_SHOWN, judgement->replica_count);
    size_t key_width = text_width(text_of(_("key")));
    size_t width = 8;

    if (shown == 0) {
        return;
    }
    page_fit_cells(page, TABLE_INDENT, replicas + 1);
    for (size_t d = 0; d < shown; d++) {
        size_t here = page_cell_width(page, history_text(history, judgement->differences[d].key));
        key_width = MAX(key_width, here);
        for (size_t r = 0; r < replicas; r++) {
            here = page_cell_width(page, final_value(page, &judgement->differences[d], r));
            width = MAX(width, here);
        }
    }
    page_print_heading(page, _("Keys that end differently"));
    print_table_head(page, _("key"), key_width, replicas, width);
    for (size_t d = 0; d < shown; d++) {
        const struct difference *difference = &judgement->differences[d];
        fputs("      ", page->out);
        page_print_cell(page, STYLE_PLAIN, history_text(history, difference->key), key_width);
        for (size_t r = 0; r < replicas; r++) {
            bool same = text_equal(final_value(page, difference, r), final_value(page, difference, 0));
            fputs("  ", page->out);
            page_print_cell(page, same ? STYLE_PLAIN : STYLE_BAD, final_value(page, difference, r), width);
        }
        fputc('\n', page->out);
    }
    if (shown < judgement->difference_count) {
        fprintf(page->out, _("      … and %zu more\n"), judgement->difference_count - shown);
    }
}

/* ---- where the orders diverge ---- */

/* Iterates over the deliveries of a replica's first life. Only first lives count from the same beginning. */
struct delivery_cursor {
    const struct history *history;
    const struct process *process;
    size_t next, end; /* of its events */
};

static struct delivery_cursor order_of(const struct history *history, uint32_t replica)
{
    const struct process *process = &history->processes[replica];
    return (struct delivery_cursor){history, process, 0, process->lives[0].event_count};
}

/* Returns HISTORY_NONE at the end. */
static uint32_t next_command(struct delivery_cursor *order)
{
    while (order->next < order->end) {
        const struct event *event = &order->history->events[order->process->events[order->next++]];
        if (event->kind == EVENT_DELIVER) {
            return event->command;
        }
    }
    return HISTORY_NONE;
}

/* `place` counts from 1. */
static uint32_t command_at(const struct history *history, uint32_t replica, size_t place)
{
    struct delivery_cursor order = order_of(history, replica);
    uint32_t command = HISTORY_NONE;

    for (size_t i = 0; i < place; i++) {
        command = next_command(&order);
    }
    return command;
}

/* The first place, from 1, at which two replicas delivered different commands; 0 if there is none. */
static size_t find_divergence(const struct page *page)
{
    const struct history *history = page->report->history;
    const struct judgement *judgement = page->report->judgement;
    size_t divergence = 0;

    for (size_t r = 1; r < judgement->replica_count; r++) {
        struct delivery_cursor a = order_of(history, judgement->replicas[0]);
        struct delivery_cursor b = order_of(history, judgement->replicas[r]);
        for (size_t place = 1; divergence == 0 || place < divergence; place++) {
            uint32_t command_a = next_command(&a);
            uint32_t command_b = next_command(&b);
            if (command_a == HISTORY_NONE || command_b == HISTORY_NONE) {
                break;
            }
            if (command_a != command_b) {
                divergence = place;
            }
        }
    }
    return divergence;
}

static void print_orders(struct page *page)
{
    const struct history *history = page->report->history;
    const struct judgement *judgement = page->report->judgement;
    size_t replicas = MIN(REPLICAS_SHOWN, judgement->replica_count);
    size_t divergence = find_divergence(page);

    if (divergence == 0 || judgement->verdicts[GUARANTEE_TOTAL].outcome != OUTCOME_VIOLATED) {
        return;
    }
    page_fit_cells(page, TABLE_INDENT + POSITION_WIDTH, replicas);
    page_print_heading(page, _("Where the delivery orders diverge"));
    print_table_head(page, _("place"), POSITION_WIDTH, replicas, page->cell_max);
    size_t first = divergence > ORDER_ROWS_BEFORE ? divergence - ORDER_ROWS_BEFORE : 1;
    for (size_t place = first; place <= divergence + ORDER_ROWS_AFTER; place++) {
        uint32_t reference = command_at(history, judgement->replicas[0], place);
        fprintf(page->out, "    %s %5zu ", place == divergence ? "→" : " ", place);
        for (size_t r = 0; r < replicas; r++) {
            uint32_t command = command_at(history, judgement->replicas[r], place);
            buffer_clear(&page->scratch);
            if (command != HISTORY_NONE) {
                tell_command(&page->scratch, history, command);
            }
            fputs("  ", page->out);
            page_print_cell(page, command == reference ? STYLE_PLAIN : STYLE_BAD, buffer_text(&page->scratch),
                            page->cell_max);
        }
        fputc('\n', page->out);
    }
}

/* ---- summary ---- */

static void print_scratch(const struct page *page)
{
    page_print_line(page, buffer_text(&page->scratch), 0, 4);
    fputc('\n', page->out);
}

static void print_clients(struct page *page)
{
    const struct clients_summary *clients = &page->report->judgement->clients;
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

/* "  06:14:26.708732  " */
static void print_time(const struct page *page, uint32_t event)
{
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(history_time(page->report->history, event), time);
    page_set_style(page, STYLE_FAINT);
    fprintf(page->out, "  %.15s  ", time + 11);
    page_set_style(page, STYLE_PLAIN);
}

/* Kills, pauses and the like: "06:14:26.708732  kill node2" */
static void print_interventions(struct page *page)
{
    const struct history *history = page->report->history;
    size_t shown = MIN(INTERVENTIONS_SHOWN, history->intervention_count);

    for (size_t i = 0; i < shown; i++) {
        uint32_t event = history->interventions[i].event;
        buffer_clear(&page->scratch);
        tell_intervention(&page->scratch, history, event);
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

/* "06:14:27.451  the longest time without an answer: 743 ms" */
static void print_silence(struct page *page)
{
    const struct silence *silence = &page->report->judgement->clients.silence;

    if (silence->longest_us < 0) {
        return;
    }
    if (silence->after == HISTORY_NONE) {
        fprintf(page->out, _("  the longest time without an answer: %.0f ms, to the end\n"),
                (double)silence->longest_us / 1000);
        return;
    }
    print_time(page, silence->after);
    fprintf(page->out, _("the longest time without an answer: %.0f ms\n"),
            (double)silence->longest_us / 1000);
}

static void print_summary(struct page *page)
{
    const struct judgement *judgement = page->report->judgement;
    struct buffer *line = &page->scratch;

    buffer_clear(line);
    buffer_add_string(line, "  ");
    buffer_add_format(line, ngettext("%" PRIu64 " node", "%" PRIu64 " nodes", judgement->nodes),
                      judgement->nodes);
    if (judgement->coordinators > 0) {
        buffer_add_format(line,
                          ngettext(", %" PRIu64 " other process", ", %" PRIu64 " other processes",
                                   judgement->coordinators),
                          judgement->coordinators);
    }
    buffer_add_format(line, ngettext(", %" PRIu64 " command", ", %" PRIu64 " commands", judgement->commands),
                      judgement->commands);
    buffer_add_format(line,
                      ngettext(", %" PRIu64 " delivery", ", %" PRIu64 " deliveries", judgement->deliveries),
                      judgement->deliveries);
    buffer_add_string(line, page->report->history->running ? _("; still running (no stop event)") : "");
    fputc('\n', page->out);
    print_scratch(page);
    print_clients(page);
    print_interventions(page);
    print_silence(page);
    fputc('\n', page->out);
}

static void print_problems(struct page *page)
{
    const struct history *history = page->report->history;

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

static size_t title_width(const struct judgement *judgement)
{
    size_t width = 0;

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        size_t here = text_width(text_of(guarantee_title(g)));
        width = !judgement->verdicts[g].not_applicable && here > width ? here : width;
    }
    return width + 1;
}

static void print_verdicts(struct page *page)
{
    static const enum style styles[] = {
        [OUTCOME_HOLDS] = STYLE_GOOD, [OUTCOME_VIOLATED] = STYLE_BAD, [OUTCOME_UNKNOWN] = STYLE_DOUBT};
    const struct judgement *judgement = page->report->judgement;
    size_t width = title_width(judgement);
    size_t sign_end = page->report->history->running ? 5 : 3; /* column */

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        const struct verdict *verdict = &judgement->verdicts[g];
        if (verdict->not_applicable) {
            continue;
        }
        page_print_padded(page, "", sign_end - text_width(text_of(verdict_sign(verdict))));
        page_print(page, verdict->so_far ? STYLE_DOUBT : styles[verdict->outcome], verdict_sign(verdict));
        fputc(' ', page->out);
        page_print_padded(page, guarantee_title(g), width + 1);
        buffer_clear(&page->scratch);
        if (verdict->so_far) {
            buffer_add_format(&page->scratch, "%s: ", _("so far"));
        }
        buffer_add(&page->scratch, verdict->finding.bytes, verdict->finding.length);
        page_print_line(page, buffer_text(&page->scratch), sign_end + 2 + width, sign_end + 2 + width);
        fputc('\n', page->out);
    }
}

static void print_proofs(struct page *page)
{
    for (enum guarantee g = page->report->judgement->first; g < page->report->judgement->end; g++) {
        if (page->report->judgement->verdicts[g].outcome == OUTCOME_VIOLATED) {
            fputc('\n', page->out);
            print_counterexample(page, g);
        }
    }
    print_differences(page);
    print_orders(page);
}

void report_text(const struct report *report, FILE *out, bool colour)
{
    struct page page = page_on(report, out, colour);
    bool is_terminal = page.width > 0;

    if (is_terminal) { /* the verdicts come last, so that they stay on the screen */
        print_proofs(&page);
    }
    print_summary(&page);
    print_problems(&page);
    print_verdicts(&page);
    if (!is_terminal) {
        print_proofs(&page);
    }
    fputc('\n', out);
    fflush(out);
    buffer_free(&page.scratch);
}
