#include "lab/judge/report/luck.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/log/group_folder.h"
#include "common/system/program.h"
#include "lab/base/arguments.h"
#include "lab/base/program_image.h"
#include "lab/judge/promise.h"
#include "lab/judge/report/report.h"

#include <errno.h>
#include <fnmatch.h>

#define BIT(promise) (1U << PROMISE_##promise)

#define RACE_BREAKS (BIT(CAUSAL) | BIT(TOTAL) | BIT(CONVERGENCE) | BIT(LINEARIZABLE))

#define COMMAND_INDENT 4
#define LAB_IN_A_CLONE "build/lab" /* as the pages write it */

/* The options of `lab run`, and what they break in a part that does not promise it. The seed fixes the
 * messages that are lost, duplicated or overtaken, and the lab stages the race. So they also work on a busy
 * machine. */
static const struct fault {
    const char *option;
    unsigned breaks;
    bool reorders_sender; /* it would also break FIFO order in a part that promises it */
} faults[] = {
    {"--loss 0.1", BIT(DELIVERY)},
    {"--duplicate 0.1", BIT(NO_DUPLICATES)},
    {"--reorder 0.1", BIT(FIFO) | BIT(CAUSAL), .reorders_sender = true},
    {"--race", RACE_BREAKS},
};

/* ---- which guarantees held by luck ---- */

/* `plan` may be nullptr. */
static bool is_unpromised(const struct report *report, const struct part_plan *plan, enum guarantee guarantee)
{
    struct run_options run;
    bool clients_wait = subject_find_run(report, &run) && run.wait;

    return plan != nullptr && part_plan_breaks(plan, promise_of(guarantee), clients_wait);
}

static bool is_lucky(const struct report *report, const struct part_plan *plan, enum guarantee guarantee)
{
    const struct judgement *judgement = &report->judgement;
    const struct verdict *verdict = &judgement->verdicts[guarantee];
    bool was_judged = guarantee >= judgement->first && guarantee < judgement->end && !verdict->not_applicable;

    return was_judged && verdict->outcome == OUTCOME_HOLDS && is_unpromised(report, plan, guarantee);
}

bool luck_needs_wait(const struct report *report, enum guarantee guarantee)
{
    const struct part_plan *plan = subject_find_part(&report->history);

    return is_unpromised(report, plan, guarantee) && !part_plan_breaks(plan, promise_of(guarantee), true);
}

const char *luck_remark(const struct report *report, enum guarantee guarantee)
{
    if (!is_lucky(report, subject_find_part(&report->history), guarantee)) {
        return nullptr;
    }
    return luck_needs_wait(report, guarantee) ? _("promised only with --wait") : _("not promised");
}

/* ---- which violations are expected ---- */

/* True for a violation that the part's design allows. A user's rule may promise more than the part. */
static bool is_expected(const struct report *report, enum guarantee guarantee)
{
    struct run_options run;
    bool has_own_rule = subject_find_run(report, &run) && run_has_own_rule(&run);
    bool is_violated = report->judgement.verdicts[guarantee].outcome == OUTCOME_VIOLATED;

    return is_violated && !has_own_rule &&
           is_unpromised(report, subject_find_part(&report->history), guarantee);
}

const char *luck_mark(const struct report *report, enum guarantee guarantee)
{
    if (!is_expected(report, guarantee)) {
        return luck_remark(report, guarantee);
    }
    return luck_needs_wait(report, guarantee) ? _("expected without --wait") : _("expected");
}

void luck_print_expected(const struct page *page, const struct report *report, enum guarantee guarantee)
{
    const struct part_plan *plan = subject_find_part(&report->history);

    if (plan != nullptr && is_expected(report, guarantee)) {
        fprintf(page->out,
                luck_needs_wait(report, guarantee)
                    ? _("  The ✗ is expected: %s promises \"%s\" only with --wait.\n")
                    : _("  The ✗ is expected: %s does not promise \"%s\".\n"),
                plan->name, guarantee_title(guarantee));
    }
}

/* ---- the command that tests the lucky guarantees ---- */

static const char *name_lab(bool hides_paths)
{
    struct text name = text_of(program_invocation_name);
    bool is_private = hides_paths && text_skip(&name, "/");
    bool is_run_of_demo = text_skip(&name, "/proc/");

    return program_lab_for_runs(is_private || is_run_of_demo ? LAB_IN_A_CLONE : program_command());
}

/* `lucky` has the bits of promises. */
static void add_faults(const struct part_plan *plan, unsigned lucky, struct buffer *command)
{
    for (const struct fault *fault = faults; fault < faults + COUNT_OF(faults); fault++) {
        bool breaks_promise = fault->reorders_sender && part_plan_keeps(plan, PROMISE_FIFO);
        if ((fault->breaks & lucky) != 0 && !breaks_promise) {
            buffer_add_format(command, " %s", fault->option);
            lucky &= ~fault->breaks;
        }
    }
}

