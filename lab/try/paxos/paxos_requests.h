/* The requests of simulated clients. A client writes a unique number or reads. It retries at other proposers,
 * and finally gives up. */
#ifndef ORDEM_SIMULATED_PAXOS_REQUESTS_H
#define ORDEM_SIMULATED_PAXOS_REQUESTS_H

#include "lab/try/paxos/paxos_state.h"

void client_ask(struct paxos_member *proposer, bool writes);
void client_act(uint64_t draw);

#endif
