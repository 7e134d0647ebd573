#include "course/grade/trial/workers.h"

#include "common/memory.h"
#include "common/system/program.h"
#include "course/grade/trial/code_search.h"
#include "course/grade/trial/trial_node.h"
#include "course/grade/trial/trial_rule.h"
#include "course/grade/trial/trial_short.h"
#include "lab/try/rule/rule_program.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORKER_SECONDS 600 /* of real time; this limit ends a program that sleeps, and never costs points */
#define PATIENCE_MS    "30000" /* how long a rule may take for an answer in the second attempt */

typedef void job_function(const struct grading *grading, struct result *result);

struct batch batch_new(const struct grading *grading, size_t most, const char *kind)
{
    struct result *results = mmap(nullptr, (most + 1) * sizeof *results, PROT_READ | PROT_WRITE,
                                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (results == MAP_FAILED) {
        memory_exhausted();
    }
    for (size_t i = 0; i < most; i++) {
        snprintf(results[i].work, sizeof results[i].work, "%s/%s%zu", grading->scratch, kind, i);
    }
    return (struct batch){results, .capacity = most};
}

struct result *batch_add(struct batch *batch, const struct submission *submission)
{
    assert(batch->count < batch->capacity);
    batch->results[batch->count].submission = submission;
    return &batch->results[batch->count++];
}

void batch_free(struct batch *batch)
{
    munmap(batch->results, (batch->capacity + 1) * sizeof *batch->results);
}

/* These signals stay blocked once the first worker has started. wait_for_workers receives them. */
static sigset_t awaited_signals(void)
{
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    if (program_may_handle(SIGHUP)) {
        sigaddset(&signals, SIGHUP);
    }
    return signals;
}

/* A worker leads a process group, so that one signal also ends its compiler and its simulation. */
static bool start_worker(const struct grading *grading, struct result *result, job_function *job)
{
    sigset_t signals = awaited_signals();

    sigprocmask(SIG_BLOCK, &signals, nullptr);
    fflush(stdout);
    pid_t worker = fork();
    if (worker == 0) {
        setpgid(0, 0);
        sigprocmask(SIG_UNBLOCK, &signals, nullptr);
        alarm(WORKER_SECONDS);
        umask(022); /* another user may have to read the copies */
        if (freopen("/dev/null", "r", stdin) != nullptr) {
            job(grading, result);
        }
        _exit(EXIT_SUCCESS);
    }
    if (worker > 0) {
        setpgid(worker, worker);
        result->worker = worker;
    }
    return worker > 0;
}

/* Returns how many workers have ended. Ctrl-C ends all of them. */
static int wait_for_workers(struct grading *grading, struct result *results, size_t count)
{
    sigset_t signals = awaited_signals();
    int received = sigwaitinfo(&signals, nullptr);
    int ended = 0;

    if (received > 0 && received != SIGCHLD) {
        grading->interrupted = true;
    }
    for (struct result *result = results; result < results + count; result++) {
        siginfo_t end = {};
        if (result->worker == 0 ||
            waitid(P_PID, (id_t)result->worker, &end, WEXITED | WNOHANG | WNOWAIT) != 0) {
            continue;
        }
        if (end.si_pid == 0 && !grading->interrupted) {
            continue;
        }
        kill(-result->worker, SIGKILL);
        waitpid(result->worker, nullptr, 0);
        if (end.si_code == CLD_KILLED && end.si_status == SIGALRM) {
            result->state = GRADE_SLOW;
        }
        result->worker = 0;
        ended++;
    }
    return ended;
}

/* Runs `job` for each result that is not final. */
static void run_workers(struct grading *grading, const struct batch *batch, job_function *job)
{
    size_t started = 0;
    int running = 0;

    while (started < batch->count || running > 0) {
        if (running < grading->options.jobs && started < batch->count) {
            struct result *result = &batch->results[started++];
            bool is_wanted = !grading->interrupted && !state_is_final(result->state);
            if (is_wanted && start_worker(grading, result, job)) {
                running++;
            }
        } else {
            running -= wait_for_workers(grading, batch->results, started);
            if (batch->on_progress != nullptr) {
                batch->on_progress(batch->context);
            }
        }
    }
}

void batch_collect(struct grading *grading, struct batch *batch)
{
    struct batch without_progress = {.results = batch->results, .count = batch->count};

    run_workers(grading, &without_progress, code_collect);
}

static void try_code(const struct grading *grading, struct result *result)
{
    if (result->file[0] == '\0') { /* the code could not be copied */
        return;
    }
    if (grading->interface == INTERFACE_NODE) {
        trial_node_run(grading, result);
    } else if (grading->interface == INTERFACE_SHORT) {
        trial_short_run(grading, result);
    } else {
        trial_rule_run(grading, result);
    }
}

static void try_code_patiently(const struct grading *grading, struct result *result)
{
    setenv(RULE_PATIENCE_VARIABLE, PATIENCE_MS, 0);
    try_code(grading, result);
}

/* A busy machine can cause a time-out. So a submission that was not graded is tried again, while no other one
 * runs. */
void batch_try(struct grading *grading, struct batch *batch)
{
    run_workers(grading, batch, try_code);
    for (struct result *result = batch->results; result < batch->results + batch->count; result++) {
        if (!state_is_final(result->state)) {
            result->state = GRADE_PENDING;
            struct batch alone = {result, 1, .on_progress = batch->on_progress, .context = batch->context};
            run_workers(grading, &alone, try_code_patiently);
        }
    }
}
