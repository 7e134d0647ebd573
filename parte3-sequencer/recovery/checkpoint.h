/* The sequencer's own copy of the store; see checkpoint.c. */
#ifndef ORDEM_SEQUENCER_CHECKPOINT_H
#define ORDEM_SEQUENCER_CHECKPOINT_H

#include "common/kv_store.h"
#include "common/replica/store_summary.h"
#include "history.h"

/* A node or a sequencer whose store lacks commands keeps asking for a better one. */
#define REPAIR_MS  5000 /* between two such requests */
#define REPAIR_SEQ 0    /* their number; no command has it, so they get no replay */

struct checkpoint {
    struct kv_store store;
    struct recent writes;         /* the ids of the last writes in the store */
    int64_t seq;                  /* each command up to here is applied or skipped */
    struct store_summary summary; /* of the skipped ones */
};

/* Applies the history's next commands, up to the first one that the broker may still confirm. */
void checkpoint_advance(struct checkpoint *checkpoint, const struct history *history);

/* Applies the history's commands up to `seq`, and skips the numbers that it lacks. */
void checkpoint_skip_to(struct checkpoint *checkpoint, const struct history *history, int64_t seq);

/* A node sent its store after command `seq`. If that store and the history make a better checkpoint, replaces
 * the checkpoint and returns true. */
bool checkpoint_repair(struct checkpoint *checkpoint, const struct history *history, int64_t seq,
                       struct store_summary summary, struct text snapshot);

/* Adds the ids that came with that store, as a list of common/base/recent.h. */
void checkpoint_add_earlier_ids(struct checkpoint *checkpoint, struct text ids);

void checkpoint_free(struct checkpoint *checkpoint);

#endif
