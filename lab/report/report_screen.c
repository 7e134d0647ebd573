/* A judgement on one screen. The length of its sentences depends on the logs and on the language, so this
 * module drafts the screen in memory, and leaves out more and more until the draft fits. */
#include "common/base/words.h"
#include "common/system/terminal.h"
#include "lab/report/level_verdict.h"
#include "lab/report/luck.h"
#include "lab/report/report_parts.h"

#include <stdlib.h>
#include <sys/param.h>

#define SCREEN_ROWS_MIN 24

/* Each level also leaves out what the levels above it do. */
enum brevity {
    SHOW_EVERYTHING,
    GROUP_HELD,  /* the guarantees that hold share a line */
    BRIEF_NOTES, /* a short summary, one warning, and only the command that tests a lucky guarantee */
    GROUP_VIOLATED,
    OMIT_EVIDENCE,
    OMIT_SUMMARY,
    GROUP_UNKNOWN,
    OMIT_TABLE,
};

struct layout {
    enum brevity brevity;
    enum guarantee chosen; /* the violation that the screen is about, or GUARANTEE_COUNT */
    bool has_brief_table, has_explanation;
    struct text footer;
};

/* ---- the counterexample ---- */

static bool is_broken(const struct report *report, enum guarantee guarantee)
{
    return level_demands(report, guarantee) &&
           report->judgement.verdicts[guarantee].outcome == OUTCOME_VIOLATED;
}

/* True if the explanation tells what a fault did. Delays do not count, because they only make races more
 * likely. */
static bool shows_fault(const struct report *report, enum guarantee guarantee)
{
    const struct verdict *verdict = &report->judgement.verdicts[guarantee];

    if (!is_broken(report, guarantee) || verdict->is_race) {
        return false;
    }
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        const struct event *line = &verdict->history->events[verdict->evidence[i]];
        if (event_is_intervention(line) ||
            history_is_fault(verdict->history, line, "loss reorder partition")) {
            return true;
        }
    }
    /* Without a race, these violations need a lost or repeated command, and so a fault. */
    return guarantee == GUARANTEE_CONVERGENCE || guarantee == GUARANTEE_DELIVERY ||
           guarantee == GUARANTEE_NO_DUPLICATES;
}

/* Returns GUARANTEE_COUNT if none is violated. The effect of a fault comes before a race, which may be
 * chance. The explanation of convergence has both the harm and its cause. In the chat, two primaries are the
 * cause of the other violations. */
static enum guarantee choose_counterexample(const struct report *report)
{
    static const enum guarantee preferred[] = {GUARANTEE_CONVERGENCE, GUARANTEE_TOTAL, GUARANTEE_ONE_PRIMARY};

    if (shows_fault(report, GUARANTEE_CONVERGENCE)) {
        return GUARANTEE_CONVERGENCE;
    }
    for (enum guarantee g = report->judgement.first; g < report->judgement.end; g++) {
        if (shows_fault(report, g)) {
            return g;
        }
    }
    for (size_t i = 0; i < COUNT_OF(preferred); i++) {
        if (is_broken(report, preferred[i])) {
            return preferred[i];
        }
    }
    enum guarantee first = 0;
    while (first < GUARANTEE_COUNT && !is_broken(report, first)) {
        first++;
    }
    return first;
}

static void print_counterexample(struct page *page, enum guarantee chosen, enum brevity brevity)
{
    const struct judgement *judgement = &page->report->judgement;

    if (brevity < OMIT_EVIDENCE) {
        report_print_counterexample(page, chosen);
    } else {
        page_print_entry(page, STYLE_BAD, "✗ ", guarantee_title(chosen),
                         buffer_text(&judgement->verdicts[chosen].explanation));
    }
    fputc('\n', page->out);
}

/* ---- verdicts that share a line ---- */

