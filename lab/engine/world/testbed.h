/* An exercise and a solution, with their running programs. Worlds, searches and stories work on a testbed.
 *
 * The engine counts work instead of time, so that its answer is the same on every machine. A unit is about a
 * microsecond of a Python solution on a laptop. */
#ifndef ORDEM_ENGINE_TESTBED_H
#define ORDEM_ENGINE_TESTBED_H

#include "lab/engine/exercise/checker.h"
#include "lab/engine/program/host.h"

/* It points into itself, so it must not be moved while it is open. */
struct testbed {
    const struct exercise *exercise;
    struct host host;
    struct checker checker;
    struct fatal_error fatal_error;
    uint64_t steps;      /* of all its worlds */
    uint64_t world_work; /* the engine's own */
};

/* The exercise and the solution must outlive the testbed. */
void testbed_open(struct testbed *testbed, const struct exercise *exercise, const struct solution *solution,
                  enum host_mode mode);

/* Ends the programs, and frees the fatal error. */
void testbed_close(struct testbed *testbed);

static inline uint64_t testbed_work(const struct testbed *testbed)
{
    return testbed->world_work + testbed->host.work + testbed->checker.work;
}

static inline bool testbed_has_fatal_error(const struct testbed *testbed)
{
    return testbed->fatal_error.blame != BLAME_NONE;
}

#endif
