/* Reads lines and secrets at a terminal. If the terminal also shows the answers, libedit edits the line. If
 * the answers go to a pipe or a file, the lines are *plain*: the kernel edits them, as it does for any
 * filter, and no prompt is shown. */
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/terminal.h"
#include "common/term/prompt_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <wchar.h>

#define PLAIN_LINE_MAX 4094 /* bytes, without libedit: the kernel cuts a line at 4095 bytes */
#define WATCH_MS       100  /* how often the prompt checks for `fg`, and for a closed output */
#define SECRET_MAX     4095 /* bytes; the rest of a secret is ignored */
#define KEY_PAUSE_MS   50   /* longest pause between the bytes of one key */
#define HISTORY_LINES  1000
#define CTRL_D         '\x04' /* on an empty line, libedit returns it as the line */
#define CTRL_U         '\x15'
#define BACKSPACE      '\x08'
#define DELETE         '\x7f'
#define TAB_COLUMNS    8
#define ERASE_BELOW    "\x1b[J"

/* The editor shows bytes that are not UTF-8 as this character. */
#define REPLACEMENT      L'\xFFFD'
#define REPLACEMENT_UTF8 "\xEF\xBF\xBD"

/* A process has only one standard input, so the state of reading it is static. */

static struct prompt *owner;

static struct {
    uv_poll_t readable;
    uv_signal_t resized, continued;
    uv_timer_t watch;
    bool is_taken;      /* this process is in the foreground, and has set the terminal's modes */
    bool has_ended;     /* on_end was called */
    bool is_unattended; /* the terminal is a container's log, and no user has attached to it yet */
    EditLine *editor;   /* nullptr for plain lines, and until the process first comes to the foreground */
    History *history;
    struct buffer plain_line;
    char prompt[80];
    bool has_invalid_bytes; /* a REPLACEMENT in the current line may stand for them */
    bool has_next_byte;     /* `next_byte` was read, but belongs to the next character */
    char next_byte;
    bool hung_up;      /* nothing more can be read */
    bool reads_secret; /* a secret bypasses libedit's echo and history */
    char question[80], secret[SECRET_MAX + 1];
    size_t secret_length;
    enum secret_round { SECRET_ONLY, SECRET_FIRST, SECRET_SECOND } round; /* a new secret is typed twice */
    char first_secret[SECRET_MAX + 1];
} terminal;

/* ---- reading keys ---- */

static bool is_readable(int wait_ms)
{
    struct pollfd wait = {.fd = STDIN_FILENO, .events = POLLIN};
    int count;

    do {
        count = poll(&wait, 1, wait_ms);
    } while (count < 0 && errno == EINTR);
    return count > 0;
}

/* The time-out keeps a lone Escape from blocking the loop. */
static bool read_byte(char *byte)
{
    if (terminal.has_next_byte) {
        terminal.has_next_byte = false;
        *byte = terminal.next_byte;
        return true;
    }
    while (!terminal.hung_up && is_readable(KEY_PAUSE_MS)) {
        ssize_t length = read(STDIN_FILENO, byte, 1);
        if (length > 0) {
            return true;
        }
        terminal.hung_up = length == 0 || (errno != EINTR && errno != EAGAIN);
    }
    return false;
}

/* libedit's read function. Returns the number of characters, 0 or 1. */
static int read_character(EditLine *, wchar_t *character)
{
    mbstate_t state = {};
    size_t count = 0;
    char byte;

    while (read_byte(&byte)) {
        size_t used = mbrtowc(character, &byte, 1, &state);
        count++;
        if (used == (size_t)-1) { /* in Latin-1, the byte after an accent may be a letter, or Enter */
            terminal.has_next_byte = count > 1;
            terminal.next_byte = byte;
            break;
        }
        if (used != (size_t)-2) {
            return 1;
        }
    }
    if (count == 0) {
        return 0;
    }
    terminal.has_invalid_bytes = true;
    *character = REPLACEMENT;
    return 1;
}

/* ---- hiding and redrawing the line ---- */

