/* The chat client: turns typed lines into requests, and prints answers and publications above the prompt.
 *
 * Lines run one at a time. A script exits with status 1 if one of its lines failed. */
#include "common/base/container_of.h"
#include "common/base/typed.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "common/term/line_queue.h"
#include "common/term/prompt.h"
#include "parte5-chat/client/feed.h"
#include "parte5-chat/wire/chat_message_change.h"
#include "parte5-chat/wire/refusal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The arguments of a command. OLDER has none, but continues the last history. */
enum needs { NOTHING, OLDER, NAME, NAME_AND_TEXT, NAME_AND_PASSWORD };

struct verb {
    const char *name;
    enum chat_service service;
    enum needs needs;
    const char *syntax; /* of a command that needs arguments */
    bool needs_login;
};

static const struct verb verbs[] = {
    {"login", SERVICE_LOGIN, NAME_AND_PASSWORD, N_("login NAME")},
    {"register", SERVICE_REGISTER, NAME_AND_PASSWORD, N_("register NAME")},
    {"users", SERVICE_USERS, NOTHING},
    {"channels", SERVICE_CHANNELS, NOTHING},
    {"create", SERVICE_CHANNEL, NAME, N_("create CHANNEL")},
    {"join", SERVICE_SUBSCRIBE, NAME, N_("join CHANNEL"), .needs_login = true},
    {"leave", SERVICE_LEAVE, NAME, N_("leave CHANNEL"), .needs_login = true},
    {"pub", SERVICE_PUBLISH, NAME_AND_TEXT, N_("pub CHANNEL TEXT"), .needs_login = true},
    {"msg", SERVICE_MESSAGE, NAME_AND_TEXT, N_("msg USER TEXT"), .needs_login = true},
    {"history", SERVICE_HISTORY, NOTHING},
    {"older", SERVICE_HISTORY, OLDER},
    {"time", SERVICE_TIME, NOTHING},
    {"sync_time", SERVICE_TIME, NOTHING},
};

struct chat_console {
    struct chat_process process;
    struct chat_session session;
    struct chat_feed feed;
    struct prompt prompt;
    struct line_queue lines; /* the lines that wait to be run */
    bool ended, failed;
    struct change
        *write; /* a reference to the current write if a repetition must reuse its id; else nullptr */
    struct change_list unsettled; /* earlier writes that are possibly done */

    char user[NAME_MAX_LENGTH + 1];       /* "" before the login */
    const struct verb *verb;              /* the current request's command */
    char subject[NAME_MAX_LENGTH + 1];    /* the user or channel of the current request */
    bool has_extra_words;                 /* the current login has words after the name */
    bool shown_history;                   /* `older` has a history to continue */
    char history_of[NAME_MAX_LENGTH + 1]; /* that history's channel; "" for private messages */
    bool has_seqs;                        /* third-party servers may omit seq */
    int64_t oldest_seq;                   /* the oldest printed message; 0 if there is no older one */
    bool has_explained_join;              /* the user has read how to receive a channel's posts */
    bool wants_password;                  /* the prompt is reading a password */
};

/* ---- the prompt ---- */

/* Prints a hint: at the prompt, or to standard error in a script. */
__attribute__((format(printf, 2, 3))) static void hint(struct chat_console *client, const char *format, ...)
{
    char words[400];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(words, sizeof words, format, arguments);
    va_end(arguments);
    text_make_printable(words);
    if (client->prompt.source == PROMPT_TERMINAL) {
        prompt_answer(&client->prompt, "%s\n", words);
    } else {
        fprintf(stderr, "%s\n", words);
    }
}

static void refuse_line(struct chat_console *client, const char *why)
{
    client->failed = true;
    prompt_answer(&client->prompt, "%s\n", why);
}

/* Reads a password without echo, then sends the current request with it. Needs a terminal. */
static void ask_password(struct chat_console *client)
{
    client->wants_password = true;
    if (client->verb->service == SERVICE_REGISTER) {
        prompt_ask_new_secret(&client->prompt, _("password: "));
    } else {
        prompt_ask_secret(&client->prompt, _("password: "));
    }
}

