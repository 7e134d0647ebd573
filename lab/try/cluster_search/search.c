/* The search behind `lab try paxos`, `lab try parte5` and `lab try PART --short`: finds violations, shrinks
 * them and saves them.
 *
 * The rules run in child processes, because they may crash. Each child has a fixed share of the runs, so the
 * answer does not depend on the number of cores. */
#include "lab/try/cluster_search/search.h"

#include "common/base/version.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/base/progress.h"
#include "lab/base/subprocess.h"
#include "lab/base/wrap.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define FAILURES_MAX   25     /* a share ends a stage after this many failing runs, because they are slow */
#define REORDER_PASSES 2      /* each pass tries to move every step to every place */
#define BLOCKS_FROM    24     /* steps; a shorter run can afford a replay for each step */
#define LONG_SECONDS   20     /* of CPU time, for the replay of a random schedule, which also shrinks it */
#define PROGRESS_US    100000 /* between two drawings of the progress bar */

static struct cluster_search *search; /* in shared memory */
static struct search_share *share;    /* the one that this process works on */

static bool is_script(const struct cluster_run *run)
{
    return run->stage < search->engine->scripted_stages;
}

/* ---- limits ---- */

static struct {
    uint64_t replays;
    double until_s;
} allowed;

static double seconds_of(int who)
{
    struct rusage usage;

    getrusage(who, &usage);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

static double used_seconds(void)
{
    return seconds_of(RUSAGE_SELF) + seconds_of(RUSAGE_CHILDREN);
}

static bool has_time(double until_s)
{
    return isinf(until_s) || used_seconds() < until_s;
}

static void allow_replays(double seconds)
{
    allowed.replays = search->limits->replays;
    allowed.until_s = used_seconds() + seconds;
}

/* Counts a replay, if the limits allow it. */
static bool may_replay(void)
{
    if (allowed.replays == 0 || !has_time(allowed.until_s)) {
        return false;
    }
    allowed.replays--;
    return true;
}

/* ---- running ---- */

/* How a run is made. It is hasty if the engine may omit long waits: see recorder_hurries. */
enum manner { IN_FULL = 0, HASTY = 1, RECORDED = 2 };

/* Simulates the current run under a time limit. Only a property in `fatal` ends a script, so that one
 * violation does not hide the others. */
static unsigned run_current(unsigned fatal, unsigned manner)
{
    bool shrinks = share->current.replays && !is_script(&share->current);
    unsigned seconds = shrinks ? LONG_SECONDS : search->limits->run_s;

    setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = seconds}, nullptr);
    recorder.tolerated = is_script(&share->current) ? ~fatal : 0;
    recorder_begin((manner & RECORDED) != 0);
    recorder.may_hurry = (manner & HASTY) != 0;
    return search->engine->run(&share->current);
}

static bool violates(const struct cluster_run *run, unsigned property, unsigned manner)
{
    share->current = *run;
    run_current(1U << property, manner);
    return recorder.failed && recorder.property == property;
}

/* ---- shrinking a script ---- */

static void move_step(struct cluster_run *run, size_t from, size_t to)
{
    struct cluster_step step = run->steps[from];

    memmove(&run->steps[from], &run->steps[from + 1], (run->count - from - 1) * sizeof step);
    memmove(&run->steps[to + 1], &run->steps[to], (run->count - to - 1) * sizeof step);
    run->steps[to] = step;
}

/* Replaces the run by a shorter one, if the violation remains. */
static bool adopt(struct cluster_run *run, const struct cluster_run *shorter, unsigned property)
{
    bool is_adopted = shorter->count < run->count && may_replay() && violates(shorter, property, HASTY) &&
                      share->current.count < run->count;

    if (is_adopted) {
        *run = share->current;
    }
    return is_adopted;
}

/* Removes steps `first` and `second`, which may be the same, if the violation remains. */
static bool remove_steps(struct cluster_run *run, unsigned property, size_t first, size_t second)
{
    struct cluster_run shorter = *run;

    shorter.count = 0;
    for (size_t i = 0; i < run->count; i++) {
        if (i != first && i != second) {
            shorter.steps[shorter.count++] = run->steps[i];
        }
    }
    return adopt(run, &shorter, property);
}

