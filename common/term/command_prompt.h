/* A client's prompt for the key-value store. It passes SET, GET and PRINT to its owner, one at a time, and
 * handles HELP, EXIT and invalid lines itself. */
#ifndef ORDEM_COMMAND_PROMPT_H
#define ORDEM_COMMAND_PROMPT_H

#include "common/command.h"
#include "common/term/line_queue.h"
#include "common/term/prompt.h"

#define COMMAND_TIMEOUT_MS 10000 /* default of --timeout */

/* Initialise with zeros. */
struct command_prompt {
    struct prompt prompt;
    const char *help;      /* in the user's language */
    const char *waits_for; /* shown at a terminal once a command has taken a second; may be nullptr */

    void (*on_command)(struct command_prompt *, const struct command *); /* `busy` is already set */
    void (*on_refused)(struct command_prompt *, const char *sentence);   /* a line is invalid */
    void (*on_leave)(struct command_prompt *); /* the user typed EXIT, or the input or output has ended */

    bool busy;   /* a command is running; command_prompt_go_on ends that */
    bool failed; /* a command failed, or the output is closed */
    bool ended;  /* no more lines will come */

    /* Private. */

    struct line_queue lines;
    uv_timer_t slow;
    bool closed;
};

/* Starts reading commands; see prompt_open. */
int command_prompt_open(struct command_prompt *commands, uv_loop_t *loop, struct log *log, const char *name,
                        struct error *error);

/* Shows an answer, and frees it: it may be a large snapshot. */
void command_prompt_show(struct command_prompt *commands, struct buffer *answer);

/* Appends the sentence for a person about a command that got no answer: the cause and, for a SET, whether it
 * may have taken effect. */
void command_explain_failure(struct buffer *out, enum command_type type, const char *cause, bool maybe_done);

/* Call when the current command is answered. Runs the next lines. */
void command_prompt_go_on(struct command_prompt *commands);

/* True if a line is still unanswered. */
bool command_prompt_waits(const struct command_prompt *commands);

/* See prompt_close. */
void command_prompt_close(struct command_prompt *commands);

void command_prompt_free(struct command_prompt *commands);

/* Parses the seconds of --timeout, from 0.001 to 86400. Returns false if they are invalid. */
bool command_timeout_read(const char *text, uint64_t *timeout_ms);

#endif