/* ---- commands ---- */

static void help(struct chat_console *client)
{
    prompt_answer(&client->prompt, "%s",
                  _("login NAME              logs you in; asks for a password if the chat uses them\n"
                    "register NAME           creates an account with a password\n"
                    "users, channels         lists the users or the channels\n"
                    "create CHANNEL          creates a channel\n"
                    "join CHANNEL, leave …   starts or stops receiving its messages\n"
                    "pub CHANNEL TEXT        publishes a message\n"
                    "msg USER TEXT           sends a private message\n"
                    "history CHANNEL         shows the channel's latest messages\n"
                    "history                 shows your latest private messages\n"
                    "older                   shows the messages before those\n"
                    "time                    shows a server's clock, in milliseconds\n"
                    "sync_time               sets this client's clock by a server's\n"
                    "quit\n"
                    "Put a name with spaces in quotes: pub \"study group\" hello\n"));
}

/* Takes a name off the trimmed `rest`: a word, or several in quotes. The closing quote must end a word,
 * because names may contain quotes. */
static struct text next_name(struct text *rest)
{
    struct text text = *rest;

    for (size_t i = 2; i < text.length && text.bytes[0] == '"'; i++) {
        if (text.bytes[i] == '"' && typed_ends_word(text, i + 1)) {
            *rest = typed_trim((struct text){text.bytes + i + 1, text.length - i - 1});
            return (struct text){text.bytes + 1, i - 1};
        }
    }
    return typed_take_word(rest);
}

/* Returns the whole trimmed text as a name, without surrounding quotes. */
static struct text only_name(struct text text)
{
    struct text rest = text;
    struct text name = next_name(&rest);

    return rest.length == 0 ? name : text;
}

static const struct verb *find_verb(struct text word)
{
    for (size_t i = 0; i < COUNT_OF(verbs); i++) {
        if (text_is_caseless(word, verbs[i].name)) {
            return &verbs[i];
        }
    }
    return nullptr;
}

/* Returns true if the next line may be a password. */
static bool may_ask_password(struct text line)
{
    const struct verb *verb = find_verb(typed_take_word(&line));

    return verb != nullptr && verb->needs == NAME_AND_PASSWORD;
}

/* ---- requests ---- */

/* Rejects an invalid name with the text that a server would use. */
static int check_name(const struct verb *verb, struct text name, struct error *error)
{
    bool of_user = verb->needs == NAME_AND_PASSWORD || verb->service == SERVICE_MESSAGE;
    struct error why;

    if (name.length > NAME_MAX_LENGTH || !text_is_utf8(name)) {
        return error_set(error, ERROR_FIELD_VALUE, "invalid name: it must be 1 to 64 bytes of UTF-8");
    }
    if (name.length > 0 && name_check(name, of_user ? _("user") : _("channel"), &why) != 0) {
        error_set(error, ERROR_FIELD_VALUE, "refused");
        error_because_of(error, &why);
        return ERROR_FIELD_VALUE;
    }
    return 0;
}

static int check_line(const struct chat_console *client, const struct verb *verb, struct text name,
                      struct text rest, struct error *error)
{
    bool on_terminal = client->prompt.source == PROMPT_TERMINAL;
    bool own_history = verb->service == SERVICE_HISTORY && name.length == 0;
    bool needs_name = verb->needs >= NAME;
    bool needs_password = verb->service == SERVICE_REGISTER && !on_terminal;
    bool needs_rest = verb->needs == NAME_AND_TEXT || needs_password;

