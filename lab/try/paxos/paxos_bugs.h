/* Known bugs, which the tests must find. These functions change the input or the output of a correct role. */
#ifndef ORDEM_SIMULATED_PAXOS_BUGS_H
#define ORDEM_SIMULATED_PAXOS_BUGS_H

#include "lab/try/paxos/paxos_state.h"

struct paxos_message *distort_message(const struct paxos_packet *packet);
bool distort_receive(struct paxos_member *member, const struct paxos_message *message);
void distort_action(struct paxos_member *member, struct paxos_action *action);
bool distort_drops_record(const struct paxos_record *record);

#endif
