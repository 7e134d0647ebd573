/* How long the nodes of a solution wait before they give results, as the calm endings show it (calm.h). The
 * lulls of a search must be as long, and their work grows with that. */
#ifndef ORDEM_ENGINE_WAITS_H
#define ORDEM_ENGINE_WAITS_H

#include "course/engine/world/world.h"

/* In steps. The search cannot afford to follow nodes that wait longer on average, and gives them no pass. */
#define WAIT_MAX 600

/* Initialise it with zeros. */
struct waits {
    uint64_t count, sum, longest; /* of the calm endings that had a result */
};

/* Takes a world whose calm ending has broken no guarantee. */
void waits_add(struct waits *waits, const struct world *world);

/* True if the waits are long, but too few to be trusted. */
bool waits_need_samples(const struct waits *waits, const struct exercise_level *level);

bool waits_are_too_long(const struct waits *waits);

/* The work that runs with lulls get because of these waits. */
uint64_t waits_extra_work(const struct waits *waits, const struct exercise_level *level);

/* The steps after which a lull has passed the end of such a wait. */
uint64_t waits_reach(const struct waits *waits, const struct exercise_level *level);

/* Ends the harness's evaluation with an error that names what the nodes repeat in this run's calm ending. */
void waits_refuse(struct harness *harness, const struct trace *trace);

#endif
