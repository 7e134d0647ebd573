/* Simulated clients. They call the gRPC service of parts 2 to 4, and type at the prompt of Parte 1. */
#include "common/base/container_of.h"
#include "common/net/grpc/grpc_server.h"
#include "common/replica/kv_client.h"
#include "common/replica/replica.h"
#include "common/term/prompt.h"
#include "lab/try/parts/simulation.h"

#include <stdlib.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

/* Each command has a client of its own, which repeats the call at the same node until it gets an answer. */
struct grpc_call {
    const struct sim_process *node;
    struct grpc_server *server;
    char client[16];
    char fields[128];   /* of the request, as JSON members */
    bool failed;        /* it waits to be repeated */
    uint64_t failed_ms; /* the time of its last failure; 0 if it has never failed */
    char *reply;        /* nullptr until it is answered */
};

static struct sim_clients {
    struct grpc_call calls[TRY_COMMANDS_MAX + SIM_CHECK_COMMANDS];
    unsigned failed; /* calls that wait to be repeated */
} clients;

void clients_begin(void)
{
    clients = (struct sim_clients){};
}

/* ---- grpc_server.h ---- */

/* True if the clients log their requests. The judge needs that log only in runs with crashes. */
static bool clients_log(void)
{
    return sim.trial->run.faults == TRY_CRASHES;
}

int grpc_server_open(struct grpc_server *server, uv_loop_t *loop, struct log *log, const char *host,
                     uint16_t port, struct error *error)
{
    sim.current->open.server = server;
    return 0;
}

void grpc_server_close(struct grpc_server *server, uint64_t grace_ms)
{
    sim.current->open.server = nullptr;
}

struct grpc_server *grpc_call_server(const struct grpc_call *call)
{
    return call->server;
}

void grpc_call_reply(struct grpc_call *call, struct text message)
{
    call->reply = sim_allocate(message.length + 1);
    memcpy(call->reply, message.bytes, message.length);
    bool ok = strstr(call->reply, "\"ok\"") != nullptr;
    sim.calls.answered++;
    sim.calls.repeating -= call->failed_ms != 0;
    sim.calls.ok += ok;
    if (clients_log()) {
        sim_log(call->client, "complete", "\"status\":\"%s\",%s", ok ? "ok" : "error", call->fields);
    }
}

void grpc_call_fail(struct grpc_call *call, enum grpc_status status, const char *sentence)
{
    clients.failed += !call->failed;
    sim.calls.repeating += call->failed_ms == 0;
    call->failed = true;
    call->failed_ms = sim.now_ms;
}

int kv_client_main(const char *program, int argc, char **argv)
{
    abort(); /* no simulated process has this role */
}

static void call_set(struct grpc_call *call)
{
    bool wait = sim_has(HAS_SEQUENCER) && clients_log() && random_below(&sim.step_random, 2) == 0;
    char request[sizeof call->fields + 32];

    snprintf(request, sizeof request, "{%s,\"wait\":%s}", call->fields, wait ? "true" : "false");
    call->server = sim.current->open.server;
    call->server->on_call(call->server, call, text_of("/kv.KvService/Set"), text_of(request));
}

/* A command's value and UUID have this number. In a disguised run, each two commands swap their numbers:
 * otherwise a rule could read the order of all requests from them. */
static unsigned label_of(unsigned command)
{
    return sim.is_disguised ? command ^ 1 : command;
}

/* Commands write "a", "b" and so on. */
static char value_of(unsigned command)
{
    return (char)('a' + label_of(command) % 26);
}

/* The item of a STEP_SUBMIT chooses the key. */
static const char keys[] = {'x', 'y'};

/* True if this run writes two keys. With one key, a rule that drops older writes would seem to keep total
 * order. Parts with numbers need no second key, because the gap shows the drop. Exercises get none, because
 * that would change grades. */
static bool has_two_keys(void)
{
    return !sim_has(HAS_NUMBERS) && !sim.is_exercise && sim.trial->run.seed % 2 == 1;
}

/* Where only the final stores are compared, each command sets a key of its own: x1, x2, …. */
static void begin_call(unsigned number, char letter)
{
    struct grpc_call *call = &clients.calls[number];
    char key[16] = {letter};

    if (sim.trial->run.faults >= TRY_TWO_LEADERS) {
        snprintf(key, sizeof key, "x%u", number + 1);
    }
    call->node = sim.current;
    snprintf(call->client, sizeof call->client, "client%u", number % 100 + 1);
    snprintf(call->fields, sizeof call->fields,
             "\"message_uuid\":\"00000000-0000-4000-8000-%012u\",\"command_type\":\"SET\",\"key\":\"%s\","
             "\"value\":\"%c\"",
             label_of(number) + 1, key, value_of(number));
    if (clients_log()) {
        sim_log(call->client, "invoke", "\"sender_id\":\"%s\",%s", sim.current->name, call->fields);
    }
    call_set(call);
}

static void call_print(void *argument)
{
    struct grpc_call *call = argument;

    call->server = sim.current->open.server;
    call->server->on_call(call->server, call, text_of("/kv.KvService/Print"), text_of("{}"));
}

static bool is_ok(const struct grpc_call *call)
{
    return call->reply != nullptr && strstr(call->reply, "\"ok\"") != nullptr;
}

