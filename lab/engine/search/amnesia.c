#include "lab/engine/search/amnesia.h"

/* A hash of the messages that the node sends after the event. */
static uint64_t probe(struct world *world, int node, const struct node_state *state, struct node_event event)
{
    const struct reaction *reaction = host_react(&world->testbed->host, node, &state, event);
    uint64_t sum = 0;

    for (size_t i = 0; i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_SENDS) {
            sum += reaction->actions[i].body->hash;
        }
    }
    return sum;
}

static bool has_timer(const struct world_node *node, const struct symbol *name)
{
    for (int i = 0; i < node->timer_count; i++) {
        if (node->timers[i].name == name) {
            return true;
        }
    }
    return false;
}

/* An event that both the node and its copy could get now: a timer that both have set, or else a request.
 * Without one, the event has no content. */
static struct node_event find_common_event(const struct world *world, int node, const struct reaction *start)
{
    for (const struct node_action *action = start->actions; action < start->actions + start->count;
         action++) {
        if (action->kind == NODE_SETS_TIMER && has_timer(&world->nodes[node], action->name)) {
            return (struct node_event){ON_TIMER, .content = action->body};
        }
    }
    for (int client = 0; client < world->level->client_count; client++) {
        if (world->nodes[node].script_at[client] == 0 && world_client_is_ready(world, client, node)) {
            const struct request_form *form = &world->level->clients[client].script[0].request;
            int other = (node + 1) % world->trace.size;
            return (struct node_event){ON_REQUEST, .content = world_make_request(world, form, node, other)};
        }
    }
    return (struct node_event){0};
}

static bool has_failed(const struct reaction *reaction)
{
    for (size_t i = 0; i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_FAILS || reaction->actions[i].kind == NODE_FORBIDDEN) {
            return true;
        }
    }
    return false;
}

/* A node that sends nothing in one of the two cases has only another role, such as a leader or a node that
 * has decided. A restart may change that. */
bool amnesia_threatens(struct world *world, int node)
{
    const struct node_state *copy = NULL;
    const struct reaction *start =
        host_react(&world->testbed->host, node, &copy, world_start_event(world, node));
    struct node_event event = find_common_event(world, node, start);

    if (has_failed(start)) {
        return true;
    }
    if (event.content == NULL) {
        return false;
    }
    uint64_t forgetful = probe(world, node, copy, event);
    if (forgetful == 0) {
        return false;
    }
    uint64_t own = probe(world, node, world->nodes[node].state, event);
    return own != 0 && own != forgetful;
}
