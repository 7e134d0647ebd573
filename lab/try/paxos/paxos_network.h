/* The simulated network of Paxos. It delivers, loses or duplicates a packet, and records it. */
#ifndef ORDEM_SIMULATED_PAXOS_NETWORK_H
#define ORDEM_SIMULATED_PAXOS_NETWORK_H

#include "lab/try/paxos/paxos_state.h"

/* Decides the fate of the packet at the index `place` of the global `world.packets`. The random number `draw`
 * decides, with the world's mix of faults, whether the packet arrives, is lost, or arrives and stays under
 * way as a duplicate. A packet is also lost if its receiver is down or cut off.
 *
 * With `skipped`, the packet does not arrive and is not recorded. The shrinker skips steps in this way. */
void network_deliver(size_t place, uint64_t draw, bool skipped);

/* Sends the probes that are due at a proposer (paxos/rules/contact.h). */
void network_probe(struct paxos_member *proposer, uint64_t draw);

#endif
