/* The test runs of an exercise, which show how often a program fails.
 *
 * The search cannot measure that, because it steers towards failures. A test run is simple: the clients make
 * a few requests, one message is late, and a node may crash. Then the run ends calmly. The plan of a run
 * depends neither on the program nor on --seed, so a student and a teacher get the same counts. */
#ifndef ORDEM_ENGINE_SAMPLE_H
#define ORDEM_ENGINE_SAMPLE_H

#include "lab/engine/world/testbed.h"

/* Each plan is played twice: timers fire after each request, or only in the calm ending. */
enum pace { PACE_WITH_TIMERS, PACE_WITHOUT_TIMERS, PACES };

/* The counts of one level. All are 0 if it was not sampled. */
struct sample {
    int runs;
    int failing_runs;                  /* that break any guarantee */
    int broken[PACES][GUARANTEES_MAX]; /* the runs that break each one */
    bool has_messages;                 /* a node has sent to another */
};

/* A fatal error of the testbed ends it early. */
struct sample sample_level(struct testbed *testbed, int level);

#endif
