#include "lab/try/order_search/try_answer.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/base/program_image.h"
#include "lab/plan/rule_source.h"
#include "lab/try/harness/checks.h"
#include "lab/try/order_search/log_trace.h"
#include "lab/try/order_search/screen.h"
#include "lab/try/order_search/try_saved.h"
#include "lab/try/order_search/try_search.h"
#include "lab/try/rule/rule_program.h"
#include "lab/try/rule/rule_watch.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define TRACE_LINES 15
#define CRASH_LINES 6  /* the steps that are shown before a crash */
#define TITLE_WIDTH 21 /* columns of the longest title of a guarantee, in Portuguese */

/* Without these fields a node cannot recover, or never leads. A run without progress then shows no mistake of
 * the algorithm. An endless run still does. */
static bool lacks_basic_state(const struct search *search)
{
    const char *lacking = search->shared->trial.lacking_state;

    return lacking != nullptr && text_is_one_of(text_of(lacking), "next_seq leading") && search->endless == 0;
}

static const char *describe_lacking_state(const struct search *search)
{
    static char sentence[SHORT_STRING_MAX];

    return string_format(
        sentence,
        _("The rule never reports %s, and its node needs that state. In Python it is an attribute "
          "of that name, and in Java a key of state()."),
        search->shared->trial.lacking_state);
}

enum outcome answer_outcome(const struct search *search)
{
    enum outcome outcome = OUTCOME_HOLDS;

    if (search->counts[FINDING_PROBLEM].broken > 0) {
        outcome = lacks_basic_state(search) ? OUTCOME_UNKNOWN : OUTCOME_VIOLATED;
    }
    for (unsigned g = 0; g < GUARANTEE_STORE_END && outcome != OUTCOME_VIOLATED; g++) {
        if (search_is_promised(search, g) && try_outcome(search->counts[g]) != OUTCOME_HOLDS) {
            outcome = try_outcome(search->counts[g]);
        }
    }
    return outcome;
}

/* Returns the function's name if the rule has it and no run has called it, and otherwise nullptr. */
static const char *never_called(struct search *search, enum rule_function function)
{
    static const char *const names[] = {"order_submit",  "order_receive", "order_hear",
                                        "order_install", "order_give_up", "order_lead"};
    unsigned functions = search->task->functions | TRY_BIT(RULE_SUBMIT) | TRY_BIT(RULE_RECEIVE);

    return (functions & ~checks_called & TRY_BIT(function)) != 0 ? names[function] : nullptr;
}

/* Returns that name as the rule's language spells it. */
static const char *in_rules_language(const struct search *search, const char *function)
{
    bool is_in_c = getenv(TRY_FILE_VARIABLE) != nullptr || getenv(RULE_PROGRAM_VARIABLE) == nullptr;

    if (rule_source_language(search->rule) == RULE_IN_JAVA && strcmp(function, "order_give_up") == 0) {
        return "giveUp";
    }
    return is_in_c ? function : function + strlen("order_");
}

/* True if the finding is the number of a broken guarantee, so that the judge has a verdict on its run. */
static bool is_guarantee(unsigned finding)
{
    return finding < FINDING_PROBLEM;
}

/* From the most important kind of finding to the least. */
enum finding_rank { RANK_PROMISED, RANK_PROBLEM, RANK_NOT_PROMISED };

static enum finding_rank rank_of(const struct search *search, unsigned finding)
{
    if (search_is_promised(search, finding)) {
        return RANK_PROMISED;
    }
    return finding == FINDING_PROBLEM ? RANK_PROBLEM : RANK_NOT_PROMISED;
}

/* Chooses the finding to show: a broken promise first, then the simplest run. A violation of total order is
 * easy to see, so its steps count half. Returns FINDINGS if there is no finding. */
static unsigned choose_finding(struct search *search)
{
    unsigned chosen = FINDINGS;
    size_t least = SIZE_MAX;

    for (unsigned f = 0; f <= FINDING_PROBLEM; f++) {
        const struct try_run *run = &search->smallest[f];
        size_t effort = trial_effort(run) + (f == GUARANTEE_TOTAL ? 0 : run->count);
        if (search->counts[f].broken == 0 || (f == FINDING_PROBLEM && lacks_basic_state(search))) {
            continue;
        }
        bool is_first = chosen == FINDINGS || rank_of(search, f) < rank_of(search, chosen);
        if (is_first || (rank_of(search, f) == rank_of(search, chosen) && effort < least)) {
            least = effort;
            chosen = f;
        }
    }
    return chosen;
}

