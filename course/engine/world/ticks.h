/* Many programs have one periodic timer, and count its ticks until a time-out. A tick is a timer after which
 * the node sets a timer again, and sends, outputs and changes on its disk nothing. MOVE_TICKS fires many
 * ticks in one step, so a run is as long with 150 ticks of 10 ms as with one timer of 1.5 s. */
#ifndef ORDEM_ENGINE_TICKS_H
#define ORDEM_ENGINE_TICKS_H

#include "course/engine/world/world.h"

#define TICKS_MAX 4000 /* in one step */

/* True if the reaction to a timer would be a tick at this node now. */
bool ticks_include(const struct world_node *node, const struct reaction *reaction);

/* Finds the timer that is due first on the node's clock. Where all nodes have one clock, it may be that of
 * another node. Returns false if no timer may fire. */
bool ticks_find_due_timer(const struct world *world, int node, struct move *timeout);

/* The same, but it also returns false if that timer is no tick. */
bool ticks_find_next(struct world *world, int node, struct move *tick);

#endif
