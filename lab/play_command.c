/* `lab play`: the members of a part in the background, and one prompt in front.
 *
 * The lab executes lines such as "kill node2" itself (play/failures.h). It passes all other lines to the
 * part's own client (play/seats.h). Answers and log lines (play/log_view.h) appear above the prompt. */
#include "common/arguments.h"
#include "common/config.h"
#include "common/container_of.h"
#include "common/words.h"
#include "lab/options/options.h"
#include "lab/play/failures.h"
#include "lab/play/log_view.h"
#include "lab/play/seats.h"
#include "lab/report/report_page.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

/* A script's next line waits until the client has answered and the screen has been silent for SETTLE_MS, but
 * not longer than ANSWER_MS. */
#define SETTLE_MS 300
#define ANSWER_MS 15000

struct play {
    struct run_host host;
    struct group group;
    struct prompt prompt;
    struct log log; /* unused, but prompt_open needs a log */
    struct log_view log_view;
    struct seats seats;
    struct seat *seat;   /* the seat at which the user types now */
    struct buffer login; /* a line that waits for its password */
    struct seat *login_seat;
    const struct seat *awaited; /* the seat that has not answered the last line yet */
    bool input_ended, done;
    uint64_t typed_ms, shown_ms; /* the host's time at the last line of input, and of output */
};

/* ---- output ---- */

static void on_log_line(struct group *group, struct text json)
{
    log_view_add(&container_of(group, struct play, group)->log_view, json);
}

/* Shows new log lines and answers. An answer begins with its seat's name, unless that is the current seat. */
static void show_output(struct play *play)
{
    if (log_view_show(&play->log_view, &play->prompt)) {
        play->shown_ms = play->host.time_ms;
    }
    for (size_t i = 0; i < play->seats.count; i++) {
        struct seat *seat = &play->seats.items[i];
        if (!seat_show_answers(seat, &play->prompt, seat != play->seat)) {
            continue;
        }
        play->shown_ms = play->host.time_ms;
        if (play->awaited == seat) {
            play->awaited = NULL;
        }
    }
}

static void show_help(struct play *play)
{
    prompt_answer(&play->prompt, "%s",
                  _("kill M, restart M   kill -9 member M, and start it again (also: start M)\n"
                    "pause M, resume M   stop member M with SIGSTOP, and let it continue\n"
                    "partition M M       cut these members off from the others (also: cut M M)\n"
                    "heal                reconnect all members\n"
                    "members             list the members and their state\n"));
    if (play->seats.count > 1) {
        const char *example = play->seats.items[1].name;
        prompt_answer(&play->prompt, _("%-19s send all commands there; \"%s COMMAND\" sends only one\n"),
                      example, example);
    }
}

/* ---- typed lines ---- */

static int type_at(struct play *play, struct seat *seat, struct text line, struct error *error)
{
    if (seat_type(seat, &play->group, line, error) != 0) {
        return error->code;
    }
    if (seat->has_client) { /* a node of Parte 1 does not answer a SET */
        play->awaited = seat;
    }
    return 0;
}

/* The chat's client reads a pipe and cannot ask for a password, so the lab asks. */
static bool needs_password(const struct play *play, struct text verb)
{
    bool has_accounts = strcasecmp(config_text("ACCOUNTS", ""), "passwords") == 0;

    if (play->group.plan->users != USERS_ZMQ || play->prompt.source != PROMPT_TERMINAL) {
        return false;
    }
    return text_is_caseless(verb, "register") || (text_is_caseless(verb, "login") && has_accounts);
}

/* Keeps a line such as "login ana" until on_password completes it. */
static int ask_password(struct play *play, struct seat *seat, struct text line, struct text name,
                        struct error *error)
{
    const char *end_of_name = name.bytes[0] == '"' ? "\" " : " ";

    if (memmem(name.bytes, name.length, end_of_name, strlen(end_of_name)) != NULL) {
        return error_set(error, ERROR_COMMAND,
                         "type only the name (in quotes if it has spaces); the password is asked for next");
    }
    play->login_seat = seat;
    buffer_add_text(&play->login, line);
    prompt_ask_secret(&play->prompt, _("password: "));
    return 0;
}

static int pass_to_seat(struct play *play, struct seat *seat, struct text line, struct error *error)
{
    struct text rest = text_trim(line);
    struct text verb = text_take(&rest, ' ');

    rest = text_trim(rest);
    if (needs_password(play, verb) && rest.length > 0) {
        return ask_password(play, seat, line, rest, error);
    }
    if (type_at(play, seat, line, error) != 0) {
        return error->code;
    }
    if (seat->member != NULL && text_is_caseless(verb, "set") && rest.length > 0) {
        failures_warn_of_sequencer(&play->group, &play->prompt, seat->member);
    }
    return 0;
}