/* Tries to remove halves of a long run, then quarters, and so on. */
static void remove_blocks(struct cluster_run *run, unsigned property)
{
    for (size_t size = run->count / 2; size > 1 && run->count >= BLOCKS_FROM; size /= 2) {
        for (size_t first = 0; first + size <= run->count;) {
            struct cluster_run shorter = *run;

            shorter.count -= size;
            memcpy(&shorter.steps[first], &run->steps[first + size],
                   (shorter.count - first) * sizeof *run->steps);
            first += adopt(run, &shorter, property) ? 0 : size;
        }
    }
}

/* Tries once to remove each step, the earliest first. */
static void shrink_forward(struct cluster_run *run, unsigned property)
{
    for (size_t i = 0; i < run->count;) {
        if (!remove_steps(run, property, i, i)) {
            i++;
        }
    }
}

/* Removes single steps, or with `pairs` also two at once, until no more can be removed. */
static void shrink(struct cluster_run *run, unsigned property, bool pairs)
{
    for (size_t before = 0; before != run->count;) {
        before = run->count;
        for (size_t i = run->count; i-- > 0;) {
            size_t partner = i;
            bool removed = remove_steps(run, property, i, i);
            while (!removed && pairs && partner > 0) {
                partner--;
                removed = remove_steps(run, property, partner, i);
            }
        }
    }
}

/* True if the step `from` would follow one with the same message. */
static bool joins_its_like(const struct cluster_run *run, size_t from, size_t to)
{
    if (to == from || to == 0) {
        return false;
    }
    const struct cluster_step *before = &run->steps[to < from ? to - 1 : to];
    return before->kind == run->steps[from].kind && before->message == run->steps[from].message;
}

/* Moves equal messages next to each other, where they share a line of the trace. */
static void reorder(struct property_result *result, unsigned property)
{
    size_t count = result->smallest.count;

    allow_replays(search->limits->reorder_s);
    for (size_t i = 0; i < REORDER_PASSES * count * count; i++) {
        struct cluster_run moved = result->smallest;
        size_t from = i / count % count;
        size_t to = i % count;
        if (!search->limits->tries_all_moves && !joins_its_like(&moved, from, to)) {
            continue;
        }
        move_step(&moved, from, to);
        if (may_replay() && violates(&moved, property, HASTY | RECORDED) &&
            recorder_length() < result->length) {
            result->smallest = moved;
            result->length = recorder_length();
        }
    }
}

/* ---- searching ---- */

/* Returns true if a failing run is a simpler example than the one found so far. A run of an earlier stage is
 * simpler, because its faults are milder. Within one stage, the run with the shorter trace is simpler. */
static bool is_simpler(unsigned stage, size_t length, const struct property_result *than)
{
    return than->counts.broken == 0 || stage < than->smallest.stage ||
           (stage == than->smallest.stage && length < than->length);
}

static void add_failure(struct cluster_run run, unsigned property)
{
    struct property_result *result = &share->of[property];

    if (result->counts.broken < search->limits->candidates && is_simpler(run.stage, 0, result)) {
        run.replays = is_script(&run);
        const struct cluster_run original = run;

        allow_replays(search->limits->shrink_s);
        if (search->limits->removes_blocks) {
            remove_blocks(&run, property);
        }
        if (search->limits->shrinks_forward) {
            shrink_forward(&run, property);
        }
        shrink(&run, property, false);
        shrink(&run, property, true);
        violates(&run, property, HASTY | RECORDED);
        if (is_simpler(run.stage, recorder_length(), result)) {
            result->original = original;
            result->smallest = run;
            result->smallest.replays = true;
            result->length = recorder_length();
        }
    }
    result->counts.broken++;
}

