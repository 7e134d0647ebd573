#include "lab/engine/real/real_clients.h"

#include "common/memory.h"

#include <stdlib.h>

#define BURST    3     /* scripts that begin at the same time */
#define THINK_US 10000 /* such as the time in a critical section */

#define NO_CLIENT (-1)

static bool has_power(const struct exercise_level *level)
{
    for (const struct exercise_client *client = level->clients; client < level->clients + level->client_count;
         client++) {
        for (const struct script_item *item = client->script; item < client->script + client->length;
             item++) {
            for (int i = 0; i < item->request.field_count; i++) {
                if (item->request.fields[i].kind == FIELD_POWER) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* A script that a run has once may be meant so, and $power would overflow. */
static bool can_repeat(const struct exercise_level *level, const struct exercise_client *client)
{
    return client->times > 1 && !client->is_exact && !has_power(level);
}

bool real_clients_can_repeat(const struct exercise_level *level)
{
    for (int client = 0; client < level->client_count; client++) {
        if (can_repeat(level, &level->clients[client])) {
            return true;
        }
    }
    return false;
}

int64_t real_clients_open(struct real_clients *clients, const struct exercise_level *level, int size,
                          const struct real_options *options, int64_t first_us, int64_t last_us)
{
    *clients = (struct real_clients){.level = level, .size = size, .random = {options->network.seed}};
    for (int client = 0; client < level->client_count; client++) {
        const struct exercise_client *settings = &level->clients[client];
        int times = options->scripts > 0 && can_repeat(level, settings) ? options->scripts : settings->times;
        for (int i = 0; i < times; i++) { /* each one goes to a random place */
            struct planned_script *last =
                memory_add(clients->planned, clients->planned_count, clients->planned_capacity);
            struct planned_script *place =
                &clients->planned[random_below(&clients->random, clients->planned_count)];
            last->client = client;
            last->client = place->client;
            place->client = client;
        }
    }
    int64_t count = (int64_t)clients->planned_count;
    int64_t bursts = count <= BURST ? 2 : (count + BURST - 1) / BURST;
    int64_t paced_us = first_us + (count - 1) * 1000000 / options->rate;
    last_us = paced_us > last_us ? paced_us : last_us;
    for (int64_t i = 0; i < count; i++) {
        clients->planned[i].due_us = first_us + (last_us - first_us) * (i * bursts / count) / (bursts - 1);
        clients->planned[i].favourite = (int)random_below(&clients->random, (uint64_t)size);
    }
    return last_us;
}

static const struct script_item *next_item(const struct real_clients *clients, int client, int node)
{
    return &clients->level->clients[client].script[clients->seats[node].script_at[client]];
}

static void ask(struct real_clients *clients, struct stage *stage, int node, int client, unsigned running)
{
    struct client_seat *seat = &clients->seats[node];
    int distance = 1 + (int)random_below(&clients->random, (uint64_t)clients->size - 1);
    struct request_variables variables = {
        .unique = seat->requests++ * (unsigned)clients->size + (unsigned)node,
        .number = clients->requests++,
        .other = (node + distance) % clients->size,
        .running = running,
    };

    if (client == NO_CLIENT) {
        stage_command(stage, "finally", node, request_make(&clients->level->finally, variables));
    } else {
        stage_command(stage, "request", node,
                      request_make(&next_item(clients, client, node)->request, variables));
    }
    seat->asking_client = client;
    clients->asked |= BIT_OF(node);
}

/* A client that is in the middle of its script at the node, and has a request next. */
static int find_continuing(const struct real_clients *clients, int node)
{
    for (int client = 0; client < clients->level->client_count; client++) {
        if (clients->seats[node].script_at[client] > 0 && next_item(clients, client, node)->awaited == NULL) {
            return client;
        }
    }
    return NO_CLIENT;
}

/* The first of `nodes`, counted from `first`, at which the client can begin its script; or -1. */
static int find_seat(const struct real_clients *clients, int client, unsigned nodes, int first)
{
    int home = clients->level->clients[client].node;

    for (int i = 0; i < clients->size; i++) {
        int node = (first + i) % clients->size;
        bool is_free = clients->seats[node].script_at[client] == 0;
        if (has_bit(nodes, node) && (home == ANY_NODE || home == node) && is_free &&
            next_item(clients, client, node)->awaited == NULL) {
            return node;
        }
    }
    return -1;
}

void real_clients_ask(struct real_clients *clients, struct stage *stage, struct real_presence presence)
{
    size_t kept = 0;

    for (int node = 0; node < clients->size; node++) {
        int client = find_continuing(clients, node);
        if (client != NO_CLIENT && has_bit(presence.ready & ~clients->asked, node) &&
            stage->now_us >= clients->seats[node].resumes_us) {
            ask(clients, stage, node, client, presence.running);
        }
    }
    for (size_t i = 0; i < clients->planned_count; i++) {
        struct planned_script script = clients->planned[i];
        unsigned nodes = script.due_us <= stage->now_us ? presence.ready & ~clients->asked : 0;
        int node = find_seat(clients, script.client, nodes, script.favourite);
        if (node >= 0) {
            ask(clients, stage, node, script.client, presence.running);
        } else {
            clients->planned[kept++] = script;
        }
    }
    clients->planned_count = kept;
}

void real_clients_ask_finally(struct real_clients *clients, struct stage *stage,
                              struct real_presence presence)
{
    for (int node = 0; clients->level->finally.type != NULL && node < clients->size; node++) {
        if (has_bit(presence.ready & ~clients->asked, node)) {
            ask(clients, stage, node, NO_CLIENT, presence.running);
        }
    }
}

static void advance_script(struct real_clients *clients, int client, int node)
{
    int *at = &clients->seats[node].script_at[client];

    *at = (*at + 1) % clients->level->clients[client].length;
}

void real_clients_observe(struct real_clients *clients, struct real_event *event)
{
    if (event->node < 0 || clients->level == NULL) {
        return;
    }
    struct client_seat *seat = &clients->seats[event->node];
    if (event->kind == REAL_REQUEST) {
        event->begins_script = seat->script_at[seat->asking_client] == 0;
        advance_script(clients, seat->asking_client, event->node);
        event->awaited = next_item(clients, seat->asking_client, event->node)->awaited;
    }
    if (event->kind == REAL_REQUEST || event->kind == REAL_FINALLY || event->kind == REAL_CRASH) {
        clients->asked &= ~BIT_OF(event->node);
    }
    if (event->kind == REAL_CRASH) {
        memset(seat->script_at, 0, sizeof seat->script_at);
    }
    for (int client = 0; event->kind == REAL_OUTPUT && client < clients->level->client_count; client++) {
        if (event->type != NULL && next_item(clients, client, event->node)->awaited == event->type) {
            advance_script(clients, client, event->node);
            seat->resumes_us = event->at_us + THINK_US;
        }
    }
}

bool real_clients_are_idle(const struct real_clients *clients, struct real_presence presence)
{
    for (int node = 0; node < clients->size; node++) {
        if (has_bit(presence.ready, node) && find_continuing(clients, node) != NO_CLIENT) {
            return false;
        }
    }
    for (size_t i = 0; i < clients->planned_count; i++) {
        if (find_seat(clients, clients->planned[i].client, presence.ready, 0) >= 0) {
            return false;
        }
    }
    return clients->asked == 0;
}

bool real_clients_are_waiting(const struct real_clients *clients)
{
    for (int node = 0; node < clients->size; node++) {
        for (int client = 0; client < clients->level->client_count; client++) {
            if (clients->seats[node].script_at[client] > 0) {
                return true;
            }
        }
    }
    return false;
}

void real_clients_free(struct real_clients *clients)
{
    free(clients->planned);
}