/* If the screen has no room for the finding, it says only that a ✓ was not tested. */
static struct text finding_of(const struct verdict *verdict, enum brevity brevity)
{
    static const enum brevity grouped_from[] = {[OUTCOME_HOLDS] = GROUP_HELD,
                                                [OUTCOME_VIOLATED] = GROUP_VIOLATED,
                                                [OUTCOME_UNKNOWN] = GROUP_UNKNOWN};

    if (brevity < grouped_from[verdict->outcome]) {
        return buffer_text(&verdict->finding);
    }
    return text_of(verdict->is_untested ? _("not tested") : "");
}

/* Replaces `out` by the words that follow a guarantee's title, and returns them. They may be empty. */
static struct text remark_on(const struct report *report, enum guarantee guarantee, enum brevity brevity,
                             struct buffer *out)
{
    const struct verdict *verdict = &report->judgement.verdicts[guarantee];
    const struct text pieces[] = {text_of(verdict->so_far ? _("so far") : ""),
                                  text_of(luck_mark(report, guarantee)), finding_of(verdict, brevity)};

    buffer_clear(out);
    for (size_t i = 0; i < COUNT_OF(pieces); i++) {
        if (pieces[i].length > 0) {
            buffer_add_string(out, out->length > 0 ? "; " : "");
            buffer_add_text(out, pieces[i]);
        }
    }
    return text_of(buffer_string(out));
}

/* Prints the sign and the title after `column`, or on a new line. Returns the column behind them. */
static size_t print_title(const struct page *page, enum guarantee guarantee, size_t column)
{
    const char *sign = verdict_sign(&page->report->judgement.verdicts[guarantee]);
    size_t width = text_width(text_of(STRING_OF("  %s %s", sign, guarantee_title(guarantee))));

    if (column > 0 && column + width + 1 >= page->width) {
        fputc('\n', page->out);
        column = 0;
    }
    fputs("  ", page->out);
    page_print(page, report_style_of(page->report, guarantee), sign);
    fprintf(page->out, " %s", guarantee_title(guarantee));
    return column + width;
}

/* Prints `first` and all later guarantees with the same outcome and the same remark, and then that remark. */
static void print_group(struct page *page, enum guarantee first, enum brevity brevity, bool *is_printed)
{
    const struct judgement *judgement = &page->report->judgement;
    const struct verdict *verdict = &judgement->verdicts[first];
    struct buffer room = {};
    struct text remark = remark_on(page->report, first, brevity, &room);
    struct buffer *words = &page->scratch;
    size_t column = 0;
    size_t count = 0;

    for (enum guarantee g = first; g < judgement->end; g++) {
        const struct verdict *other = &judgement->verdicts[g];
        if (level_demands(page->report, g) && other->outcome == verdict->outcome &&
            text_equal(remark, remark_on(page->report, g, brevity, words))) {
            column = print_title(page, g, column);
            is_printed[g] = true;
            count++;
        }
    }
    if (remark.length > 0) {
        buffer_clear(words);
        buffer_add_string(words, count > 1 ? _(" (each: ") : " (");
        buffer_add_text(words, remark);
        buffer_add_char(words, ')');
        page_print_line(page, buffer_text(words), column, 4);
    }
    fputc('\n', page->out);
    buffer_free(&room);
}

static void print_groups(struct page *page, enum brevity brevity)
{
    const struct judgement *judgement = &page->report->judgement;
    bool is_printed[GUARANTEE_COUNT] = {false};

    for (enum outcome outcome = OUTCOME_HOLDS; outcome <= OUTCOME_UNKNOWN; outcome++) {
        for (enum guarantee g = judgement->first; g < judgement->end; g++) {
            const struct verdict *verdict = &judgement->verdicts[g];
            if (verdict->outcome == outcome && level_demands(page->report, g) && !is_printed[g]) {
                print_group(page, g, brevity, is_printed);
            }
        }
    }
}

/* ---- the screen ---- */

/* Says what the part does not promise. Below a ✗, advice on lucky guarantees would seem to be about that ✗.
 */