/* Returns true if a violation ended the run. */
static bool count_run(unsigned stage, uint64_t seed)
{
    share->current = (struct cluster_run){.stage = stage, .seed = seed, .variant = search->variant};
    unsigned checked = run_current(0, HASTY);

    if (recorder.failed && recorder.has_hurried) {
        share->current.replays = true;
        checked = run_current(0, IN_FULL);
    }
    const struct cluster_run run = share->current;
    const struct recorder end = recorder;

    share->runs++;
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        if ((end.violated & 1U << p) == 0) {
            share->of[p].counts.held += (checked & 1U << p) != 0 && !end.failed;
        } else if (search->stops_at_first) {
            search->found = true;
        } else {
            add_failure(run, p);
        }
    }
    return end.failed;
}

/* A share stops early after a decisive violation, or when its time is over. */
static bool may_go_on(void)
{
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        if ((search->limits->decisive & 1U << p) != 0 && share->of[p].counts.broken > 0) {
            return false;
        }
    }
    share->ran_out_of_time = !has_time(search->limits->search_s);
    return !share->ran_out_of_time && !search->found;
}

/* A smaller TRY_RUNS leaves out the last runs of each stage. */
static uint64_t runs_of_stage(unsigned stage)
{
    const char *wanted = config_text(TRY_RUNS_VARIABLE, nullptr);
    uint64_t effort = wanted != nullptr ? strtoull(wanted, nullptr, 10) : USUAL_RUNS;

    return search->engine->runs[stage] * effort / USUAL_RUNS;
}

/* Makes the runs of one share. */
static void run_stages(unsigned number)
{
    for (unsigned stage = 0; stage < CLUSTER_STAGES; stage++) {
        uint64_t runs = runs_of_stage(stage);
        unsigned failures = 0;
        for (uint64_t i = 1 + number; i <= runs && failures < FAILURES_MAX && may_go_on(); i += SHARES) {
            failures += count_run(stage, search->seed + i);
        }
    }
}

static void add_share(const struct search_share *part)
{
    search->sum.runs += part->runs;
    search->sum.ran_out_of_time |= part->ran_out_of_time;
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        const struct property_result *result = &part->of[p];
        struct property_result *sum = &search->sum.of[p];
        if (result->counts.broken > 0 && is_simpler(result->smallest.stage, result->length, sum)) {
            sum->smallest = result->smallest;
            sum->original = result->original;
            sum->length = result->length;
        }
        sum->counts.held += result->counts.held;
        sum->counts.broken += result->counts.broken;
    }
}

/* ---- saving the smallest runs ---- */

static int warnings = STDERR_FILENO; /* the original standard error, also in a child */

static void save(const char *path, struct buffer *text)
{
    int number = file_replace(path, buffer_text(text), 0666);

    if (number != 0) {
        dprintf(warnings, "lab: %s: %s\n", path, strerror(number));
    }
    buffer_free(text);
}

/* Shrinking is hasty, so its result may fail only for that reason. Returns false if no run fails any more. */
static bool record_smallest(struct property_result *result, unsigned property)
{
    if (violates(&result->smallest, property, RECORDED)) {
        return true;
    }
    result->smallest = result->original;
    result->smallest.replays = true;
    return violates(&result->smallest, property, RECORDED);
}

