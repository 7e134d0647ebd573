#include "common/term/command_prompt.h"

#include "common/base/container_of.h"
#include "common/base/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SLOW_MS 1000

static void leave(struct command_prompt *commands)
{
    if (!commands->closed) {
        commands->on_leave(commands);
    }
}

void command_prompt_show(struct command_prompt *commands, struct buffer *answer)
{
    prompt_answer(&commands->prompt, "%.*s", (int)answer->length, answer->bytes);
    buffer_free(answer);
    if (ferror(stdout) != 0) {
        commands->failed = true;
        leave(commands);
    }
}

void command_explain_failure(struct buffer *out, enum command_type type, const char *cause, bool maybe_done)
{
    if (!command_is_write(type)) {
        buffer_add_format(out, _("error: %s"), cause);
    } else if (maybe_done) {
        buffer_add_format(out, _("error: %s; the write may or may not have happened"), cause);
    } else {
        buffer_add_format(out, _("error: %s; nothing was written"), cause);
    }
}

/* ---- running one line at a time ---- */

static void refuse(struct command_prompt *commands, const char *sentence)
{
    commands->failed = true;
    commands->on_refused(commands, sentence);
}

static void on_slow(uv_timer_t *timer)
{
    struct command_prompt *commands = container_of(timer, struct command_prompt, slow);

    if (commands->busy && commands->waits_for != nullptr && isatty(STDOUT_FILENO)) {
        prompt_answer(&commands->prompt, _("waiting for %s ...\n"), commands->waits_for);
    }
}

static void run_line(struct command_prompt *commands, struct text line)
{
    struct command command;
    struct error error;

    if (command_parse(line, &command, &error) != 0) {
        refuse(commands, error.words);
        return;
    }
    switch (command.verb) {
    case VERB_NOTHING:
        break;
    case VERB_STORE:
        prompt_advise(&commands->prompt, command_advice(&command));
        commands->busy = true;
        uv_timer_start(&commands->slow, on_slow, SLOW_MS, 0);
        commands->on_command(commands, &command);
        break;
    case VERB_HELP:
        prompt_answer(&commands->prompt, "%s", commands->help);
        break;
    case VERB_EXIT:
        leave(commands);
        break;
    }
}

bool command_prompt_waits(const struct command_prompt *commands)
{
    return commands->busy || !line_queue_is_empty(&commands->lines);
}

static void take_lines(struct command_prompt *commands)
{
    while (!commands->busy && !commands->closed && !line_queue_is_empty(&commands->lines)) {
        struct text line;
        line_queue_take(&commands->lines, &line);
        run_line(commands, line);
    }
    if (commands->ended && !command_prompt_waits(commands)) {
        leave(commands);
    } else if (commands->prompt.source != PROMPT_TERMINAL && commands->prompt.held != commands->busy) {
        prompt_hold(&commands->prompt, commands->busy); /* do not buffer an endless script */
    }
}

void command_prompt_go_on(struct command_prompt *commands)
{
    commands->busy = false;
    take_lines(commands);
}

static void on_line(struct prompt *prompt, struct text line)
{
    struct command_prompt *commands = container_of(prompt, struct command_prompt, prompt);

    line_queue_add(&commands->lines, line);
    take_lines(commands);
}

/* The refusal needs no place in the queue: a script is not read while a command is running. */
static void on_skipped(struct prompt *prompt, const struct error *error)
{
    const char *sentence = error->code == ERROR_TOO_LONG ? _("the line is too long") : error->words;

    refuse(container_of(prompt, struct command_prompt, prompt), sentence);
}

static void on_end(struct prompt *prompt)
{
    struct command_prompt *commands = container_of(prompt, struct command_prompt, prompt);

    commands->ended = true;
    take_lines(commands);
}

/* ---- opening and closing ---- */

int command_prompt_open(struct command_prompt *commands, uv_loop_t *loop, struct log *log, const char *name,
                        struct error *error)
{
    commands->prompt.on_line = on_line;
    commands->prompt.on_refused = on_skipped;
    commands->prompt.on_end = on_end;
    uv_timer_init(loop, &commands->slow);
    return prompt_open(&commands->prompt, loop, log, name, error);
}

void command_prompt_close(struct command_prompt *commands)
{
    if (!commands->closed && commands->slow.loop != nullptr) {
        uv_close((uv_handle_t *)&commands->slow, nullptr);
    }
    commands->closed = true;
    prompt_close(&commands->prompt);
}

void command_prompt_free(struct command_prompt *commands)
{
    line_queue_free(&commands->lines);
}

bool command_timeout_read(const char *text, uint64_t *timeout_ms)
{
    char *end;
    double seconds = strtod(text, &end);

    if (*end != '\0' || !(seconds >= 0.001 && seconds <= 86400)) {
        return false;
    }
    *timeout_ms = (uint64_t)(seconds * 1000);
    return true;
}
