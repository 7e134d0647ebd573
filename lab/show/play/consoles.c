#include "lab/show/play/consoles.h"

#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/system/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define CHAT_CLIENTS   3
#define HOLD_TIMEOUT_S "86400" /* the longest --timeout */

/* A client for one command that was typed during a hold. It waits for the answer, and then exits. */
struct waiting_client {
    struct child child;
    struct waiting_client *next;
};

/* ---- opening and closing ---- */

static int open_terminal(struct console *console, struct error *error)
{
    struct terminal_size own = terminal_size(STDOUT_FILENO);
    struct winsize size = {.ws_row = 24, .ws_col = 80};
    struct termios raw = {};

    if (own.columns > 0) {
        size = (struct winsize){.ws_row = own.rows, .ws_col = own.columns};
    }
    cfmakeraw(&raw);
    if (openpty(&console->master, &console->slave, console->terminal, &raw, &size) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", "/dev/ptmx");
    }
    fcntl(console->master, F_SETFL, O_NONBLOCK);
    fcntl(console->master, F_SETFD, FD_CLOEXEC);
    fcntl(console->slave, F_SETFD, FD_CLOEXEC);
    return 0;
}

/* The client has printed why it exits. The user's next line starts a new one. */
static void on_client_exit(struct child *client)
{
    container_of(client, struct console, client)->has_client = false;
}

static bool has_nodes(const struct group *group)
{
    return group->members[0].kind == MEMBER_NODE;
}

static struct console *add_console(struct consoles *consoles, struct member *member)
{
    struct console *console = &consoles->items[consoles->count++];

    console->member = member;
    console->client.on_end = on_client_exit;
    if (member != nullptr) {
        memcpy(console->name, member->name, sizeof console->name);
    } else {
        snprintf(console->name, sizeof console->name, "client%zu", consoles->count);
    }
    return console;
}

/* Adds a console for each process that reads commands. The servers of the short chat, which read CUT, come
 * last, because the user begins at the first console. */
static void add_short_consoles(struct consoles *consoles, struct group *group)
{
    static const enum member_kind kinds[] = {MEMBER_NODE, MEMBER_CLIENT, MEMBER_SERVER};

    for (size_t k = 0; k < COUNT_OF(kinds); k++) {
        for (size_t i = 0; i < group->count; i++) {
            if (group->members[i].kind == kinds[k]) {
                add_console(consoles, &group->members[i]);
            }
        }
    }
}

static size_t count_consoles(const struct group *group)
{
    if (has_nodes(group)) {
        return group->options->members[MEMBER_NODE];
    }
    return part_is_chat(group->plan) ? CHAT_CLIENTS : 1;
}

int consoles_open(struct consoles *consoles, struct group *group, struct error *error)
{
    consoles->items = memory_new_zeroed(group->count + CHAT_CLIENTS, sizeof *consoles->items);
    if (group->plan->is_short) {
        add_short_consoles(consoles, group);
        return 0;
    }
    for (size_t i = 0; i < count_consoles(group); i++) {
        struct console *console = add_console(consoles, has_nodes(group) ? &group->members[i] : nullptr);
        if (open_terminal(console, error) != 0) {
            return error->code;
        }
        if (group->plan->users == USERS_TYPE) {
            group->members[i].answers = console->slave;
        }
    }
    return 0;
}

struct console *consoles_find(const struct consoles *consoles, const struct part_plan *plan, struct text name)
{
    unsigned node = part_plan_find_alias(plan, (unsigned)consoles->count, name);

    if (node > 0) {
        return &consoles->items[node - 1];
    }
    if (part_is_paxos(plan) && text_is_caseless(name, plan->leader_alias)) {
        return &consoles->items[0];
    }
    for (size_t i = 0; i < consoles->count; i++) {
        if (text_is_caseless(name, consoles->items[i].name)) {
            return &consoles->items[i];
        }
    }
    return nullptr;
}

void consoles_stop(struct consoles *consoles)
{
    for (size_t i = 0; i < consoles->count; i++) {
        child_signal(&consoles->items[i].client, SIGKILL);
        for (struct waiting_client *client = consoles->items[i].waiting_clients; client != nullptr;
             client = client->next) {
            child_signal(&client->child, SIGKILL);
        }
    }
}

