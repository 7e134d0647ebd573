/* The simulated network of Paxos. It delivers, loses or duplicates a packet, and records it. */
#ifndef ORDEM_SIMULATED_PAXOS_NETWORK_H
#define ORDEM_SIMULATED_PAXOS_NETWORK_H

#include "lab/rules/paxos/paxos_state.h"

void network_deliver(size_t place, uint64_t draw, bool skipped);

#endif
