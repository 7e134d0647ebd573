#include "common/replica/kv_client.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/log/group_folder.h"
#include "common/log/log_words.h"
#include "common/loop/runtime.h"
#include "common/memory.h"
#include "common/message.h"
#include "common/net/grpc/grpc_client.h"
#include "common/replica/kv_service.h"
#include "common/system/program.h"
#include "common/term/command_prompt.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

/* ---- requests and replies as JSON ---- */

void kv_client_request(struct buffer *out, const struct command *command, const struct uuid *uuid, bool wait)
{
    buffer_add_char(out, '{');
    if (command_traits(command->type).has_key) {
        json_add_string(out, "\"key\":", command->key);
        buffer_add_char(out, ',');
    }
    if (command_traits(command->type).has_value) {
        json_add_string(out, "\"value\":", command->value);
        buffer_add_char(out, ',');
    }
    json_add_string(out, "\"message_uuid\":", text_of(uuid->text));
    buffer_add_string(out, wait ? ",\"wait\":true}" : "}");
}

static void write_object(struct buffer *out, const struct json_object *object)
{
    buffer_add_char(out, '{');
    for (size_t i = 0; i < object->count; i++) {
        json_add_string(out, i > 0 ? "," : "", object->members[i].name);
        buffer_add_char(out, ':');
        json_write_member(out, &object->members[i]);
    }
    buffer_add_char(out, '}');
}

/* Appends a local error in the form of a reply. */
static void write_error(struct buffer *out, const char *message)
{
    json_add_string(out, "{\"status\":\"error\",\"message\":", text_of(message));
    buffer_add_string(out, ",\"node\":null}\n");
}

bool kv_client_reply(struct buffer *out, struct text reply, struct json_object *object)
{
    struct error error;
    struct error shown;

    if (json_object_read(object, reply, &error) != 0) {
        error_set(&shown, error.code, "the server's reply is not understood");
        error_because_of(&shown, &error);
        write_error(out, shown.words);
        return false;
    }
    if (text_has_control(reply)) {
        write_object(out, object);
    } else {
        buffer_add_text(out, reply);
    }
    buffer_add_char(out, '\n');
    const struct json_member *status = json_object_get(object, "status");
    return status != nullptr && status->kind == JSON_STRING && text_is(status->text, "ok");
}

/* ---- the client ---- */

#define RETRY_MIN_MS 100 /* doubles with each retry */
#define RETRY_MAX_MS 1000
#define KEEP_RUNNING (-1) /* not an exit status */

struct kv_client {
    const char *program; /* the program's name in messages */
    const char *target;  /* --target or TARGET; not owned */
    uint64_t timeout_ms; /* --timeout: the limit for one command, including retries */
    bool wait;           /* --wait */
    bool json;           /* --json, or standard output is no terminal */
    char waits_for[400];

    struct runtime runtime;
    struct log log; /* has the commands and their results, with PROMPT_LOG_FILE */
    struct command_prompt prompt;
    struct buffer output; /* the line being shown */
    struct json_object object;

    /* The current command. */
    struct grpc_client rpc;
    struct grpc_request call;
    enum command_type type;
    struct uuid uuid;
    char key[MESSAGE_KEY_MAX + 1];
    struct buffer request;
    uint64_t deadline_ms;      /* on the clock of uv_now */
    bool maybe_done;           /* the server may have received the command */
    struct error last_failure; /* why the last attempt failed */
    uv_timer_t retry;
    uint64_t retry_ms;
    bool leaving;
};

/* ---- shutting down ---- */

static void leave(struct kv_client *client)
{
    if (client->leaving) {
        return;
    }
    client->leaving = true;
    command_prompt_close(&client->prompt);
    grpc_client_close(&client->rpc);
    uv_close((uv_handle_t *)&client->retry, nullptr);
    runtime_close(&client->runtime);
}

