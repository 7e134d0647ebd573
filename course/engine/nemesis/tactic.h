/* A tactic is a pattern that the search follows because it finds some mistake sooner than chance does.
 *
 * Each tactic has a name, so that a test can switch it off. The head of the file that uses the name lists it
 * with such a mistake: a row of `make test-search`, and a level. `make test-tactics` proves each line.
 * A tactic without such a mistake is deleted. */
#ifndef ORDEM_ENGINE_TACTIC_H
#define ORDEM_ENGINE_TACTIC_H

#include "common/base/random.h"

bool tactic_is_on(const char *name);

/* For tests. It lasts until the process ends, and `name` must last as long. */
void tactic_switch_off(const char *name);

static inline bool random_chance(struct random *random, double probability)
{
    return probability > 0 && random_unit(random) < probability;
}

/* True with this probability, unless the tactic is switched off. */
static inline bool tactic_chance(const char *name, struct random *random, double probability)
{
    return random_chance(random, probability) && tactic_is_on(name);
}

/* A number below `bound`, which is not 0. Each order of magnitude is as likely as the others. */
static inline uint64_t random_magnitude(struct random *random, uint64_t bound)
{
    uint64_t most = UINT64_C(2) << random_below(random, (uint64_t)(64 - __builtin_clzll(bound)));

    return random_below(random, most < bound ? most : bound);
}

#endif
