/* The state machine that Paxos replicates. It is pure, so learners that apply the same commands in the same
 * order have the same state. */
#ifndef ORDEM_PAXOS_LEARNER_STATE_H
#define ORDEM_PAXOS_LEARNER_STATE_H

#include "paxos/rules/operation.h"
#include "paxos/rules/resources.h"

/* The replicated state, except the sessions (paxos/rules/learner.h). Initialise with zeros. */
struct learner_state {
    struct resources resources;
    uint64_t commands; /* the number of applied commands, without retries */
    uint64_t writes;   /* the number of applied writes; a write's number is its version */
};

/* Applies the next command. Returns the number of the write, or 0 for another command. */
uint64_t learner_state_apply(struct learner_state *state, const struct paxos_operation *operation);

/* Returns the timestamp in milliseconds (a CommandMessage has seconds), or 0 if it is out of range. */
uint64_t learner_state_timestamp(const struct paxos_operation *operation);

void learner_state_free(struct learner_state *state);

#endif