static void on_signal(struct runtime *runtime, const char *)
{
    struct kv_client *client = container_of(runtime, struct kv_client, runtime);

    client->prompt.failed |= command_prompt_waits(&client->prompt);
    leave(client);
}

/* ---- printing replies ---- */

/* Appends a node's sentence as a person should read it. Programs may compare the sentence itself, so Parte 3
 * still says "sent", although the sequencer may be down and only the broker has the command. */
static void add_sentence(struct buffer *out, const char *sentence)
{
    if (strcmp(sentence, KV_SENT_TO_SEQUENCER) == 0) {
        buffer_add_string(out, _("queued for the sequencer"));
    } else if (strcmp(sentence, KV_APPLIED_ALREADY) == 0) {
        buffer_add_string(out, _("applied here already"));
    } else {
        log_words_add(out, text_of(sentence));
    }
}

/* Adds a line with `label` and a member of the reply. Returns false if the reply has no such member. */
static bool add_line(struct kv_client *client, const char *label, const char *name, bool translate)
{
    const struct json_member *member = json_object_value(&client->object, name);

    if (member == nullptr || member->text.length == 0) {
        return false;
    }
    char *text = memory_copy_text(member->text.bytes, member->text.length);
    text_make_printable(text);
    buffer_add_string(&client->output, label);
    if (translate) {
        add_sentence(&client->output, text);
    } else {
        buffer_add_string(&client->output, text);
    }
    buffer_add_char(&client->output, '\n');
    free(text);
    return true;
}

/* Adds the value of a GET or the snapshot of a PRINT. Returns false if the reply has neither. */
static bool add_result(struct kv_client *client)
{
    char label[sizeof client->key + 32];

    snprintf(label, sizeof label, "%s = ", client->key);
    return add_line(client, label, "local_value", false) || add_line(client, "", "snapshot", false);
}

/* Adds a line such as "ok, seq 7: applied here". */
static void add_status(struct kv_client *client, bool ok)
{
    int64_t seq;

    buffer_add_string(&client->output, ok ? "ok" : _("error"));
    if (json_object_int(&client->object, "seq", 1, INT64_MAX, &seq)) {
        buffer_add_format(&client->output, ", seq %lld", (long long)seq);
    }
    if (!add_line(client, ": ", "message", true)) {
        buffer_add_char(&client->output, '\n');
    }
}

/* Returns false if the reply has no valid address of a leader. */
static bool read_leader(struct kv_client *client, struct target *leader)
{
    char address[KV_ADDRESS_MAX];

    text_copy(address, sizeof address, json_object_text(&client->object, "leader_address"));
    text_make_printable(address);
    return target_read(leader, address, nullptr) == 0;
}

/* A leader that listens only on loopback has the address localhost. That leads elsewhere if this client has
 * asked another machine, or has just found the follower at that very address. */
static bool is_out_of_reach(const struct target *leader, const struct target *asked)
{
    return target_is_local(leader) && (!target_is_local(asked) || target_is_same(asked, leader));
}

/* A container's name means nothing outside its network. Compose publishes the ports of the leader and its
 * followers on the same host. */
static const char *address_for_user(const struct target *leader, const struct target *asked,
                                    char room[SHORT_STRING_MAX])
{
    struct addrinfo *addresses;

    if (!target_is_local(asked)) {
        return leader->authority;
    }
    if (getaddrinfo(leader->host, nullptr, nullptr, &addresses) != 0) {
        return string_format(room, "localhost:%u", (unsigned)leader->port);
    }
    freeaddrinfo(addresses);
    return leader->authority;
}

/* Explains the refusal of a follower. Returns false if the reply names no leader. A client in a group's
 * container returns to the host's shell, where the leader's address means nothing. */
