/* The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   driver  mutual-exclusion/mutex-drops-silent-peer.py at keeps-out
 *   lonely  quorum-store/counts-a-reply-twice at deletes
 */
#include "course/engine/nemesis/phase.h"

#include <assert.h>

#define ALL_NODES (~0U)

#define CHANCE_OF_DRIVER 0.75 /* a timer that fires is one of the driver, if it has any */

/* ---- groups ---- */

static int draw_node(struct phase *phase, const struct world *world, unsigned set)
{
    int node;

    assert((set & (BIT_OF(world->trace.size) - 1)) != 0);
    do {
        node = (int)random_below(phase->random, (uint64_t)world->trace.size);
    } while (!has_bit(set, node));
    return node;
}

int phase_draw_member(struct phase *phase, const struct world *world)
{
    return draw_node(phase, world, phase->group);
}

void phase_regroup(struct phase *phase, const struct world *world, int node)
{
    phase->group = BIT_OF(node);
    for (int members = 1; members <= world->trace.size / 2; members++) {
        phase->group |= BIT_OF(draw_node(phase, world, ~phase->group));
    }
}

static void draw_driver(struct phase *phase, const struct world *world)
{
    int driver = draw_node(phase, world, ALL_NODES);

    phase->driver = driver;
    phase_regroup(phase, world, driver);
    if (phase->swarm.is_duel) {
        phase->opponent = draw_node(phase, world, ~phase->group);
        int shared = draw_node(phase, world, phase->group & ~BIT_OF(driver));
        phase->opponent_group = ~phase->group | BIT_OF(shared);
    } else if (phase->swarm.has_one_group) {
        phase->group = ALL_NODES;
    }
}

static void swap_duellists(struct phase *phase)
{
    int driver = phase->driver;
    unsigned group = phase->group;

    phase->driver = phase->opponent;
    phase->group = phase->opponent_group;
    phase->opponent = driver;
    phase->opponent_group = group;
}

static void begin(struct phase *phase, const struct world *world)
{
    phase->number++;
    phase->packets_before = world->packets_sent;
    phase->is_lonely = tactic_chance("lonely", phase->random, phase->swarm.lonely);
}

void phase_first(struct phase *phase, struct random *random, const struct world *world, bool is_busy)
{
    phase->random = random;
    phase->number = 0;
    swarm_draw(&phase->swarm, random, world->level, world->trace.size, is_busy);
    begin(phase, world);
    draw_driver(phase, world);
}

/* It has no other faults, so that it gets through its three phases. */
void phase_first_of_comeback(struct phase *phase, const struct world *world)
{
    phase->swarm = (struct swarm){.is_duel = true, .is_comeback = true, .weights[CLASS_FRESH] = 1};
    phase->is_lonely = true;
    draw_driver(phase, world);
}

void phase_next(struct phase *phase, const struct world *world)
{
    begin(phase, world);
    if (phase->swarm.is_duel) {
        swap_duellists(phase);
    } else {
        draw_driver(phase, world);
    }
}

/* ---- the choice by weights ---- */

const struct move *phase_find_offer(struct phase *phase, const struct world *world, enum move_kind kind,
                                    int node)
{
    const struct move *found = nullptr;
    uint64_t count = 0;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (offer->kind == kind && offer->node == node && random_below(phase->random, ++count) == 0) {
            found = offer;
        }
    }
    return found;
}

static bool straggles(const struct swarm *swarm, const struct move *delivery)
{
    struct random of_message = {random_mix(swarm->straggler_seed, delivery->message)};

    return swarm->straggle > 0 && random_chance(&of_message, swarm->straggle);
}

static enum offer_class class_of(const struct phase *phase, const struct move *offer)
{
    static const enum offer_class classes[] = {[MOVE_TIMER] = CLASS_TIMER,
                                               [MOVE_REQUEST] = CLASS_REQUEST,
                                               [MOVE_CRASH] = CLASS_CRASH,
                                               [MOVE_START] = CLASS_RESTART,
                                               [MOVE_WAIT] = CLASS_WAIT};

    if (offer->kind != MOVE_DELIVER) {
        return classes[offer->kind];
    }
    if (offer->is_again) {
        return CLASS_AGAIN;
    }
    bool is_fresh = offer->message > phase->packets_before && !straggles(&phase->swarm, offer);
    return is_fresh ? CLASS_FRESH : CLASS_OLD;
}

