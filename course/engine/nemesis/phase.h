/* A run goes through phases. In a phase one group of nodes acts, usually a bare majority, and all other
 * messages are late. The group's driver gets most of the time-outs. */
#ifndef ORDEM_ENGINE_PHASE_H
#define ORDEM_ENGINE_PHASE_H

#include "course/engine/nemesis/swarm.h"
#include "course/engine/world/world.h"

struct phase {
    struct random *random;
    struct swarm swarm;

    unsigned group, opponent_group;
    int driver, opponent;
    bool is_lonely;          /* the driver talks with all others, but its messages to itself are late */
    uint32_t packets_before; /* messages up to this number are old */
    unsigned number;         /* counts the phases of a run */
};

/* Draws a swarm configuration, and the first phase of a run or of its continuation. */
void phase_first(struct phase *phase, struct random *random, const struct world *world, bool is_busy);

/* Makes the first phase that of a comeback. */
void phase_first_of_comeback(struct phase *phase, const struct world *world);

void phase_next(struct phase *phase, const struct world *world);

/* Replaces the group by another majority, which includes the node. In a duel, the opponent keeps its group.
 * So the two may then share more nodes, as they must for a value to reach a node that has not promised. */
void phase_regroup(struct phase *phase, const struct world *world, int node);

int phase_draw_member(struct phase *phase, const struct world *world);

/* Draws one of the offers of this kind at this node. nullptr if there is none. */
const struct move *phase_find_offer(struct phase *phase, const struct world *world, enum move_kind kind,
                                    int node);

/* True if one of the world's offers is a message of this phase within its group. */
bool phase_has_fresh_message(const struct phase *phase, const struct world *world);

/* Chooses one of the world's offers by the weights of the swarm configuration. If the group has nothing to
 * do, other phases follow. Returns nullptr if no node has. */
const struct move *phase_choose(struct phase *phase, const struct world *world);

#endif
