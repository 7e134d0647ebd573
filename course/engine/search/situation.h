/* Describes the state of a world so roughly that a search meets each description many times.
 *
 * The engine cannot see a node's variables, but it sees what the node saves: its term, its log, its accepted
 * value. A situation is one such fact of all nodes, with their last outputs. It keeps only how the numbers
 * and the values compare, and not which node has which. For a Paxos acceptor's key "accepted", one situation
 * is: two nodes have one value, the third has another from a ballot between theirs, and no node has decided.
 */
#ifndef ORDEM_ENGINE_SITUATION_H
#define ORDEM_ENGINE_SITUATION_H

#include "course/engine/search/shape.h"
#include "course/engine/world/world.h"

#define FACTS_MAX 12

struct situation {
    uint64_t hash;
    unsigned size;      /* the numbers and values in it */
    bool has_forgotten; /* a node has lost knowledge in a crash */

    /* Two nodes have saved the values of different requests in one position of a fact: a Paxos decision, or
     * an index of Raft's log. That comes before they output different values, and few random runs get so far.
     */
    bool has_conflict;
};

/* Follows one run at a time. Initialise it with zeros. */
struct situations {
    struct situation changed[FACTS_MAX]; /* by the last step */
    int changed_count;
    bool has_spoken; /* the last step had an output that is not optional */
    bool has_forgotten;

    /* The other fields are private. */
    struct fact {
        uint64_t name;
        const struct shape *values[NODES_MAX];
    } facts[FACTS_MAX];
    int fact_count;
    const struct shape *outputs[NODES_MAX];
    unsigned outdated; /* the facts whose situation has changed */
    struct table *shapes;
};

/* Call it after world_begin. `shapes` is the table for shape_of. */
void situations_begin(struct situations *situations, struct table *shapes);

/* Call it after each step. */
void situations_follow(struct situations *situations, const struct world *world);

/* Records that a node has lost knowledge in a crash (amnesia.h). This changes all later situations. */
void situations_mark_forgetting(struct situations *situations);

/* Fills `changed` with the situations that differ since the last call. */
void situations_update(struct situations *situations, const struct world *world);

#endif