/* The columns from the start of the prompt to the cursor. */
static size_t cursor_column(void)
{
    const LineInfo *line = el_line(terminal.editor);
    size_t column = text_width(text_of(terminal.prompt));

    for (const char *at = line->buffer; at < line->cursor; at++) {
        column += *at == '\t' ? TAB_COLUMNS - column % TAB_COLUMNS : text_width((struct text){at, 1});
    }
    return column;
}

static size_t screen_columns(void)
{
    size_t columns = terminal_size(STDOUT_FILENO).columns;

    return columns > 0 ? columns : 80;
}

/* The terminal of a container's main process is also its log. `docker compose up` prints the container's name
 * at the start of each row, where a carriage return would erase it. */
static bool has_margin(void)
{
    return getpid() == 1 || owner->log->options.group != nullptr;
}

static bool has_terminal(void)
{
    return terminal.is_taken && terminal_is_ours();
}

static bool shows_prompt(void)
{
    return terminal.editor != nullptr && !terminal.is_unattended && has_terminal();
}

static void hide_prompt(void)
{
    if (!shows_prompt()) {
        return;
    }
    const LineInfo *line = el_line(terminal.editor);
    size_t column = terminal.reads_secret ? 0 : cursor_column();
    size_t rows = column / screen_columns();

    if (!terminal_has_escapes(STDOUT_FILENO)) {
        printf("\r%*s\r", (int)screen_columns() - 1, "");
    } else if (rows > 0) {
        printf("\x1b[%zuA\r" ERASE_BELOW, rows);
    } else if (has_margin() && column > 0 && line->cursor == line->buffer) {
        printf("\x1b[%zuD" ERASE_BELOW, column);
    } else {
        printf("\r" ERASE_BELOW);
    }
    fflush(stdout);
}

static void show_prompt(void)
{
    if (!shows_prompt()) {
        return;
    }
    if (terminal.reads_secret) {
        fputs(terminal.question, stdout);
        fflush(stdout);
    } else {
        el_set(terminal.editor, EL_REFRESH);
    }
}

/* A container's log gets no prompt and no terminal codes until a user attaches to its terminal. */
static void attend(void)
{
    if (terminal.is_unattended) {
        terminal.is_unattended = false;
        show_prompt();
    }
}

/* `docker attach` also sends SIGWINCH. */
static void on_resized(uv_signal_t *, int)
{
    attend();
    if (shows_prompt()) {
        el_resize(terminal.editor);
        hide_prompt();
        show_prompt();
    }
}

/* ---- lines ---- */

/* Makes the line invalid again, so that its owner refuses it like the same bytes in a pipe. */
static void restore_invalid_bytes(char *line)
{
    for (char *at = line; (at = strstr(at, REPLACEMENT_UTF8)) != nullptr;) {
        memset(at, 0xFF, strlen(REPLACEMENT_UTF8));
    }
}

/* Starts the next line before this one is handled. Otherwise the terminal would leave raw mode while the user
 * types ahead. */
static void finish_line(const char *typed, int length)
{
    HistEvent event;
    char *line = memory_copy_text(typed, (size_t)length);

    line[strcspn(line, "\r\n")] = '\0';
    if (terminal.has_invalid_bytes) {
        restore_invalid_bytes(line);
        terminal.has_invalid_bytes = false;
    }
    if (*line != '\0' && text_is_utf8(text_of(line))) {
        history(terminal.history, &event, H_ENTER, line);
    }
    el_set(terminal.editor, EL_UNBUFFERED, 0);
    el_set(terminal.editor, EL_UNBUFFERED, 1);
    if (strlen(line) > PROMPT_LINE_MAX) {
        prompt_refuse_long_line(owner, PROMPT_LINE_MAX);
    } else {
        prompt_pass_line(owner, text_of(line));
    }
    free(line);
}

/* ---- secrets ---- */

/* With plain lines, standard output does not lead to the user. */
static void write_to_terminal(const char *text)
{
    int screen = terminal.editor != nullptr ? dup(STDOUT_FILENO) : open("/dev/tty", O_WRONLY | O_CLOEXEC);

    if (screen >= 0) {
        dprintf(screen, "%s", text);
        close(screen);
    }
}

