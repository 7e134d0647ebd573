#include "course/engine/world/world_request.h"

const struct request_form *world_request_form(const struct world *world, const struct move *move)
{
    if (move->kind == MOVE_FINALLY) {
        return &world->level->finally;
    }
    int at = world->nodes[move->node].script_at[move->client];
    return &world->level->clients[move->client].script[at].request;
}

static bool was_requested(const struct world *world, const struct symbol *body)
{
    for (size_t i = 0; i < world->observations.count; i++) {
        if (world->observations.items[i].body == body) {
            return true;
        }
    }
    return false;
}

/* Each node has its own values for $unique: with three nodes, node1 gets a, d, g. Values in the order of all
 * requests would tell the nodes that order, and they could agree on it without an algorithm. */
const struct symbol *world_make_request(const struct world *world, const struct request_form *form, int node,
                                        int other)
{
    unsigned size = (unsigned)world->trace.size;
    struct request_variables variables = {
        .unique = world->trace.has_ordered_values ? world->requests
                                                  : world->nodes[node].requests * size + (unsigned)node,
        .number = world->requests,
        .other = other,
        .finals = world->nodes[node].finals,
    };

    for (int each = 0; each < world->trace.size; each++) {
        variables.running |= world->nodes[each].is_up ? BIT_OF(each) : 0;
    }
    const struct symbol *body = request_make(form, variables);
    while (form->has_unique && was_requested(world, body)) { /* a scene chooses its own values */
        variables.unique += size;
        body = request_make(form, variables);
    }
    return body;
}

static void advance_script(struct world *world, int client, int node)
{
    int *at = &world->nodes[node].script_at[client];

    *at = (*at + 1) % world->level->clients[client].length;
}

void world_end_script(struct world *world, int client, int node)
{
    world->nodes[node].script_at[client] = 0;
}

void world_count_request(struct world *world, const struct move *move)
{
    world->requests++;
    world->nodes[move->node].requests++;
    world->nodes[move->node].finals += move->kind == MOVE_FINALLY;
    if (move->kind == MOVE_REQUEST) {
        world->scripts_begun[move->client] += world->nodes[move->node].script_at[move->client] == 0;
        advance_script(world, move->client, move->node);
    }
}

void world_answer_clients(struct world *world, int node, const struct symbol *output)
{
    for (int client = 0; client < world->level->client_count; client++) {
        if (world->level->clients[client].script[world->nodes[node].script_at[client]].awaited == output) {
            advance_script(world, client, node);
        }
    }
}
