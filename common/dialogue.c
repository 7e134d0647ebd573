#include "common/dialogue.h"

#include "common/file.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#define DEFAULT_PATIENCE_MS 5000
#define LOOK_EVERY_MS       100 /* at a program that does not answer */
#define FAREWELL_MS         1000
#define CHUNK               (64 * 1024)
#define ERRORS_KEPT         2000 /* bytes */

/* A program that uses no processor time for so many times its patience waits for something. */
#define IDLE_FACTOR 3

/* A virtual machine that sleeps still uses a little processor time. */
#define IDLE_PERCENT 2

int64_t dialogue_patience_ms(void)
{
    int64_t patience = DEFAULT_PATIENCE_MS;

    text_to_int(text_of(getenv("RULE_PATIENCE_MS")), 1, INT32_MAX, &patience);
    return patience;
}

/* ---- starting and stopping ---- */

void dialogue_die_with_parent(void)
{
#ifdef __linux__
    prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
}

/* The child writes the errno of a failed exec into REPORT. Only watch_group reads LIFE. */
enum { INPUT, OUTPUT, ERRORS, REPORT, LIFE, PIPES };

/* Runs in the child. */
static _Noreturn void execute(int pipes[PIPES][2], const struct dialogue_options *options)
{
    dialogue_die_with_parent(); /* an endless loop does not notice that its input has ended */
    signal(SIGPIPE, SIG_DFL);
    signal(SIGTERM, SIG_DFL);
    unsetenv("JAVA_TOOL_OPTIONS");
    for (size_t i = 0; options->environment != NULL && options->environment[i] != NULL; i++) {
        putenv((char *)options->environment[i]);
    }
    bool is_ready = dup2(pipes[INPUT][0], STDIN_FILENO) >= 0 && dup2(pipes[OUTPUT][1], STDOUT_FILENO) >= 0 &&
                    (options->shows_errors || dup2(pipes[ERRORS][1], STDERR_FILENO) >= 0) &&
                    (options->folder == NULL || chdir(options->folder) == 0);
    if (is_ready) {
        execvp(options->command[0], (char *const *)options->command);
    }
    int number = errno;
    (void)!write(pipes[REPORT][1], &number, sizeof number);
    _exit(EXIT_FAILURE);
}

/* Runs in the child. It starts the program in a process group of its own, waits until the parent exits, which
 * closes the pipe LIFE, and then kills the group. */
static _Noreturn void watch_group(int pipes[PIPES][2], const struct dialogue_options *options)
{
    char byte;

    setsid(); /* the watcher must survive Ctrl-C */
    pid_t program = fork();
    if (program == 0) {
        setpgid(0, 0);
        execute(pipes, options);
    }
    if (program < 0) {
        _exit(EXIT_FAILURE);
    }
    setpgid(program, program);
    dup2(pipes[LIFE][0], STDIN_FILENO);
    close_range(STDIN_FILENO + 1, ~0U, 0);
    while (read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR) {
    }
    kill(-program, SIGKILL);
    _exit(EXIT_SUCCESS);
}

static void close_if_open(int *descriptor)
{
    if (*descriptor >= 0) {
        close(*descriptor);
        *descriptor = -1;
    }
}

/* Takes one end of a pipe away from the array. */
static int keep_end(int *end)
{
    int descriptor = *end;

    *end = -1;
    fcntl(descriptor, F_SETFL, O_NONBLOCK);
    return descriptor;
}

int dialogue_start(struct dialogue *dialogue, const struct dialogue_options *options)
{
    int pipes[PIPES][2] = {{-1, -1}, {-1, -1}, {-1, -1}, {-1, -1}, {-1, -1}};
    int number = 0;

    assert(dialogue->pid == 0);
    signal(SIGPIPE, SIG_IGN); /* a program may end before it has read its input */
    for (int i = 0; i < PIPES && number == 0; i++) {
        if (pipe2(pipes[i], O_CLOEXEC) != 0) {
            number = errno;
        }
    }
    pid_t pid = number == 0 ? fork() : -1;
    if (pid == 0 && options->is_group) {
        watch_group(pipes, options);
    }
    if (pid == 0) {
        execute(pipes, options);
    }
    if (pid > 0) {
        *dialogue =
            (struct dialogue){.pid = pid,
                              .line_max = options->line_max > 0 ? options->line_max : DIALOGUE_LINE_MAX,
                              .input = keep_end(&pipes[INPUT][1]),
                              .output = keep_end(&pipes[OUTPUT][0]),
                              .error_output = keep_end(&pipes[ERRORS][0])};
        if (options->is_group) {
            (void)keep_end(&pipes[LIFE][1]); /* it stays open for as long as this process lives */
        }
        close_if_open(&pipes[REPORT][1]);
        while (read(pipes[REPORT][0], &number, sizeof number) < 0 && errno == EINTR) {
        }
    } else if (number == 0) {
        number = errno;
    }
    for (int i = 0; i < PIPES; i++) {
        close_if_open(&pipes[i][0]);
        close_if_open(&pipes[i][1]);
    }
    if (number != 0) {
        dialogue_stop(dialogue);
    }
    return number;
}