static void print_promises(const struct page *page, struct layout layout)
{
    if (layout.chosen != GUARANTEE_COUNT) {
        if (layout.brevity < OMIT_SUMMARY) {
            luck_print_expected(page, page->report, layout.chosen);
        }
        luck_print_search(page, page->report);
    } else if (layout.brevity < BRIEF_NOTES) {
        luck_print(page, page->report, "");
    } else {
        luck_print_briefly(page, page->report);
    }
}

static void print_screen(struct page *page, struct layout layout)
{
    enum brevity brevity = layout.brevity;

    report_print_subject(page);
    report_print_outage(page);
    bool has_answer = report_print_answer(page);
    if (brevity < OMIT_SUMMARY) {
        report_print_summary(page, brevity >= BRIEF_NOTES);
    }
    if (brevity < OMIT_SUMMARY || has_answer) {
        fputc('\n', page->out);
    }
    report_print_problems(page, brevity < BRIEF_NOTES ? HISTORY_PROBLEMS_MAX : 1);
    if (brevity < GROUP_HELD) {
        report_print_verdicts(page);
    } else {
        print_groups(page, brevity);
    }
    level_print_others(page);
    if (brevity < OMIT_TABLE) {
        report_print_best_table(page, layout.has_explanation ? layout.chosen : GUARANTEE_COUNT,
                                layout.has_brief_table);
    }
    fputc('\n', page->out);
    if (layout.has_explanation) {
        print_counterexample(page, layout.chosen, brevity);
    }
    print_promises(page, layout);
    fwrite(layout.footer.bytes, 1, layout.footer.length, page->out);
    if (brevity > SHOW_EVERYTHING && !text_contains(layout.footer, text_of(" --all"))) {
        fputs(_("  Add --all for every counterexample and warning.\n"), page->out);
    }
}

/* Counts the rows of a draft, including those of lines that the terminal wraps. */
static size_t count_rows(const struct page *page, struct layout layout)
{
    char *bytes = nullptr;
    size_t length = 0;
    struct page draft = {.report = page->report,
                         .out = open_memstream(&bytes, &length),
                         .width = page->width};
    size_t rows = 0;

    if (draft.out == nullptr) {
        return 0;
    }
    print_screen(&draft, layout);
    fclose(draft.out);
    for (struct text rest = {bytes, length}; rest.length > 0;) {
        size_t width = text_width(text_take(&rest, '\n'));
        rows += width == 0 ? 1 : howmany(width, page->width);
    }
    buffer_free(&draft.scratch);
    free(bytes);
    return rows;
}

static struct layout choose_layout(const struct page *page, size_t rows, struct text footer)
{
    enum guarantee chosen = choose_counterexample(page->report);
    struct layout layout = {.brevity = OMIT_SUMMARY,
                            .chosen = chosen,
                            .has_explanation = chosen != GUARANTEE_COUNT,
                            .footer = footer};

    /* A race in Parte 3 should show that the replicas agree. Explain its stale read only if there is room. */
    if (layout.has_explanation && luck_needs_wait(page->report, chosen) &&
        report_is_short_run(page->report)) {
        layout.has_explanation = count_rows(page, layout) <= rows;
    }
    /* Keep the whole table if it fits without the summary and the log lines. */
    layout.has_brief_table = count_rows(page, layout) > rows;
    layout.brevity = SHOW_EVERYTHING;
    while (layout.brevity < OMIT_TABLE && count_rows(page, layout) > rows) {
        layout.brevity++;
    }
    return layout;
}

size_t report_screen_rows(FILE *out)
{
    size_t height = terminal_size(fileno(out)).rows;

    return MAX(height, SCREEN_ROWS_MIN) - 1; /* the shell's prompt needs the last one */
}

void report_screen(const struct report *report, FILE *out, bool colour, struct text footer)
{
    struct page page = page_on(out, colour);

    page.report = report;
    print_screen(&page, choose_layout(&page, report_screen_rows(out), footer));
    fflush(out);
    buffer_free(&page.scratch);
}
