#include "common/base/typed.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/system/path.h"
#include "common/term/line_fifo.h"
#include "common/term/prompt_parts.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the callbacks ---- */

void prompt_pass_line(struct prompt *prompt, struct text line)
{
    prompt->on_line(prompt, typed_without_mark(line));
}

void prompt_refuse_long_line(struct prompt *prompt, int limit)
{
    struct error error;

    error_set(&error, ERROR_TOO_LONG, "the line is longer than %d bytes", limit);
    prompt->on_refused(prompt, &error);
}

void prompt_end_input(struct prompt *prompt)
{
    if (!prompt->closed) {
        prompt->on_end(prompt);
    }
}

/* ---- PROMPT_FIFO ---- */

static struct {
    struct prompt *owner;
    struct line_fifo lines;
    FILE *answers;
} fifo;

static void on_fifo_line(struct line_fifo *, struct text line)
{
    fifo.owner->has_fifo_line = true;
    prompt_pass_line(fifo.owner, line);
    fifo.owner->has_fifo_line = false;
}

static int open_fifo(struct prompt *prompt, uv_loop_t *loop, const char *path, struct error *error)
{
    const char *answers = PATH_OF("%s" PROMPT_ANSWERS, path);

    fifo.owner = prompt;
    fifo.lines.on_line = on_fifo_line;
    if (line_fifo_open(&fifo.lines, loop, path, error) != 0) {
        return ERROR_FILE;
    }
    fifo.answers = fopen(answers, "ae");
    if (fifo.answers == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", answers);
    }
    return 0;
}

static void close_fifo(void)
{
    line_fifo_close(&fifo.lines);
    if (fifo.answers != nullptr) {
        fclose(fifo.answers);
    }
    fifo.answers = nullptr;
}

/* ---- the prompt ---- */

static enum prompt_source find_source(void)
{
    struct stat status;

    switch (uv_guess_handle(STDIN_FILENO)) {
    case UV_TTY:
        return PROMPT_TERMINAL;
    case UV_NAMED_PIPE:
        return PROMPT_PIPE;
    case UV_FILE: /* includes devices such as /dev/null */
        return fstat(STDIN_FILENO, &status) == 0 && S_ISREG(status.st_mode) ? PROMPT_FILE : PROMPT_NONE;
    default:
        return PROMPT_NONE;
    }
}

int prompt_open(struct prompt *prompt, uv_loop_t *loop, struct log *log, const char *name,
                struct error *error)
{
    const char *fifo_path = config_text("PROMPT_FIFO", nullptr);
    int status = 0;

    if (fifo_path != nullptr && open_fifo(prompt, loop, fifo_path, error) != 0) {
        return ERROR_FILE;
    }
    prompt->log = log;
    prompt->closed = prompt->held = false;
    prompt->source = find_source();
    if (prompt->source == PROMPT_TERMINAL) {
        status = prompt_terminal_open(prompt, loop, name);
    } else if (prompt->source != PROMPT_NONE) {
        status = prompt_pipe_open(prompt, loop);
    }
    if (status != 0) {
        return error_set_because(error, ERROR_PROCESS, uv_strerror(status), "standard input cannot be read");
    }
    return 0;
}

void prompt_answer(struct prompt *prompt, const char *format, ...)
{
    va_list arguments;

    if (fifo.answers != nullptr) {
        va_start(arguments, format);
        vfprintf(fifo.answers, format, arguments);
        va_end(arguments);
        fflush(fifo.answers);
    }
    prompt_step_aside(prompt, true);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    fflush(stdout);
    prompt_step_aside(prompt, false);
}

static bool is_open(const struct prompt *prompt)
{
    return !prompt->closed && prompt->source != PROMPT_NONE;
}

void prompt_hold(struct prompt *prompt, bool held)
{
    prompt->held = held;
    if (is_open(prompt) && prompt->source == PROMPT_TERMINAL) {
        prompt_terminal_update();
    } else if (is_open(prompt)) {
        prompt_pipe_update();
    }
}

void prompt_close(struct prompt *prompt)
{
    bool was_open = is_open(prompt);

    prompt->closed = true;
    close_fifo();
    if (was_open && prompt->source == PROMPT_TERMINAL) {
        prompt_terminal_close();
    } else if (was_open) {
        prompt_pipe_close();
    }
}