/* Shows the question, and hides the answer. Under libedit, the kernel's echo is off anyway. */
static void begin_secret(void)
{
    if (terminal.editor == nullptr) {
        terminal_save_modes();
        terminal_set_echo(false);
    }
    write_to_terminal(terminal.question);
}

static void end_secret(void)
{
    if (terminal.editor == nullptr && terminal.reads_secret && has_terminal()) {
        terminal_set_echo(true);
    }
    terminal.reads_secret = false;
}

static void forget_secret(void)
{
    explicit_bzero(terminal.secret, sizeof terminal.secret);
    terminal.secret_length = 0;
}

static void ask_again(enum secret_round round, const char *question)
{
    terminal.round = round;
    snprintf(terminal.question, sizeof terminal.question, "%s", question);
    forget_secret();
    write_to_terminal(question);
}

static void finish_secret(void)
{
    write_to_terminal("\n");
    if (terminal.round == SECRET_FIRST && terminal.secret_length > 0) {
        memcpy(terminal.first_secret, terminal.secret, sizeof terminal.secret);
        ask_again(SECRET_SECOND, _("the same password again: "));
        return;
    }
    bool differs = terminal.round == SECRET_SECOND && strcmp(terminal.first_secret, terminal.secret) != 0;
    explicit_bzero(terminal.first_secret, sizeof terminal.first_secret);
    if (differs) {
        ask_again(SECRET_FIRST, _("the passwords differ; password: "));
        return;
    }
    end_secret();
    prompt_terminal_update();
    show_prompt();
    owner->on_secret(owner, text_of(terminal.secret));
    forget_secret();
}

/* Removes the last UTF-8 character of the secret, which may have several bytes. */
static void erase_character(void)
{
    while (terminal.secret_length > 0) {
        unsigned char byte = (unsigned char)terminal.secret[--terminal.secret_length];
        bool is_continuation = (byte & 0xC0) == 0x80;
        if (!is_continuation) {
            break;
        }
    }
    terminal.secret[terminal.secret_length] = '\0';
}

/* Reads only one byte, because input after the line break belongs to libedit. Returns false at the end of
 * input. */
static bool read_secret(void)
{
    char byte;
    ssize_t length = read(STDIN_FILENO, &byte, 1);

    if (length < 0 && (errno == EINTR || errno == EAGAIN)) {
        return true;
    }
    if (length <= 0 || (byte == CTRL_D && terminal.secret_length == 0)) {
        return false;
    }
    if (byte == '\n' || byte == '\r') {
        finish_secret();
    } else if (byte == BACKSPACE || byte == DELETE) {
        erase_character();
    } else if (byte == CTRL_U) {
        forget_secret();
    } else if (((unsigned char)byte >= ' ' || byte == '\t') && terminal.secret_length < SECRET_MAX) {
        terminal.secret[terminal.secret_length++] = byte;
    }
    return true;
}

/* ---- keys ---- */

/* Lets libedit handle one key. Returns false at the end of input. */
static bool read_key(void)
{
    int length = -1;
    const char *line = el_gets(terminal.editor, &length);

    if (line == nullptr || length <= 0) {
        return !terminal.hung_up;
    }
    if (line[length - 1] == '\n' || line[length - 1] == '\r') {
        finish_line(line, length);
        return true;
    }
    bool is_ctrl_d = length == 1 && line[0] == CTRL_D;
    return !terminal.hung_up && !is_ctrl_d;
}

static void finish_plain_line(void)
{
    struct buffer line = terminal.plain_line; /* the owner may close the prompt meanwhile */

    terminal.plain_line = (struct buffer){};
    if (line.length > PLAIN_LINE_MAX) {
        prompt_refuse_long_line(owner, PLAIN_LINE_MAX);
    } else {
        prompt_pass_line(owner, buffer_text(&line));
    }
    buffer_free(&line);
}

/* The kernel passes a plain line on after Enter or Ctrl-D. Returns false at the end of input. */
static bool read_plain_byte(void)
{
    char byte;

    if (!read_byte(&byte)) {
        if (terminal.hung_up && terminal.plain_line.length > 0) {
            finish_plain_line();
        }
        return !terminal.hung_up;
    }
    if (byte == '\n') {
        finish_plain_line();
    } else {
        buffer_add_char(&terminal.plain_line, byte);
    }
    return true;
}

