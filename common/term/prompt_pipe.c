/* Reads the lines of a script, from a pipe or a file. */
#include "common/term/prompt_parts.h"

#include <errno.h>
#include <unistd.h>

#define LINES_A_TURN 32 /* a script then yields, so that it cannot starve the network */

/* A process has only one standard input, so the state of reading it is static. */

static struct prompt *owner;

static struct {
    uv_poll_t readable; /* watches a pipe; a file is always readable */
    uv_idle_t turn;     /* active while input is left */
    bool has_begun;     /* a block was read */
    bool drained;       /* the end was read */
    bool ended;         /* all lines were handled */
    bool skipping;      /* the current line is too long */
    bool follows_cr;    /* the last byte was a CR, so an LF belongs to the same line break */
    struct buffer line; /* the incomplete line */
    char block[65536];
    struct text rest; /* the unhandled part of the block */
} script;

static struct text take_until_line_break(struct text *rest)
{
    struct text all = *rest;
    struct text before_lf = text_take(&all, '\n');
    struct text taken = text_take(&before_lf, '\r');

    *rest = (struct text){rest->bytes + taken.length, rest->length - taken.length};
    return taken;
}

/* Consumes the block up to the next line break: LF, CR LF, or CR alone. */
static void take_piece(void)
{
    if (script.follows_cr) {
        text_skip(&script.rest, "\n");
    }
    struct text piece = take_until_line_break(&script.rest);
    script.follows_cr = text_skip(&script.rest, "\r");
    bool ends_line = script.follows_cr || text_skip(&script.rest, "\n");

    if (!script.skipping && script.line.length + piece.length > PROMPT_LINE_MAX) {
        script.skipping = true;
        prompt_refuse_long_line(owner, PROMPT_LINE_MAX);
    }
    if (!script.skipping) {
        buffer_add_text(&script.line, piece);
    }
    if (!ends_line) {
        return; /* the line continues in the next block */
    }
    if (!script.skipping) {
        prompt_pass_line(owner, buffer_text(&script.line));
    }
    buffer_clear(&script.line);
    script.skipping = false;
}

/* The last line may lack its line break. */
static void take_end(void)
{
    script.ended = true;
    if (script.line.length > 0 && !script.skipping && !owner->closed) {
        prompt_pass_line(owner, buffer_text(&script.line));
    }
    prompt_end_input(owner);
}

/* Windows PowerShell writes UTF-16. Each line of it would be refused, with a reason that does not help. */
static void refuse_utf16(void)
{
    struct error error;

    if (text_skip(&script.rest, "\xFF\xFE") || text_skip(&script.rest, "\xFE\xFF")) {
        script.rest.length = 0;
        script.drained = true;
        error_set(&error, ERROR_NOT_UTF8, "the input is in UTF-16: save it as UTF-8");
        owner->on_refused(owner, &error);
    }
}

static void read_block(void)
{
    ssize_t length = read(STDIN_FILENO, script.block, sizeof script.block);

    script.drained = length == 0 || (length < 0 && errno != EINTR && errno != EAGAIN);
    script.rest = (struct text){script.block, length > 0 ? (size_t)length : 0};
    if (length > 0 && !script.has_begun) {
        script.has_begun = true;
        refuse_utf16();
    }
}

static void read_on(void);

static void on_turn(uv_idle_t *handle)
{
    if (script.rest.length == 0) { /* a file is read here, a pipe in on_pipe_readable */
        read_block();
    }
    for (int i = 0; i < LINES_A_TURN && script.rest.length > 0 && !owner->held && !owner->closed; i++) {
        take_piece();
    }
    if (script.rest.length == 0 || owner->held) {
        uv_idle_stop(handle);
        read_on();
    }
}

static void on_pipe_readable(uv_poll_t *handle, int status, int)
{
    (void)status; /* the read reports an error, too */
    uv_poll_stop(handle);
    read_block();
    read_on();
}

/* Continues with the rest of the block, the next block, or the end of input. */
static void read_on(void)
{
    if (owner->held || script.ended || owner->closed) {
        return;
    }
    if (script.rest.length == 0 && script.drained) {
        take_end();
    } else if (script.rest.length > 0 || owner->source == PROMPT_FILE) {
        uv_idle_start(&script.turn, on_turn);
    } else if (!uv_is_active((uv_handle_t *)&script.readable)) {
        uv_poll_start(&script.readable, UV_READABLE, on_pipe_readable);
    }
}

int prompt_pipe_open(struct prompt *prompt, uv_loop_t *loop)
{
    int status = prompt->source == PROMPT_PIPE ? uv_poll_init(loop, &script.readable, STDIN_FILENO) : 0;

    if (status != 0) {
        return status;
    }
    owner = prompt;
    uv_idle_init(loop, &script.turn);
    read_on();
    return 0;
}

/* A block that arrives while the prompt is held waits in `rest`. */
void prompt_pipe_update(void)
{
    read_on();
}

static void on_script_closed(uv_handle_t *)
{
    buffer_free(&script.line);
}

void prompt_pipe_close(void)
{
    uv_close((uv_handle_t *)&script.turn, on_script_closed);
    if (owner->source == PROMPT_PIPE) {
        uv_close((uv_handle_t *)&script.readable, nullptr);
    }
}
