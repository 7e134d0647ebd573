/* A *history* is the sequence of updates in a store. Usually the store of the higher epoch wins. But a leader
 * that starts with an old copy of its folder also gets a higher epoch, and so does one that has missed the
 * last updates. Until it accepts a write, its history is only the beginning of a longer one. Then the longer
 * one wins: its node keeps it, and the leader fetches it.
 *
 * Once the histories have forked, the higher epoch wins, and audit.c logs the loss. */
#include "../node.h"

/* True if `later` has all updates of `earlier`, which ends with number `seq`. Each table has the ids of a
 * history's last updates. It suffices to compare one: the update of that number. */
static bool continues(const struct recent *later, const struct recent *earlier, int64_t seq)
{
    size_t count = recent_count(earlier);
    int64_t earlier_seq, later_seq;

    if (seq == 0 || count == 0) {
        return seq == 0;
    }
    const struct recent_key id = recent_at(earlier, count - 1, &earlier_seq);
    if (earlier_seq != seq || !recent_get(later, id, &later_seq) || later_seq != seq) {
        return false;
    }
    /* A client may have used that id for two writes. A log from before version 2.0.0 may lack the digest. */
    uint32_t earlier_digest = recent_digest(earlier, id);
    uint32_t later_digest = recent_digest(later, id);
    return earlier_digest == later_digest || earlier_digest == 0 || later_digest == 0;
}

bool histories_agree(const struct node *node, const struct recovery_note *note)
{
    const struct recent *own = &node->replica.applied;
    int64_t own_seq = node->order.next_seq - 1;
    struct recent theirs = {0};

    recent_restore(&theirs, note->recent);
    bool agree = own_seq <= note->seq ? continues(&theirs, own, own_seq) : continues(own, &theirs, note->seq);
    recent_free(&theirs);
    return agree;
}

/* ---- the longer history wins ---- */

bool histories_keep_store(struct node *node, const struct recovery_note *state)
{
    bool would_shorten = state->epoch > node->order.epoch && state->seq < node->replica.applied_seq;

    if (!would_shorten || !histories_agree(node, state)) {
        return false;
    }
    if (state->epoch > node->refused_epoch) {
        log_say(&node->replica.shell.log, LOG_WARNING, "recover",
                "%.*s lacks the updates from %lld on, although its epoch is newer: keeping this node's store",
                (int)state->node.length, state->node.bytes, (long long)state->seq + 1);
    }
    if (state->epoch >= node->refused_epoch) {
        node->refused_epoch = state->epoch;
        node->refused_seq = state->seq;
    }
    return true;
}

bool histories_ignore_newest_epoch(const struct node *node)
{
    const struct order *order = &node->order;
    bool is_refused = node->refused_epoch == order->known_epoch && node->refused_seq >= order->known_seq;

    return leader_is_starting(node) && order->known_epoch > order->epoch && is_refused;
}

/* A leader that knows of a still newer epoch waits for that epoch's state. */
bool histories_prefer_state(const struct node *node, const struct recovery_note *state)
{
    const struct order *order = &node->order;
    bool is_newest_leader =
        (order->leading || leader_is_starting(node)) && order->epoch == order->known_epoch;
    bool is_longer = state->epoch < order->epoch && state->seq >= order->next_seq;

    return is_newest_leader && is_longer && histories_agree(node, state);
}

/* ---- replacing a leader's log ---- */

static void keep_log(struct node *node)
{
    char folder[PATH_MAX];
    struct error error;

    if (update_log_keep(&node->log, folder, &error) != 0) {
        shell_die(&node->replica.shell, &error);
    }
    log_say(&node->replica.shell.log, LOG_INFO, "recover",
            "a newer state replaces this node's log: a copy is in %s", folder);
}

/* The installed state may lack updates that the log had, so the log is replaced as a whole.
 *
 * A leader that has stepped down installs one state after another. A copy of each would fill its disk, and is
 * needless while each continues the last. */
void histories_record_state(struct node *node, const struct recent *earlier)
{
    struct error error;

    if (!node->starts_leading) {
        return;
    }
    bool is_earlier_state =
        node->log.seq == node->installed_seq && continues(&node->replica.applied, earlier, node->log.seq);
    if (node->log.seq > 0 && !is_earlier_state) {
        keep_log(node);
    }
    node->installed_seq = node->replica.applied_seq;
    int code = update_log_replace(&node->log, node->order.epoch, node->replica.applied_seq,
                                  &node->replica.store, &error);
    if (code != 0) {
        shell_die(&node->replica.shell, &error);
    }
}
