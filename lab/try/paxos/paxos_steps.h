/* The steps of a random schedule for Paxos: deliveries, ticks, requests and faults.
 *
 * A step gets one random number, its `draw`. Each choice of the step takes some digits of that number, so
 * the removal of one step does not change the choices of the others. */
#ifndef ORDEM_SIMULATED_PAXOS_STEPS_H
#define ORDEM_SIMULATED_PAXOS_STEPS_H

#include "lab/try/paxos/paxos_state.h"

struct fault_mix fault_mix_of(const struct world_options *options);
void world_step(uint64_t draw, bool skipped);

#endif