static void end_typing(void)
{
    terminal.has_ended = true;
    prompt_terminal_update();
    prompt_end_input(owner);
}

static bool read_typed(void)
{
    if (terminal.reads_secret) {
        return read_secret();
    }
    return terminal.editor != nullptr ? read_key() : read_plain_byte();
}

static void on_readable(uv_poll_t *, int status, int)
{
    if (!terminal_is_ours()) { /* the keys are for the shell */
        terminal.is_taken = false;
        prompt_terminal_update();
        return;
    }
    attend();
    bool has_more = status >= 0 && read_typed();
    while (has_more && terminal.has_next_byte) { /* no event will announce that byte */
        has_more = read_key();
    }
    if (!has_more) {
        end_typing();
    }
}

void prompt_terminal_update(void)
{
    bool wants_keys = terminal.is_taken && !terminal.has_ended && (!owner->held || terminal.reads_secret);

    if (owner->closed) {
        return;
    }
    if (!wants_keys) {
        uv_poll_stop(&terminal.readable);
    } else if (!uv_is_active((uv_handle_t *)&terminal.readable)) {
        uv_poll_start(&terminal.readable, UV_READABLE, on_readable);
    }
}

/* ---- the editor ---- */

static char *get_prompt(EditLine *)
{
    return terminal.is_unattended ? "" : terminal.prompt;
}

/* Assumes UTF-8 if no locale is set, as in most containers. */
static void use_utf8(void)
{
    setlocale(LC_CTYPE, "");
    if (strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
        setlocale(LC_CTYPE, "C.UTF-8");
    }
}

/* Shows the first prompt. If libedit cannot start, the lines are plain. */
static void open_editor(void)
{
    HistEvent event;

    terminal_save_modes();
    terminal.history = history_init();
    terminal.editor = terminal.history != nullptr ? el_init("ordem", stdin, stdout, stderr) : nullptr;
    if (terminal.editor == nullptr) {
        return;
    }
    history(terminal.history, &event, H_SETSIZE, HISTORY_LINES);
    history(terminal.history, &event, H_SETUNIQUE, 1);
    el_set(terminal.editor, EL_PROMPT, get_prompt);
    el_set(terminal.editor, EL_EDITOR, "emacs");
    el_set(terminal.editor, EL_BIND, "^I", "ed-insert", nullptr); /* a tab is text, as in a pipe */
    el_set(terminal.editor, EL_HIST, history, terminal.history);
    el_set(terminal.editor, EL_GETCFN, read_character);
    el_set(terminal.editor, EL_UNBUFFERED, 1);
}

/* The shell has changed the terminal's modes meanwhile, and the user perhaps its size. */
static void resume_editor(void)
{
    el_resize(terminal.editor);
    hide_prompt();
    el_set(terminal.editor, EL_PREP_TERM, 0);
    terminal_save_modes();
    el_set(terminal.editor, EL_PREP_TERM, 1);
    show_prompt();
}

/* Restores the terminal's modes, which a background job must not do. */
static void close_editor(void)
{
    el_set(terminal.editor, EL_UNBUFFERED, 0);
    el_end(terminal.editor);
    history_end(terminal.history);
    terminal.editor = nullptr;
}

/* ---- sharing the terminal with the shell ---- */

static void take_terminal(void)
{
    if (terminal.editor != nullptr) {
        resume_editor();
    } else if (isatty(STDOUT_FILENO)) {
        open_editor();
    } else if (terminal.reads_secret) {
        begin_secret();
    }
}

/* Takes the terminal in the foreground, and leaves it to the shell in the background. */
static void follow_shell(void)
{
    bool was_taken = terminal.is_taken;

    terminal_defer_suspend(true);
    terminal.is_taken = terminal_is_ours();
    if (terminal.is_taken && !was_taken) {
        take_terminal();
    }
    terminal_defer_suspend(false);
    prompt_terminal_update();
}

static void on_continued(uv_signal_t *, int)
{
    terminal.is_taken = false;
    follow_shell();
}