static int run_line(struct play *play, struct text line, struct error *error)
{
    struct text rest = text_trim(line);
    struct text word = text_take(&rest, ' ');
    struct seat *named_seat = seats_find(&play->seats, word);
    enum schedule_action action;

    rest = text_trim(rest);
    if (failures_read_verb(word, &action)) {
        return failures_act(&play->group, &play->prompt, action, rest, error);
    }
    if (named_seat != NULL && rest.length > 0) {
        return pass_to_seat(play, named_seat, rest, error);
    }
    if (named_seat != NULL) {
        play->seat = named_seat;
        prompt_set_name(&play->prompt, named_seat->name);
    } else if (text_is_caseless(word, "members")) {
        failures_show_members(&play->group, &play->prompt);
    } else if (text_is_caseless(word, "exit") || text_is_caseless(word, "quit")) {
        play->done = true;
    } else if (word.length > 0) {
        if (text_is_caseless(word, "help")) {
            show_help(play); /* the client then shows its own help */
        }
        return pass_to_seat(play, play->seat, line, error);
    }
    return 0;
}

static void on_refused(struct prompt *prompt, const struct error *error)
{
    prompt_answer(prompt, "lab: %s\n", error->words);
}

static void on_line(struct prompt *prompt, struct text line)
{
    struct play *play = container_of(prompt, struct play, prompt);
    struct error error;

    play->awaited = NULL;
    play->typed_ms = play->shown_ms = play->host.time_ms;
    if (run_line(play, line, &error) != 0) {
        on_refused(prompt, &error);
    }
    if (prompt->source != PROMPT_TERMINAL) {
        prompt_hold(prompt, true);
    }
}

static void on_password(struct prompt *prompt, struct text password)
{
    struct play *play = container_of(prompt, struct play, prompt);
    struct error error;

    buffer_add_char(&play->login, ' ');
    buffer_add_text(&play->login, password);
    if (type_at(play, play->login_seat, buffer_text(&play->login), &error) != 0) {
        on_refused(prompt, &error);
    }
    buffer_clear(&play->login);
}

static void on_end(struct prompt *prompt)
{
    container_of(prompt, struct play, prompt)->input_ended = true;
}

/* ---- the session ---- */

/* Returns true once the effects of a script's last line are over. */
static bool has_settled(const struct play *play)
{
    const struct group *group = &play->group;
    uint64_t silent_ms = play->host.time_ms - play->shown_ms;
    bool settled = play->awaited == NULL && silent_ms > SETTLE_MS + 2 * group->options->network.delay_max_ms;

    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        settled &= member->exited || (member->ready && !member->killed);
    }
    return settled || play->host.time_ms - play->typed_ms > ANSWER_MS;
}

static void on_crash(struct group *group, const struct error *error)
{
    on_refused(&container_of(group, struct play, group)->prompt, error);
}

/* Shows the prompt until the user leaves. Returns false if the prompt cannot be opened. */
static bool run_prompt(struct play *play)
{
    struct run_host *host = &play->host;

    printf(_("%s is running with %zu members. Type help for the commands; Ctrl-C stops it.\n"),
           play->group.plan->name, play->group.count);
    fflush(stdout);
    play->prompt = (struct prompt){.on_line = on_line,
                                   .on_secret = on_password,
                                   .on_refused = on_refused,
                                   .on_end = on_end};
    if (prompt_open(&play->prompt, &host->loop, &play->log, play->seat->name, &host->error) != 0) {
        return false;
    }
    play->group.on_line = on_log_line;
    play->group.on_crash = on_crash;
    while (run_host_turn(host, RUN_HOST_TURN_MS) && !play->done) {
        group_read_logs(&play->group);
        show_output(play);
        if (play->prompt.held && has_settled(play)) {
            prompt_hold(&play->prompt, false);
        }
        play->done |= play->input_ended && !play->prompt.held;
    }
    log_view_show(&play->log_view, &play->prompt);
    prompt_close(&play->prompt);
    return true;
}

static bool start_members(struct play *play, const struct run_options *options)
{
    struct group *group = &play->group;
    struct error *error = &play->host.error;

    if (group_open(group, &play->host, options, error) != 0 || seats_open(&play->seats, group, error) != 0) {
        return false;
    }
    play->seat = &play->seats.items[0];
    if (!isatty(STDOUT_FILENO)) {
        setenv("NO_COLOR", "1", 1);
    }
    environment_add(&group->environment, "NET_FAULTS_FILE=%s", group->faults_path);
    bool is_ready = group_start(group, error) == 0 && group_wait_until_ready(group);
    progress_clear();
    return is_ready;
}

static void finish(struct play *play)
{
    seats_stop(&play->seats);
    group_close(&play->group);
    run_host_close(&play->host);
    seats_free(&play->seats);
    log_view_free(&play->log_view);
    buffer_free(&play->login);
}

static void suggest_judging(const char *directory)
{
    struct buffer quoted = {0};

    argument_quote(directory, &quoted);
    printf(_("To judge this session: %s compare %s\n"), program_invocation_name, buffer_string(&quoted));
    buffer_free(&quoted);
}

int play_command(const struct lab_options *options, struct error *error)
{
    static struct play play;

    run_host_open(&play.host, options->run.directory);
    bool has_played = false;
    if (start_members(&play, &options->run)) {
        has_played = run_prompt(&play);
    }
    finish(&play);
    if (has_played) {
        suggest_judging(options->run.directory);
    }
    *error = play.host.error;
    return error->code;
}
