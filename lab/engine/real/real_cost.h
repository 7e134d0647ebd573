/* What a real run has cost: messages, bytes and waiting times. */
#ifndef ORDEM_ENGINE_REAL_COST_H
#define ORDEM_ENGINE_REAL_COST_H

#include "lab/engine/real/real_run.h"

#define REAL_NO_WAIT (-1)

struct real_cost {
    int64_t requests;        /* a client's script counts once */
    int64_t messages, bytes; /* between different nodes */
    int64_t outputs;
    int64_t duration_us;
    bool sees_traffic; /* false if the program has connections of its own */

    int64_t answered;
    int64_t median_us, p99_us, longest_us; /* of the answered requests; or REAL_NO_WAIT */
};

struct real_cost real_cost_of(const struct real_run *run);

/* True for a request that the cost counts. */
bool real_cost_counts(const struct real_event *event);

/* The time from a request to the output that answers it, or REAL_NO_WAIT. */
int64_t real_cost_wait_us(const struct real_run *run, size_t request);

#endif
