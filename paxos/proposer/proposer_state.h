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

#include "paxos/process/process.h"

#define STATE_PATH_MAX (PROCESS_PATH_MAX + 64)

struct proposer_state {
    struct paxos_process *process;
    uint64_t round; /* the highest that may have been used; 0: none */
    uint64_t first; /* all before this instance is decided; 1 if that is not known */

    /* Private. */

    char path[STATE_PATH_MAX];  /* of the state */
    uint64_t checkpoint_number; /* of the last one */
    bool writing;               /* the thread owns the following fields */
    uv_work_t work;
    uint64_t next_round, next_first;
    struct error error;
};

/* Reads the files. ERROR_FILE. */
int proposer_state_open(struct proposer_state *state, struct paxos_process *process, struct error *error);

/* Returns 0 once the round is on disk. After ERROR_FILE the old state remains. */
int proposer_state_save(struct proposer_state *state, uint64_t round, struct error *error);

/* Writes a checkpoint, unless one is being written or nothing has changed since the last one. */
void proposer_state_checkpoint(struct proposer_state *state, uint64_t first);

#endif