/* True for a pipe whose reader has exited, as `head` does. */
static bool is_output_closed(void)
{
    struct pollfd output = {.fd = STDOUT_FILENO};

    return poll(&output, 1, 0) == 1 && (output.revents & POLLERR) && !isatty(STDOUT_FILENO);
}

static void on_watch(uv_timer_t *)
{
    follow_shell();
    if (!terminal.has_ended && is_output_closed()) {
        fprintf(stderr, _("%s stops, because its output was closed.\n"), program_invocation_short_name);
        end_typing();
    }
}

int prompt_terminal_open(struct prompt *prompt, uv_loop_t *loop, const char *name)
{
    int status = uv_poll_init(loop, &terminal.readable, STDIN_FILENO);

    if (status != 0) {
        return status;
    }
    owner = prompt;
    /* uv_poll_init has set O_NONBLOCK. The log's output shares that flag, and would lose lines in a burst. */
    (void)fcntl(STDIN_FILENO, F_SETFL, fcntl(STDIN_FILENO, F_GETFL) & ~O_NONBLOCK);
    use_utf8();
    snprintf(terminal.prompt, sizeof terminal.prompt, "%s> ", name);
    uv_signal_init(loop, &terminal.resized);
    uv_signal_start(&terminal.resized, on_resized, SIGWINCH);
    /* A container's terminal gets its size when a user attaches. After `docker run`, that may have happened
     * before the handler of SIGWINCH was set. */
    terminal.is_unattended = has_margin() && terminal_size(STDOUT_FILENO).columns == 0;
    uv_signal_init(loop, &terminal.continued);
    uv_signal_start(&terminal.continued, on_continued, SIGCONT);
    uv_timer_init(loop, &terminal.watch);
    uv_timer_start(&terminal.watch, on_watch, WATCH_MS, WATCH_MS);
    owner->log->hide_prompt = hide_prompt;
    owner->log->show_prompt = show_prompt;
    follow_shell();
    return 0;
}

void prompt_terminal_close(void)
{
    log_flush(owner->log);
    owner->log->hide_prompt = owner->log->show_prompt = nullptr;
    hide_prompt();
    end_secret();
    forget_secret();
    explicit_bzero(terminal.first_secret, sizeof terminal.first_secret);
    if (terminal.editor != nullptr && terminal_is_ours()) {
        close_editor();
    }
    buffer_free(&terminal.plain_line);
    uv_close((uv_handle_t *)&terminal.resized, nullptr);
    uv_close((uv_handle_t *)&terminal.continued, nullptr);
    uv_close((uv_handle_t *)&terminal.watch, nullptr);
    uv_close((uv_handle_t *)&terminal.readable, nullptr);
}

/* ---- the functions of prompt.h that need a terminal ---- */

static bool is_on_terminal(const struct prompt *prompt)
{
    return prompt->source == PROMPT_TERMINAL && !prompt->closed;
}

void prompt_step_aside(struct prompt *prompt, bool aside)
{
    if (is_on_terminal(prompt) && aside) {
        hide_prompt();
    } else if (is_on_terminal(prompt)) {
        show_prompt();
    }
}

void prompt_set_name(struct prompt *prompt, const char *name)
{
    if (is_on_terminal(prompt)) {
        hide_prompt();
        snprintf(terminal.prompt, sizeof terminal.prompt, "%s> ", name);
        show_prompt();
    }
}

void prompt_ask_secret(struct prompt *prompt, const char *question)
{
    if (is_on_terminal(prompt)) {
        hide_prompt();
        snprintf(terminal.question, sizeof terminal.question, "%s", question);
        forget_secret();
        terminal.reads_secret = true;
        terminal.round = SECRET_ONLY;
        if (has_terminal()) {
            begin_secret();
        }
        prompt_terminal_update();
    }
}

void prompt_ask_new_secret(struct prompt *prompt, const char *question)
{
    prompt_ask_secret(prompt, question);
    terminal.round = SECRET_FIRST;
}

bool prompt_has_typed_ahead(const struct prompt *prompt)
{
    return is_on_terminal(prompt) && has_terminal() && is_readable(0);
}
