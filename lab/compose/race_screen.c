#include "lab/compose/race_screen.h"

#include "common/base/words.h"
#include "common/config.h"
#include "lab/judge/promise.h"
#include "lab/report/luck.h"

#include <unistd.h>

#define COLUMNS    80 /* without a terminal */
#define KEY_WIDTH  8
#define CELL_WIDTH 11

static struct page open_page(void)
{
    struct page page = page_on(stdout, isatty(STDOUT_FILENO) && config_text("NO_COLOR", NULL) == NULL);

    if (page.width == 0) {
        page.width = COLUMNS;
    }
    return page;
}

static void print_paragraph(const struct page *page, struct text text)
{
    fputs("\n  ", page->out);
    page_print_wrapped(page, text, 2, 2);
    fputc('\n', page->out);
}

static bool is_chat(const struct part_plan *plan)
{
    return plan->users == USERS_ZMQ;
}

void race_screen_begin(const struct part_plan *plan, const struct fault_settings *network)
{
    const struct page page = open_page();
    struct buffer words = {0};

    if (is_chat(plan)) {
        buffer_add_string(&words,
                          _("Users A, B and C publish in one channel at the same moment, five times."));
    } else {
        buffer_add_string(&words, _("Clients A, B and C write the same key at the same moment, five times."));
    }
    if (network->hold[0] != '\0') {
        buffer_add_string(&words,
                          _(" The lab holds the writes, and passes them to each node in another order."));
    }
    if (network->delay_max_ms > 0) {
        buffer_add_format(&words, _(" The network delays each message by %u to %u ms."),
                          network->delay_min_ms, network->delay_max_ms);
    }
    if (network->reorder > 0) {
        buffer_add_string(&words, _(" It also reorders some."));
    }
    fputs("  ", page.out); /* the screen has no room for an empty first line */
    page_print_wrapped(&page, buffer_text(&words), 2, 2);
    fputc('\n', page.out);
    fflush(page.out);
    buffer_free(&words);
}

/* ---- the replicas, side by side ---- */

/* A store keeps the last value of a key. The chat keeps all messages, in an order. */
static void write_content(const struct part_plan *plan, const struct tally_replica *replica, unsigned round,
                          struct buffer *out)
{
    const char *last = tally_last_value(replica, round);

    buffer_clear(out);
    if (last == NULL) {
        buffer_add_string(out, "–");
    } else if (is_chat(plan)) {
        tally_write_order(replica, round, out);
    } else {
        buffer_add_string(out, last);
    }
}

static void print_table_head(const struct page *page, const struct part_plan *plan, const struct tally *tally)
{
    fputs("\n  ", page->out);
    page_set_style(page, STYLE_STRONG);
    page_print_padded(page, is_chat(plan) ? _("round") : _("key"), KEY_WIDTH);
    page_print_padded(page, _("written"), CELL_WIDTH + 2);
    for (size_t i = 0; i < tally->replica_count; i++) {
        page_print_padded(page, tally->replicas[i].name, CELL_WIDTH);
    }
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

static void print_written(const struct page *page, const struct tally *tally, unsigned round)
{
    struct buffer values = {0};

    for (unsigned write = round * RACE_WRITERS; write < (round + 1) * RACE_WRITERS; write++) {
        if (tally->is_sent[write]) {
            buffer_add_format(&values, "%s%s", values.length > 0 ? ", " : "", race_value(write));
        }
    }
    page_print_padded(page, buffer_string(&values), CELL_WIDTH + 2);
    buffer_free(&values);
}

/* Returns true if the replicas differ in this round. */
static bool print_round(const struct page *page, const struct part_plan *plan, const struct tally *tally,
                        unsigned round)
{
    struct buffer first = {0};
    struct buffer content = {0};
    bool differs = false;

    fputs("  ", page->out);
    page_print_padded(page, is_chat(plan) ? STRING_OF("%u", round + 1) : race_key(round), KEY_WIDTH);
    print_written(page, tally, round);
    write_content(plan, &tally->replicas[0], round, &first);
    for (size_t i = 0; i < tally->replica_count; i++) {
        write_content(plan, &tally->replicas[i], round, &content);
        differs |= !text_equal(buffer_text(&content), buffer_text(&first));
        page_print_padded(page, buffer_string(&content), CELL_WIDTH);
    }
    if (differs && !tally_is_complete(tally, round)) { /* a slow replica may still catch up */
        page_print(page, STYLE_DOUBT, _("incomplete"));
    } else if (differs) {
        page_print(page, STYLE_BAD, _("different"));
    } else if (tally->replica_count > 1 && tally_last_value(&tally->replicas[0], round) != NULL) {
        page_print(page, STYLE_GOOD, _("equal"));
    }
    fputc('\n', page->out);
    buffer_free(&first);
    buffer_free(&content);
    return differs;
}

/* ---- the verdicts ---- */

static void print_verdicts(const struct page *page, const struct report *report)
{
    static const struct {
        const char *sign;
        enum style style;
    } marks[] = {[OUTCOME_HOLDS] = {"✓ ", STYLE_GOOD},
                 [OUTCOME_VIOLATED] = {"✗ ", STYLE_BAD},
                 [OUTCOME_UNKNOWN] = {"? ", STYLE_DOUBT}};
    const struct judgement *judgement = &report->judgement;
    size_t column = page->width;

    fprintf(page->out, "\n  %s", _("The verdicts on these writes:"));
    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        const struct verdict *verdict = &judgement->verdicts[g];
        size_t width = strlen("  x ") + text_width(text_of(guarantee_title(g)));
        if (verdict->not_applicable) {
            continue;
        }
        if (column + width >= page->width) {
            fputc('\n', page->out);
            column = 0;
        }
        fputs("  ", page->out);
        bool is_lucky = luck_remark(report, g) != NULL;
        page_print(page, is_lucky ? STYLE_DOUBT : marks[verdict->outcome].style,
                   marks[verdict->outcome].sign);
        fputs(guarantee_title(g), page->out);
        column += width;
    }
    fputc('\n', page->out);
}

