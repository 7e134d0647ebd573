/* The simulated stores, which take part in the two-phase commit. A store's disk holds the calls that changed
 * it. */
#ifndef ORDEM_SIMULATED_PAXOS_STORES_H
#define ORDEM_SIMULATED_PAXOS_STORES_H

#include "lab/try/paxos/paxos_state.h"

void stores_start(struct paxos_member *store);
void stores_tick(struct paxos_member *store);
void stores_receive(const struct paxos_packet *packet);
void stores_send_answers(struct paxos_member *store);
void stores_abort(struct paxos_member *store, uint64_t draw);
void stores_check_live(void);

#endif