    if ((needs_name && name.length == 0) || (needs_rest && rest.length == 0)) {
        return error_set(error, ERROR_COMMAND, "an argument is missing: type %s",
                         needs_password ? _("register NAME PASSWORD") : _(verb->syntax));
    }
    if (verb->needs == NAME_AND_PASSWORD && on_terminal && rest.length > 0) {
        return error_set(error, ERROR_COMMAND,
                         "type only the name (in quotes if it has spaces); the password is asked for next");
    }
    if (verb->needs == OLDER && !client->shown_history) {
        return error_set(error, ERROR_COMMAND, "type history first; older then shows the messages before it");
    }
    if (verb->needs == OLDER && !client->has_seqs) {
        return error_set(error, ERROR_COMMAND,
                         "\"older\" is not available: this server sends no sequence numbers");
    }
    if ((verb->needs_login || own_history) && client->user[0] == '\0') {
        return error_set(error, ERROR_COMMAND, "log in first: type login NAME");
    }
    if (!text_is_utf8(rest)) {
        return error_set(error, ERROR_NOT_UTF8, "the line is not valid UTF-8");
    }
    return check_name(verb, name, error);
}

/* Builds the request for a valid line. Its texts point into the line. The encoder skips unneeded fields. */
static struct chat_message request_of(const struct chat_console *client, struct text name, struct text rest)
{
    if (client->verb->needs == NAME_AND_PASSWORD) {
        return (struct chat_message){.service = client->verb->service, .user = name, .password = rest};
    }
    return (struct chat_message){.service = client->verb->service,
                                 .user = text_of(client->user),
                                 .source = text_of(client->user),
                                 .channel = name,
                                 .receiver = name,
                                 .message = client->verb->needs == NAME_AND_TEXT ? rest : (struct text){},
                                 .before = client->verb->needs == OLDER ? client->oldest_seq : 0};
}

/* Returns the index of the same write among the unsettled ones, or their count. */
static size_t find_unsettled(const struct chat_console *client, const struct change *write)
{
    for (size_t i = 0; i < client->unsettled.count; i++) {
        if (change_writes_same(client->unsettled.items[i], write)) {
            return i;
        }
    }
    return client->unsettled.count;
}

/* If the user repeats a write that is possibly done, it keeps its request id and takes effect once. Repeating
 * login, register, join or leave is harmless anyway. */
static void choose_request_id(struct chat_console *client, struct chat_message *request)
{
    struct change write;

    change_unref(client->write);
    client->write = nullptr;
    if (!change_from_request(request, &write)) {
        return;
    }
    if (!change_is_message(&write) && write.type != CHANGE_CHANNEL) {
        return;
    }
    size_t index = find_unsettled(client, &write);
    struct uuid fresh = uuid_new();
    if (index < client->unsettled.count) {
        write.request_id = client->unsettled.items[index]->request_id;
    } else {
        write.request_id = text_of(fresh.text);
    }
    client->write = change_new(&write);
    request->request_id = client->write->request_id;
}

static bool is_write_unsettled(const struct chat_console *client)
{
    return find_unsettled(client, client->write) < client->unsettled.count;
}

/* Remembers the current write from its first uncertain answer until its acknowledgement. In the log, it stays
 * open for that time. */
static void settle_write(struct chat_console *client, bool done, bool possibly_done)
{
    struct change_list *unsettled = &client->unsettled;
    size_t index = find_unsettled(client, client->write);

    if (possibly_done && index == unsettled->count) {
        change_list_add(unsettled, client->write);
    } else if (done && index < unsettled->count) {
        change_unref(unsettled->items[index]);
        unsettled->items[index] = unsettled->items[--unsettled->count];
    }
    if (!is_write_unsettled(client)) {
        session_log_complete(&client->session, done ? WRITE_DONE : WRITE_REFUSED);
    }
}

static void send_request(struct chat_console *client, struct chat_message *request)
{
    struct error error;

    choose_request_id(client, request);
    if (session_ask(&client->session, request, &error) != 0) {
        refuse_line(client, error.words);
    } else if (client->write != nullptr && !is_write_unsettled(client)) {
        session_log_invoke(&client->session, request);
    }
}

