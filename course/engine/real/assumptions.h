/* Compares the faults of a real run with those that a level allows. A solution that passes a level is right
 * only under that level's assumptions, so a run that leaves them cannot refute it. */
#ifndef ORDEM_ENGINE_ASSUMPTIONS_H
#define ORDEM_ENGINE_ASSUMPTIONS_H

#include "course/engine/real/real_options.h"

struct conditions {
    int size;
    bool loses, duplicates, reorders;
    bool has_pause, has_partition;
    int delay_ms;
    int restarts, stops; /* crashes after which the node returns, and those after which it does not */
    int most_down;       /* nodes that are down at the same time */
    unsigned crashed;    /* the nodes, as far as they are known */
};

/* What the options ask for. The schedule must be sorted. */
struct conditions conditions_of(const struct real_options *options, int size);

/* nullptr if the level allows all of it. Otherwise what the level assumes, in the user's language: "no
 * message is lost". */
const char *conditions_objection(const struct conditions *conditions, const struct exercise_level *level);

/* The first required level that allows the faults, and suits the run. If none allows them, the last one. */
const struct exercise_level *conditions_choose_level(const struct conditions *conditions,
                                                     const struct exercise *exercise);

/* The first level that allows all of it, also a challenge; or nullptr. */
const struct exercise_level *conditions_find_level(const struct conditions *conditions,
                                                   const struct exercise *exercise);

#endif
