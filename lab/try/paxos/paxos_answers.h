/* The answers that simulated clients get from proposers, learners and stores. */
#ifndef ORDEM_SIMULATED_PAXOS_ANSWERS_H
#define ORDEM_SIMULATED_PAXOS_ANSWERS_H

#include "lab/try/paxos/paxos_state.h"

void client_answered(struct paxos_member *member, const struct paxos_action *action);
void client_complete(struct world_operation *operation);
void client_read(unsigned token, uint64_t version);
void client_read_at_learner(struct world_operation *read, uint64_t instance);
void clients_read(struct paxos_member *learner);
void clients_notice_crash(const struct paxos_member *member);

#endif
