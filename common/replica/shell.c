#include "common/replica/shell.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/command.h"
#include "common/log/event.h"
#include "common/memory.h"
#include "common/replica/kv_client.h"
#include "common/system/clock.h"
#include "common/system/program.h"
#include "common/system/stray_input.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LEAVE_MS 2000 /* how long a stopping node waits for pending requests */

/* ---- shutting down ---- */

static void on_signal(struct runtime *runtime, const char *name)
{
    struct shell *shell = container_of(runtime, struct shell, runtime);

    if (shell->leaving) {
        links_close(shell->links); /* a second signal ends the wait */
        return;
    }
    event_leaving(&shell->log, name);
    shell->leaving = true;
    shell->leave_by_ms = clock_monotonic_ms() + LEAVE_MS;
    if (shell->on_leave != nullptr) {
        shell->on_leave(shell);
    }
}

/* A sequencer serves no clients, and does not know the port of a node. */
static void answer_typed_line(const struct shell *shell)
{
    const char *address = shell->address != nullptr ? shell->address : "HOST:PORT";

    stray_input_answer(STRING_OF("client --target %s", address));
}

static void on_tick(struct runtime *runtime, uint64_t now_ms)
{
    struct shell *shell = container_of(runtime, struct shell, runtime);

    event_discard_summary(&shell->log, &shell->links->discards, now_ms, false);
    shell->on_tick(shell, now_ms);
    answer_typed_line(shell);
    bool is_busy = shell->is_busy != nullptr && shell->is_busy(shell);
    if (shell->leaving && (!is_busy || now_ms >= shell->leave_by_ms)) {
        links_close(shell->links);
    }
}

void shell_close(struct shell *shell, uint64_t ordem_local, size_t keys)
{
    if (log_begin(&shell->log, LOG_INFO, "stop")) {
        log_int(&shell->log, "ordem_local", (int64_t)ordem_local);
        log_int(&shell->log, "keys", (int64_t)keys);
        log_end(&shell->log);
    }
    runtime_close(&shell->runtime);
}

/* ---- starting ---- */

#define DEFAULT_BROKER "127.0.0.1:5672"

static int read_settings(struct shell *shell, struct log_options *log_options, struct error *error)
{
    if (shell->default_id != nullptr && config_text("NODE_ID", nullptr) == nullptr) {
        snprintf(shell->id, sizeof shell->id, "%s", shell->default_id);
    } else if (config_node_id("NODE_ID", shell->id, error) != 0) {
        return error->code;
    }
    if (log_options_read(log_options, shell->id, error) != 0) {
        return error->code;
    }
    return amqp_options_read(&shell->links->amqp, "amqp://guest:guest@" DEFAULT_BROKER, error);
}

/* Everything but the links to the broker, which the owner opens in on_start. */
static int open_all(struct shell *shell, struct error *error)
{
    struct log_options log_options;

    if (read_settings(shell, &log_options, error) != 0 || log_open(&shell->log, &log_options, error) != 0) {
        return error->code;
    }
    event_start(&shell->log, shell->part, shell->role);
    if (config_text("AMQP_URL", nullptr) == nullptr) {
        log_say(&shell->log, LOG_INFO, "connect", "AMQP_URL is not set: using %s as guest", DEFAULT_BROKER);
    }
    shell->runtime.on_signal = on_signal;
    shell->runtime.on_tick = on_tick;
    if (runtime_open(&shell->runtime, &shell->log, error) != 0) {
        return error->code;
    }
    return links_init(shell->links, &shell->runtime.loop, &shell->log, shell->id, error);
}

/* ---- running ---- */