static bool is_violated(const struct judgement *judgement, enum guarantee guarantee)
{
    return guarantee >= judgement->first && guarantee < judgement->end &&
           judgement->verdicts[guarantee].outcome == OUTCOME_VIOLATED;
}

static bool is_broken_promise(const struct part_plan *plan, const struct judgement *judgement,
                              enum guarantee guarantee)
{
    return (is_chat(plan) || part_promises(plan, guarantee)) && is_violated(judgement, guarantee);
}

/* Returns a violated guarantee that the part promises, or GUARANTEE_COUNT. Total order comes first: it is the
 * lesson of the parts that promise it, and a rule that breaks it also breaks others. */
static enum guarantee find_broken_promise(const struct part_plan *plan, const struct judgement *judgement)
{
    if (is_broken_promise(plan, judgement, GUARANTEE_TOTAL)) {
        return GUARANTEE_TOTAL;
    }
    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        if (is_broken_promise(plan, judgement, g)) {
            return g;
        }
    }
    return GUARANTEE_COUNT;
}

/* The screen has room for one counterexample. Delays alone cannot cause the first two of this list. */
static void print_story(const struct page *page, const struct judgement *judgement, enum guarantee broken)
{
    const enum guarantee choices[] = {broken, GUARANTEE_NO_DUPLICATES, GUARANTEE_CONVERGENCE,
                                      GUARANTEE_TOTAL};

    for (size_t i = 0; i < COUNT_OF(choices); i++) {
        if (is_violated(judgement, choices[i])) {
            page_print_entry(page, STYLE_BAD, "✗ ", guarantee_title(choices[i]),
                             buffer_text(&judgement->verdicts[choices[i]].story));
            return;
        }
    }
}

/* ---- the conclusion ---- */

static const char *describe_replicas(const struct part_plan *plan, const struct tally *tally, bool differ)
{
    if (differ) {
        return plan->agrees ? _("The replicas differ.")
                            : _("The replicas differ, because each applied the writes in its own order.");
    }
    if (tally->is_shared) {
        return _("The leader stored all messages on the volume that the servers share.");
    }
    if (tally->replica_count == 1) {
        return _("Only one replica runs, so there is nothing to compare.");
    }
    if (is_chat(plan)) {
        return _("All servers hold the same messages, in the same order.");
    }
    return _("All replicas hold the same values.");
}

enum race_outcome race_screen_end(const struct part_plan *plan, const struct tally *tally,
                                  const struct report *report, bool lacks_coordinator)
{
    const struct page page = open_page();
    enum guarantee broken = find_broken_promise(plan, &report->judgement);
    unsigned missing = tally_count_sent(tally) - tally_count_arrived(tally);
    bool differ = false;

    print_table_head(&page, plan, tally);
    for (unsigned round = 0; round < RACE_ROUNDS; round++) {
        differ |= print_round(&page, plan, tally, round);
    }
    print_verdicts(&page, report);
    luck_print(&page, report, true, "");
    print_story(&page, &report->judgement, broken);

    if (broken != GUARANTEE_COUNT) {
        print_paragraph(&page, text_of(STRING_OF(_("%s promises \"%s\", and it broke that promise."),
                                                 plan->name, guarantee_title(broken))));
        return RACE_NOT_AS_PROMISED;
    }
    if (missing > 0 && lacks_coordinator) {
        print_paragraph(&page, text_of(STRING_OF(_("%u of %u writes did not reach all replicas."), missing,
                                                 tally_count_sent(tally))));
        return RACE_CANNOT_TELL;
    }
    if (missing > 0) {
        print_paragraph(&page,
                        text_of(STRING_OF(_("%u of %u writes did not reach all replicas. Either a "
                                            "member is down or slow, or the rule keeps commands back."),
                                          missing, tally_count_sent(tally))));
        return RACE_CANNOT_TELL;
    }
    print_paragraph(&page, text_of(describe_replicas(plan, tally, differ)));
    return differ && plan->agrees ? RACE_NOT_AS_PROMISED : RACE_AS_PROMISED;
}

void race_screen_warn(const char *sentence)
{
    const struct page page = open_page();

    fputs("  ", page.out);
    page_set_style(&page, STYLE_DOUBT);
    page_print_wrapped(&page, text_of(sentence), 2, 2);
    page_set_style(&page, STYLE_PLAIN);
    fputc('\n', page.out);
}