void consoles_free(struct consoles *consoles)
{
    for (size_t i = 0; i < consoles->count; i++) {
        struct console *console = &consoles->items[i];
        if (console->master > 0) {
            close(console->master);
            close(console->slave);
        }
        buffer_free(&console->unshown);
        while (console->waiting_clients != nullptr) {
            struct waiting_client *client = console->waiting_clients;
            console->waiting_clients = client->next;
            free(client);
        }
    }
    free(consoles->items);
}

/* ---- commands and answers ---- */

/* Adds the addresses that the console's client calls: its node, the proposers, or the broker and the
 * proxy. */
static void add_addresses(struct environment *environment, const struct console *console,
                          const struct group *group)
{
    struct buffer proposers = {};

    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        const struct member_settings *settings = &member_settings[member->kind];
        if (member == console->member) {
            environment_add(environment, "TARGET=%s", member->address);
        } else if (member->kind == MEMBER_PROPOSER) {
            buffer_add_format(&proposers, "%s%s", proposers.length > 0 ? "," : "", member->address);
        } else if (settings->only_forwards) {
            environment_add(environment, "%s=%s", settings->addresses, member->address);
        }
    }
    environment_add(environment, "PROPOSERS=%s", buffer_string(&proposers));
    buffer_free(&proposers);
}

/* `timeout` is nullptr for the default. */
static int start_client(struct child *client, const struct console *console, struct group *group,
                        const char *timeout, struct error *error)
{
    static const char *const withheld[] = {"NODE_ID=", "LOG_", "NET_", nullptr};
    const char *words[CHILD_WORDS_MAX] = {group->program, "client"};
    size_t count = 2;
    struct environment environment = {};

    if (group->options->wait && group->plan->has_broker) {
        words[count++] = "--wait";
    }
    if (timeout != nullptr) {
        words[count++] = "--timeout";
        words[count++] = timeout;
    }
    add_addresses(&environment, console, group);
    environment_add(&environment, "PROMPT_LOG_FILE=%s/clients.jsonl", group->options->directory);
    const struct child_options options = {.environment = &environment,
                                          .withheld = withheld,
                                          .output = console->terminal};
    int code = child_start(client, &group->host->loop, words, &options, error);
    environment_free(&environment);
    return code;
}

static void on_waiting_client_exit(struct child *client)
{
    (void)client; /* it has printed its answer, and consoles_free frees it */
}

static int type_at_waiting_client(struct console *console, struct group *group, struct text line,
                                  struct error *error)
{
    struct waiting_client *client = memory_new(sizeof *client);

    *client =
        (struct waiting_client){.child.on_end = on_waiting_client_exit, .next = console->waiting_clients};
    console->waiting_clients = client;
    if (start_client(&client->child, console, group, HOLD_TIMEOUT_S, error) != 0) {
        return error->code;
    }
    child_type(&client->child, line);
    child_type(&client->child, text_of("\nEXIT\n"));
    return 0;
}

int console_type(struct console *console, struct group *group, struct text line, struct error *error)
{
    bool is_client = group->plan->users != USERS_TYPE;
    bool has_login = part_is_chat(group->plan);
    struct child *reader = is_client ? &console->client : &console->member->child;

    if (console->member != nullptr && console->member->exited) {
        return error_set(error, ERROR_COMMAND, "%s is down: type restart %s", console->name, console->name);
    }
    if (is_client && !has_login && group->hold[0] != '\0') {
        return type_at_waiting_client(console, group, line, error);
    }
    if (is_client && !console->has_client) {
        if (start_client(&console->client, console, group, nullptr, error) != 0) {
            return error->code;
        }
        console->has_client = true;
    }
    child_type(reader, line);
    child_type(reader, text_of("\n"));
    return 0;
}

bool console_show_answers(struct console *console, struct prompt *prompt, bool with_name)
{
    const char *label = with_name ? STRING_OF("%s: ", console->name) : "";
    char bytes[4096];
    ssize_t length;

    while (console->master != 0 && (length = read(console->master, bytes, sizeof bytes)) > 0) {
        buffer_add(&console->unshown, bytes, (size_t)length);
    }
    struct text rest = buffer_text(&console->unshown);
    while (rest.length > 0 && memchr(rest.bytes, '\n', rest.length) != nullptr) {
        struct text line = text_take(&rest, '\n');
        prompt_answer(prompt, "%s%.*s\n", label, (int)line.length, line.bytes);
    }
    if (rest.length == console->unshown.length) {
        return false;
    }
    memmove(console->unshown.bytes, rest.bytes, rest.length);
    console->unshown.length = rest.length;
    return true;
}
