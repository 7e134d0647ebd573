/* The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   crash-point  reliable-broadcast/delivers-before-relaying at last-words
 *   due-crash    reliable-broadcast/broadcast_hidden_round.py at relays
 *   late-save    quorum-store/acknowledges-before-it-saves at tombstone
 */
#include "course/engine/nemesis/crash_point.h"

#define CHANCE_OF_DUE_CRASH 0.6 /* in the step that ends a wait */

/* The number of visible actions before the first save that follows a send or an output; 0 without one. */
static uint16_t find_late_save(const struct reaction *reaction, uint16_t *visible)
{
    uint16_t late = 0;
    bool has_sent = false; /* a message or an output */

    *visible = 0;
    for (size_t i = 0; i < reaction->count && i < ACTIONS_MAX; i++) {
        const struct node_action *action = &reaction->actions[i];
        if (late == 0 && has_sent && action->kind == NODE_SAVES) {
            late = *visible;
        }
        has_sent = has_sent || action->kind == NODE_SENDS || action->kind == NODE_OUTPUTS;
        *visible += node_action_is_visible(action);
    }
    return late;
}

uint16_t crash_point_choose(struct world *world, struct move move, const struct swarm *swarm,
                            struct random *random, bool ends_wait)
{
    uint16_t visible;

    if (!move_may_crash(&move) || !world_may_crash(world, move.node)) {
        return 0;
    }
    uint16_t late = find_late_save(world_foresee(world, move), &visible);
    if (late > 0 && tactic_chance("late-save", random, swarm->late_save)) {
        return late;
    }
    bool crashes = (ends_wait && tactic_chance("due-crash", random, CHANCE_OF_DUE_CRASH)) ||
                   tactic_chance("crash-point", random, swarm->crash_point);
    return crashes && visible > 1 ? (uint16_t)(1 + random_below(random, visible - 1U)) : 0;
}
