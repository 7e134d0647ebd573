#include "course/engine/world/ticks.h"

#include "course/engine/world/world_clock.h"

static bool is_on_disk(const struct world_node *node, const struct node_action *save)
{
    for (int at = 0; at < node->key_count; at++) {
        if (node->disk[at].name == save->name) {
            return node->disk[at].value == save->body;
        }
    }
    return false;
}

bool ticks_include(const struct world_node *node, const struct reaction *reaction)
{
    bool sets_timer = false;

    for (const struct node_action *action = reaction->actions; action < reaction->actions + reaction->count;
         action++) {
        bool is_idle = action->kind == NODE_SETS_TIMER || action->kind == NODE_CANCELS_TIMER ||
                       action->kind == NODE_PRINTS ||
                       (action->kind == NODE_SAVES && is_on_disk(node, action));
        if (!is_idle) {
            return false;
        }
        sets_timer = sets_timer || action->kind == NODE_SETS_TIMER;
    }
    return sets_timer;
}

bool ticks_find_due_timer(const struct world *world, int node, struct move *timeout)
{
    int64_t earliest_ms = INT64_MAX;

    for (int owner = 0; owner < world->trace.size; owner++) {
        const struct node_timer *timers = world->nodes[owner].timers;
        bool shares_clock = owner == node || world->level->within_ms > 0;
        for (int i = 0; shares_clock && i < world->nodes[owner].timer_count; i++) {
            if (timers[i].low_ms < earliest_ms) {
                earliest_ms = timers[i].low_ms;
                *timeout = world_timeout(owner, &timers[i]);
            }
        }
    }
    return earliest_ms < INT64_MAX && earliest_ms <= world_horizon(world, node) && !world_has_stopped(world);
}

bool ticks_find_next(struct world *world, int node, struct move *tick)
{
    return ticks_find_due_timer(world, node, tick) &&
           ticks_include(&world->nodes[tick->node], world_foresee(world, *tick));
}