static bool add_way_to_leader(struct kv_client *client)
{
    const char *refusal = _("error: only the leader accepts SET. Type EXIT, and then:");
    char room[SHORT_STRING_MAX];
    struct target leader;

    if (config_text(GROUP_FOLDER_VARIABLE, nullptr) != nullptr) {
        const char *compose = config_text("LAB_COMPOSE", "docker compose");
        return add_line(client, STRING_OF("%s\n  %s run --rm prompt ", refusal, compose), "leader", false);
    }
    if (!read_leader(client, &leader)) {
        return add_line(client, _("error: only the leader accepts SET: send it to the node named "), "leader",
                        false);
    }
    if (is_out_of_reach(&leader, &client->rpc.target)) {
        buffer_add_string(&client->output,
                          _("error: only the leader accepts SET, and only from its own machine.\n"
                            "For other machines, start it with BIND_HOST=0.0.0.0\n"));
    } else {
        buffer_add_format(&client->output, "%s\n  %s client --target %s\n", refusal, program_invocation_name,
                          address_for_user(&leader, &client->rpc.target, room));
    }
    return true;
}

/* Replaces the JSON line in `output` by lines for a person. */
static void make_readable(struct kv_client *client, bool ok)
{
    if (json_object_read(&client->object, buffer_text(&client->output), nullptr) != 0) {
        return;
    }
    buffer_clear(&client->output);
    if (!ok && add_way_to_leader(client)) {
        return;
    }
    if (!ok || !add_result(client)) {
        add_status(client, ok);
    }
    add_line(client, _("warning: "), "warning", true);
}

static void show(struct kv_client *client, bool ok)
{
    client->prompt.failed |= !ok;
    if (!client->json) {
        make_readable(client, ok);
    }
    command_prompt_show(&client->prompt, &client->output);
}

static void show_error(struct kv_client *client, const char *message)
{
    write_error(&client->output, message);
    show(client, false);
}

/* ---- the log, from which the judge learns what the user has read ---- */

static bool begin_event(struct kv_client *client, const char *event)
{
    if (!command_traits(client->type).has_key || !log_begin(&client->log, LOG_INFO, event)) {
        return false;
    }
    log_text(&client->log, "message_uuid", text_of(client->uuid.text));
    log_string(&client->log, "command_type", command_type_name(client->type));
    log_string(&client->log, "key", client->key);
    return true;
}

static void log_invoke(struct kv_client *client, const struct command *command)
{
    if (begin_event(client, "invoke")) {
        if (command_traits(command->type).has_value) {
            log_text(&client->log, "value", command->value);
        }
        log_end(&client->log);
        log_flush(&client->log);
    }
}

/* `status` is "ok", "error" or "unknown". With "ok", `object` is the reply. */
static void log_complete(struct kv_client *client, const char *status)
{
    const struct json_member *value = nullptr;

    if (client->type == COMMAND_GET && strcmp(status, "ok") == 0) {
        value = json_object_value(&client->object, "local_value");
    }
    if (begin_event(client, "complete")) {
        log_string(&client->log, "status", status);
        if (value != nullptr && !text_has_control(value->text)) {
            log_json(&client->log, "value", value->text);
        }
        log_end(&client->log);
        log_flush(&client->log);
    }
}

/* ---- one command ---- */

/* Shows only the first cause. The JSON form has the whole chain. */
static void explain_time_out(struct kv_client *client)
{
    struct error cause = client->rpc.last_failure;

    if (cause.code == ERROR_NONE) {
        error_set(&cause, ERROR_NETWORK, "no answer from %s within %g s", client->target,
                  (double)client->timeout_ms / 1000);
    }
    client->prompt.failed = true;
    command_explain_failure(&client->output, client->type, cause.words, client->maybe_done);
    buffer_add_char(&client->output, '\n');
    command_prompt_show(&client->prompt, &client->output);
}

static void give_up(struct kv_client *client)
{
    struct error error;

    if (!client->json) {
        explain_time_out(client);
        return;
    }
    if (client->maybe_done) {
        error_set(&error, ERROR_NETWORK, "no answer from %s within %g s: it may or may not have been done",
                  client->target, (double)client->timeout_ms / 1000);
    } else {
        error_set(&error, ERROR_NETWORK, "no answer from %s within %g s: it was not done", client->target,
                  (double)client->timeout_ms / 1000);
    }
    error_because_of(&error, &client->last_failure);
    show_error(client, error.words);
}

