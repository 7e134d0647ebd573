#include "course/engine/world/cost.h"

#include "course/engine/world/calm.h"
#include "course/engine/world/world_request.h"

#define WINDOW_STEPS 300

struct window {
    uint32_t messages;
    uint32_t messages_at_last_output;
    bool has_output;
};

/* True if some client's script begins with this type of request, which then has a cost of its own. */
static bool begins_script(const struct exercise_level *level, const struct symbol *type)
{
    for (int client = 0; client < level->client_count; client++) {
        if (level->clients[client].script[0].request.type == type) {
            return true;
        }
    }
    return false;
}

/* A `release` counts for the `acquire` before it, but a `read` does not count for the `write` before it. */
static bool advance(struct world *world, int64_t until_ms)
{
    const struct exercise_level *level = world->level;

    for (int node = 0; node < world->trace.size; node++) {
        for (int client = 0; client < level->client_count; client++) {
            int at = world->nodes[node].script_at[client];
            if (begins_script(level, level->clients[client].script[at].request.type)) {
                world_end_script(world, client, node);
            }
        }
    }
    return calm_advance(world, until_ms, 1);
}

/* Lets the time of a calm ending pass. */
static struct window watch(struct world *world)
{
    int64_t until_ms = world->clock_ms + world->level->calm_ms;
    uint32_t before = world->messages;
    size_t seen = world->observations.count;
    struct window window = {};

    for (int left = WINDOW_STEPS; left > 0 && advance(world, until_ms); left--) {
        for (; seen < world->observations.count; seen++) {
            if (world->observations.items[seen].kind == OBSERVED_OUTPUT) {
                window.has_output = true;
                window.messages_at_last_output = world->messages - before;
            }
        }
    }
    window.messages = world->messages - before;
    return window;
}

/* Begins a run without faults. A network that loses would drop the messages of the first starts. */
static void begin(struct world *world, struct harness *harness, int size)
{
    world_begin(world, harness,
                &(struct trace){.level = exercise_first_full(harness->exercise), .size = size});
    for (int left = WINDOW_STEPS; world->level->loses && world->packet_count > 0 && left > 0; left--) {
        if (!world_has_stopped(world)) {
            world_take(world, world_delivery(&world->packets[0]));
        }
    }
    world_become_calm(world);
}

/* Counts the messages of one script at one node, after the nodes have settled. False if it does not count. */
static bool count_script(struct world *world, struct harness *harness, const struct costs *costs, int client,
                         int node, uint32_t *messages)
{
    begin(world, harness, costs->nodes);
    watch(world);
    if (world_has_stopped(world) || !world_client_is_ready(world, client, node)) {
        return false;
    }
    bool names_other = world->level->clients[client].script[0].request.names_other;
    int other = names_other ? (node + 1) % costs->nodes : node;
    uint32_t before = world->messages;
    size_t observed = world->observations.count;

    world_take(world, (struct move){MOVE_REQUEST, (int8_t)node, (int8_t)other, (int8_t)client});
    uint32_t at_once = world->messages - before;
    bool outputs_at_once = world->observations.count > observed + 1;
    struct window window = watch(world);
    *messages = at_once + (costs->never_rests ? window.messages_at_last_output : window.messages);
    return !costs->never_rests || window.has_output || outputs_at_once;
}

static bool has_cost(const struct costs *costs, const char *request)
{
    for (int i = 0; i < costs->count; i++) {
        if (strcmp(costs->items[i].request, request) == 0) {
            return true;
        }
    }
    return false;
}

static void measure_client(struct world *world, struct harness *harness, struct costs *costs, int client,
                           uint32_t first_messages)
{
    const struct exercise_client *settings = &world->level->clients[client];
    const char *request = settings->script[0].request.type->string;
    uint32_t sum = 0;
    int count = 0;

    if (has_cost(costs, request)) { /* several clients may begin with one type of request */
        return;
    }
    if (settings->is_exact) { /* every calm run has these scripts from its beginning */
        costs->items[costs->count++] = (struct cost){request, (double)first_messages / settings->times};
        return;
    }
    for (int node = 0; node < costs->nodes; node++) {
        uint32_t messages;
        if (count_script(world, harness, costs, client, node, &messages)) {
            sum += messages;
            count++;
        }
    }
    if (count > 0) {
        costs->items[costs->count++] = (struct cost){request, (double)sum / count};
    }
}

void costs_measure(struct harness *harness, struct costs *costs)
{
    const struct exercise_level *level = &harness->exercise->levels[exercise_first_full(harness->exercise)];
    struct world world = {};

    *costs = (struct costs){.nodes = level->sizes[level->size_count - 1]};
    begin(&world, harness, costs->nodes);
    struct window first = watch(&world);
    costs->never_rests = watch(&world).messages > 0;
    for (int client = 0; client < level->client_count; client++) {
        measure_client(&world, harness, costs, client,
                       costs->never_rests ? first.messages_at_last_output : first.messages);
    }
    world_free(&world);
}
