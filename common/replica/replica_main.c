/* A replica as a process: its arguments, its settings, its start and its shutdown. */
#include "common/replica/replica.h"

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
    struct replica *replica = container_of(runtime, struct replica, runtime);

    if (replica->leaving) {
        replica_close_links(replica); /* a second signal ends the wait */
        return;
    }
    event_leaving(&replica->log, name);
    replica->leaving = true;
    replica->leave_by_ms = clock_monotonic_ms() + LEAVE_MS;
    if (replica->port != 0) {
        kv_service_close(&replica->service);
    }
}

/* A sequencer serves no clients, and does not know the port of a node. */
static void answer_typed_line(const struct replica *replica)
{
    const char *address = replica->service.address;

    stray_input_answer(STRING_OF("client --target %s", address[0] != '\0' ? address : "HOST:PORT"));
}

static void on_tick(struct runtime *runtime, uint64_t now_ms)
{
    struct replica *replica = container_of(runtime, struct replica, runtime);

    event_discard_summary(&replica->log, &replica->discards, now_ms, false);
    replica_fail_calls(replica, now_ms, GRPC_DEADLINE_EXCEEDED,
                       "not done in time: it may or may not be done later");
    replica->on_tick(replica, now_ms);
    answer_typed_line(replica);
    if (replica->leaving && (replica->requests == NULL || now_ms >= replica->leave_by_ms)) {
        replica_close_links(replica);
    }
}

/* ---- starting ---- */

#define DEFAULT_BROKER "127.0.0.1:5672"

static int build_name(char out[REPLICA_NAME_MAX], const char *variable, const char *name, const char *ending,
                      struct error *error)
{
    int length = snprintf(out, REPLICA_NAME_MAX, "%s%s%s", name, ending, config_text("QUEUE_SUFFIX", ""));

    if (length >= REPLICA_NAME_MAX || !text_is_utf8(text_of(out)) || text_has_control(text_of(out))) {
        return error_set(error, ERROR_CONFIG,
                         "%s is \"%.60s\": together with QUEUE_SUFFIX, it must be text of at most %d bytes",
                         variable, name, REPLICA_NAME_MAX - 1);
    }
    return 0;
}

int replica_name(char out[REPLICA_NAME_MAX], const char *variable, const char *fallback, struct error *error)
{
    return build_name(out, variable, config_text(variable, fallback), "", error);
}

int replica_queue(char out[REPLICA_NAME_MAX], const char *node_id, const char *ending, struct error *error)
{
    return build_name(out, "NODE_ID", node_id, ending, error);
}

/* Builds the names of the exchanges and queues. In a group without recovery, a node also needs the names of
 * the other members' queues. A group with recovery has a second exchange for it. */
static int read_names(struct replica *replica, struct error *error)
{
    const struct replica_group *group = &replica->group;
    bool recovers = group->control != NULL;

    snprintf(replica->name_conflict, sizeof replica->name_conflict,
             "another process already uses the name %s: stop it, or set another NODE_ID", replica->id);
    for (size_t i = 0; i < replica->member_count && !recovers; i++) {
        char name[sizeof replica->id];
        text_copy(name, sizeof name, replica->members[i]);
        if (replica_queue(replica->member_queues[i], name, group->queue, error) != 0) {
            return error->code;
        }
    }
    if (replica_name(replica->exchange, group->variable, group->exchange, error) != 0 ||
        replica_queue(replica->queue, replica->id, group->queue, error) != 0 ||
        replica_queue(replica->lock, replica->id, recovers ? "_control" : "_lock", error) != 0) {
        return error->code;
    }
    if (!recovers) {
        return 0;
    }
    if (replica_name(replica->control_exchange, "CONTROL_EXCHANGE", group->control, error) != 0 ||
        replica_queue(replica->control_queue, replica->id, "_notes", error) != 0) {
        return error->code;
    }
    return 0;
}

static int read_settings(struct replica *replica, struct log_options *log_options, struct error *error)
{
    if (replica->default_id != NULL && config_text("NODE_ID", NULL) == NULL) {
        snprintf(replica->id, sizeof replica->id, "%s", replica->default_id);
    } else if (config_node_id("NODE_ID", replica->id, error) != 0) {
        return error->code;
    }
    bool has_clients = replica->port != 0;
    if (has_clients && config_members("MEMBERS", text_of(replica->id), replica->members,
                                      &replica->member_count, error) != 0) {
        return error->code;
    }
    if (log_options_read(log_options, replica->id, error) != 0) {
        return error->code;
    }
    return amqp_options_read(&replica->amqp, "amqp://guest:guest@" DEFAULT_BROKER, error);
}

