/* Decides whether a node crashes in the middle of a step, and after which of its actions. */
#ifndef ORDEM_ENGINE_CRASH_POINT_H
#define ORDEM_ENGINE_CRASH_POINT_H

#include "course/engine/nemesis/swarm.h"
#include "course/engine/world/world.h"

/* Returns the move's `crash_point`; 0 for no crash. A step that `ends_wait` was due at the end of a lull. */
uint16_t crash_point_choose(struct world *world, struct move move, const struct swarm *swarm,
                            struct random *random, bool ends_wait);

#endif
