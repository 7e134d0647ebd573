/* The calm ending of a run: nothing fails any more, so the nodes must now do what they owe. */
#ifndef ORDEM_ENGINE_CALM_H
#define ORDEM_ENGINE_CALM_H

#include "course/engine/world/world.h"

/* The most rounds that the ending may take. Each is twice as long as the one before. */
enum patience {
    PATIENCE_NONE = 1,  /* for a caller that only shows how the ending begins */
    PATIENCE_SHORT = 2, /* for the shrinker, whose result is then confirmed */
    PATIENCE_FULL = 5,  /* before a lack of progress is reported */
};

/* Plays rounds until the checker sees progress. A partition heals only then, and the rounds begin again.
 * Returns the broken guarantees.
 *
 * It sets the world's `wait` to the most steps that came before a result, since the beginning of the ending
 * or a client's request. Ticks count less (timetable.h). Without a result, that is 0. */
unsigned calm_play(struct world *world, enum patience patience);

/* Takes the next step of a calm world, unless it comes after `until_ms`. Returns false if it takes none. */
bool calm_advance(struct world *world, int64_t until_ms, int latency_max_ms);

#endif