/* Everything but the links to the broker, which the part opens in on_start. */
static int open_all(struct replica *replica, struct error *error)
{
    uv_loop_t *loop = &replica->runtime.loop;
    struct log_options log_options;

    if (read_settings(replica, &log_options, error) != 0 ||
        log_open(&replica->log, &log_options, error) != 0) {
        return error->code;
    }
    const struct text id = text_of(replica->id);
    event_start(&replica->log, replica->part, replica->role);
    if (config_text("AMQP_URL", NULL) == NULL) {
        log_say(&replica->log, LOG_INFO, "connect", "AMQP_URL is not set: using " DEFAULT_BROKER " as guest");
    }

    /* Recovery uses the replica's link, faults and names. */
    replica->recovery.link = &replica->consumer;
    replica->recovery.node = id;
    replica->recovery.store = (struct store_summary){.skipped = 0, .digest = SUMMARY_UNKNOWN};
    replica->recovery.faults = &replica->faults.faults;
    replica->recovery.exchange = replica->control_exchange;
    replica->recovery.queue = replica->control_queue;

    /* Start the event loop, the bad network, and the service for clients. */
    replica->runtime.on_signal = on_signal;
    replica->runtime.on_tick = on_tick;
    if (runtime_open(&replica->runtime, &replica->log, error) != 0 ||
        fault_link_open(&replica->faults, FAULT_STREAMS, loop, &replica->log, id, error) != 0) {
        return error->code;
    }
    bool has_clients = replica->port != 0;
    if (has_clients &&
        kv_service_open(&replica->service, loop, &replica->log, id, replica->port, error) != 0) {
        return error->code;
    }
    return read_names(replica, error);
}

/* ---- running ---- */

/* True if a user at a terminal gave neither arguments nor settings. */
static bool wants_usage(int argc)
{
    static const char *const settings[] = {"NODE_ID", "ROLE", "AMQP_URL", "RPC_PORT"};

    for (size_t i = 0; i < COUNT_OF(settings); i++) {
        if (config_text(settings[i], NULL) != NULL) {
            return false;
        }
    }
    return argc == 1 && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

static void print_usage(const struct replica *replica)
{
    fprintf(stderr, "%s%s", _(replica->help->usage),
            _("`lab broker` starts a RabbitMQ for it. --help lists the settings.\n"));
}

static void print_help(const struct replica *replica)
{
    printf("%s%s%s%s%s", _(replica->help->usage),
           _("\n"
             "Settings are environment variables [default]:\n"),
           _(replica->help->settings),
           _("  RPC_HOST          the address for clients [all addresses]\n"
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

static int run(struct replica *replica)
{
    struct error error;

    if (open_all(replica, &error) != 0 || replica->on_start(replica, &error) != 0) {
        fprintf(stderr, "%s: %s\n", replica->part, error.words);
        return 1;
    }
    runtime_run(&replica->runtime);
    kv_service_free(&replica->service);
    kv_store_free(&replica->store);
    recent_free(&replica->applied);
    recovery_free(&replica->recovery);
    buffer_free(&replica->encoded);
    buffer_free(&replica->snapshot);
    log_close(&replica->log);
    replica->on_stop(replica);
    return 0;
}

static bool has_role(const struct replica *replica, const char *role)
{
    return strcmp(role, replica->role) == 0 ||
           (replica->other_role != NULL && strcmp(role, replica->other_role) == 0);
}

/* If the part has no role "node", the argument "node" means the role in ROLE. */
const char *replica_role(const struct replica *replica, int argc, char **argv)
{
    bool is_named = argc > 1 && (strcmp(argv[1], "node") != 0 || has_role(replica, "node"));

    return is_named ? argv[1] : config_text("ROLE", replica->role);
}

int replica_main(struct replica *replica, int argc, char **argv)
{
    const char *role = replica_role(replica, argc, argv);

    program_start();
    if (program_wants_version(argc, argv)) {
        return program_print_version(replica->part);
    }
    if (strcmp(role, "client") == 0) {
        return kv_client_main(replica->part, argc, argv);
    }
    if (program_is_help(role) || program_is_help(argv[argc - 1])) {
        print_help(replica);
        return 0;
    }
    if (!has_role(replica, role)) {
        print_usage(replica);
        return program_refuse_role(replica->part, role);
    }
    if (argc > 2) {
        print_usage(replica);
        return program_refuse_argument(replica->part, argv[2], "");
    }
    if (wants_usage(argc)) {
        print_usage(replica);
        return EXIT_ARGUMENTS;
    }
    replica->role = role;
    return run(replica);
}

void replica_die(struct replica *replica, const struct error *error)
{
    log_say(&replica->log, LOG_ERROR, "stop", "%s", error->text);
    log_close(&replica->log);
    _exit(1); /* exit() is unsafe while a thread looks up a broker's name */
}
