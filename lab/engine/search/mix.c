/* The numbers here were tuned on known mistakes in Paxos and Raft. No verdict depends on them: they only
 * decide how soon a failing run is found. */
#include "lab/engine/search/mix.h"

#define ONE_OF(...)                                                                                          \
    ((const double[]){__VA_ARGS__}[random_below(random, COUNT_OF(((const double[]){__VA_ARGS__})))])

static void draw_free(struct mix *mix, struct random *random, const struct exercise_level *level)
{
    mix->weights[CLASS_OLD] = level->loses ? ONE_OF(0, 0.02, 0.2, 1) : ONE_OF(0.02, 0.1, 1);
    mix->weights[CLASS_AGAIN] = ONE_OF(0, 0, 0.03, 0.3);
    mix->weights[CLASS_TIMER] = ONE_OF(0.01, 0.03, 0.1, 0.3);
    mix->weights[CLASS_REQUEST] = ONE_OF(0.01, 0.1, 1);
    mix->weights[CLASS_CRASH] = ONE_OF(0, 0, 0.02, 0.1);
    mix->weights[CLASS_RESTART] = ONE_OF(0.02, 1, 100);
    mix->weights[CLASS_WAIT] = ONE_OF(0, 0.1, 1);
    mix->whole = ONE_OF(0, 0, 0.3, 1);
    mix->change = ONE_OF(0.02, 0.1, 0.2);
    mix->ambush = ONE_OF(0, 0.5, 0.9);
    mix->eager = 0.5;
    mix->cut = ONE_OF(0, 0, 0.1, 0.4);
}

/* A duel has few other faults, so that it gets far. */
static void draw_duel(struct mix *mix, struct random *random)
{
    mix->jam = ONE_OF(0, 0.5);
    mix->weights[CLASS_OLD] = mix->jam > 0 ? ONE_OF(0.3, 3) : ONE_OF(0, 0, 0, 0.1);
    mix->weights[CLASS_REQUEST] = 0.005;
    mix->weights[CLASS_CRASH] = ONE_OF(0, 0, 0.03);
    mix->weights[CLASS_RESTART] = 100;
    mix->change = ONE_OF(0, 0, 0.1);
    mix->ambush = 0.6;
    mix->eager = ONE_OF(0, 0.3);
    mix->amnesia = ONE_OF(0, 0, 0.5);
}

/* Where delays have a bound, no group can be cut off. What counts is which links are slow, and when a node
 * returns. */
static void draw_timed(struct mix *mix, struct random *random, int size)
{
    mix->has_slow_links = true;
    for (int sender = 0; sender < size; sender++) {
        mix->slow_links[sender] = (unsigned)random_below(random, BIT_OF(size));
    }
    mix->whole = mix->weights[CLASS_OLD] = 1;
    mix->weights[CLASS_CRASH] = ONE_OF(0.03, 0.2);
    mix->weights[CLASS_RESTART] = ONE_OF(0.02, 0.1);
    mix->change = mix->ambush = mix->cut = 0;
    mix->revival = ONE_OF(0, 0.25, 0.5);
    mix->narrow = mix->regroup = 0;
}

void mix_draw(struct mix *mix, struct random *random, const struct exercise_level *level, int size)
{
    bool may_duel = size > 2 && level->within_ms == 0;

    *mix = (struct mix){.weights[CLASS_FRESH] = 1};
    mix->is_duel = may_duel && random_chance(random, 0.5);
    mix->prefers_newest = random_chance(random, 0.5);
    mix->prefers_requests = random_chance(random, 0.5);
    mix->narrow = ONE_OF(0, 0.5);
    mix->regroup = ONE_OF(0, 0.6);
    mix->echo = ONE_OF(0, 0.7, 0.7);
    mix->stutter = ONE_OF(0, 0, 0, 0.5);
    mix->late_save = ONE_OF(0, 0.5);
    if (mix->is_duel) {
        draw_duel(mix, random);
    } else {
        draw_free(mix, random, level);
    }
    if (level->within_ms > 0 && random_chance(random, 0.6)) {
        draw_timed(mix, random, size);
    }
}
