/* The checks of the simulated Paxos cluster: of each message that a member sends, and of what the clients
 * saw. */
#ifndef ORDEM_SIMULATED_PAXOS_CHECKS_H
#define ORDEM_SIMULATED_PAXOS_CHECKS_H

#include "lab/try/paxos/paxos_state.h"

bool world_has_chosen(uint64_t instance, const struct value *value);
void check_sent(struct paxos_member *member, const struct paxos_message *message);
void check_refusal(const struct world_operation *operation);
void check_linearizable(void);
void check_answers(void);

#endif
