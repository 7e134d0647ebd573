#include "lab/engine/world/testbed.h"

void testbed_open(struct testbed *testbed, const struct exercise *exercise, const struct solution *solution,
                  enum host_mode mode)
{
    *testbed = (struct testbed){
        .exercise = exercise,
        .host = {.solution = solution, .fatal_error = &testbed->fatal_error, .mode = mode},
        .checker = {.exercise = exercise, .fatal_error = &testbed->fatal_error},
    };
}

void testbed_close(struct testbed *testbed)
{
    host_close(&testbed->host);
    checker_close(&testbed->checker);
    fatal_error_free(&testbed->fatal_error);
}
