#include "lab/report/level_verdict.h"

#include "common/base/words.h"
#include "lab/judge/promise.h"

const struct run_level *level_of(const struct report *report)
{
    return report->run != nullptr ? report->run->level : nullptr;
}

static bool is_judged(const struct judgement *judgement, enum guarantee guarantee)
{
    return guarantee >= judgement->first && guarantee < judgement->end &&
           !judgement->verdicts[guarantee].not_applicable;
}

bool level_demands(const struct report *report, enum guarantee guarantee)
{
    const struct run_level *level = level_of(report);

    return is_judged(&report->judgement, guarantee) &&
           (level == nullptr || (level->demands & 1U << promise_of(guarantee)) != 0);
}

/* ---- the outcome ---- */

/* Appends the titles of the demanded guarantees with this outcome. Returns false if there are none. */
static bool find_titles(const struct report *report, enum outcome outcome, struct buffer *titles)
{
    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        if (level_demands(report, g) && report->judgement.verdicts[g].outcome == outcome) {
            buffer_add_format(titles, "%s%s", titles->length > 0 ? ", " : "", guarantee_title(g));
        }
    }
    return titles->length > 0;
}

/* True if a write that a survivor got after the lab's first kill has been delivered. */
static bool has_write_after_kill(const struct history *history)
{
    size_t kill = 0;

    while (kill < history->intervention_count &&
           history->events[history->interventions[kill].event].kind != EVENT_KILL) {
        kill++;
    }
    for (size_t i = 0; kill < history->intervention_count && i < history->command_count; i++) {
        const struct command_record *command = &history->commands[i];
        bool is_of_survivor =
            command->sender_process != HISTORY_NONE && process_is_correct(history, command->sender_process);

        if (is_of_survivor && command->delivery != HISTORY_NONE &&
            history_time(history, command->first_event) >
                history_time(history, history->interventions[kill].event)) {
            return true;
        }
    }
    return false;
}

/* True if later deliveries could mend each violation, and the program has a timer that may bring them about.
 */
static bool may_still_deliver(const struct report *report)
{
    const struct verdict *verdicts = report->judgement.verdicts;

    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        bool is_final = g != GUARANTEE_DELIVERY && g != GUARANTEE_CONVERGENCE;
        if (is_final && level_demands(report, g) && verdicts[g].outcome == OUTCOME_VIOLATED) {
            return false;
        }
    }
    return verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_VIOLATED && report->run->has_used_timer &&
           !level_of(report)->is_takeover;
}

static enum outcome explain(const struct report *report, struct buffer *titles, struct buffer *reason)
{
    const struct run_level *level = level_of(report);
    bool is_broken = find_titles(report, OUTCOME_VIOLATED, titles);
    bool has_stopped = level->is_takeover && !has_write_after_kill(&report->history);

    if ((is_broken || has_stopped) && report->run->late_ms > 0) {
        buffer_add_format(reason,
                          _("a message or a timer was %u ms late, which breaks the level's assumption about "
                            "time; repeat the run on a less busy machine"),
                          report->run->late_ms);
        return OUTCOME_UNKNOWN;
    }
    if (may_still_deliver(report)) {
        buffer_add_string(reason, _("deliveries are missing, but the program's timer may still cause them"));
        return OUTCOME_UNKNOWN;
    }
    if (is_broken) {
        buffer_add_format(reason, _("this run breaks %s"), buffer_string(titles));
        return OUTCOME_VIOLATED;
    }
    if (has_stopped) {
        buffer_add_format(reason, _("no survivor accepted a write within %d s"), RUN_TAKEOVER_SECONDS);
        return OUTCOME_VIOLATED;
    }
    if (find_titles(report, OUTCOME_UNKNOWN, titles)) {
        buffer_add_format(reason, _("the logs cannot decide %s"), buffer_string(titles));
        if (level->is_takeover && !report->history.reports_leading) { /* a refused write then looks lost */
            buffer_add_string(reason, _("; call node_report_lead() when a node begins to lead"));
        }
        return OUTCOME_UNKNOWN;
    }
    if (report->judgement.deliveries == 0) {
        buffer_add_string(reason, _("no node delivered a command"));
        return OUTCOME_VIOLATED;
    }
    buffer_add_string(reason, _(level->result));
    return OUTCOME_HOLDS;
}

enum outcome level_judge(const struct report *report, struct buffer *reason)
{
    struct buffer titles = {};
    struct buffer unused = {};
    enum outcome outcome = explain(report, &titles, reason != nullptr ? reason : &unused);

    buffer_free(&titles);
    buffer_free(&unused);
    return outcome;
}

/* ---- on the screen ---- */

void level_print_verdict(const struct page *page)
{
    static const struct {
        const char *sign;
        enum style style;
    } marks[] = {[OUTCOME_HOLDS] = {"✓ ", STYLE_GOOD},
                 [OUTCOME_VIOLATED] = {"✗ ", STYLE_BAD},
                 [OUTCOME_UNKNOWN] = {"? ", STYLE_DOUBT}};
    struct buffer reason = {};
    enum outcome outcome = level_judge(page->report, &reason);

    page_print_entry(page, marks[outcome].style, marks[outcome].sign, level_of(page->report)->name,
                     buffer_text(&reason));
    buffer_free(&reason);
}

void level_print_others(const struct page *page)
{
    const struct judgement *judgement = &page->report->judgement;
    struct buffer line = {};

    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        if (is_judged(judgement, g) && !level_demands(page->report, g)) {
            buffer_add_string(&line, line.length == 0 ? _("  Not demanded: ") : ", ");
            buffer_add_format(&line, "%s %s", verdict_sign(&judgement->verdicts[g]), guarantee_title(g));
        }
    }
    if (line.length > 0) {
        page_print_line(page, buffer_text(&line), 0, 4);
        fputc('\n', page->out);
    }
    buffer_free(&line);
}
