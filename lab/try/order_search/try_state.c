#include "lab/try/order_search/try_state.h"

#include "common/base/words.h"
#include "lab/try/harness/checks.h"

#include <sys/time.h>
#include <unistd.h>

#define RUN_SECONDS 2 /* of processor time; a run takes about a millisecond */

unsigned checks_called;

const char *finding_name(unsigned finding)
{
    if (finding == FINDING_PROBLEM) {
        return "rest";
    }
    return finding == FINDING_CRASH ? "crash" : guarantee_name(finding);
}

bool search_is_promised(const struct search *search, unsigned guarantee)
{
    return (search->promises & TRY_BIT(guarantee)) != 0;
}

[[noreturn]] void search_finish(struct search *search, enum outcome outcome)
{
    fflush(search->page.out);
    search->shared->answered = true;
    _exit((int)outcome);
}

/* ---- one run ---- */

struct text search_last_log(const struct search *search)
{
    return (struct text){search->shared->trial.log, search->shared->trial.result.log_length};
}

static void judge_log(struct search *search, struct text log)
{
    static struct log_line_reader reader;
    static const char receive[] = "\"event\":\"receive\""; /* no verdict depends on these lines */
    struct log_record record;

    judgement_free(&search->judgement);
    history_free(&search->history);
    search->history = (struct history){.trusted = true, .is_one_of_many = true};
    for (uint32_t number = 1; log.length > 0; number++) {
        struct text line = text_take(&log, '\n');
        if (memmem(line.bytes, line.length, receive, strlen(receive)) == nullptr &&
            log_line_read(&reader, line, &record) == LOG_LINE_RECORD) {
            history_add(&search->history, &record, (struct line_place){.number = number});
        }
    }
    history_complete(&search->history);
    judge(&search->history, &search->judgement);
}

size_t trial_effort(const struct try_run *run)
{
    return (size_t)run->faults * 4 * TRY_STEPS_MAX + run->count;
}

static struct run_summary judge_run(struct search *search, const struct try_trial *trial)
{
    struct run_summary summary = {trial->result, .called = checks_called,
                                  .effort = trial_effort(&trial->run)};

    if (trial->result.excused != ~0U) {
        judge_log(search, search_last_log(search));
        summary.has_sent = search->judgement.commands > 0;
    }
    for (enum guarantee g = search->judgement.first; g < search->judgement.end; g++) {
        const struct verdict *verdict = &search->judgement.verdicts[g];
        unsigned bit = TRY_BIT(g) & ~trial->result.excused;
        if (verdict->outcome == OUTCOME_VIOLATED) {
            summary.findings |= bit;
        } else if (g == GUARANTEE_LINEARIZABLE) {
            continue; /* the clients never read */
        } else if (verdict->outcome == OUTCOME_UNKNOWN) {
            summary.unknown |= bit;
        } else if (!verdict->not_applicable) {
            summary.held |= bit;
        }
    }
    if (trial->result.problem != nullptr && (summary.findings & search->promises) == 0) {
        summary.findings |= TRY_BIT(FINDING_PROBLEM);
    }
    return summary;
}

struct run_summary trial_simulate(struct search *search, const struct try_run *settings,
                                  const struct try_run *replay, struct try_path *path)
{
    struct try_trial *trial = &search->shared->trial;
    struct try_result *result = &trial->result;

    memcpy(&trial->run, settings, offsetof(struct try_run, count));
    trial->run.count = 0;
    trial->replay = replay;
    trial->path = path;
    *result = (struct try_result){};
    setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = RUN_SECONDS}, nullptr);
    search->simulate(trial);
    setitimer(ITIMER_VIRTUAL, &(struct itimerval){}, nullptr);
    if (result->endless) {
        result->problem = N_("the nodes never stop sending messages");
        result->excused = ~0U;
    }
    return judge_run(search, trial);
}

bool trial_replay_shows(struct search *search, const struct try_run *run, unsigned finding)
{
    return (trial_simulate(search, run, run, nullptr).findings & TRY_BIT(finding)) != 0;
}

void trial_expect_repeatable(struct search *search, bool repeated)
{
    if (!repeated) {
        fprintf(search->page.out,
                _("  %s: the rule is not deterministic.\n"
                  "  Two runs with the same events had different results. A rule must not use\n"
                  "  random numbers, clocks, threads, files or uninitialised variables.\n"
                  "  Take the time from tick, or test the rule with lab run.\n"),
                search->rule);
        search_finish(search, OUTCOME_UNKNOWN);
    }
}
