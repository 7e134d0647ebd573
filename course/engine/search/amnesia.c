#include "course/engine/search/amnesia.h"

#include "course/engine/world/ticks.h"
#include "course/engine/world/world_clock.h"
#include "course/engine/world/world_request.h"

/* The time to which a tick sets its own timer again, or -1. */
static int find_period(const struct world_node *node, const struct reaction *reaction,
                       struct node_event event)
{
    bool is_tick = event.kind == ON_TIMER && ticks_include(node, reaction);

    for (size_t i = 0; is_tick && i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_SETS_TIMER && reaction->actions[i].body == event.content) {
            return reaction->actions[i].low_ms;
        }
    }
    return -1;
}

/* A hash of the messages that the node sends after the event. */
static uint64_t probe(struct world *world, int node, struct node_memory memory, struct node_event event,
                      int ticks_max)
{
    const struct reaction *reaction = harness_react(world->harness, node, &memory, event);
    uint64_t sum = 0;

    for (int period; ticks_max > 0 && (period = find_period(&world->nodes[node], reaction, event)) >= 0;
         ticks_max--) {
        event.now_ms += period;
        reaction = harness_react(world->harness, node, &memory, event);
    }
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
    return (struct node_event){};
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
bool amnesia_threatens(struct world *world, int node, int ticks_max)
{
    struct node_memory copy = {};
    const struct reaction *start = harness_react(world->harness, node, &copy, world_start_event(world, node));
    struct node_event event = world_stamp(world, node, find_common_event(world, node, start));

    if (has_failed(start)) {
        return true;
    }
    if (event.content == nullptr) {
        return false;
    }
    uint64_t forgetful = probe(world, node, copy, event, ticks_max);
    if (forgetful == 0) {
        return false;
    }
    uint64_t own = probe(world, node, world->nodes[node].memory, event, ticks_max);
    return own != 0 && own != forgetful;
}