/* True if a user at a terminal gave neither arguments nor settings. */
static bool wants_usage(int argc)
{
    static const char *const settings[] = {"NODE_ID", "ROLE", "AMQP_URL", "RPC_PORT"};

    for (size_t i = 0; i < COUNT_OF(settings); i++) {
        if (config_text(settings[i], nullptr) != nullptr) {
            return false;
        }
    }
    return argc == 1 && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

static void print_usage(const struct shell *shell)
{
    fprintf(stderr, "%s%s", _(shell->help->usage),
            _("`lab broker` starts a RabbitMQ for it. --help lists the settings.\n"));
}

static void print_help(const struct shell *shell)
{
    printf("%s%s%s%s%s", _(shell->help->usage),
           _("\n"
             "Settings are environment variables [default]:\n"),
           _(shell->help->settings),
           _("  BIND_HOST         0.0.0.0 accepts clients on other machines [localhost]\n"
             "  TARGET            the node that `client` calls, as HOST:PORT [none]\n"
             "  AMQP_URL          amqp:// or amqps://; several brokers, separated by commas,\n"
             "                    are tried in turn [amqp://guest:guest@127.0.0.1:5672]\n"
             "  AMQP_DURABLE      yes: queues and messages survive a broker restart [yes]\n"
             "  AMQP_QUEUE_TYPE   type of new queues: classic, or quorum in clusters [classic]\n"
             "  AMQP_WINDOW       limit of unconfirmed publishes [1000]\n"
             "  AMQP_PREFETCH     limit of unacknowledged deliveries [1000]\n"
             "  AMQP_HEARTBEAT    seconds; a broker is dead after two missed heartbeats [10]\n"
             "  AMQP_CA_FILE      PEM file of authorities that amqps:// trusts [the system's]\n"
             "  QUEUE_SUFFIX      added to all queues and exchanges, to share a broker [none]\n"),
           command_help_settings());
}

static int run(struct shell *shell)
{
    struct error error;

    if (open_all(shell, &error) != 0 || shell->on_start(shell, &error) != 0) {
        fprintf(stderr, "%s: %s\n", shell->part, error.words);
        return 1;
    }
    runtime_run(&shell->runtime);
    links_free(shell->links);
    log_close(&shell->log);
    shell->on_stop(shell);
    return 0;
}

static bool has_role(const struct shell *shell, const char *role)
{
    return strcmp(role, shell->role) == 0 ||
           (shell->other_role != nullptr && strcmp(role, shell->other_role) == 0);
}

/* If the part has no role "node", the argument "node" means the role in ROLE. */
const char *shell_role(const struct shell *shell, int argc, char **argv)
{
    bool is_named = argc > 1 && (strcmp(argv[1], "node") != 0 || has_role(shell, "node"));

    return is_named ? argv[1] : config_text("ROLE", shell->role);
}

int shell_main(struct shell *shell, int argc, char **argv)
{
    const char *role = shell_role(shell, argc, argv);

    program_start();
    if (program_wants_version(argc, argv)) {
        return program_print_version(shell->part);
    }
    if (strcmp(role, "client") == 0) {
        return kv_client_main(shell->part, argc, argv);
    }
    if (program_is_help(role) || program_is_help(argv[argc - 1])) {
        print_help(shell);
        return 0;
    }
    if (!has_role(shell, role)) {
        print_usage(shell);
        return program_refuse_role(shell->part, role);
    }
    if (argc > 2) {
        print_usage(shell);
        return program_refuse_argument(shell->part, argv[2], "");
    }
    if (wants_usage(argc)) {
        print_usage(shell);
        return EXIT_ARGUMENTS;
    }
    shell->role = role;
    return run(shell);
}

void shell_warn_of_reused_seq(struct shell *shell, int64_t seq)
{
    if (shell->has_warned_of_reuse) {
        return;
    }
    shell->has_warned_of_reuse = true;
    log_say(&shell->log, LOG_WARNING, "recover",
            "two commands have the number %lld, so replicas may differ: a short program counts from 1 "
            "at each start. To start afresh, stop all processes and restart `lab broker`, or run "
            "`docker compose down -v`",
            (long long)seq);
}

void shell_die(struct shell *shell, const struct error *error)
{
    log_say(&shell->log, LOG_ERROR, "stop", "%s", error->text);
    log_close(&shell->log);
    _exit(1); /* exit() is unsafe while a thread looks up a broker's name */
}
