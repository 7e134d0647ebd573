/* A solution: in each instance, the value of the highest reported ballot. */
#include "paxos/rules/proposer.h"

/* Called for each promise of the current ballot. With a majority, the proposer proposes the values in
 * `proposer->found`. It uses later instances for its own clients. */
void note_promise(struct proposer *proposer, const struct paxos_message *promise)
{
    /* Keep these lines: they skip checkpointed instances and count the promise. */
    proposal_map_forget(&proposer->found, promise->instance);
    proposer->first_is_known |= promise->count > 0 || promise->instance + 1 >= proposer->first;
    proposer->promises |= members_bit(promise->from);

    for (size_t i = 0; i < promise->count; i++) {
        const struct proposal *reported = &promise->proposals[i];
        const struct proposal *best = proposal_map_find(&proposer->found, reported->instance);
        if (best == NULL || ballot_compare(reported->ballot, best->ballot) >= 0) {
            proposal_map_put(&proposer->found, reported->instance, reported->ballot, reported->value);
        }
    }
}
