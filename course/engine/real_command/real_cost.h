/* What a real run has cost: messages, bytes and waiting times. */
#ifndef ORDEM_ENGINE_REAL_COST_H
#define ORDEM_ENGINE_REAL_COST_H

#include "course/engine/real/real_run.h"

struct real_cost {
    int64_t requests;        /* a client's script counts once, and so do all attempts of a request */
    int64_t messages, bytes; /* between different nodes */
    int64_t outputs;
    int64_t duration_us;
    bool sees_traffic; /* false if the program has connections of its own */

    int64_t answered;
    int64_t median_us, p99_us, longest_us; /* of the answered requests; or REAL_NO_WAIT */

    /* The answered scripts in a second, from the first request to the last answer. 0 with fewer than two. */
    double rate;
};

struct real_cost real_cost_of(const struct real_run *run);

#endif