/* Stores the trace, and writes the steps, the picture and the scene. */
static void save_smallest(unsigned property)
{
    const struct cluster_property *about = &search->task->properties[property];
    struct property_result *result = &search->sum.of[property];
    const char *copy = getenv(TRY_COPY_VARIABLE);
    struct buffer text = {};

    reorder(result, property);
    if (!record_smallest(result, property)) {
        snprintf(recorder.finding, sizeof recorder.finding, "%s",
                 _("This run failed once, but passed when repeated. The program is not deterministic"));
    }
    memcpy(result->finding, recorder.finding, sizeof recorder.finding);
    recorder_add_trace(&text, search->limits->trace);
    text_copy(result->trace, sizeof result->trace, buffer_text(&text));
    buffer_clear(&text);
    buffer_add(&text, (const char *)&result->smallest, sizeof result->smallest);
    save(cluster_own_path(search, about->name, ".steps"), &text);
    recorder_add_picture(&text, _(about->title),
                         search->engine->legend != nullptr ? _(search->engine->legend) : "");
    save(cluster_saved_path(search, about->name, ".html"), &text);
    unlink(cluster_saved_path(search, about->name, ".scene"));
    directory_remove(cluster_saved_path(search, about->name, ".rules"), nullptr);
    if (cluster_scene_obstacle(search, property) == nullptr && copy != nullptr &&
        directory_copy(copy, "*", cluster_saved_path(search, about->name, ".rules"))) {
        buffer_add_format(&text, "title ✗ %s\n%s\n", _(about->title), search->engine->scene_head);
        buffer_add_format(&text, "version " ORDEM_VERSION "\nrule %s.rules\n", about->name);
        recorder_add_scene(&text);
        buffer_add_string(&text, "  expect violated\n");
        save(cluster_saved_path(search, about->name, ".scene"), &text);
    }
}

/* Saves the smallest runs of this share's properties. The violated properties are divided among the shares in
 * turn. */
static void save_share(unsigned number)
{
    unsigned broken = 0;

    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        bool is_passed_over = search->limits->saves_only_first && p != cluster_find_shown(search);
        if (search->sum.of[p].counts.broken == 0 || is_passed_over) {
            continue;
        }
        if (broken % SHARES == number) {
            save_smallest(p);
        }
        broken++;
    }
}

/* ---- repeating a saved run ---- */

/* Returns false if this file has no saved run. */
static bool read_saved(const char *path, struct cluster_run *run)
{
    struct buffer saved = {};
    bool is_whole = file_read(path, sizeof *run, &saved) == 0 && saved.length == sizeof *run;

    if (is_whole) {
        memcpy(run, saved.bytes, sizeof *run);
    }
    buffer_free(&saved);
    return is_whole && run->stage < CLUSTER_STAGES && run->count <= CLUSTER_STEPS;
}

/* The first share repeats the run that an earlier search has saved for this path, perhaps with another seed.
 * That run counts only if it fails, so it changes nothing in the answer for a correct program. */
static void repeat_saved(unsigned number)
{
    struct cluster_run run;

    if (number != 0 ||
        !read_saved(cluster_own_path(search, search->task->properties[0].name, ".steps"), &run)) {
        return;
    }
    run.stage = MAX(run.stage, search->engine->first_stage);
    share->current = run;
    run_current(0, IN_FULL);
    if (recorder.failed) {
        struct property_result *result = &search->sum.of[recorder.property];

        search->sum.runs++;
        result->counts.broken++;
        result->smallest = result->original = run;
    }
}

/* ---- a search without a verdict ---- */

static void print_obstacle(const char *reason)
{
    struct buffer lines = {};

    wrap_paragraph(&lines, "lab: ", reason);
    fputs(buffer_string(&lines), stderr);
    buffer_free(&lines);
}

void cluster_give_up(const char *reason)
{
    text_copy(share->obstacle, sizeof share->obstacle, text_of(reason));
    print_obstacle(reason); /* for --again; the parent of a share prints its obstacle */
    exit(OUTCOME_UNKNOWN);
}

void cluster_explain_fork(char reason[SHORT_STRING_MAX])
{
    string_format(reason,
                  _("cannot start a process (%s). Close some programs, or raise the limit of processes "
                    "(ulimit -u)."),
                  strerror(errno));
}

/* ---- the program ---- */

/* Starts a child that does `job` for a share, and writes its output to a file. Returns -1 if it cannot, and
 * the share then has an obstacle. */
static pid_t start_child(void (*job)(unsigned), unsigned number, const char *output)
{
    search->shares[number].finished = false;
    pid_t child = fork();

    if (child < 0) {
        cluster_explain_fork(search->shares[number].obstacle);
    }
    if (child == 0) {
        int file = open(output, O_WRONLY | O_CREAT | O_TRUNC, 0666);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        share = &search->shares[number];
        warnings = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
        if (file >= 0 && dup2(file, STDOUT_FILENO) >= 0 && dup2(file, STDERR_FILENO) >= 0) {
            job(number);
            share->finished = share->obstacle[0] == '\0';
        }
        _exit(EXIT_SUCCESS);
    }
    return child;
}

