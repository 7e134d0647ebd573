#include "tests/sim/judge/simulation.h"

#include "common/base/random.h"
#include "common/json/json.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "lab/plan/workload.h"
#include "parte1-multicast/order.h"
#include "tests/sim/judge/made_logs.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_US   1767225600000000 /* 2026-01-01T00:00:00Z */
#define LATENCY_US 200              /* the least delay of the network */

/* A planned event: a writer types its next command, or a datagram arrives. */
struct sim_event {
    uint64_t at_us;
    uint64_t number; /* orders events with the same time: the earlier planned comes first */
    unsigned node;
    struct message *message; /* nullptr for a writer's turn */
};

struct world {
    struct sim *sim;
    struct workload workload;
    unsigned typed[SIM_NODES_MAX];
    struct order rules[SIM_NODES_MAX];
    struct faults faults[SIM_NODES_MAX];
    char names[SIM_NODES_MAX][16];
    struct random random; /* for UUIDs */
    uint64_t now_us;
    struct sim_event *heap; /* the soonest on top */
    size_t count, capacity;
    uint64_t planned;
};

/* ---- the queue of events ---- */

static bool is_sooner(const struct sim_event *a, const struct sim_event *b)
{
    if (a->at_us != b->at_us) {
        return a->at_us < b->at_us;
    }
    return a->number < b->number;
}

static void swap(struct sim_event *a, struct sim_event *b)
{
    struct sim_event held = *a;
    *a = *b;
    *b = held;
}

static void plan(struct world *world, uint64_t at_us, unsigned node, struct message *message)
{
    world->heap = memory_grow(world->heap, &world->capacity, world->count + 1, sizeof *world->heap);
    size_t at = world->count++;
    world->heap[at] = (struct sim_event){at_us, world->planned++, node, message};
    for (; at > 0 && is_sooner(&world->heap[at], &world->heap[(at - 1) / 2]); at = (at - 1) / 2) {
        swap(&world->heap[at], &world->heap[(at - 1) / 2]);
    }
}

static struct sim_event take_soonest(struct world *world)
{
    struct sim_event soonest = world->heap[0];
    size_t at = 0;

    world->heap[0] = world->heap[--world->count];
    for (;;) {
        size_t least = at;
        for (size_t child = 2 * at + 1; child <= 2 * at + 2 && child < world->count; child++) {
            if (is_sooner(&world->heap[child], &world->heap[least])) {
                least = child;
            }
        }
        if (least == at) {
            return soonest;
        }
        swap(&world->heap[at], &world->heap[least]);
        at = least;
    }
}

/* ---- logs ---- */

static void add_line(struct world *world, unsigned node, const char *event, const struct message *message,
                     const char *format, ...) __attribute__((format(printf, 5, 6)));

static void add_line(struct world *world, unsigned node, const char *event, const struct message *message,
                     const char *format, ...)
{
    struct sim_log *log = &world->sim->logs[node];
    struct buffer line = {};
    char time[CLOCK_TEXT_LENGTH + 1];
    char rest[128];
    va_list arguments;

    clock_format(START_US + (int64_t)world->now_us, time);
    buffer_add_format(&line, "{\"ts\":\"%s\",\"level\":\"info\",\"node\":\"%s\",\"event\":\"%s\"", time,
                      world->names[node], event);
    if (message != nullptr) {
        buffer_add_format(&line, ",\"message_uuid\":\"%.36s\",\"sender_id\":\"%.*s\",\"command_type\":\"%s\"",
                          message->message_uuid.bytes, (int)message->sender_id.length,
                          message->sender_id.bytes, command_type_name(message->command_type));
        if (message->key.bytes != nullptr) {
            buffer_add_format(&line, ",\"key\":\"%.*s\"", (int)message->key.length, message->key.bytes);
        }
        if (message->command_type == COMMAND_SET) {
            buffer_add_format(&line, ",\"value\":%.*s", (int)message->value.length, message->value.bytes);
        }
    }
    va_start(arguments, format);
    vsnprintf(rest, sizeof rest, format, arguments);
    va_end(arguments);
    buffer_add_format(&line, "%s}", rest);
    log->lines = memory_grow(log->lines, &log->capacity, log->count + 1, sizeof *log->lines);
    log->lines[log->count++] = memory_copy_text(line.bytes, line.length);
    buffer_free(&line);
}

/* ---- nodes ---- */

/* Sends to every node. The faults of each copy are drawn separately. */
static void broadcast(struct world *world, struct message *message)
{
    for (unsigned node = 0; node < world->sim->options.nodes; node++) {
        struct fault_plan faults = faults_plan(&world->faults[node], message->sender_id);
        if (faults.copies == 0) {
            add_line(world, node, "fault", message, ",\"fault\":\"%s\"", faults.cut ? "partition" : "loss");
        }
        for (unsigned copy = 0; copy < faults.copies; copy++) {
            uint64_t delay_us = (uint64_t)faults.delay_ms[copy] * 1000;
            plan(world, world->now_us + LATENCY_US + delay_us, node, message_ref(message));
        }
    }
}

