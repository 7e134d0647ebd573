/* A proposer's state on disk, in DATA_DIR:
 *
 *     proposer_2_state.json              {"nodeId":2,"proposalNumber":17}
 *     checkpoints/proposer_2_0000000042.json    {"nodeId":2,"proposalNumber":17,"firstUndecided":42001}
 *
 * The state is replaced atomically before its round is used. If it is damaged, or missing although checkpoints exist,
 * the proposer refuses to start: it might reuse a round. A thread writes checkpoints now and then. They only spare a
 * restarted proposer from asking for old instances. */
#ifndef ORDEM_PAXOS_PROPOSER_STATE_H
#define ORDEM_PAXOS_PROPOSER_STATE_H

#include "common/error.h"
#include "paxos/rules/proposer.h"

/* Reads the files, and restores a newly initialised proposer from them. ERROR_FILE. */
int proposer_state_restore(struct proposer *proposer, struct error *error);

/* Returns 0 once the round is on disk. After ERROR_FILE the old state remains. */
int proposer_state_save(uint64_t round, struct error *error);

/* Writes a checkpoint, unless one is being written or nothing has changed since the last one. */
void proposer_state_checkpoint(uint64_t first);

#endif