static void send_request(struct kv_client *client)
{
    uint64_t now_ms = uv_now(&client->runtime.loop);
    uint64_t left_ms = client->deadline_ms > now_ms ? client->deadline_ms - now_ms : 1;

    grpc_client_call(&client->rpc, &client->call, kv_method(client->type), buffer_text(&client->request),
                     left_ms);
}

static void on_retry(uv_timer_t *timer)
{
    send_request(container_of(timer, struct kv_client, retry));
}

/* Records why an attempt failed. Local errors are translated; the server's text is quoted. */
static void record_failure(struct kv_client *client, int status, struct text reply)
{
    char sentence[201];

    error_set(&client->last_failure, ERROR_NETWORK, "%s", grpc_status_name(status));
    if (client->call.error != nullptr) {
        error_because_of(&client->last_failure, client->call.error);
    } else {
        text_copy(sentence, sizeof sentence, reply);
        error_because(&client->last_failure, sentence);
    }
}

static void on_done(struct grpc_request *request, int status, struct text reply, bool sent)
{
    struct kv_client *client = container_of(request, struct kv_client, call);
    uint64_t now_ms = uv_now(&client->runtime.loop);

    client->maybe_done = client->maybe_done || sent;
    if (client->leaving) {
        return;
    }
    if (status == GRPC_OK) {
        bool ok = kv_client_reply(&client->output, reply, &client->object);
        log_complete(client, ok ? "ok" : "error");
        show(client, ok);
    } else {
        /* The server's deadline may be shorter than the client's. */
        bool may_retry = status == GRPC_UNAVAILABLE || status == GRPC_DEADLINE_EXCEEDED;
        record_failure(client, status, reply);
        if (may_retry && now_ms + client->retry_ms < client->deadline_ms) {
            uv_timer_start(&client->retry, on_retry, client->retry_ms, 0);
            client->retry_ms = MIN(client->retry_ms * 2, RETRY_MAX_MS);
            return;
        }
        log_complete(client, client->maybe_done ? "unknown" : "error");
        if (may_retry) {
            give_up(client);
        } else {
            show_error(client, client->last_failure.words);
        }
    }
    command_prompt_go_on(&client->prompt);
}

static void on_command(struct command_prompt *prompt, const struct command *command)
{
    struct kv_client *client = container_of(prompt, struct kv_client, prompt);

    client->type = command->type;
    client->uuid = uuid_new();
    text_copy(client->key, sizeof client->key, command->key);
    buffer_clear(&client->request);
    kv_client_request(&client->request, command, &client->uuid, client->wait);
    log_invoke(client, command);
    client->maybe_done = false;
    client->retry_ms = RETRY_MIN_MS;
    client->deadline_ms = uv_now(&client->runtime.loop) + client->timeout_ms;
    send_request(client);
}

static void on_refused(struct command_prompt *prompt, const char *sentence)
{
    show_error(container_of(prompt, struct kv_client, prompt), sentence);
}

static void on_leave(struct command_prompt *prompt)
{
    leave(container_of(prompt, struct kv_client, prompt));
}

/* ---- starting ---- */

static void print_usage(const char *program, FILE *out)
{
    fprintf(out,
            _("usage: %s client --target HOST:PORT [--timeout SECONDS] [--wait] [--json]\n"
              "A prompt at a replica; type HELP there. Also reads commands from a pipe.\n"
              "  --target HOST:PORT   the replica (or set TARGET)\n"
              "  --timeout SECONDS    time limit of a command, including retries [10]\n"
              "  --wait               answer only after the replica has applied the command\n"
              "  --json               one line of JSON per reply [on, except at a terminal]\n"),
            program);
    fputs(_("PROMPT_LOG_FILE names a log of the commands and their results, for lab compare.\n"), out);
}

