#include "lab/run/child.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/file.h"
#include "common/system/program.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

/* ---- the environment ---- */

static bool is_set(const struct environment *environment, const char *variable)
{
    size_t length = strcspn(variable, "=") + 1;

    for (size_t i = 0; i < environment->count; i++) {
        if (strncmp(variable, environment->variables[i], length) == 0) {
            return true;
        }
    }
    return false;
}

void environment_add(struct environment *environment, const char *format, ...)
{
    va_list arguments;
    char *variable;

    va_start(arguments, format);
    if (vasprintf(&variable, format, arguments) < 0) {
        memory_exhausted();
    }
    va_end(arguments);
    if (is_set(environment, variable)) {
        free(variable);
    } else {
        *memory_add(environment->variables, environment->count, environment->capacity) = variable;
    }
}

void environment_free(struct environment *environment)
{
    for (size_t i = 0; i < environment->count; i++) {
        free(environment->variables[i]);
    }
    free(environment->variables);
}

static bool is_withheld(const struct child_options *options, const char *variable)
{
    for (const char *const *prefix = options->withheld; prefix != nullptr && *prefix != nullptr; prefix++) {
        if (strncmp(variable, *prefix, strlen(*prefix)) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns all variables of a child, with nullptr at the end. The caller frees only the array. */
static char **list_variables(const struct child_options *options)
{
    const struct environment *own = options->environment;
    char **all = nullptr;
    size_t count = 0;
    size_t capacity = 0;

    for (size_t i = 0; i < own->count; i++) {
        *memory_add(all, count, capacity) = own->variables[i];
    }
    for (char **variable = environ; *variable != nullptr; variable++) {
        if (!is_set(own, *variable) && !is_withheld(options, *variable)) {
            *memory_add(all, count, capacity) = *variable;
        }
    }
    *memory_add(all, count, capacity) = nullptr;
    return all;
}

/* ---- processes ---- */

#define TAIL_MAX         4096 /* bytes in which a last line is searched */
#define GUARD_WORDS      3    /* lab guard PID */
#define EXIT_NOT_STARTED 127  /* as in a shell */

static void on_closed(struct closing *handles)
{
    struct child *child = container_of(handles, struct child, handles);

    child->on_end(child);
}

static void on_process_exit(uv_process_t *process, int64_t status, int signal_number)
{
    struct child *child = container_of(process, struct child, process);

    child->running = false;
    child->end_status = status;
    child->end_signal = signal_number;
    child->handles.on_closed = on_closed;
    closing_add(&child->handles, (uv_handle_t *)&child->input);
    closing_add(&child->handles, (uv_handle_t *)process);
}

int child_start(struct child *child, uv_loop_t *loop, const char *const *words,
                const struct child_options *options, struct error *error)
{
    char *arguments[GUARD_WORDS + CHILD_WORDS_MAX] = {(char *)"lab", (char *)"guard",
                                                      STRING_OF("%ld", (long)getpid())};
    int output = open(options->output, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOCTTY | options->flags, 0644);

    if (output < 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", options->output);
    }
    for (size_t i = 0; words[i] != nullptr; i++) {
        assert(i + 1 < CHILD_WORDS_MAX);
        arguments[GUARD_WORDS + i] = (char *)words[i];
    }
    uv_stdio_container_t streams[] = {
        [STDIN_FILENO] = {.flags = UV_CREATE_PIPE | UV_READABLE_PIPE,
                          .data.stream = (uv_stream_t *)&child->input},
        [STDOUT_FILENO] = {.flags = UV_INHERIT_FD,
                           .data.fd = options->answers != 0 ? options->answers : output},
        [STDERR_FILENO] = {.flags = UV_INHERIT_FD, .data.fd = output},
    };
    uv_pipe_init(loop, &child->input, 0);
    const uv_process_options_t process = {.file = PROGRAM_SELF,
                                          .args = arguments,
                                          .env = list_variables(options),
                                          .cwd = options->folder,
                                          .stdio = streams,
                                          .stdio_count = COUNT_OF(streams),
                                          .exit_cb = on_process_exit,
                                          .flags = UV_PROCESS_DETACHED};
    int status = uv_spawn(loop, &child->process, &process);
    free(process.env);
    close(output);
    if (status != 0) {
        uv_close((uv_handle_t *)&child->process, nullptr);
        uv_close((uv_handle_t *)&child->input, nullptr);
        return error_set_because(error, ERROR_PROCESS, uv_strerror(status), "cannot start %s", words[0]);
    }
    child->running = true;
    return 0;
}

void child_read_line_from_end(const char *output, unsigned skipped, char *line, size_t size)
{
    struct buffer tail = {};
    struct text found = text_of("");

    file_read_tail(output, TAIL_MAX, &tail);
    struct text rest = text_trim(text_of(buffer_string(&tail)));
    for (unsigned i = 0; i <= skipped; i++) {
        const char *newline = memrchr(rest.bytes, '\n', rest.length);
        size_t start = newline != nullptr ? (size_t)(newline - rest.bytes) : 0;
        found = text_trim((struct text){rest.bytes + start, rest.length - start});
        rest.length = start;
    }
    text_copy(line, size, found);
    text_make_printable(line);
    buffer_free(&tail);
}

void child_read_last_line(const char *output, char *line, size_t size)
{
    child_read_line_from_end(output, 0, line, size);
}

static void on_typed(uv_write_t *request, int status)
{
    (void)status; /* on_end reports a process that has exited */
    free(request);
}

void child_type(struct child *child, struct text text)
{
    if (!child->running || text.length == 0) {
        return;
    }
    uv_write_t *request = memory_new(sizeof *request + text.length); /* the copy follows the request */
    uv_buf_t piece = uv_buf_init(memcpy(request + 1, text.bytes, text.length), (unsigned)text.length);
    if (uv_write(request, (uv_stream_t *)&child->input, &piece, 1, on_typed) != 0) {
        free(request);
    }
}

void child_signal(struct child *child, int number)
{
    if (child->running) {
        uv_process_kill(&child->process, number);
    }
}

int child_command(int argc, char **argv)
{
    struct error error;

    if (argc < 3) {
        fputs(_("lab: guard is an internal command\n"), stderr);
        return EXIT_NOT_STARTED;
    }
    /* The parent may have died before the death signal was set. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != (pid_t)strtol(argv[1], nullptr, 10)) {
        return EXIT_NOT_STARTED;
    }
    execvp(argv[2], argv + 2);
    error_set_errno(&error, ERROR_PROCESS, errno, "cannot start %s", argv[2]);
    fprintf(stderr, "%s\n", error.words);
    return EXIT_NOT_STARTED;
}
