#include "lab/engine/world/testbed.h"

void testbed_open(struct testbed *testbed, const struct exercise *exercise, const struct solution *solution,
                  enum host_mode mode)
{
    *testbed = (struct testbed){
        .exercise = exercise,
        .host = {.solution = solution, .trouble = &testbed->trouble, .mode = mode},
        .checker = {.exercise = exercise, .trouble = &testbed->trouble},
    };
}

void testbed_close(struct testbed *testbed)
{
    host_close(&testbed->host);
    checker_close(&testbed->checker);
    trouble_free(&testbed->trouble);
}