/* True if the run had a staged race, and a guarantee that it should break has held, as with an edited rule.
 * Suggesting that race again would be useless. */
static bool has_passed_race(const struct run_options *run, unsigned lucky)
{
    if (run == nullptr || !run->races) {
        return false;
    }
    /* `lab try` gives all nodes the same rule. */
    bool has_one_rule = run->program_count == 0 ||
                        (run->program_count == 1 && fnmatch("node[0-9]*=*", run->programs[0], 0) != 0);
    return has_one_rule && (lucky & RACE_BREAKS) != 0;
}

static void add_programs(const struct run_options *run, struct buffer *command)
{
    if (run->is_short) {
        buffer_add_string(command, " --short");
    }
    if (run->rule != nullptr) {
        buffer_add_string(command, " --rule ");
        argument_quote(run->rule, command);
        return;
    }
    for (unsigned i = 0; i < run->program_count; i++) {
        buffer_add_string(command, " --program ");
        argument_quote(run->programs[i], command);
    }
}

bool luck_explain(const struct report *report, bool hides_paths, struct buffer *sentence,
                  struct buffer *command)
{
    const struct part_plan *plan = subject_find_part(&report->history);
    struct buffer titles = {};
    unsigned lucky = 0;
    unsigned count = 0;

    for (enum guarantee g = 0; g < GUARANTEE_COUNT; g++) {
        if (is_lucky(report, plan, g)) {
            buffer_add_format(&titles, "%s%s", count > 0 ? ", " : "", guarantee_title(g));
            lucky |= 1U << promise_of(g);
            count++;
        }
    }
    if (count == 0) {
        return false;
    }
    if (has_passed_race(report->run, lucky)) {
        buffer_add_format(sentence,
                          _("Held even in the staged race, but not promised by %s: %s. To test the rule in "
                            "many more runs:"),
                          plan->name, buffer_string(&titles));
        buffer_add_format(command, "%s try %s", name_lab(hides_paths), plan->name);
    } else {
        buffer_add_format(sentence,
                          ngettext("Held in this run, but not promised by %s: %s. To test it:",
                                   "Held in this run, but not promised by %s: %s. To test them:", count),
                          plan->name, buffer_string(&titles));
        buffer_add_format(command, "%s run %s", name_lab(hides_paths), plan->name);
        add_faults(plan, lucky, command);
        if (report->run != nullptr && report->run->write[0] != '\0' && !hides_paths) {
            buffer_add_format(command, " --write %s", report->run->write);
        }
    }
    if (report->run != nullptr && !hides_paths) {
        add_programs(report->run, command);
    }
    buffer_free(&titles);
    return true;
}

/* In a Compose project the lab suggests no further run: that would build a large image, and would not use the
 * user's group. */
static bool is_in_compose(void)
{
    return program_is_in_part_image() || config_text(GROUP_FOLDER_VARIABLE, nullptr) != nullptr;
}

/* After a run of a short program without a violation, suggests `lab try`: one run misses most mistakes of an
 * edit. Prints nothing if the screen shows that command already, as `advised`. */
static void print_search(const struct page *page, const struct report *report, struct text advised)
{
    const struct run_options *run = report->run;
    struct buffer command = {};

    if (run == nullptr || !run->is_short || judgement_outcome(&report->judgement) == OUTCOME_VIOLATED) {
        return;
    }
    buffer_add_format(&command, "%s try %s", name_lab(false), run->part);
    add_programs(run, &command);
    if (!text_equal(buffer_text(&command), advised)) {
        fprintf(page->out, _("  To test many more runs: %s\n"), buffer_string(&command));
    }
    buffer_free(&command);
}

void luck_print(const struct page *page, const struct report *report, const char *gap)
{
    struct buffer sentence = {};
    struct buffer command = {};

    if (!is_in_compose() && luck_explain(report, false, &sentence, &command)) {
        /* A command must stay on one line, to be copied. */
        bool has_room = page->width == 0 || COMMAND_INDENT + command.length < page->width;
        fprintf(page->out, "%s  ", gap);
        page_print_line(page, buffer_text(&sentence), 2, 2);
        fprintf(page->out, "\n%*s", has_room ? COMMAND_INDENT : 0, "");
        page_print(page, STYLE_STRONG, buffer_string(&command));
        fputc('\n', page->out);
    }
    print_search(page, report, buffer_text(&command));
    buffer_free(&sentence);
    buffer_free(&command);
}

void luck_print_briefly(const struct page *page, const struct report *report)
{
    struct buffer sentence = {};
    struct buffer command = {};

    if (!is_in_compose() && luck_explain(report, false, &sentence, &command)) {
        fprintf(page->out, _("  Luck? Try: %s\n"), buffer_string(&command));
    }
    print_search(page, report, buffer_text(&command));
    buffer_free(&sentence);
    buffer_free(&command);
}
