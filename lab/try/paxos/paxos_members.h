/* The members of the simulated Paxos cluster, with their disks: they carry out actions, crash and restart. */
#ifndef ORDEM_SIMULATED_PAXOS_MEMBERS_H
#define ORDEM_SIMULATED_PAXOS_MEMBERS_H

#include "lab/try/paxos/paxos_state.h"

void member_join_cluster(struct paxos_member *member);
void member_start(struct paxos_member *member);
void member_tick(struct paxos_member *member, uint64_t draw);
void member_perform(struct paxos_member *member);
void member_checkpoint(struct paxos_member *member);
void member_flush(struct paxos_member *member);
void member_crash(struct paxos_member *member, uint64_t draw);
void member_lose_disk(struct paxos_member *member);
void member_misconfigure(struct paxos_member *proposer);
void member_free(struct paxos_member *member);
void member_restore_acceptor(struct paxos_member *member);
void member_install_records(struct paxos_member *member);
void world_flush(void);

#endif