static void perform(struct world *world, unsigned node, struct actions *actions)
{
    struct kv_store *store = &world->sim->stores[node];

    for (size_t i = 0; i < actions->count; i++) {
        struct message *message = actions->items[i].message;
        switch (actions->items[i].type) {
        case ACTION_SEND:
            add_line(world, node, "send", message, "%s", "");
            broadcast(world, message);
            break;
        case ACTION_DELIVER:
            add_line(world, node, "deliver", message, ",\"ordem_local\":%llu",
                     (unsigned long long)kv_store_apply(store, message));
            break;
        default:
            break;
        }
    }
    actions_free(actions);
}

static struct message *make_command(struct world *world, unsigned node)
{
    struct buffer line = {};
    uint64_t first_half = random_next(&world->random);
    uint64_t random[2] = {first_half, random_next(&world->random)};
    struct uuid uuid = uuid_from_bytes((const uint8_t *)random);
    char verb[8];
    char key[16];
    char value[32] = "";
    char quoted[40];

    struct workload_command typed = workload_command(&world->workload, node, ++world->typed[node]);
    workload_line(&typed, &line);
    buffer_add_char(&line, '\0');
    sscanf(line.bytes, "%7s %15s %31s", verb, key, value);
    snprintf(quoted, sizeof quoted, "\"%s\"", value);
    bool is_set = strcmp(verb, "SET") == 0;
    struct message fields = {.command_type = is_set ? COMMAND_SET : COMMAND_GET,
                             .key = text_of(key),
                             .value = text_of(is_set ? quoted : "null"),
                             .sender_id = text_of(world->names[node]),
                             .message_uuid = text_of(uuid.text),
                             .seq = MESSAGE_NO_SEQ};
    buffer_free(&line);
    return message_new(&fields);
}

static void take_turn(struct world *world, unsigned node)
{
    struct actions actions = {};
    struct message *command = make_command(world, node);

    order_submit(&world->rules[node], command, &actions);
    perform(world, node, &actions);
    message_unref(command);
    if (world->typed[node] < workload_share(&world->workload, node)) {
        plan(world, world->now_us + (uint64_t)world->sim->options.pace_ms * 1000, node, nullptr);
    }
}

static void arrive(struct world *world, unsigned node, struct message *message)
{
    struct actions actions = {};

    order_receive(&world->rules[node], message, &actions);
    perform(world, node, &actions);
    message_unref(message);
}

void sim_run(struct sim *sim, const struct sim_options *options)
{
    struct world world = {.sim = sim, .random = {options->network.seed}};

    *sim = (struct sim){.options = *options};
    world.workload = (struct workload){options->writers, options->operations, options->keys, WORKLOAD_READS,
                                       options->network.seed};

    for (unsigned node = 0; node < options->nodes; node++) {
        snprintf(world.names[node], sizeof world.names[node], "node%u", node + 1);
        order_init(&world.rules[node], &(struct order_options){.node_id = text_of(world.names[node]),
                                                               .members = made_members,
                                                               .member_count = options->nodes});
        faults_init(&world.faults[node], &options->network, text_of(world.names[node]));
        sim->stores[node] = (struct kv_store){};
        add_line(&world, node, "start", nullptr, ",\"part\":\"parte1\"");
        add_line(&world, node, "ready", nullptr, "%s", "");
        if (node < options->writers && workload_share(&world.workload, node) > 0) {
            plan(&world, 1000 + 100 * node, node, nullptr);
        }
    }

    while (world.count > 0) {
        struct sim_event next = take_soonest(&world);
        world.now_us = next.at_us;
        if (next.message == nullptr) {
            take_turn(&world, next.node);
        } else {
            arrive(&world, next.node, next.message);
        }
    }

    world.now_us += 1000000;
    for (unsigned node = 0; node < options->nodes; node++) {
        add_line(&world, node, "stop", nullptr, ",\"ordem_local\":%llu",
                 (unsigned long long)sim->stores[node].ordem_local);
        order_free(&world.rules[node]);
    }
    free(world.heap);
}

void sim_read_logs(const struct sim *sim, struct history *history)
{
    struct log_line_reader reader = {};
    struct log_record record;

    *history = (struct history){};
    for (uint32_t node = 0; node < sim->options.nodes; node++) {
        for (size_t i = 0; i < sim->logs[node].count; i++) {
            struct line_place place = {.source = node, .number = (uint32_t)i + 1};
            if (log_line_read(&reader, text_of(sim->logs[node].lines[i]), &record) == LOG_LINE_RECORD) {
                history_add(history, &record, place);
            } else {
                history_add_problem(history, HISTORY_NONE, true, "a damaged line");
            }
        }
    }
    log_line_reader_free(&reader);
    history_complete(history);
}

bool sim_stores_equal(struct sim *sim)
{
    struct buffer first = {};
    struct buffer other = {};
    bool equal = true;

    kv_store_snapshot(&sim->stores[0], &first);
    for (unsigned node = 1; node < sim->options.nodes; node++) {
        buffer_clear(&other);
        kv_store_snapshot(&sim->stores[node], &other);
        equal = equal && text_equal(buffer_text(&first), buffer_text(&other));
    }
    buffer_free(&first);
    buffer_free(&other);
    return equal;
}

void sim_free(struct sim *sim)
{
    for (unsigned node = 0; node < sim->options.nodes; node++) {
        for (size_t i = 0; i < sim->logs[node].count; i++) {
            free(sim->logs[node].lines[i]);
        }
        free(sim->logs[node].lines);
        kv_store_free(&sim->stores[node]);
    }
}
