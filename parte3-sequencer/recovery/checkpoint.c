/* The history keeps only the last commands, and the nodes keep their stores only in memory. So the sequencer
 * applies each command of the history to a store of its own, which survives a restart of all nodes. A
 * restarted sequencer gets the earlier commands back with a node's store. No I/O. */
#include "checkpoint.h"

#include "common/base/min_max.h"
#include "common/base/random.h"
#include "common/replica/ids.h"

/* Returns false if the history lacks the next command. */
static bool apply_next(struct checkpoint *checkpoint, const struct history *history)
{
    const struct message *next = history_find(history, checkpoint->seq + 1);

    if (next == NULL) {
        return false;
    }
    kv_store_apply(&checkpoint->store, next);
    if (command_is_write(next->command_type)) {
        ids_add(&checkpoint->writes, next, next->seq);
    }
    checkpoint->seq++;
    return true;
}

void checkpoint_skip_to(struct checkpoint *checkpoint, const struct history *history, int64_t seq)
{
    while (checkpoint->seq < seq) {
        if (!apply_next(checkpoint, history)) {
            int64_t first = checkpoint->seq + 1;
            int64_t count = MIN(history_next(history, first), seq + 1) - first;
            summary_skip(&checkpoint->summary, count, random_mix((uint64_t)first, (uint64_t)count));
            checkpoint->seq += count;
        }
    }
}

void checkpoint_advance(struct checkpoint *checkpoint, const struct history *history)
{
    /* The history has no room for a command whose confirm is this late. */
    checkpoint_skip_to(checkpoint, history, history->last_seq - history_length);
    while (checkpoint->seq < history->last_seq) {
        if (!apply_next(checkpoint, history)) {
            return;
        }
    }
}

bool checkpoint_repair(struct checkpoint *checkpoint, const struct history *history, int64_t seq,
                       struct store_summary summary, struct text snapshot)
{
    struct checkpoint offered = {.seq = seq, .summary = summary};
    struct error error;

    if (!summary_is_better(summary, checkpoint->summary) ||
        kv_store_restore(&offered.store, snapshot, &error) != 0) {
        return false;
    }
    checkpoint_skip_to(&offered, history, checkpoint->seq);
    if (!summary_is_better(offered.summary, checkpoint->summary)) {
        checkpoint_free(&offered);
        return false;
    }
    checkpoint_free(checkpoint);
    *checkpoint = offered;
    checkpoint_advance(checkpoint, history);
    return true;
}

/* The table forgets its oldest entries first, so the earlier ids must come first. */
void checkpoint_add_earlier_ids(struct checkpoint *checkpoint, struct text ids)
{
    struct buffer later = {0};

    recent_write(&checkpoint->writes, &later);
    recent_restore(&checkpoint->writes, ids);
    recent_merge(&checkpoint->writes, buffer_text(&later));
    buffer_free(&later);
}

void checkpoint_free(struct checkpoint *checkpoint)
{
    kv_store_free(&checkpoint->store);
    recent_free(&checkpoint->writes);
}
