/* How likely each kind of step and fault is. Each run draws its own swarm configuration, so that some runs
 * have much of one fault and none of the others (swarm testing; Groce et al. 2012). */
#ifndef ORDEM_ENGINE_SWARM_H
#define ORDEM_ENGINE_SWARM_H

#include "course/engine/exercise/exercise.h"
#include "course/engine/nemesis/tactic.h"

/* Offers are chosen by class first, so that many old messages do not crowd out one timer. */
enum offer_class {
    CLASS_FRESH, /* a message that was sent in this phase */
    CLASS_OLD,
    CLASS_AGAIN,
    CLASS_TIMER,
    CLASS_REQUEST,
    CLASS_CRASH,
    CLASS_RESTART,
    CLASS_WAIT,
    CLASS_COUNT
};

/* A round is a step in which a node sends to all others, and a later round is one that a message causes. The
 * fields after `is_comeback` are probabilities. */
struct swarm {
    double weights[CLASS_COUNT];
    bool has_one_group; /* all nodes act in each phase */

    /* For each sender, the receivers that its messages reach as late as the level's bound allows. */
    unsigned slow_links[NODES_MAX];
    bool has_slow_links;

    /* In each phase the driver gets one request or time-out, and only its consequences follow. */
    bool has_turns;

    bool prefers_newest;     /* each message is twice as likely to arrive next as the one before it */
    uint64_t straggler_seed; /* decides which messages straggle */

    bool is_duel; /* two drivers take turns, with majorities that share one node */

    /* A duel in which the first driver begins with all nodes. Its opponent is cut off after one output and a
     * request. The first driver returns, and its old messages reach the opponent at last. */
    bool is_comeback;

    double lonely;      /* a phase's driver talks with all others, but not with itself */
    double ambush;      /* a node that outputs something is cut off, often after a last request */
    double eager;       /* a node that outputs something gets a request */
    double jam;         /* a later round reaches no node, and the phase ends */
    double halfway;     /* a later round of a turn reaches at most a minority, and the turn ends */
    double regroup;     /* a round goes to another majority than the one before */
    double stale_reply; /* a round gets the answers to an earlier one first */
    double duplicate;   /* a message arrives twice in a row */
    double phase_crash; /* a node of the group crashes between two phases */
    double revival;     /* a node that is down restarts just after a step of another */
    double crash_point; /* a node crashes anywhere in its step */
    double straggle;    /* a message counts as old from its beginning, so it arrives very late */
    double late_save;   /* a node that sends before it saves crashes between the two */
};

/* In a busy run, many requests overlap. Other runs have phases. */
void swarm_draw(struct swarm *swarm, struct random *random, const struct exercise_level *level, int size,
                bool is_busy);

#endif
