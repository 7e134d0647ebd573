/* The operator replaces acceptors of the simulated cluster, as with `paxos members`. */
#ifndef ORDEM_SIMULATED_PAXOS_REPLACEMENT_H
#define ORDEM_SIMULATED_PAXOS_REPLACEMENT_H

#include "lab/try/paxos/paxos_state.h"

void members_replace_acceptors(uint64_t draw);

#endif