/* All commands but the first become the screen's details. */
static void print_commands(struct search *search, unsigned finding, struct screen *screen)
{
    const char *lab = getenv(TRY_LAB_VARIABLE);
    bool own_rule = strcmp(search->rule, search->task->own_rule) == 0;
    const char *program = getenv(TRY_FILE_VARIABLE) == nullptr ? getenv(RULE_PROGRAM_VARIABLE) : nullptr;
    FILE *out = screen->out;

    if (lab == nullptr) { /* lab grade has started this program, and deletes the saved runs */
        return;
    }
    fputs(_("\n  Again, with every step and what the rule prints:\n"), out);
    fprintf(out, "    %s --again %s", getenv(TRY_WORDS_VARIABLE), finding_name(finding));
    screen->details.start = screen_offset(screen);
    if (is_guarantee(finding)) {
        fprintf(out, "%s    %s", _("\n  As a diagram, in a browser:\n"), lab);
        try_print_argument(out, "report", saved_run_path(search, finding, ""));
        try_print_argument(out, "--out",
                           PATH_OF("%.*sreport/try.html", (int)(basename(search->folder) - search->folder),
                                   search->folder));
    }
    if (access(saved_run_path(search, finding, "/run.scene"), R_OK) == 0) {
        fprintf(out, "%s    %s", _("\n  Step by step, with real processes:\n"), program_lab_for_live(lab));
        try_print_argument(out, "live", saved_run_path(search, finding, "/run.scene"));
        if (program != nullptr) {
            try_print_argument(out, "--program", program);
        }
    } else if (is_guarantee(finding) && own_rule && search->task->processes != nullptr) {
        bool lab_compiles = strstr(lab, "docker ") == lab; /* and the host may have no make */
        fprintf(out, "%s    %s%s %s", _("\n  With real processes:\n"),
                lab_compiles ? "" : STRING_OF("make %s && ", search->task->name), lab,
                search->task->processes);
    }
    screen->details.end = screen_offset(screen);
    fputc('\n', out);
}

/* Cuts off the clause that says that the cause is unknown. The judge gets no receipts here, but the steps
 * below its sentence show the cause. */
static struct text explanation_without_doubt(const struct verdict *verdict)
{
    struct text explanation = buffer_text(&verdict->explanation);

    return verdict->doubt_at > 0 ? text_cut(explanation, verdict->doubt_at) : explanation;
}

/* Prints on a new line if the rule has used a thread or a real clock during the replay (rule_watch.h). */
static void print_unsimulated(struct page *page)
{
    struct buffer sentence = {};

    if (rule_watch_end(&sentence)) {
        fputs("\n    ", page->out);
        page_print_wrapped(page, buffer_text(&sentence), 4, 4);
    }
    buffer_free(&sentence);
}

static void print_finding(struct search *search, unsigned finding, struct screen *screen)
{
    const struct verdict *verdict = is_guarantee(finding) ? &search->judgement.verdicts[finding] : nullptr;
    struct page *page = &search->page;
    struct buffer sentence = {};

    if (search_is_promised(search, finding) && search->endless == 0) {
        search_simpler(search, &search->smallest[finding], finding);
    }
    rule_watch_begin();
    search_replay_smallest(search, finding);
    saved_run_write(search, finding);
    if (is_guarantee(finding)) {
        struct text trace = explanation_without_doubt(verdict);
        buffer_add_format(&sentence, "%s: %.*s.", guarantee_title(finding), (int)trace.length, trace.bytes);
    } else {
        buffer_add_format(&sentence, _("In %" PRIu64 " of %" PRIu64 " runs: %s."),
                          search->counts[FINDING_PROBLEM].broken, search->runs,
                          _(search->shared->trial.result.problem));
    }
    page_print(page, STYLE_BAD, "\n  ✗ ");
    page_print_wrapped(page, buffer_text(&sentence), 4, 4);
    buffer_free(&sentence);
    print_unsimulated(page);
    fputs(_("\n\n  The smallest run that was found:\n"), page->out);
    log_trace_print(search_last_log(search), &search->history, verdict, TRACE_LINES, page);
    print_commands(search, finding, screen);
}

