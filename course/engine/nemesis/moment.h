/* Chooses the moment at which a lull ends, and the faults go on. */
#ifndef ORDEM_ENGINE_MOMENT_H
#define ORDEM_ENGINE_MOMENT_H

#include "common/base/random.h"
#include "course/engine/world/world.h"

/* Takes a lull of at most `reach` steps, which count as in a calm ending. Returns a lull that begins alike,
 * and ends at one of its moments. */
struct move moment_choose(struct world *world, struct random *random, uint64_t reach);

#endif
