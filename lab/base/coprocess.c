#include "lab/base/coprocess.h"

#include "common/memory.h"
#include "common/system/file.h"
#include "lab/base/pipe.h"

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

#define CHUNK (64 * 1024)

struct coprocess {
    pid_t pid;
    int input, output, errors; /* the pipes, named as the child sees them */
    size_t sent;               /* bytes of the caller's input */
    bool is_collected;         /* it has ended, and waitpid has returned it */
    int wait_status;
};

/* ---- starting ---- */

void coprocess_die_with_parent(void)
{
#ifdef __linux__
    prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
}

/* The child writes the errno of a failed exec into REPORT. Only watch_group reads PARENT_ALIVE. */
enum { INPUT, OUTPUT, ERRORS, REPORT, PARENT_ALIVE, PIPES };

/* Runs in the child. */
[[noreturn]] static void execute(int pipes[PIPES][2], const struct dialogue_options *options)
{
    coprocess_die_with_parent(); /* an endless loop does not notice that its input has ended */
    signal(SIGPIPE, SIG_DFL);
    signal(SIGTERM, SIG_DFL);
    unsetenv("JAVA_TOOL_OPTIONS");
    for (size_t i = 0; options->environment != nullptr && options->environment[i] != nullptr; i++) {
        putenv((char *)options->environment[i]);
    }
    bool is_ready = dup2(pipes[INPUT][0], STDIN_FILENO) >= 0 && dup2(pipes[OUTPUT][1], STDOUT_FILENO) >= 0 &&
                    (options->shows_errors || dup2(pipes[ERRORS][1], STDERR_FILENO) >= 0) &&
                    (options->folder == nullptr || chdir(options->folder) == 0);
    if (is_ready) {
        execvp(options->command[0], (char *const *)options->command);
    }
    int number = errno;
    (void)!write(pipes[REPORT][1], &number, sizeof number);
    _exit(EXIT_FAILURE);
}

static void close_all_but_input(void)
{
#ifdef __linux__
    close_range(STDIN_FILENO + 1, ~0U, 0);
#else
    for (int descriptor = getdtablesize() - 1; descriptor > STDIN_FILENO; descriptor--) {
        close(descriptor);
    }
#endif
}

/* Runs in the child. It starts the program in a process group of its own, waits until the parent exits, which
 * closes the pipe PARENT_ALIVE, and then kills the group. */
[[noreturn]] static void watch_group(int pipes[PIPES][2], const struct dialogue_options *options)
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
    dup2(pipes[PARENT_ALIVE][0], STDIN_FILENO);
    close_all_but_input();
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

int coprocess_start(struct coprocess **started, const struct dialogue_options *options)
{
    int pipes[PIPES][2] = {{-1, -1}, {-1, -1}, {-1, -1}, {-1, -1}, {-1, -1}};
    struct coprocess *child = nullptr;
    int number = 0;

    signal(SIGPIPE, SIG_IGN); /* a program may end before it has read its input */
    for (int i = 0; i < PIPES && number == 0; i++) {
        number = pipe_open(pipes[i]);
    }
    pid_t pid = number == 0 ? fork() : -1;
    if (pid == 0 && options->is_group) {
        watch_group(pipes, options);
    }
    if (pid == 0) {
        execute(pipes, options);
    }
    if (pid > 0) {
        child = memory_new(sizeof *child);
        *child = (struct coprocess){.pid = pid,
                                    .input = keep_end(&pipes[INPUT][1]),
                                    .output = keep_end(&pipes[OUTPUT][0]),
                                    .errors = keep_end(&pipes[ERRORS][0])};
        if (options->is_group) {
            (void)keep_end(&pipes[PARENT_ALIVE][1]); /* it stays open for as long as this process lives */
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
    if (number != 0 && child != nullptr) {
        coprocess_free(child);
        child = nullptr;
    }
    *started = child;
    return number;
}

int coprocess_pid(const struct coprocess *child)
{
    return child->pid;
}

/* ---- the pipes ---- */

static void send_input(struct coprocess *child, struct buffer *input)
{
    if (input->length == 0) {
        return;
    }
    ssize_t count = write(child->input, input->bytes + child->sent, input->length - child->sent);
    if (count > 0) {
        child->sent += (size_t)count;
    }
    if (child->sent == input->length || (count < 0 && errno == EPIPE)) {
        buffer_clear(input);
        child->sent = 0;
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

void coprocess_exchange(struct coprocess *child, struct buffer *input, struct buffer *output,
                        struct buffer *errors, int timeout_ms)
{
    send_input(child, input);
    struct pollfd pipes[] = {
        {child->output, POLLIN},
        {child->errors, POLLIN},
        {input->length > 0 ? child->input : -1, POLLOUT},
    };
    poll(pipes, COUNT_OF(pipes), timeout_ms);
    if (pipes[0].revents != 0) {
        receive(&child->output, output);
    }
    if (pipes[1].revents != 0) {
        receive(&child->errors, errors);
    }
}

bool coprocess_has_closed_output(const struct coprocess *child)
{
    return child->output < 0;
}

int64_t coprocess_clock_ms(void)
{
    struct timespec time = {};

    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* ---- ending ---- */

bool coprocess_has_ended(struct coprocess *child)
{
    if (!child->is_collected) {
        child->is_collected = waitpid(child->pid, &child->wait_status, WNOHANG) == child->pid;
    }
    return child->is_collected;
}

/* bubblewrap passes no signal on to the program that it runs. Returns that program, or else `pid`. */
static pid_t find_sandboxed(pid_t pid)
{
    struct buffer name = {};
    struct buffer children = {};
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

void coprocess_interrupt(struct coprocess *child)
{
    kill(find_sandboxed(child->pid), SIGTERM);
}

struct coprocess_end coprocess_kill(struct coprocess *child)
{
    if (!child->is_collected) {
        kill(child->pid, SIGKILL);
        while (waitpid(child->pid, &child->wait_status, 0) < 0 && errno == EINTR) {
        }
        child->is_collected = true;
    }
    int status = child->wait_status;
    return (struct coprocess_end){WEXITSTATUS(status), WIFSIGNALED(status) ? WTERMSIG(status) : 0};
}

void coprocess_free(struct coprocess *child)
{
    coprocess_kill(child);
    close_if_open(&child->input);
    close_if_open(&child->output);
    close_if_open(&child->errors);
    free(child);
}