static void print_table(struct search *search)
{
    static const char *const marks[] = {"  ✓ ", "  ✗ ", "  ? "};
    static const enum style styles[] = {STYLE_GOOD, STYLE_BAD, STYLE_DOUBT};
    struct page *page = &search->page;
    struct buffer head = {};

    buffer_add_format(&head, "%s: ", search->rule);
    if (search->orders > 0) {
        buffer_add_format(&head, _("each of the %" PRIu64 " orders of two commands at two nodes, and "),
                          search->orders);
    }
    buffer_add_format(&head, _("%" PRIu64 " random runs, most with faults"), search->runs - search->orders);
    fputs("\n  ", page->out);
    page_print_wrapped(page, buffer_text(&head), 2, 2);
    buffer_free(&head);
    fputs("\n\n", page->out);
    for (unsigned g = 0; g < GUARANTEE_STORE_END; g++) {
        struct try_counts counts = search->counts[g];
        const char *promise = search_is_promised(search, g) ? "" : _("  (not promised)");
        if ((search->judged & TRY_BIT(g)) == 0) {
            continue;
        }
        page_print(page, styles[try_outcome(counts)], marks[try_outcome(counts)]);
        page_print_padded(page, guarantee_title(g), TITLE_WIDTH + 1);
        if (counts.broken > 0) {
            fprintf(page->out, _("broken in %" PRIu64 " of %" PRIu64 " runs%s\n"), counts.broken,
                    search->runs, promise);
        } else {
            fprintf(page->out, _("held in %" PRIu64 " runs%s\n"), counts.held, promise);
        }
    }
}

/* Prints the last line if no promise is broken. If a user's rule breaks a guarantee that its part does not
 * promise, suggests --expect. */
static void print_success(struct search *search)
{
    unsigned finding = choose_finding(search);
    bool is_part = search->task->promises == 0;
    bool is_parts_rule = strstr(search->rule, search->task->own_rule) != nullptr;
    FILE *out = search->page.out;

    if (getenv(TRY_EXPECT_VARIABLE) != nullptr) {
        fputs(_("\n  All expected guarantees held.\n"), out);
    } else if (is_part && !is_parts_rule && finding != FINDINGS) {
        fprintf(out, _("\n  %s allows each ✗. To require a guarantee, add --expect %s.\n"),
                search->task->name, finding_name(finding));
    } else {
        fputs(_("\n  All promised guarantees held.\n"), out);
    }
}

static void print_no_verdict(struct search *search)
{
    static struct try_run last; /* too large for the stack */
    bool has_delivered = try_outcome(search->counts[GUARANTEE_NO_DUPLICATES]) != OUTCOME_UNKNOWN;
    bool has_numbers = (search->judged & TRY_BIT(GUARANTEE_GAP_FREE)) != 0;
    FILE *out = search->page.out;

    if (!has_delivered) {
        fputs(_("\n  The rule delivered nothing, so there is nothing to judge."), out);
    } else if (search_is_promised(search, GUARANTEE_GAP_FREE) && !has_numbers) {
        fputs(_("\n  No delivered command has a seq, so gap_free_seq cannot be judged."), out);
    } else {
        fputs(_("\n  No run could decide the guarantees with ?. The lab follows a command only\n"
                "  through messages that have its message_uuid as plain text."),
              out);
    }
    last = search->shared->trial.run;
    rule_watch_begin();
    trial_simulate(search, &last, &last, nullptr);
    print_unsimulated(&search->page);
    fputc('\n', out);
}

