/* A judgement as text: summary, verdicts, counterexamples, and tables of the differences. */
#include "common/base/words.h"
#include "common/system/clock.h"
#include "lab/judge/history/sentence.h"
#include "lab/report/level_verdict.h"
#include "lab/report/luck.h"
#include "lab/report/report_parts.h"

#include <inttypes.h>
#include <sys/param.h>

#define PLACE_WIDTH         16
#define PLACE_MAX           80
#define UUID_SHOWN          8
#define TABLE_INDENT        6
#define INTERVENTIONS_SHOWN 8
#define INTERVENTIONS_BRIEF 2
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
static void describe_event(struct buffer *out, const struct history *history, uint32_t number, bool with_time)
{
    static const char *const statuses[] = {N_("ok"), N_("error"), N_("unknown")};
    const struct event *event = &history->events[number];
    const struct operation *operation = history_operation_of(history, event->command);
    struct text node = history_process_name(history, event->process);
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(event->wall_us, time);
    if (with_time && (!history->untimed || event->wall_us != 0)) {
        buffer_add_format(out, "%.15s  ", time + DATE_LENGTH);
    }
    int node_bytes = (int)(NODE_WIDTH + node.length - text_width(node)); /* printf pads by bytes */
    buffer_add_format(out, "%-*.*s %-8s ", node_bytes, (int)node.length, node.bytes,
                      event_kind_name(event->kind));
    if (event->kind == EVENT_FAULT) { /* "loss ", "delay 26 ms " */
        const char *form = event->fault.delay_ms != LOG_RECORD_NO_NUMBER ? "{1} {2} ms " : "{1} ";
        sentence_add(out, history, form, the_name(event->fault.name), the_count(event->fault.delay_ms));
    } else if (event->kind == EVENT_NETWORK) {
        buffer_add_string(out, "settings");
    } else if (event_keeps_write(event)) {
        describe_kept_write(out, history, number);
    }
    if (event->command != HISTORY_NONE) {
        describe_logged(out, history, number);
    }
    if (operation != nullptr &&
        operation->complete == number) { /* the value that a GET read, and the status */
        buffer_add_string(out, operation->value != NAMES_NONE ? " → " : "");
        describe_value(out, history, operation->value);
        buffer_add_format(out, "  %s", _(statuses[operation->status]));
    }
    describe_intervention(out, history, number);
    describe_number(out, event->kind == EVENT_RECOVER ? "installed_seq" : "seq", event->seq);
    describe_number(out, "epoch", event->epoch);
    describe_number(out, "ordem_local", event->ordem_local);
    if (history_has_stored(history, number)) {
        buffer_add_string(out, event->deliver.stored != NAMES_NONE ? "  stored=" : "  stored=null");
        describe_value(out, history, event->deliver.stored);
    }
    if (history_other_key(history, number, 0) != nullptr) {
        buffer_add_string(out, "  also_stored=");
        describe_other_keys(out, history, number);
    }
}

static void print_evidence(struct page *page, uint32_t number, size_t place_width, bool with_time)
{
    const struct event *event = &page->report->history.events[number];
    char place[PLACE_MAX];

    write_place(page, event, place);
    buffer_clear(&page->scratch);
    describe_event(&page->scratch, &page->report->history, number, with_time);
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

/* On a narrow terminal, the lines omit their times rather than wrap. */
static bool has_room_for_times(struct page *page, const struct verdict *verdict, size_t place_width)
{
    for (size_t i = 0; page->width > 0 && i < verdict->evidence_count; i++) {
        buffer_clear(&page->scratch);
        describe_event(&page->scratch, &page->report->history, verdict->evidence[i], true);
        if (TABLE_INDENT + place_width + 1 + text_width(buffer_text(&page->scratch)) >= page->width) {
            return false;
        }
    }
    return true;
}

void report_print_counterexample(struct page *page, enum guarantee guarantee)
{
    const struct verdict *verdict = &page->report->judgement.verdicts[guarantee];
    size_t width = PLACE_WIDTH;
    char place[PLACE_MAX];

    page_print_entry(page, STYLE_BAD, "✗ ", guarantee_title(guarantee), buffer_text(&verdict->explanation));
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        write_place(page, &page->report->history.events[verdict->evidence[i]], place);
        width = MAX(width, text_width(text_of(place)));
    }
    bool with_time = has_room_for_times(page, verdict, width);
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        print_evidence(page, verdict->evidence[i], width, with_time);
    }
}

/* ---- summary ---- */

