/* An exercise and a solution, with their running programs. Worlds, searches and stories work on a harness.
 *
 * The engine counts work instead of time, so that its answer is the same on every machine. A unit is about a
 * microsecond of a Python solution on a laptop. The count depends only on the events that the nodes get, and
 * not on the language or on what the host remembers. So an algorithm gets the same search in each language.
 */
#ifndef ORDEM_ENGINE_HARNESS_H
#define ORDEM_ENGINE_HARNESS_H

#include "course/engine/base/hash_set.h"
#include "course/engine/exercise/checker.h"
#include "course/engine/program/host.h"

/* It points into itself, so it must not be moved while it is open. */
struct harness {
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

/* The exercise and the solution must outlive the harness. */
void harness_open(struct harness *harness, const struct exercise *exercise, const struct solution *solution,
                  enum host_mode mode);

/* Ends the programs, and frees the fatal error. */
void harness_close(struct harness *harness);

/* As host_react and checker_judge, but they count the work. */
const struct reaction *harness_react(struct harness *harness, int node, struct node_memory *memory,
                                     struct node_event event);
struct brief_ruling harness_judge(struct harness *harness, const struct observations *observations);

/* From now on, the harness counts work as a new one would. */
void harness_forget(struct harness *harness);

static inline bool harness_has_fatal_error(const struct harness *harness)
{
    return harness->fatal_error.blame != BLAME_NONE;
}

#endif