static void echo_events(void)
{
    setvbuf(stdout, nullptr, _IONBF, 0);
    recorder.echo = stdout;
}

static void repeat_crash(unsigned)
{
    echo_events();
    share->current.replays = is_script(&share->current);
    run_current(0, RECORDED);
}

/* Repeats a run that has crashed, now with the recorder on, and prints its last steps. If the engine gave up,
 * prints its reason instead; the repetition adds the source line to it. */
static void report_crash(unsigned number, int status)
{
    const char *path = cluster_saved_path(search, "crash", ".txt");
    const char *cause = "exit";
    const char *obstacle = search->shares[number].obstacle;
    pid_t child = start_child(repeat_crash, number, path);

    if (child > 0) {
        waitpid(child, nullptr, 0);
    }
    if (obstacle[0] != '\0') {
        memcpy(search->sum.obstacle, obstacle, sizeof search->sum.obstacle);
        print_obstacle(obstacle);
        return;
    }
    if (WIFSIGNALED(status)) {
        cause = WTERMSIG(status) == SIGVTALRM ? _("an endless loop") : strsignal(WTERMSIG(status));
    }
    printf(_("  The rule stopped the run (%s). The last steps:\n\n"), cause);
    fflush(stdout);
    if (subprocess_run(&(struct subprocess){LIST_OF("tail", "-n", "10", "--", path)}) == 0) {
        printf(_("\n  All steps: %s\n"), path);
    }
}

static void draw_progress(void)
{
    uint64_t done = 0;
    uint64_t total = 0;

    for (unsigned i = 0; i < SHARES; i++) {
        done += search->shares[i].runs;
    }
    for (unsigned stage = 0; stage < CLUSTER_STAGES; stage++) {
        total += runs_of_stage(stage);
    }
    progress_draw(search->progress_label, (unsigned)done, (unsigned)total);
}

/* Returns false if there is no such child. */
static bool await_child(pid_t child, int *status)
{
    if (child < 0) {
        return false;
    }
    if (search->progress_label == nullptr || !isatty(STDERR_FILENO)) {
        return waitpid(child, status, 0) > 0;
    }
    while (waitpid(child, status, WNOHANG) == 0) {
        draw_progress();
        usleep(PROGRESS_US);
    }
    progress_clear();
    return true;
}

/* Does `job` for all shares at once. If the rule crashes, reports the crash of the first share and returns
 * false. */
static bool run_shares(void (*job)(unsigned))
{
    pid_t children[SHARES];
    unsigned finished = 0;
    int status = 0;

    for (unsigned i = 0; i < SHARES; i++) {
        children[i] = start_child(job, i, "/dev/null");
    }
    while (finished < SHARES && await_child(children[finished], &status) &&
           search->shares[finished].finished) {
        finished++;
    }
    for (unsigned i = finished + 1; i < SHARES; i++) {
        if (children[i] > 0) {
            kill(children[i], SIGKILL);
            waitpid(children[i], nullptr, 0);
        }
    }
    if (finished < SHARES) {
        report_crash(finished, status);
    }
    return finished == SHARES;
}