/* Takes the name of the user or channel off `rest`. */
static struct text name_of(const struct chat_console *client, const struct verb *verb, struct text *rest)
{
    if (verb->needs == NAME_AND_TEXT || verb->needs == NAME_AND_PASSWORD) {
        return next_name(rest);
    }
    return verb->needs == OLDER ? text_of(client->history_of) : only_name(*rest);
}

static void ask(struct chat_console *client, const struct verb *verb, struct text rest)
{
    struct text name = name_of(client, verb, &rest);
    struct error error;

    if (check_line(client, verb, name, rest, &error) != 0) {
        refuse_line(client, error.words);
        return;
    }
    if (verb->needs == OLDER && client->oldest_seq == 0) {
        hint(client, "%s", _("no older messages"));
        return;
    }
    client->verb = verb;
    client->has_extra_words = verb->service == SERVICE_LOGIN && rest.length > 0;
    text_copy(client->subject, sizeof client->subject, name);
    if (verb->service == SERVICE_REGISTER && rest.length == 0) {
        ask_password(client);
    } else {
        struct chat_message request = request_of(client, name, rest);
        send_request(client, &request);
    }
}

static void run_line(struct chat_console *client, struct text line)
{
    struct text rest = line;
    struct text word = typed_take_word(&rest);
    const struct verb *verb = find_verb(word);

    if (word.length == 0) {
        return;
    }
    if (text_is_caseless(word, "help")) {
        help(client);
    } else if (text_is_caseless(word, "quit") || text_is_caseless(word, "exit")) {
        process_leave(&client->process);
    } else if (verb == nullptr) {
        struct error error;
        error_set(&error, ERROR_COMMAND, "no such command \"%.*s\": help shows the commands",
                  text_precision(word, 40), word.bytes);
        refuse_line(client, error.words);
    } else {
        ask(client, verb, rest);
    }
}

/* ---- queued lines ---- */

static bool is_busy(const struct chat_console *client)
{
    return client->session.asking || client->wants_password;
}

/* Runs queued lines until one must wait for an answer. */
static void run_queued_lines(struct chat_console *client)
{
    struct text line;

    while (!line_queue_is_empty(&client->lines) && !is_busy(client) && !client->process.leaving) {
        line_queue_take(&client->lines, &line);
        run_line(client, line);
    }
    if (is_busy(client)) {
        return;
    }
    if (client->ended) {
        process_leave(&client->process);
    } else {
        prompt_hold(&client->prompt, false);
    }
}

/* A script's next line is read after the answer. A person may type ahead, except after `login` or `register`:
 * the next line may be a password, which must not be echoed. */
static void on_line(struct prompt *prompt, struct text text)
{
    struct chat_console *client = container_of(prompt, struct chat_console, prompt);

    line_queue_add(&client->lines, text);
    if (prompt->source != PROMPT_TERMINAL || may_ask_password(text)) {
        prompt_hold(prompt, true);
    }
    run_queued_lines(client);
}

static void on_refused(struct prompt *prompt, const struct error *error)
{
    refuse_line(container_of(prompt, struct chat_console, prompt), error->words);
}

static void on_end(struct prompt *prompt)
{
    struct chat_console *client = container_of(prompt, struct chat_console, prompt);

    client->ended = true;
    client->wants_password = false;
    run_queued_lines(client);
}

static void on_secret(struct prompt *prompt, struct text secret)
{
    struct chat_console *client = container_of(prompt, struct chat_console, prompt);
    struct chat_message request = request_of(client, text_of(client->subject), secret);

    client->wants_password = false;
    if (secret.length == 0 || !text_is_utf8(secret)) {
        refuse_line(client, _("the password is empty or not valid UTF-8"));
    } else {
        send_request(client, &request);
    }
    run_queued_lines(client);
}

/* ---- printing answers ---- */

/* Returns a copy without the control characters that a terminal would obey. Tabs stay. */
static char *printable(struct text text)
{
    struct buffer shown = {};

    while (text.length > 0) {
        size_t length = text.length;
        struct text piece = text_take(&text, '\t');
        char *copy = memory_copy_text(piece.bytes, piece.length);
        text_make_printable(copy);
        buffer_add_format(&shown, "%s%s", copy, piece.length < length ? "\t" : "");
        free(copy);
    }
    return buffer_string(&shown);
}