static void kill_and_wait(struct dialogue *dialogue)
{
    if (!dialogue->is_collected) {
        kill(dialogue->pid, SIGKILL);
        while (waitpid(dialogue->pid, &dialogue->wait_status, 0) < 0 && errno == EINTR) {
        }
        dialogue->is_collected = true;
    }
}

void dialogue_stop(struct dialogue *dialogue)
{
    if (dialogue->pid == 0) {
        return;
    }
    kill_and_wait(dialogue);
    close_if_open(&dialogue->input);
    close_if_open(&dialogue->output);
    close_if_open(&dialogue->error_output);
    buffer_free(&dialogue->questions);
    buffer_free(&dialogue->answers);
    buffer_free(&dialogue->errors);
    *dialogue = (struct dialogue){0};
}

/* ---- the pipes ---- */

static void send_questions(struct dialogue *dialogue)
{
    struct buffer *questions = &dialogue->questions;

    if (questions->length == 0) {
        return;
    }
    ssize_t count =
        write(dialogue->input, questions->bytes + dialogue->sent, questions->length - dialogue->sent);
    if (count > 0) {
        dialogue->sent += (size_t)count;
    }
    if (dialogue->sent == questions->length || (count < 0 && errno == EPIPE)) {
        buffer_clear(questions);
        dialogue->sent = 0;
    }
}

/* Appends what the pipe has, and closes it at its end. */
static void receive(int *descriptor, struct buffer *into)
{
    ssize_t count = read(*descriptor, buffer_reserve(into, CHUNK), CHUNK);

    if (count > 0) {
        into->length += (size_t)count;
    } else if (count == 0 || (errno != EAGAIN && errno != EINTR)) {
        close_if_open(descriptor);
    }
}

static void drop_front(struct buffer *buffer, size_t count)
{
    if (count > 0) {
        buffer->length -= count;
        memmove(buffer->bytes, buffer->bytes + count, buffer->length);
    }
}

/* Waits until a pipe is ready, and serves it. Returns false if none was ready. */
static bool exchange(struct dialogue *dialogue, int timeout_ms)
{
    send_questions(dialogue);
    struct pollfd pipes[] = {
        {dialogue->output, POLLIN},
        {dialogue->error_output, POLLIN},
        {dialogue->questions.length > 0 ? dialogue->input : -1, POLLOUT},
    };
    int ready = poll(pipes, COUNT_OF(pipes), timeout_ms);

    if (pipes[0].revents != 0) {
        receive(&dialogue->output, &dialogue->answers);
    }
    if (pipes[1].revents != 0) {
        receive(&dialogue->error_output, &dialogue->errors);
        if (dialogue->errors.length > ERRORS_KEPT) {
            drop_front(&dialogue->errors, dialogue->errors.length - ERRORS_KEPT);
        }
    }
    return ready != 0;
}

static bool take_line(struct dialogue *dialogue, struct text *line)
{
    struct buffer *answers = &dialogue->answers;
    size_t left = answers->length - dialogue->taken;
    const char *end = left > 0 ? memchr(answers->bytes + dialogue->taken, '\n', left) : NULL;

    if (end == NULL) {
        drop_front(answers, dialogue->taken);
        dialogue->taken = 0;
        return false;
    }
    const char *start = answers->bytes + dialogue->taken;
    dialogue->taken += (size_t)(end - start) + 1;
    *line = text_trim((struct text){start, (size_t)(end - start)});
    return true;
}

