/* The end of a random schedule for Paxos: a majority becomes healthy, and must finish its work. */
#ifndef ORDEM_SIMULATED_PAXOS_HEALING_H
#define ORDEM_SIMULATED_PAXOS_HEALING_H

#include "lab/try/paxos/paxos_state.h"

void world_heal(void);

#endif