static const struct grpc_call *print_at(struct sim_process *node)
{
    struct grpc_call *call = sim_allocate(sizeof *call);

    process_call(node, call_print, call);
    return call;
}

bool clients_get_store(struct sim_process *node)
{
    return is_ok(print_at(node));
}

/* Returns the store as JSON, or nullptr if the node does not answer PRINT at once. A node of Parte 3 refuses
 * PRINT if it has lost commands, so the store is read from its memory. */
static const char *store_of(struct sim_process *node)
{
    static struct buffer snapshot;

    if (print_at(node)->reply == nullptr || node->open.server == nullptr) {
        return nullptr;
    }
    buffer_clear(&snapshot);
    kv_store_snapshot(&container_of(node->open.server, struct replica, service.server)->store, &snapshot);
    return memcpy(sim_allocate(snapshot.length + 1), snapshot.bytes, snapshot.length);
}

int64_t clients_see_group(const struct sim_process *node)
{
    if (node->open.server == nullptr) {
        return 0;
    }
    return container_of(node->open.server, struct replica, service.server)->links.recovery.group;
}

static void call_set_with(void *call)
{
    call_set(call);
}

const struct grpc_call *clients_reuse_id(struct sim_process *node)
{
    struct grpc_call *call = sim_allocate(sizeof *call);

    snprintf(call->fields, sizeof call->fields,
             "\"message_uuid\":\"00000000-0000-4000-8000-%012u\",\"key\":\"reused\",\"value\":\"z\"",
             label_of(sim.calls.submitted - 1) + 1);
    process_call(node, call_set_with, call);
    return call;
}

bool clients_keep_promise(struct sim_process *node, const struct grpc_call *call)
{
    const char *store = store_of(node);

    return !is_ok(call) || (store != nullptr && strstr(store, "\"reused\"") != nullptr);
}

bool clients_see_commands(struct sim_process *node, unsigned first, bool only_published)
{
    const char *store = store_of(node);

    for (unsigned i = first; store != nullptr && i < sim.calls.submitted; i++) {
        const char *reply = clients.calls[i].reply;
        bool is_acknowledged = is_ok(&clients.calls[i]);
        /* A restarted leader answers a retry from its log, even if it has never published that update. */
        if (is_acknowledged && only_published && strstr(reply, KV_APPLIED_ALREADY) != nullptr) {
            continue;
        }
        if (is_acknowledged && strstr(store, STRING_OF("x%u\"", i + 1)) == nullptr) {
            return false;
        }
    }
    return store != nullptr;
}

bool clients_see_equal_stores(void)
{
    const char *previous = nullptr;

    for (unsigned i = 0; i < SIM_NODES; i++) {
        if (sim_runs(&sim.processes[i])) {
            const char *store = store_of(&sim.processes[i]);
            if (store == nullptr) {
                return false;
            }
            if (previous != nullptr && strcmp(store, previous) != 0) {
                return false;
            }
            previous = store;
        }
    }
    return true;
}

/* ---- prompt.h ---- */

int prompt_open(struct prompt *prompt, uv_loop_t *loop, struct log *log, const char *name,
                struct error *error)
{
    sim.current->open.prompt = prompt;
    return 0;
}

void prompt_answer(struct prompt *prompt, const char *format, ...)
{
}

void prompt_close(struct prompt *prompt)
{
}

/* ---- steps ---- */

void clients_offer(const struct sim_process *process)
{
    bool has_commands = sim.chaos && sim.calls.submitted < sim.trial->run.commands;

    if (process->open.server == nullptr && process->open.prompt == nullptr) {
        return;
    }
    if (has_commands && strcmp(process->role, "follower") != 0) {
        sim_offer(1 + sim.trial->run.seed % 3, STEP_SUBMIT, process, 0);
        if (has_two_keys()) {
            sim_offer(1, STEP_SUBMIT, process, 1);
        }
    }
    for (unsigned i = 0; clients.failed > 0 && i < sim.calls.submitted; i++) {
        const struct grpc_call *call = &clients.calls[i];
        if (call->failed && call->node == process && call->failed_ms < sim.now_ms) {
            sim_offer(4, STEP_RETRY, process, i);
        }
    }
}

void clients_take_step(void *argument)
{
    const struct try_step *step = argument;
    struct prompt *prompt = sim.current->open.prompt;
    char value = value_of(sim.calls.submitted);

    if (step->kind == STEP_RETRY) {
        clients.calls[step->item].failed = false;
        clients.failed--;
        call_set(&clients.calls[step->item]);
        return;
    }
    char key = keys[step->item];
    if (sim.trial->run.faults < TRY_TWO_LEADERS) {
        sim_log(sim.current->name, "request", "\"key\":\"%c\",\"value\":\"%c\"", key, value);
    }
    unsigned number = sim.calls.submitted++;
    if (prompt == nullptr) {
        begin_call(number, key);
    } else {
        char line[sizeof "SET x a"];
        snprintf(line, sizeof line, "SET %c %c", key, value);
        sim.changed_ms = sim.now_ms;
        prompt->on_line(prompt, text_of(line));
    }
}

void clients_drop(const struct sim_process *process)
{
    for (unsigned i = 0; process->open.server != nullptr && i < sim.calls.submitted; i++) {
        if (clients.calls[i].node == process && clients.calls[i].reply == nullptr) {
            grpc_call_fail(&clients.calls[i], GRPC_UNAVAILABLE, "");
        }
    }
}