static void print_scratch(const struct page *page)
{
    page_print_line(page, buffer_text(&page->scratch), 0, 4);
    fputc('\n', page->out);
}

static void print_clients(struct page *page, bool is_brief)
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
    if (clients->p50_us >= 0 && !is_brief) {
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
static void print_interventions(struct page *page, size_t most)
{
    const struct history *history = &page->report->history;
    size_t shown = MIN(most, history->intervention_count);

    for (size_t i = 0; i < shown; i++) {
        uint32_t event = history->interventions[i].event;
        buffer_clear(&page->scratch);
        describe_intervention(&page->scratch, history, event);
        if (history->interventions[i].too_late) {
            buffer_add_string(&page->scratch, _(": too late, after the last command"));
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

    if (page->report->judgement.clients.outage.count > 0) {
        return; /* the end of the run decided how long the silence lasted */
    }
    if (silence->after != HISTORY_NONE) {
        print_time(page, silence->after);
        fprintf(page->out, _("end of the longest time without an ok: %.0f ms\n"), ms);
    } else if (silence->longest_us >= 0) {
        fprintf(page->out, _("  the longest time without an ok: %.0f ms, to the end\n"), ms);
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

static void print_counts(struct page *page)
{
    const struct judgement *judgement = &page->report->judgement;
    const struct run_options *run = page->report->run;
    struct buffer *line = &page->scratch;

    buffer_clear(line);
    buffer_add_string(line, "  ");
    if (run != nullptr) {
        bool lacks_majority = run_has_quorum(run) && run->quorum != nullptr && !run_needs_majority(run);
        buffer_add_format(line, "%s, %s%s: ", run->part, run_program_title(run),
                          lacks_majority ? ", QUORUM=none" : "");
    }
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
    print_scratch(page);
}

void report_print_subject(struct page *page)
{
    buffer_clear(&page->scratch);
    buffer_add_string(&page->scratch, "  ");
    if (page->report->run == nullptr && subject_describe(page->report, &page->scratch)) {
        print_scratch(page);
    }
}

void report_print_outage(struct page *page)
{
    buffer_clear(&page->scratch);
    /* A level's verdict says whether the service must go on. */
    if (level_of(page->report) == nullptr &&
        outage_describe(&page->report->history, &page->report->judgement.clients.outage, &page->scratch)) {
        page_print(page, STYLE_BAD, "  ! ");
        page_set_style(page, STYLE_STRONG);
        page_print_line(page, buffer_text(&page->scratch), 4, 4);
        page_set_style(page, STYLE_PLAIN);
        fputs("\n\n", page->out);
    }
}

/* Claims no more than the verdict does. */
static void describe_agreement(const struct report *report, enum guarantee guarantee, struct buffer *out)
{
    const struct judgement *judgement = &report->judgement;
    bool has_all = judgement->replica_count == judgement->nodes;

    buffer_add_format(out, has_all ? _("The %zu replicas agree") : _("The %zu remaining replicas agree"),
                      judgement->replica_count);
    buffer_add_string(out, judgement->has_older_data ? _(" on the writes in these logs") : "");
    buffer_add_string(out, judgement->verdicts[guarantee].so_far ? _(" so far") : "");
    buffer_add_string(out, luck_remark(report, guarantee) != nullptr
                               ? _(", but this part does not promise that")
                               : "");
}

static enum guarantee guarantee_of_agreement(const struct judgement *judgement)
{
    return judgement->first == GUARANTEE_KEPT ? GUARANTEE_EQUAL : GUARANTEE_CONVERGENCE;
}

const struct verdict *report_find_agreement(const struct report *report)
{
    const struct judgement *judgement = &report->judgement;
    enum guarantee guarantee = guarantee_of_agreement(judgement);

    return judgement_why_unjudged(judgement, guarantee).bytes == nullptr ? &judgement->verdicts[guarantee]
                                                                         : nullptr;
}

void report_describe_answer(const struct report *report, struct buffer *out)
{
    enum guarantee guarantee = guarantee_of_agreement(&report->judgement);
    const struct verdict *verdict = &report->judgement.verdicts[guarantee];

    if (verdict->outcome == OUTCOME_HOLDS) {
        describe_agreement(report, guarantee, out);
    } else if (verdict->outcome == OUTCOME_UNKNOWN) {
        buffer_add_string(out, _("The logs cannot tell whether the replicas agree"));
    } else {
        buffer_add_string(out, _("The replicas differ: "));
        if (guarantee == GUARANTEE_CONVERGENCE) {
            report_describe_difference(report, out);
        } else {
            buffer_add_text(out, buffer_text(&verdict->explanation));
        }
    }
    buffer_add_char(out, '.');
}

bool report_print_answer(struct page *page)
{
    struct buffer *line = &page->scratch;

    if (level_of(page->report) != nullptr) {
        level_print_verdict(page);
        return true;
    }
    if (report_find_agreement(page->report) == nullptr) {
        return false;
    }
    buffer_clear(line);
    report_describe_answer(page->report, line);
    fputs("  ", page->out);
    page_set_style(page, STYLE_STRONG);
    page_print_line(page, buffer_text(line), 2, 4);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
    return true;
}

void report_print_summary(struct page *page, bool is_brief)
{
    print_counts(page);
    print_left_out(page);
    print_clients(page, is_brief);
    print_interventions(page, is_brief ? INTERVENTIONS_BRIEF : INTERVENTIONS_SHOWN);
    print_silence(page);
}

void report_print_problems(struct page *page, size_t most)
{
    const struct history *history = &page->report->history;
    size_t shown = MIN(most, history->problem_count);
    uint64_t further = history->further_problems + history->problem_count - shown;

    for (size_t i = 0; i < shown; i++) {
        page_print(page, STYLE_DOUBT, "  ! ");
        page_print_line(page, text_of(history->problems[i].text), 4, 4);
        fputc('\n', page->out);
    }
    if (further > 0) {
        fprintf(page->out, _("  ! and %" PRIu64 " more like these\n"), further);
    }
    if (shown > 0) {
        fputc('\n', page->out);
    }
}

/* ---- verdicts ---- */

enum style report_style_of(const struct report *report, enum guarantee guarantee)
{
    static const enum style styles[] = {[OUTCOME_HOLDS] = STYLE_GOOD,
                                        [OUTCOME_VIOLATED] = STYLE_BAD,
                                        [OUTCOME_UNKNOWN] = STYLE_DOUBT};
    const struct verdict *verdict = &report->judgement.verdicts[guarantee];
    bool is_qualified = verdict->so_far || verdict->is_untested || luck_remark(report, guarantee) != nullptr;

    return is_qualified ? STYLE_DOUBT : styles[verdict->outcome];
}

void report_print_verdicts(struct page *page)
{
    const struct judgement *judgement = &page->report->judgement;
    size_t sign_end = page->report->history.running ? 5 : 3; /* the column after the sign */
    size_t width = 0;                                        /* the longest title, plus a space */

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        if (level_demands(page->report, g)) {
            width = MAX(width, text_width(text_of(guarantee_title(g))) + 1);
        }
    }
    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        const struct verdict *verdict = &judgement->verdicts[g];
        if (!level_demands(page->report, g)) {
            continue;
        }
        page_print_padded(page, "", sign_end - text_width(text_of(verdict_sign(verdict))));
        const char *mark = luck_mark(page->report, g);
        page_print(page, report_style_of(page->report, g), verdict_sign(verdict));
        fputc(' ', page->out);
        page_print_padded(page, guarantee_title(g), width + 1);
        buffer_clear(&page->scratch);
        if (verdict->so_far) {
            buffer_add_format(&page->scratch, "%s: ", _("so far"));
        }
        buffer_add_text(&page->scratch, buffer_text(&verdict->finding));
        if (mark != nullptr) {
            buffer_add_format(&page->scratch, " (%s)", mark);
        }
        page_print_line(page, buffer_text(&page->scratch), sign_end + 2 + width, sign_end + 2 + width);
        fputc('\n', page->out);
    }
}

static void print_proofs(struct page *page)
{
    const struct judgement *judgement = &page->report->judgement;

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        if (judgement->verdicts[g].outcome == OUTCOME_VIOLATED && level_demands(page->report, g)) {
            fputc('\n', page->out);
            report_print_counterexample(page, g);
        }
    }
    if (level_of(page->report) == nullptr || level_demands(page->report, GUARANTEE_TOTAL)) {
        report_print_tables(page); /* they show where the replicas differ */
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
    fputc('\n', out);
    report_print_subject(&page);
    report_print_outage(&page);
    if (is_terminal || level_of(report) != nullptr) {
        report_print_answer(&page);
    }
    report_print_summary(&page, false);
    fputc('\n', out);
    report_print_problems(&page, HISTORY_PROBLEMS_MAX);
    report_print_verdicts(&page);
    level_print_others(&page);
    luck_print(&page, report, "\n");
    if (!is_terminal) {
        print_proofs(&page);
    }
    fputc('\n', out);
    fflush(out);
    buffer_free(&page.scratch);
}