static int refuse(const char *program, const char *what)
{
    fprintf(stderr, "%s client: %s\n", program, what);
    return EXIT_ARGUMENTS;
}

/* Returns KEEP_RUNNING, or prints a message and returns the exit status. */
static int read_arguments(struct kv_client *client, int argc, char **argv)
{
    int first = argc > 1 && strcmp(argv[1], "client") == 0 ? 2 : 1;

    client->target = config_text("TARGET", nullptr);
    client->json = !isatty(STDOUT_FILENO);
    client->timeout_ms = COMMAND_TIMEOUT_MS;
    for (int i = first; i < argc; i++) {
        bool has_value = i + 1 < argc;
        if (program_is_help(argv[i])) {
            print_usage(client->program, stdout);
            return 0;
        }
        if (strcmp(argv[i], "--wait") == 0) {
            client->wait = true;
        } else if (strcmp(argv[i], "--target") == 0 && has_value) {
            client->target = argv[++i];
        } else if (strcmp(argv[i], "--timeout") == 0 && has_value) {
            if (!command_timeout_read(argv[++i], &client->timeout_ms)) {
                return refuse(client->program,
                              _("--timeout must be a number of seconds from 0.001 to 86400"));
            }
        } else if (strcmp(argv[i], "--json") == 0) {
            client->json = true;
        } else {
            print_usage(client->program, stderr);
            return program_refuse_argument(client->program, argv[i], "--target --timeout");
        }
    }
    if (client->target == nullptr) {
        return refuse(client->program, _("no server given: use --target HOST:PORT, or set TARGET"));
    }
    return KEEP_RUNNING;
}

static int open_all(struct kv_client *client, struct error *error)
{
    const struct log_options log_options = {.node = "client",
                                            .level = LOG_INFO,
                                            .screen = -1,
                                            .file = config_text("PROMPT_LOG_FILE", nullptr)};
    uv_loop_t *loop = &client->runtime.loop;

    client->runtime.on_signal = on_signal;
    client->call.on_done = on_done;
    client->prompt.help = command_help();
    snprintf(client->waits_for, sizeof client->waits_for,
             client->wait ? _("%s to apply the command")
                          : _("%s to answer (are the node and its broker running?)"),
             client->target);
    client->prompt.waits_for = client->json ? nullptr : client->waits_for;
    client->prompt.on_command = on_command;
    client->prompt.on_refused = on_refused;
    client->prompt.on_leave = on_leave;
    if (log_open(&client->log, &log_options, error) != 0 ||
        runtime_open(&client->runtime, &client->log, error) != 0 ||
        grpc_client_init(&client->rpc, loop, client->target, error) != 0 ||
        command_prompt_open(&client->prompt, loop, &client->log, client->target, error) != 0) {
        return error->code;
    }
    uv_timer_init(loop, &client->retry);
    if (client->prompt.prompt.source == PROMPT_NONE) {
        return error_set(error, ERROR_COMMAND,
                         "standard input holds no commands (docker exec needs -i for that)");
    }
    return 0;
}

int kv_client_main(const char *program, int argc, char **argv)
{
    static struct kv_client client;
    struct error error;

    client.program = program;
    int status = read_arguments(&client, argc, argv);
    if (status != KEEP_RUNNING) {
        return status;
    }
    if (open_all(&client, &error) != 0) {
        return refuse(program, error.words);
    }
    bool typed = client.prompt.prompt.source == PROMPT_TERMINAL;
    if (typed) {
        prompt_answer(&client.prompt.prompt, _("%s: type HELP for the commands\n"), client.target);
    }
    runtime_run(&client.runtime);
    command_prompt_free(&client.prompt);
    json_object_free(&client.object);
    buffer_free(&client.output);
    buffer_free(&client.request);
    log_close(&client.log);
    return client.prompt.failed && !typed ? 1 : 0;
}
