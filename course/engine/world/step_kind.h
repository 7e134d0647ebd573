/* Steps have the same kind if they differ only in their numbers. A node that counts ticks, or exchanges
 * heartbeats, repeats a few kinds. The first step of another kind is where its waiting may end. */
#ifndef ORDEM_ENGINE_STEP_KIND_H
#define ORDEM_ENGINE_STEP_KIND_H

#include "course/engine/program/reaction.h"
#include "course/engine/world/trace.h"

/* A hash that is not 0. It does not depend on the node. `reaction` is nullptr if the node is down. */
uint64_t step_kind(const struct move *move, const struct reaction *reaction);

#endif
