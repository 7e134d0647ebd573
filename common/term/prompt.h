/* Reads lines from a terminal (with libedit), a pipe or a file, without blocking the event loop. One per
 * process.
 *
 * At a terminal, log lines appear above the line being typed. A background job reads no keys until `fg`.
 * If standard input is closed or /dev/null, there is no prompt. PROMPT_FIFO names a pipe whose lines count as
 * typed, too. All answers are then copied to a file beside the pipe. */
#ifndef ORDEM_PROMPT_H
#define ORDEM_PROMPT_H

#include "common/log.h"

#include <uv.h>

#define PROMPT_ANSWERS ".answers" /* appended to PROMPT_FIFO, it names that file */

enum prompt_source { PROMPT_NONE, PROMPT_TERMINAL, PROMPT_PIPE, PROMPT_FILE };

struct prompt {
    enum prompt_source source;
    bool held; /* prompt_hold has paused the input */

    /* Receives a line without its line break or a byte order mark. It may be invalid UTF-8, also at a
     * terminal. The text is valid during the callback. */
    void (*on_line)(struct prompt *, struct text line);
    /* Receives a secret, which is wiped after the callback. Only prompt_ask_secret needs it. */
    void (*on_secret)(struct prompt *, struct text secret);
    /* Input is skipped: a line that is longer than 1 MiB, or a script in UTF-16. */
    void (*on_refused)(struct prompt *, const struct error *);
    /* The input has ended, or the pipe for the answers to typed lines is closed. Called at most once, and
     * never for PROMPT_NONE. */
    void (*on_end)(struct prompt *);

    /* Private. */

    bool closed;
    bool has_fifo_line; /* the line in on_line comes from PROMPT_FIFO */
    struct log *log;
};

/* Starts reading standard input, with the prompt "name> ". The caller has set the callbacks. ERROR_PROCESS,
 * ERROR_FILE. */
int prompt_open(struct prompt *prompt, uv_loop_t *loop, struct log *log, const char *name,
                struct error *error);

/* Prints to standard output, above the line being typed. */
void prompt_answer(struct prompt *prompt, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Prints a line of advice on the current line, if a person has typed that at this terminal. A script gets
 * none. `advice` may be nullptr. */
static inline void prompt_advise(struct prompt *prompt, const char *advice)
{
    if (advice != nullptr && prompt->source == PROMPT_TERMINAL && !prompt->has_fifo_line) {
        prompt_answer(prompt, "%s\n", advice);
    }
}

/* Removes the line being typed from the screen, so that the caller can print by itself; or shows it again. */
void prompt_step_aside(struct prompt *prompt, bool aside);

/* Changes the name before the "> ". */
void prompt_set_name(struct prompt *prompt, const char *name);

/* At a terminal, reads the next line without echo or history and passes it to on_secret. Otherwise does
 * nothing. */
void prompt_ask_secret(struct prompt *prompt, const char *question);

/* As prompt_ask_secret, but asks twice for a new password. If the two lines differ, it says so and starts
 * again. */
void prompt_ask_new_secret(struct prompt *prompt, const char *question);

/* Pauses or resumes the input. A secret is read in any case. */
void prompt_hold(struct prompt *prompt, bool held);

/* True if unread keys wait at the terminal, as during a paste. */
bool prompt_has_typed_ahead(const struct prompt *prompt);

/* Restores the terminal and stops all callbacks. */
void prompt_close(struct prompt *prompt);

#endif
