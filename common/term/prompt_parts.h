/* Declarations for the files of the prompt. prompt.c chooses the source of the lines. */
#ifndef ORDEM_PROMPT_PARTS_H
#define ORDEM_PROMPT_PARTS_H

#include "common/term/prompt.h"

#define PROMPT_LINE_MAX (1024 * 1024) /* bytes; a longer line is refused and skipped */

/* ---- prompt.c: every source reaches the prompt's callbacks through these functions ---- */

void prompt_pass_line(struct prompt *prompt, struct text line);
void prompt_refuse_long_line(struct prompt *prompt, int limit);
void prompt_end_input(struct prompt *prompt);

/* ---- prompt_terminal.c ---- */

/* Returns 0, or an error of libuv. */
int prompt_terminal_open(struct prompt *prompt, uv_loop_t *loop, const char *name);

/* Starts or stops reading keys. Call it after a change of `held`. */
void prompt_terminal_update(void);

void prompt_terminal_close(void);

/* ---- prompt_pipe.c: the same for a pipe or a file ---- */

int prompt_pipe_open(struct prompt *prompt, uv_loop_t *loop);
void prompt_pipe_update(void);
void prompt_pipe_close(void);

#endif
