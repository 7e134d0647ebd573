/* The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   near-end  reliable-broadcast/broadcast_last_round.py at relays
 *   news      reliable-broadcast/broadcast_hidden_round.py at relays
 */
#include "course/engine/nemesis/moment.h"

#include "common/memory.h"
#include "course/engine/nemesis/tactic.h"
#include "course/engine/world/lull.h"
#include "course/engine/world/step_kind.h"

#include <stdlib.h>

/* The moment is just before a new kind of step; or else near the end, or anywhere. */
#define CHANCE_OF_NEWS     0.6
#define CHANCE_OF_NEAR_END 0.5

/* Just before an event of a lull. */
struct moment {
    uint64_t kind;
    int8_t node;
    size_t weight; /* 0 if the lull has had a step of this kind */
};

struct moments {
    struct moment *items;
    size_t count, capacity;
};

/* A new kind of step weighs as much as the wait that it ends. A storm reaches the early ones by itself. */
static void collect(struct moments *moments, struct world *world, struct move move, uint64_t reach)
{
    struct hash_set kinds = {};
    size_t waited[NODES_MAX] = {};
    uint64_t length = 0;

    for (struct lull lull = lull_begin(world, move); lull_advance(&lull);) {
        struct moment moment = {step_kind(&lull.event, world->reaction), lull.event.node};
        waited[moment.node]++;
        if (hash_set_add(&kinds, moment.kind)) {
            moment.weight = waited[moment.node];
            waited[moment.node] = 0;
        }
        *memory_add(moments->items, moments->count, moments->capacity) = moment;
        length += (uint64_t)timetable_length(world->was_tick);
        if (length >= reach * TICKS_PER_STEP) {
            lull.events_max = lull.events;
        }
    }
    hash_set_free(&kinds);
}

static size_t draw_news(const struct moments *moments, struct random *random)
{
    size_t chosen = 0;
    size_t sum = 0;

    for (size_t at = 0; at < moments->count; at++) {
        size_t weight = moments->items[at].weight;
        sum += weight;
        if (weight > 0 && random_below(random, sum) < weight) {
            chosen = at;
        }
    }
    return chosen;
}

/* Nodes choose the kinds of their steps, and may hide the one that matters. So each moment has a chance. */
static size_t draw_moment(const struct moments *moments, struct random *random)
{
    if (tactic_chance("news", random, CHANCE_OF_NEWS)) {
        return draw_news(moments, random);
    }
    if (tactic_chance("near-end", random, CHANCE_OF_NEAR_END)) {
        return moments->count - 1 - random_magnitude(random, moments->count);
    }
    return random_below(random, moments->count);
}

static void end_at(struct move *lull, const struct moments *moments, size_t at)
{
    const struct moment *end = &moments->items[at];
    size_t earlier = 0;

    for (const struct moment *moment = moments->items; moment < end; moment++) {
        earlier += moment->node == end->node && moment->kind == end->kind;
    }
    lull->events = (uint32_t)at;
    if (earlier <= UINT16_MAX) {
        lull->node = end->node;
        lull->end_kind = end->kind;
        lull->end_rank = (uint16_t)earlier;
    }
}

struct move moment_choose(struct world *world, struct random *random, uint64_t reach)
{
    struct moments moments = {};
    struct move lull = {MOVE_LULL, .events = LULL_EVENTS_MAX};

    collect(&moments, world, lull, reach);
    lull = world->trace.moves[world->trace.count - 1];
    if (moments.count > 0) {
        end_at(&lull, &moments, draw_moment(&moments, random));
    }
    free(moments.items);
    return lull;
}