static bool may_pass(const struct phase *phase, const struct world *world, const struct move *delivery)
{
    if (has_bit(phase->swarm.slow_links[delivery->peer], delivery->node)) {
        return world_find_packet(world, delivery->message)->sent_ms + world->level->within_ms <=
               world->clock_ms;
    }
    if (phase->is_lonely) {
        return (delivery->peer == phase->driver) != (delivery->node == phase->driver);
    }
    return has_bit(phase->group, delivery->node) && has_bit(phase->group, delivery->peer);
}

bool phase_has_fresh_message(const struct phase *phase, const struct world *world)
{
    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (class_of(phase, offer) == CLASS_FRESH && may_pass(phase, world, offer)) {
            return true;
        }
    }
    return false;
}

/* Crashes, restarts and the passing of time do not depend on the group. */
static bool is_in_phase(const struct phase *phase, const struct world *world, const struct move *offer)
{
    if (offer->kind == MOVE_DELIVER) {
        return may_pass(phase, world, offer);
    }
    return (offer->kind != MOVE_TIMER && offer->kind != MOVE_REQUEST) || has_bit(phase->group, offer->node);
}

/* Returns an index with a probability in proportion to its weight; -1 if all weights are 0. */
static int draw_weighted(struct random *random, const double *weights, size_t count)
{
    double sum = 0;
    int last = -1;

    for (size_t i = 0; i < count; i++) {
        sum += weights[i];
    }
    sum *= random_unit(random);
    for (size_t i = 0; i < count && sum >= 0; i++) {
        if (weights[i] > 0) {
            last = (int)i;
            sum -= weights[i];
        }
    }
    return last;
}

/* When no fresh message is under way, a timer fires; if the driver has none, a request may come instead. Time
 * passes for the messages on slow links. */
static int draw_class(struct phase *phase, const struct world *world, const int counts[CLASS_COUNT])
{
    bool is_idle = counts[CLASS_FRESH] == 0;
    bool has_timer = world->nodes[phase->driver].timer_count > 0;
    unsigned wakers = BIT_OF(CLASS_TIMER);
    double weights[CLASS_COUNT];

    wakers |= !has_timer ? BIT_OF(CLASS_REQUEST) : 0;
    wakers |= phase->swarm.has_slow_links ? BIT_OF(CLASS_WAIT) : 0;
    for (int kind = 0; kind < CLASS_COUNT; kind++) {
        double weight = is_idle && has_bit(wakers, kind) ? 1 : phase->swarm.weights[kind];
        weights[kind] = counts[kind] > 0 ? weight : 0;
    }
    return draw_weighted(phase->random, weights, CLASS_COUNT);
}

/* The position of an offer among those of its class. The world offers the oldest message first. */
static uint64_t draw_position(struct phase *phase, enum offer_class chosen, uint64_t count)
{
    bool is_message = chosen == CLASS_FRESH || chosen == CLASS_OLD;

    if (!is_message || !phase->swarm.prefers_newest) {
        return random_below(phase->random, count);
    }
    uint64_t position = count - 1;
    while (position > 0 && random_chance(phase->random, 0.5)) {
        position--;
    }
    return position;
}

/* Draws a class, and then one of its offers. */
static const struct move *choose_in_group(struct phase *phase, const struct world *world)
{
    const struct move *end = world->offers + world->offer_count;
    int counts[CLASS_COUNT] = {};

    for (const struct move *offer = world->offers; offer < end; offer++) {
        counts[class_of(phase, offer)] += is_in_phase(phase, world, offer);
    }
    int chosen = draw_class(phase, world, counts);
    if (chosen < 0) {
        return nullptr;
    }
    if (chosen == CLASS_TIMER && tactic_chance("driver", phase->random, CHANCE_OF_DRIVER)) {
        const struct move *timer = phase_find_offer(phase, world, MOVE_TIMER, phase->driver);
        if (timer != nullptr) {
            return timer;
        }
    }
    uint64_t skipped = draw_position(phase, chosen, (uint64_t)counts[chosen]);
    const struct move *offer = world->offers;
    while ((int)class_of(phase, offer) != chosen || !is_in_phase(phase, world, offer) || skipped-- > 0) {
        offer++;
    }
    return offer;
}

const struct move *phase_choose(struct phase *phase, const struct world *world)
{
    const struct move *offer = choose_in_group(phase, world);

    for (int attempt = 0; offer == nullptr && attempt < 2; attempt++) {
        phase_next(phase, world);
        offer = choose_in_group(phase, world);
    }
    if (offer == nullptr) { /* the last phase has all nodes, and all their messages */
        phase->swarm.is_duel = phase->is_lonely = false;
        phase->group = ALL_NODES;
        phase->packets_before = 0;
        offer = choose_in_group(phase, world);
    }
    return offer;
}