static void show_message(struct chat_console *client, struct text topic, struct text sender, struct text body)
{
    char *shown = printable(body);

    prompt_answer(&client->prompt, "[%.*s] %.*s: %s\n", (int)topic.length, topic.bytes, (int)sender.length,
                  sender.bytes, shown);
    free(shown);
}

/* A program that reads the output gets the form of a post in the receiver's channel. */
static void show_private_message(struct chat_console *client, struct text receiver, struct text sender,
                                 struct text body)
{
    if (!isatty(STDOUT_FILENO)) {
        show_message(client, receiver, sender, body);
        return;
    }
    char *shown = printable(body);
    prompt_answer(&client->prompt, _("(private) %.*s to %.*s: %s\n"), (int)sender.length, sender.bytes,
                  (int)receiver.length, receiver.bytes, shown);
    free(shown);
}

/* Prints a refusal in the user's language. */
static void refuse(struct chat_console *client, struct text why, bool possibly_done)
{
    struct buffer words = {};

    refusal_translate(why, &words);
    char *shown = printable(buffer_text(&words));
    client->failed = true;
    if (possibly_done) {
        prompt_answer(&client->prompt, _("possibly done: %s\n"), shown);
        hint(client, "%s", _("repeat the same command in this client: it takes effect only once"));
    } else {
        prompt_answer(&client->prompt, _("refused: %s\n"), shown);
    }
    free(shown);
    buffer_free(&words);
}

/* Prints one page of names and requests the next. */
static void show_names(struct chat_console *client, const struct chat_message *answer,
                       const struct chat_names *names)
{
    if (names->count == 0 && answer->service == SERVICE_CHANNELS) {
        hint(client, "%s", _("no channels yet: type create NAME"));
    } else if (names->count == 0) {
        hint(client, "%s", _("no users yet: type login NAME"));
    }
    for (size_t i = 0; i < names->count; i++) {
        prompt_answer(&client->prompt, "%.*s\n", (int)names->items[i].length, names->items[i].bytes);
    }
    if (answer->more && names->count > 0) {
        struct chat_message request = {.service = answer->service, .after = names->items[names->count - 1]};
        send_request(client, &request);
    }
}

/* An empty history has a description if the channel does not exist. */
static void show_history(struct chat_console *client, const struct chat_message *answer)
{
    const struct change_list *messages = &answer->messages;

    if (messages->count == 0 && answer->description.length > 0) {
        refuse(client, answer->description, false);
        return;
    }
    if (messages->count == 0) {
        hint(client, "%s", client->verb->needs == OLDER ? _("no older messages") : _("no messages yet"));
    }
    for (size_t i = 0; i < messages->count; i++) {
        const struct change *change = messages->items[i];
        if (client->subject[0] == '\0') {
            show_private_message(client, change->target, change->user, change->body);
        } else {
            show_message(client, change->target, change->user, change->body);
        }
    }
    client->shown_history = true;
    client->oldest_seq = messages->count > 0 ? messages->items[0]->seq : 0;
    client->has_seqs = messages->count == 0 || client->oldest_seq > 0;
    snprintf(client->history_of, sizeof client->history_of, "%s", client->subject);
}

/* Cristian (1989): assume that the server read its clock in the middle of the round trip. The error is at
 * most half the round trip, plus half a millisecond because the server truncates its time. */
static void set_clock(struct chat_console *client, int64_t server_ms)
{
    int64_t now_us = clock_wall_us();
    int64_t round_trip_us = (int64_t)(clock_monotonic_us() - client->session.asked_us);
    int64_t bound_us = round_trip_us / 2 + 500;
    char ahead[WORDS_NUMBER_MAX];
    char bound[WORDS_NUMBER_MAX];

    client->process.ahead_us = server_ms * 1000 + bound_us - now_us;
    prompt_answer(&client->prompt, _("%s%s ms, give or take %s ms, from this clock to the server's\n"),
                  client->process.ahead_us < 0 ? "" : "+",
                  words_number(ahead, (double)client->process.ahead_us / 1000, 1),
                  words_number(bound, (double)bound_us / 1000, 1));
}