struct cluster_search *cluster_search_new(struct cluster_search settings)
{
    struct cluster_search *shared =
        mmap(nullptr, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (shared == MAP_FAILED) {
        memory_exhausted();
    }
    *shared = settings;
    return shared;
}

/* It repeats the run in this process, so that a debugger sees it. */
int cluster_search_again(struct cluster_search *searched, const char *name)
{
    struct cluster_run run;
    unsigned property = 0;

    search = searched;
    while (property < CLUSTER_PROPERTIES && strcmp(search->task->properties[property].name, name) != 0) {
        property++;
    }
    /* A run that version 2.1.0 or an earlier one has saved belongs to no path. */
    bool is_saved = read_saved(cluster_own_path(search, name, ".steps"), &run) ||
                    read_saved(cluster_saved_path(search, name, ".steps"), &run);

    if (property == CLUSTER_PROPERTIES || !is_saved) {
        fprintf(stderr, _("lab: no saved run breaks %s: run lab try without --again first\n"), name);
        return OUTCOME_UNKNOWN;
    }
    share = search->shares;
    echo_events();
    violates(&run, property, RECORDED);
    if (recorder.failed) {
        printf("  ✗ %s.\n", recorder.finding);
        return OUTCOME_VIOLATED;
    }
    printf(_("  ✓ This run no longer breaks %s.\n"), name);
    return OUTCOME_HOLDS;
}

bool cluster_search_run(struct cluster_search *searched)
{
    struct error error;

    search = searched;
    if (directory_make(cluster_saved_path(search, "", ""), "cd", &error) != 0) {
        text_copy(search->sum.obstacle, sizeof search->sum.obstacle, text_of(error.words));
        fprintf(stderr, "lab: %s\n", error.words);
        return false;
    }
    if (!run_shares(run_stages)) {
        return false;
    }
    if (search->stops_at_first) {
        return true;
    }
    for (unsigned i = 0; i < SHARES; i++) {
        add_share(&search->shares[i]);
    }
    bool has_held = cluster_find_shown(search) == CLUSTER_PROPERTIES;
    if (has_held && search->limits->repeats_saved && !run_shares(repeat_saved)) {
        return false;
    }
    return run_shares(save_share);
}

/* Searches, and prints the answer. Returns the exit status. */
static int search_and_answer(bool is_json)
{
    if (!cluster_search_run(search)) {
        return OUTCOME_UNKNOWN;
    }
    if (search->stops_at_first) {
        return search->found ? OUTCOME_VIOLATED : OUTCOME_HOLDS;
    }
    if (is_json) {
        cluster_print_json(search);
    } else {
        cluster_print_text(search);
    }
    return cluster_find_shown(search) < CLUSTER_PROPERTIES ? OUTCOME_VIOLATED : OUTCOME_HOLDS;
}

/* These runs are only calls of functions, so the search can afford every replay. */
static const struct search_limits limits_for_rules = {
    .run_s = 2,
    .search_s = INFINITY,
    .candidates = 3,
    .replays = UINT64_MAX,
    .shrink_s = INFINITY,
    .reorder_s = INFINITY,
    .tries_all_moves = true,
    .trace = RECORDER_USUAL_TRACE,
};

int cluster_main(const struct cluster_engine *engine, bool is_impure, int argc, char **argv)
{
    enum { TASK = 1, FORM, RULE, SEED, VARIANT }; /* the positions of the arguments */

    words_open();
    if (argc <= SEED || cluster_task_find(argv[TASK]) == nullptr) {
        fprintf(stderr, _("%s is started by lab try\n"), argv[0]);
        return OUTCOME_UNKNOWN;
    }
    if (is_impure) {
        fputs(_("  The rule uses static or global variables, a clock or random numbers. Runs\n"
                "  must be repeatable: use only the arguments of each function.\n"),
              stdout);
        return OUTCOME_UNKNOWN;
    }
    search = cluster_search_new(
        (struct cluster_search){.engine = engine,
                                .task = cluster_task_find(argv[TASK]),
                                .limits = &limits_for_rules,
                                .program = argv[0],
                                .rule = argv[RULE],
                                .seed = strtoull(argv[SEED], nullptr, 10),
                                .variant = argc > VARIANT ? strtoul(argv[VARIANT], nullptr, 10) : 0,
                                .stops_at_first = strcmp(argv[FORM], "--status") == 0});
    if (strncmp(argv[FORM], TRY_AGAIN_OPTION, strlen(TRY_AGAIN_OPTION)) == 0) {
        return cluster_search_again(search, argv[FORM] + strlen(TRY_AGAIN_OPTION));
    }
    return search_and_answer(strcmp(argv[FORM], "--json") == 0);
}