/* ---- patience ---- */

static int64_t read_clock_ms(clockid_t clock)
{
    struct timespec time = {0};

    clock_gettime(clock, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* The activity of a process and, where /proc lists them, its descendants: a sandbox or a script has some. */
struct activity {
    int64_t used_ms;  /* of processor time */
    bool is_runnable; /* a thread runs, or waits for a processor or the disk */
};

/* Returns a field of a file `stat` in /proc, by its number in proc(5). The second one may contain spaces. */
static struct text stat_field(struct text stat, int number)
{
    const char *name_end = text_find_last(stat, ')');
    struct text field = text_of("");

    if (name_end != NULL) {
        struct text rest = {name_end, (size_t)(stat.bytes + stat.length - name_end)};
        for (int i = 2; i <= number; i++) {
            field = text_take(&rest, ' ');
        }
    }
    return field;
}

/* The processor time of the children that have ended. */
static int64_t ended_children_ms(struct text stat)
{
    enum { CUTIME = 16, CSTIME = 17 };
    int64_t user = 0;
    int64_t system = 0;

    text_to_int(stat_field(stat, CUTIME), 0, INT32_MAX, &user);
    text_to_int(stat_field(stat, CSTIME), 0, INT32_MAX, &system);
    return (user + system) * 1000 / sysconf(_SC_CLK_TCK);
}

static bool has_runnable_thread(pid_t pid)
{
    enum { STATE = 3 };
    DIR *threads = opendir(PATH_OF("/proc/%d/task", (int)pid));
    struct buffer stat = {0};
    bool is_runnable = false;

    for (struct dirent *thread; threads != NULL && !is_runnable && (thread = readdir(threads)) != NULL;) {
        buffer_clear(&stat);
        file_read(PATH_OF("/proc/%d/task/%s/stat", (int)pid, thread->d_name), CHUNK, &stat);
        is_runnable =
            thread->d_name[0] != '.' && text_is_one_of(stat_field(buffer_text(&stat), STATE), "R D");
    }
    if (threads != NULL) {
        closedir(threads);
    }
    buffer_free(&stat);
    return is_runnable;
}

static void add_activity(struct activity *activity, pid_t pid)
{
    struct buffer stat = {0};
    struct buffer children = {0};
    clockid_t clock;
    int64_t child;

    file_read(PATH_OF("/proc/%d/stat", (int)pid), CHUNK, &stat);
    activity->used_ms += clock_getcpuclockid(pid, &clock) == 0 ? read_clock_ms(clock) : 0;
    activity->used_ms += ended_children_ms(buffer_text(&stat));
    activity->is_runnable = activity->is_runnable || has_runnable_thread(pid);

    file_read(PATH_OF("/proc/%d/task/%d/children", (int)pid, (int)pid), CHUNK, &children);
    for (struct text rest = buffer_text(&children); rest.length > 0;) {
        if (text_to_int(text_take(&rest, ' '), 1, INT32_MAX, &child)) {
            add_activity(activity, (pid_t)child);
        }
    }
    buffer_free(&stat);
    buffer_free(&children);
}

/* The wait for one answer. Only processor time can prove an endless loop, because the machine may be busy. */
struct vigil {
    int64_t looked_ms;        /* the time of the last look; 0 before the wait */
    int64_t first_used_ms;    /* the processor time at the first look; -1 before it */
    int64_t idle_ms;          /* how long the program has been idle */
    int64_t used_before_idle; /* the processor time before that */
};

/* Returns DIALOGUE_ANSWERED while the wait may go on. */
static enum dialogue_status look(struct vigil *vigil, pid_t pid)
{
    int64_t now_ms = read_clock_ms(CLOCK_MONOTONIC);

    if (vigil->looked_ms == 0) {
        *vigil = (struct vigil){.looked_ms = now_ms, .first_used_ms = -1};
    }
    if (now_ms - vigil->looked_ms < LOOK_EVERY_MS) {
        return DIALOGUE_ANSWERED;
    }
    int64_t patience_ms = dialogue_patience_ms();
    struct activity activity = {0};
    add_activity(&activity, pid);
    int64_t used_ms = activity.used_ms;
    vigil->looked_ms = now_ms;
    if (!activity.is_runnable) {
        vigil->idle_ms += LOOK_EVERY_MS; /* not more: the lab itself may have been stopped */
    }
    if (vigil->first_used_ms < 0) {
        vigil->first_used_ms = vigil->used_before_idle = used_ms;
    }
    if (used_ms - vigil->first_used_ms >= patience_ms) {
        return DIALOGUE_COMPUTES;
    }
    if (used_ms - vigil->used_before_idle > patience_ms * IDLE_PERCENT / 100) {
        vigil->used_before_idle = used_ms;
        vigil->idle_ms = 0;
    }
    return vigil->idle_ms >= IDLE_FACTOR * patience_ms ? DIALOGUE_WAITS : DIALOGUE_ANSWERED;
}

/* Reads the rest of its standard error, and its exit status. */
static void await_end(struct dialogue *dialogue)
{
    int64_t until_ms = read_clock_ms(CLOCK_MONOTONIC) + FAREWELL_MS;

    while (!dialogue->is_collected && read_clock_ms(CLOCK_MONOTONIC) < until_ms) {
        dialogue->is_collected = waitpid(dialogue->pid, &dialogue->wait_status, WNOHANG) == dialogue->pid;
        exchange(dialogue, dialogue->is_collected ? 0 : 10);
    }
    kill_and_wait(dialogue);
    dialogue->exit_status = WEXITSTATUS(dialogue->wait_status);
    dialogue->end_signal = WIFSIGNALED(dialogue->wait_status) ? WTERMSIG(dialogue->wait_status) : 0;
}

enum dialogue_status dialogue_read(struct dialogue *dialogue, struct text *line)
{
    struct vigil vigil = {0};

    assert(dialogue->pid > 0);
    while (!take_line(dialogue, line)) {
        if (dialogue->answers.length > dialogue->line_max) {
            return DIALOGUE_TOO_LONG;
        }
        if (dialogue->output < 0) {
            await_end(dialogue);
            return DIALOGUE_ENDED;
        }
        enum dialogue_status status = look(&vigil, dialogue->pid);
        if (status != DIALOGUE_ANSWERED) {
            return status;
        }
        exchange(dialogue, LOOK_EVERY_MS);
    }
    return line->length > dialogue->line_max ? DIALOGUE_TOO_LONG : DIALOGUE_ANSWERED;
}

enum dialogue_status dialogue_read_within(struct dialogue *dialogue, int64_t patience_ms, struct text *line)
{
    int64_t until_ms = read_clock_ms(CLOCK_MONOTONIC) + patience_ms;

    while (!take_line(dialogue, line)) {
        if (dialogue->answers.length > dialogue->line_max) {
            return DIALOGUE_TOO_LONG;
        }
        if (dialogue->output < 0) {
            return DIALOGUE_ENDED;
        }
        int64_t left_ms = until_ms - read_clock_ms(CLOCK_MONOTONIC);
        if (left_ms <= 0) {
            return DIALOGUE_WAITS;
        }
        exchange(dialogue, (int)left_ms);
    }
    return DIALOGUE_ANSWERED;
}

struct text dialogue_unread(const struct dialogue *dialogue)
{
    if (dialogue->answers.length == 0) {
        return text_of("");
    }
    return (struct text){dialogue->answers.bytes + dialogue->taken,
                         dialogue->answers.length - dialogue->taken};
}

/* bubblewrap passes no signal on to the program that it runs. Returns that program, or else `pid`. */
static pid_t find_sandboxed(pid_t pid)
{
    struct buffer name = {0};
    struct buffer children = {0};
    int64_t child;

    file_read(PATH_OF("/proc/%d/comm", (int)pid), CHUNK, &name);
    file_read(PATH_OF("/proc/%d/task/%d/children", (int)pid, (int)pid), CHUNK, &children);
    struct text rest = text_of(buffer_string(&children));
    bool is_wrapper = strcmp(buffer_string(&name), "bwrap\n") == 0 &&
                      text_to_int(text_take(&rest, ' '), 1, INT32_MAX, &child);
    buffer_free(&name);
    buffer_free(&children);
    return is_wrapper ? find_sandboxed((pid_t)child) : pid;
}

struct text dialogue_interrupt(struct dialogue *dialogue)
{
    kill(find_sandboxed(dialogue->pid), SIGTERM);
    await_end(dialogue);
    return dialogue_unread(dialogue);
}
