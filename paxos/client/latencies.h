/* A histogram of latencies, which gives percentiles in constant memory. The width of a bin is at most 1/32 of
 * the latencies in it. */
#ifndef ORDEM_PAXOS_LATENCIES_H
#define ORDEM_PAXOS_LATENCIES_H

#include <stdint.h>

#define LATENCY_STEPS 32                   /* bins for each doubling of the latency */
#define LATENCY_BINS  (33 * LATENCY_STEPS) /* the bins cover 1 microsecond to more than an hour */

/* Initialise with zeros. */
struct latency_histogram {
    uint64_t count;
    uint32_t bins[LATENCY_BINS];
};

void latencies_add(struct latency_histogram *latencies, uint64_t us);

/* Accurate to one bin; 0 without samples. */
uint64_t latencies_percentile(const struct latency_histogram *latencies, unsigned percent);

#endif
