/* The schedules of test_paxos.c, with rules whose queues, batches and acceptors fill up at once.
 * tests/tests.mk compiles those rules. */
#define PAXOS_TINY_LIMITS

#include "tests/sim/try/test_paxos.c" /* NOLINT(bugprone-suspicious-include) */
