/* A simulated learner as the coordinator of the two-phase commit at the stores. */
#ifndef ORDEM_SIMULATED_PAXOS_COMMIT_H
#define ORDEM_SIMULATED_PAXOS_COMMIT_H

#include "lab/try/paxos/paxos_state.h"

void commit_start(struct paxos_member *learner);
void commit_begin(struct paxos_member *learner);
void commit_tick(struct paxos_member *learner);
void commit_receive(const struct paxos_packet *packet);

#endif
