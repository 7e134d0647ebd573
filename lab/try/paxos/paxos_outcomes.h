/* In a run with `reuses_ids`, some writes have the id of an earlier one. Writers then get their answers only
 * from the leader's outcomes (paxos/rules/outcomes.h), as they do in a real cluster. */
#ifndef ORDEM_SIMULATED_PAXOS_OUTCOMES_H
#define ORDEM_SIMULATED_PAXOS_OUTCOMES_H

#include "lab/try/paxos/paxos_state.h"

/* May give a new write the id of its client's last one. */
void reuse_choose_id(struct world_operation *write);

/* Passes an action of a proposer or a learner to the outcomes or the sessions, and answers the writers. */
void reuse_note_action(struct paxos_member *member, const struct paxos_action *action);

/* A leader that has missed instances copies some sessions of a learner. */
void reuse_copy_sessions(struct paxos_member *proposer);

#endif
