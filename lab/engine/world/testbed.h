/* An exercise and a solution, with their running programs. Worlds, searches and stories work on a testbed.
 *
 * The engine counts work instead of time, so that its answer is the same on every machine. A unit is about a
 * microsecond of a Python solution on a laptop. The count depends only on the events that the nodes get, and
 * not on the language or on what the host remembers. So an algorithm gets the same search in each language.
 */
#ifndef ORDEM_ENGINE_TESTBED_H
#define ORDEM_ENGINE_TESTBED_H

#include "lab/engine/base/hash_set.h"
#include "lab/engine/exercise/checker.h"
#include "lab/engine/program/host.h"

/* It points into itself, so it must not be moved while it is open. */
struct testbed {
    const struct exercise *exercise;
    struct host host;
    struct checker checker;
    struct fatal_error fatal_error;
    uint64_t work;
    uint64_t checker_work; /* a part of `work` */
    struct hash_set seen;  /* the histories of nodes, and the runs that were judged */
};

/* The variables of a node. Zeros stand for a node that has not started. */
struct node_memory {
    const struct node_state *state;
    uint64_t history; /* a hash of its events since the start */
};

/* The exercise and the solution must outlive the testbed. */
void testbed_open(struct testbed *testbed, const struct exercise *exercise, const struct solution *solution,
                  enum host_mode mode);

/* Ends the programs, and frees the fatal error. */
void testbed_close(struct testbed *testbed);

/* As host_react and checker_judge, but they count the work. */
const struct reaction *testbed_react(struct testbed *testbed, int node, struct node_memory *memory,
                                     struct node_event event);
unsigned testbed_judge(struct testbed *testbed, const struct observations *observations);

/* From now on, the testbed counts work as a new one would. */
void testbed_forget(struct testbed *testbed);

static inline bool testbed_has_fatal_error(const struct testbed *testbed)
{
    return testbed->fatal_error.blame != BLAME_NONE;
}

#endif
