/* Finds the moments at which a node knows more than its disk. A crash does harm only then.
 *
 * The engine cannot compare a node's variables with its disk. But it can give the same event to the node, and
 * to a copy that has restarted from the disk. A Raft node whose log is not saved then asks for votes with
 * another last entry than its copy. */
#ifndef ORDEM_ENGINE_AMNESIA_H
#define ORDEM_ENGINE_AMNESIA_H

#include "course/engine/world/world.h"

/* True if the node, which is up, would send other messages after a restart. It does not change the world.
 * A timer fires up to `ticks_max` times, until the node sends. */
bool amnesia_threatens(struct world *world, int node, int ticks_max);

#endif
