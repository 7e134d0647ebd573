/* The main function of a program that tries a rule.
 *
 * The search runs in a child process, because a rule may crash or never return. The current run is in shared
 * memory, so that the parent can show its last steps. */
#include "lab/try/order_search/try.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/system/file.h"
#include "common/system/terminal.h"
#include "lab/report/tables/matrix.h"
#include "lab/try/order_search/log_trace.h"
#include "lab/try/order_search/try_answer.h"
#include "lab/try/order_search/try_saved.h"
#include "lab/try/order_search/try_search.h"
#include "lab/try/rule/rule_program.h"

#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define ERROR_LINES 10 /* of the rule's standard error, which are shown after a crash */
#define POLL_MS     200

/* The positions of the arguments. */
enum { ARGUMENT_FORM = 1, ARGUMENT_RULE, ARGUMENT_SEED };

[[noreturn]] static void search_and_answer(struct search *search, bool json, int errors)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    mallopt(M_TRIM_THRESHOLD, INT_MAX); /* keep freed memory: the judge needs it again for the next run */
    search->page.out = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3), "w");
    /* Discard what the rule prints in thousands of runs. */
    dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDOUT_FILENO);
    dup2(errors, STDERR_FILENO);
    search_all_runs(search);
    for (unsigned finding = 0; finding <= FINDING_PROBLEM; finding++) {
        if (search->counts[finding].broken > 0) {
            search_shrink(search, &search->smallest[finding], finding);
            search_replay_smallest(search, finding);
            saved_run_write(search, finding);
        }
    }
    if (json) {
        answer_print_json(search);
    } else {
        answer_print_text(search);
    }
    search_finish(search, answer_outcome(search));
}

static void keep_last_lines(struct buffer *text, unsigned lines, size_t most_bytes)
{
    size_t length = 0;

    for (; length < text->length && length < most_bytes; length++) {
        if (text->bytes[text->length - length - 1] != '\n') {
            continue;
        }
        if (lines == 0) {
            break;
        }
        lines--;
    }
    memmove(text->bytes, text->bytes + text->length - length, length);
    text->length = length;
}

/* Waits for the child, and keeps the last lines of its standard error. It does not wait for the end of the
 * pipe, because a rule's program may hold that open. */
static int wait_for(pid_t child, int errors, struct buffer *tail)
{
    const size_t block = 65536;
    int status = 0;
    bool ended = false;
    bool closed = false;

    while (!ended) {
        ended = waitpid(child, &status, closed ? 0 : WNOHANG) != 0;
        struct pollfd pipe_end = {.fd = errors, .events = POLLIN};
        if (poll(&pipe_end, 1, ended ? 0 : POLL_MS) <= 0) {
            continue;
        }
        ssize_t length = read(errors, buffer_reserve(tail, block), block);
        closed = length <= 0;
        if (!closed) {
            tail->length += (size_t)length;
            keep_last_lines(tail, ERROR_LINES, block);
        }
    }
    return status;
}

static void print_step(struct text line)
{
    log_trace_print_line(line, stderr);
}

/* Repeats a saved run in this process, where a debugger sees it and the rule may print. */
static enum outcome try_again(struct search *search, const char *name)
{
    static struct try_run run;
    unsigned finding = 0;

    while (finding < FINDINGS && strcmp(name, finding_name(finding)) != 0) {
        finding++;
    }
    if (finding == FINDINGS || !saved_run_read(search, finding, &run)) {
        fprintf(stderr, _("lab: no saved run breaks %s: run lab try without --again first\n"), name);
        return OUTCOME_UNKNOWN;
    }
    setvbuf(stdout, nullptr, _IONBF, 0); /* keeps the steps and the rule's output in order */
    search->shared->trial.on_line = print_step;
    bool broken = trial_replay_shows(search, &run, finding);
    printf(broken ? _("\n  ✗ %s is broken\n") : _("\n  ✓ %s is not broken any more\n"), name);
    return broken ? OUTCOME_VIOLATED : OUTCOME_HOLDS;
}

/* Runs the search in a child, and reports its crash. Returns the exit status. */
static int supervise_search(struct search *search, bool json, bool is_graded)
{
    struct buffer tail = {};
    int errors[2];
    pid_t child = -1;

    if (pipe2(errors, O_CLOEXEC) == 0) {
        child = fork();
    }
    if (child < 0) {
        perror("lab try");
        return OUTCOME_UNKNOWN;
    }
    if (child == 0) {
        search_and_answer(search, json, errors[1]);
    }
    close(errors[1]);
    int status = wait_for(child, errors[0], &tail);
    int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    if (!search->shared->answered && signal != SIGPIPE) {
        answer_print_crash(search, signal, buffer_text(&tail));
    }
    buffer_free(&tail);

    bool was_late = is_graded && WEXITSTATUS(status) == RULE_PROGRAM_LATE;
    return search->shared->answered || was_late ? WEXITSTATUS(status) : OUTCOME_UNKNOWN;
}

/* Returns a TRY_BIT for each guarantee that the task promises. */
static unsigned promises_of(const struct try_task *task)
{
    const struct part_plan *plan = part_plan_find(task->name);
    unsigned promises = task->promises;

    for (enum guarantee g = 0; plan != nullptr && g < GUARANTEE_STORE_END; g++) {
        if (part_promises(plan, g)) {
            promises |= TRY_BIT(g);
        }
    }
    return promises;
}

/* Returns a TRY_BIT for each guarantee in a list of names. */
static unsigned guarantees_in(struct text names)
{
    unsigned guarantees = 0;

    while (names.length > 0) {
        guarantees |= TRY_BIT(guarantee_find(text_trim(text_take(&names, ','))));
    }
    return guarantees;
}

int try_main(const struct try_task *task, void (*simulate)(struct try_trial *), int argc, char **argv)
{
    static struct search state; /* too large for the stack */
    struct search *search = &state;
    const char *runs = config_text(TRY_RUNS_VARIABLE, nullptr);
    const char *form = argc > ARGUMENT_FORM ? argv[ARGUMENT_FORM] : "";
    bool is_graded = argc > ARGUMENT_SEED; /* only lab grade passes a seed */
    const char *expected = is_graded ? nullptr : getenv(TRY_EXPECT_VARIABLE);

    words_open();
    search->warnings = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
    search->task = task;
    search->simulate = simulate;
    search->rule = argc > ARGUMENT_RULE ? argv[ARGUMENT_RULE] : task->own_rule;
    search->page = page_on(stdout, terminal_has_colours(STDOUT_FILENO));
    search->promises = expected != nullptr ? guarantees_in(text_of(expected)) : promises_of(task);
    path_format(search->folder, "%s.found", argv[0]);
    search->seed = is_graded ? strtoull(argv[ARGUMENT_SEED], nullptr, 10) : 0;
    search->random_runs = runs != nullptr ? strtoul(runs, nullptr, 10) : USUAL_RUNS;
    /* lab grade runs several searches at once. A rule's program has only one pipe. */
    search->has_workers = !is_graded && getenv(RULE_PROGRAM_VARIABLE) == nullptr;

    search->shared =
        mmap(nullptr, sizeof *search->shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (search->shared == MAP_FAILED) {
        perror("lab try");
        return OUTCOME_UNKNOWN;
    }
    if (strncmp(form, TRY_AGAIN_OPTION, strlen(TRY_AGAIN_OPTION)) == 0) {
        return (int)try_again(search, form + strlen(TRY_AGAIN_OPTION));
    }
    return supervise_search(search, strcmp(form, "--json") == 0, is_graded);
}