/* ---- answers ---- */

/* Switches the user, and unsubscribes from the previous user's private messages. "" logs out. */
static void switch_user(struct chat_console *client, struct text user)
{
    if (!text_is(user, client->user)) {
        feed_unsubscribe(&client->feed, text_of(client->user));
        text_copy(client->user, sizeof client->user, user);
    }
}

/* A person who posts expects to see the channel's posts. */
static void explain_join(struct chat_console *client)
{
    const char *quote = strchr(client->subject, ' ') != nullptr ? "\"" : "";
    bool has_joined = feed_is_subscribed(&client->feed, text_of(client->subject));

    if (!has_joined && !client->has_explained_join && isatty(STDOUT_FILENO)) {
        client->has_explained_join = true;
        hint(client, _("to see the posts of this channel, type join %s%s%s"), quote, client->subject, quote);
    }
}

/* Acts on an acknowledged write. Explains quoting to a user who has just typed a name with spaces, perhaps by
 * mistake. */
static void confirm_write(struct chat_console *client, const struct chat_message *answer)
{
    if (answer->service == SERVICE_LOGIN) {
        switch_user(client, text_of(client->subject));
        feed_subscribe(&client->feed, text_of(client->subject), answer);
    } else if (answer->service == SERVICE_SUBSCRIBE) {
        feed_subscribe(&client->feed, text_of(client->subject), answer);
    } else if (answer->service == SERVICE_LEAVE) {
        feed_unsubscribe(&client->feed, text_of(client->subject));
    }
    prompt_answer(&client->prompt, "OK\n");
    if (answer->service == SERVICE_LOGIN && client->has_extra_words && answer->token.length == 0) {
        hint(client, _("you are %s: this chat has no passwords (put a name with spaces in quotes)"),
             client->subject);
    } else if (answer->service == SERVICE_CHANNEL && strchr(client->subject, ' ') != nullptr) {
        hint(client, _("to post there, put its name in quotes: pub \"%s\" hello"), client->subject);
    } else if (answer->service == SERVICE_PUBLISH) {
        explain_join(client);
    }
}

static void show_answer(struct chat_console *client, const struct chat_message *answer)
{
    if (answer->service == SERVICE_USERS || answer->service == SERVICE_CHANNELS) {
        show_names(client, answer, answer->service == SERVICE_USERS ? &answer->users : &answer->channels);
    } else if (answer->service == SERVICE_HISTORY) {
        show_history(client, answer);
    } else if (answer->service != SERVICE_TIME) {
        confirm_write(client, answer);
    } else if (strcmp(client->verb->name, "sync_time") == 0) {
        set_clock(client, answer->time);
    } else {
        prompt_answer(&client->prompt, "%" PRId64 "\n", answer->time);
    }
}

/* A third-party server may mean that it lacks the service, in words that this client does not recognise. */
static void explain_refused_join(struct chat_console *client, const struct chat_message *answer)
{
    if (client->verb->service == SERVICE_SUBSCRIBE && answer->request_id.length == 0) {
        hint(client, "%s", _("if the server has no \"subscribe\", let it answer \"unknown service\""));
    }
}