void answer_print_text(struct search *search)
{
    FILE *output = search->page.out;
    struct screen screen;

    screen_open(&screen, output, 0);
    FILE *out = search->page.out = screen.out;
    print_table(search);
    if (search->excused > 0) {
        fprintf(out, _("    Runs that may lose commands, and so mainly test recovery: %" PRIu64 ".\n"),
                search->excused);
    }
    for (enum rule_function function = 0; function < RULE_FUNCTIONS; function++) {
        if (never_called(search, function) != nullptr) {
            fprintf(out, _("    Not tested: no run called %s.\n"),
                    in_rules_language(search, never_called(search, function)));
        }
    }
    if (answer_outcome(search) == OUTCOME_HOLDS) {
        print_success(search);
    } else if (search->shared->trial.lacking_state != nullptr) {
        page_print(&search->page, STYLE_DOUBT, "\n  ? ");
        page_print_wrapped(&search->page, text_of(describe_lacking_state(search)), 4, 4);
        fputc('\n', out);
    }
    if (answer_outcome(search) == OUTCOME_UNKNOWN && !lacks_basic_state(search)) {
        print_no_verdict(search);
    }
    bool is_as_expected = getenv(TRY_EXPECT_VARIABLE) != nullptr && answer_outcome(search) == OUTCOME_HOLDS;
    if (choose_finding(search) != FINDINGS && !is_as_expected) {
        print_finding(search, choose_finding(search), &screen);
    }
    fputc('\n', out);
    screen_close(&screen);
    search->page.out = output;
}

static void add_guarantee(struct search *search, cJSON *guarantees, enum guarantee g)
{
    cJSON *object =
        try_add_counts(guarantees, guarantee_name(g), search_is_promised(search, g), search->counts[g]);

    if (search->counts[g].broken > 0) {
        search_replay_smallest(search, g);
        cJSON_AddStringToObject(object, "logs", saved_run_path(search, g, ""));
        document_add_text(object, "story", buffer_text(&search->judgement.verdicts[g].explanation));
        if (access(saved_run_path(search, g, "/run.scene"), R_OK) == 0) {
            cJSON_AddStringToObject(object, "scene", saved_run_path(search, g, "/run.scene"));
        }
    }
}

void answer_print_json(struct search *search)
{
    cJSON *answer = cJSON_CreateObject();

    cJSON_AddStringToObject(answer, "part", search->task->name);
    document_add_unsigned(answer, "runs", search->runs);
    document_add_unsigned(answer, "orders", search->orders);
    document_add_unsigned(answer, "restless_runs", search->counts[FINDING_PROBLEM].broken);
    cJSON *guarantees = cJSON_AddObjectToObject(answer, "guarantees");
    for (enum guarantee g = 0; g < GUARANTEE_STORE_END; g++) {
        if ((search->judged & TRY_BIT(g)) != 0) {
            add_guarantee(search, guarantees, g);
        }
    }
    if (search->counts[FINDING_PROBLEM].broken > 0) {
        search_replay_smallest(search, FINDING_PROBLEM);
        cJSON_AddStringToObject(answer, "problem",
                                lacks_basic_state(search) ? describe_lacking_state(search)
                                                          : _(search->shared->trial.result.problem));
    }
    cJSON *functions = cJSON_AddArrayToObject(answer, "never_called");
    for (enum rule_function function = 0; function < RULE_FUNCTIONS; function++) {
        if (never_called(search, function) != nullptr) {
            document_add_text(functions, nullptr, text_of(never_called(search, function)));
        }
    }
    document_print(search->page.out, answer);
}

/* ---- a crash ---- */

void answer_print_crash(struct search *search, int signal, struct text errors)
{
    if (signal == SIGVTALRM) {
        printf(_("  %s does not return: an endless loop."), search->rule);
    } else if (signal == 0) {
        printf(_("  %s ends the run."), search->rule);
    } else if (signal == SIGABRT) {
        printf(_("  %s was stopped."), search->rule);
    } else {
        printf(_("  %s crashes (%s)."), search->rule, strsignal(signal));
    }
    printf(_(" The last steps before it:\n\n"));
    log_trace_print(search_last_log(search), nullptr, nullptr, CRASH_LINES, &search->page);
    putchar('\n');
    while (errors.length > 0) {
        char line[240];
        text_copy(line, sizeof line, text_take(&errors, '\n'));
        text_make_printable(line);
        printf("    %s\n", line);
    }
    fflush(stdout);
    saved_run_write(search, FINDING_CRASH);
    print_commands(search, FINDING_CRASH, &(struct screen){.out = search->page.out});
}