static void on_answer(struct chat_session *session, const struct chat_message *answer)
{
    struct chat_console *client = container_of(session, struct chat_console, session);
    bool done = answer != nullptr && answer->status != STATUS_ERROR;
    bool possibly_done = !done && (answer == nullptr || refusal_is_possibly_done(answer));
    struct text why = answer != nullptr ? refusal_reason(answer) : text_of(_("no answer"));
    bool expired = !done && text_is(why, CHAT_LOGIN_AGAIN);
    bool can_type = client->prompt.source == PROMPT_TERMINAL && !client->ended;
    bool logs_in = client->verb->needs == NAME_AND_PASSWORD;

    if (client->write != nullptr) {
        settle_write(client, done, possibly_done || expired); /* a token can expire between retries */
    }
    if (expired) {
        refuse_line(client, client->user[0] == '\0' ? _("log in first: type login NAME")
                                                    : _("your login has expired: log in again"));
        switch_user(client, text_of(""));
    } else if (possibly_done && (client->write != nullptr || session->service == SERVICE_REGISTER)) {
        refuse(client, why, true);
    } else if (answer == nullptr) {
        refuse_line(client, _("no answer: try again later"));
    } else if (done) {
        show_answer(client, answer);
    } else if (text_is(why, CHAT_PASSWORD_NEEDED) && logs_in && can_type) {
        ask_password(client);
    } else {
        refuse(client, why, false);
        explain_refused_join(client, answer);
    }
    run_queued_lines(client);
}

static void on_post(struct chat_feed *feed, const struct change *post)
{
    struct chat_console *client = container_of(feed, struct chat_console, feed);

    if (post->type == CHANGE_MESSAGE) {
        show_private_message(client, post->target, post->user, post->body);
    } else {
        show_message(client, post->target, post->user, post->body);
    }
}

/* ---- the process ---- */

static void on_wait(struct chat_session *session, bool reached_broker)
{
    struct chat_console *client = container_of(session, struct chat_console, session);

    if (session->unreadable.code != ERROR_NONE) {
        hint(client, _("cannot read the server's answer: %s"), session->unreadable.words);
    } else if (reached_broker && client->prompt.source == PROMPT_TERMINAL) {
        hint(client, "%s", _("no server has answered yet: waiting"));
    } else if (!reached_broker) {
        hint(client, _("no broker at %s (BROKER): waiting for it"), config_text("BROKER", SESSION_BROKER));
    }
    session_suggest_port(session, "BROKER", SESSION_BROKER);
}

static void on_notice(struct chat_session *session, const char *sentence)
{
    hint(container_of(session, struct chat_console, session), "%s", sentence);
}

static void on_feed_notice(struct chat_feed *feed, const char *sentence)
{
    hint(container_of(feed, struct chat_console, feed), "%s", sentence);
}

static void on_tick(struct chat_process *process, uint64_t now_ms)
{
    struct chat_console *client = container_of(process, struct chat_console, process);

    feed_tick(&client->feed, now_ms);
    session_tick(&client->session, now_ms);
}

static void on_leave(struct chat_process *process)
{
    prompt_close(&container_of(process, struct chat_console, process)->prompt);
}

int client_main(void)
{
    static struct chat_console client = {
        .process = {.role = "client", .quiet = true, .on_tick = on_tick, .on_leave = on_leave},
        .session = {.on_answer = on_answer, .on_wait = on_wait, .on_notice = on_notice},
        .feed = {.on_post = on_post, .on_notice = on_feed_notice},
        .prompt = {.on_line = on_line, .on_secret = on_secret, .on_refused = on_refused, .on_end = on_end}};
    struct chat_process *process = &client.process;
    struct error error;

    process_open(process);
    session_open(&client.session, process);
    feed_open(&client.feed, &client.session);
    int code = prompt_open(&client.prompt, &process->runtime.loop, &process->log, "chat", &error);
    if (code == 0 && client.prompt.source == PROMPT_NONE) {
        code = error_set(&error, ERROR_COMMAND,
                         "standard input holds no commands (docker exec needs -i for that)");
    }
    process_require(process, code, &error);
    bool typed = client.prompt.source == PROMPT_TERMINAL;
    if (typed) {
        prompt_answer(&client.prompt, "%s\n", _("chat: type help for the commands"));
    }
    process_run(process);
    feed_free(&client.feed);
    session_free(&client.session);
    line_queue_free(&client.lines);
    change_unref(client.write);
    change_list_free(&client.unsettled);
    bool has_failed = (client.failed && !typed) || client.session.is_at_servers_port;
    return has_failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
