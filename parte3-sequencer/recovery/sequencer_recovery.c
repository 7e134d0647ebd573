/* The sequencer's decisions after a failure: which number comes next, when commands must wait, and what a
 * node gets that asks for help. No I/O: sequencer_main.c carries them out. See docs/recovery.md. */
#include "sequencer_recovery.h"

#include "common/base/random.h"
#include "common/replica/ids.h"

#define RECONNECT_MS 6000 /* a node's longest pause between two attempts to connect */

#define AFTER_MAX (INT64_MAX / 16) /* the numbers after it still fit into a note */

void sequencer_recovery_init(struct sequencer_recovery *recovery, struct sequencer *rule)
{
    *recovery = (struct sequencer_recovery){.rule = rule, .checkpoint.summary.digest = SUMMARY_UNKNOWN};
}

/* ---- without failures ---- */

void sequencer_recovery_numbered(struct sequencer_recovery *recovery, int64_t seq)
{
    recovery->known_seq = seq;
}

void sequencer_recovery_confirmed(struct sequencer_recovery *recovery, struct message *message)
{
    history_add(&recovery->history, message, true);
    checkpoint_advance(&recovery->checkpoint, &recovery->history);
}

/* The rule remembers the last commands of any type, so reads push a write out. The checkpoint keeps it. */
void sequencer_recovery_recall(struct sequencer_recovery *recovery, const struct message *command)
{
    int64_t seq;

    if (command_is_write(command->command_type) && ids_find(&recovery->checkpoint.writes, command, &seq)) {
        ids_add(&recovery->rule->ordered, command, seq);
    }
}

/* ---- rebuilding the counter ---- */

/* At every connect the sequencer reads the history queue before the first command.
 *
 * A crashing broker may lose a command from the history although nodes received it. So after a reconnect the
 * sequencer trusts its own memory, unless the history shows that another sequencer has run. A command can get
 * a second number only if the broker crashes and the sequencer is restarted or replaced at the same time. */

bool sequencer_recovery_read(struct sequencer_recovery *recovery, struct message *message)
{
    const struct message *earlier = history_find(&recovery->history, message->seq);
    bool is_unique = earlier == NULL || text_equal(earlier->message_uuid, message->message_uuid);

    sequencer_remember(recovery->rule, message);
    history_add(&recovery->history, message, false);
    return is_unique;
}

bool sequencer_recovery_contradicts(const struct sequencer_recovery *recovery, const struct message *own)
{
    const struct message *in_history = history_find(&recovery->history, own->seq);
    int64_t seq;

    if (in_history != NULL && !text_equal(in_history->message_uuid, own->message_uuid)) {
        return true;
    }
    return !ids_find(&recovery->rule->ordered, own, &seq) || seq != own->seq;
}

bool sequencer_recovery_connected(struct sequencer_recovery *recovery, bool is_contradicted, uint64_t now_ms)
{
    bool another_sequencer_ran = is_contradicted || recovery->rule->next_seq - 1 > recovery->known_seq;

    if (another_sequencer_ran) {
        history_restore(&recovery->history, recovery->rule);
        checkpoint_skip_to(&recovery->checkpoint, &recovery->history, recovery->history.last_seq);
    }
    recovery->known_seq = recovery->rule->next_seq - 1;
    recovery->found_nothing =
        recovery->history.last_seq == 0 && (recovery->known_seq == 0 || recovery->awaits_nodes);
    recovery->awaits_nodes = recovery->found_nothing;
    recovery->reported = 0;
    recovery->connected_at_ms = now_ms;
    return another_sequencer_ran;
}

/* ---- a broker that has lost the history ---- */

/* An empty history means a new group, or a broker that has lost its data. Only the nodes know which, and they
 * would discard reused numbers. So their notes and their commands say how far they are.
 *
 * Guarantees: the sequencer numbers nothing until all members have reported, or have had time to connect. It
 * then continues after the highest number that it has heard. */

void sequencer_recovery_expect(struct sequencer_recovery *recovery, struct text members)
{
    recovery->members = members;
}

/* No report counts for a member beyond CONFIG_MEMBERS_MAX. */
static uint64_t member_bit(size_t position)
{
    return position < CONFIG_MEMBERS_MAX ? UINT64_C(1) << position : 0;
}

void sequencer_recovery_count_report(struct sequencer_recovery *recovery, struct text node)
{
    struct text rest = recovery->members;

    for (size_t position = 0; rest.length > 0; position++) {
        if (text_equal(text_take(&rest, ','), node)) {
            recovery->reported |= member_bit(position);
        }
    }
}

size_t sequencer_recovery_list_absent(const struct sequencer_recovery *recovery, struct buffer *names)
{
    struct text rest = recovery->members;
    size_t count = 0;

    for (size_t position = 0; rest.length > 0; position++) {
        struct text name = text_take(&rest, ',');
        if ((recovery->reported & member_bit(position)) != 0) {
            continue;
        }
        if (names != NULL) {
            buffer_add_format(names, "%s%.*s", count > 0 ? ", " : "", (int)name.length, name.bytes);
        }
        count++;
    }
    return count;
}

bool sequencer_recovery_hear(struct sequencer_recovery *recovery, int64_t seq)
{
    if (!recovery->found_nothing || seq < recovery->rule->next_seq) {
        return false;
    }
    recovery->known_seq = seq;
    recovery->rule->next_seq = seq + 1;
    recovery->awaits_nodes = true;
    checkpoint_skip_to(&recovery->checkpoint, &recovery->history, seq);
    return true;
}

bool sequencer_recovery_believes(const struct sequencer_recovery *recovery, int64_t seq)
{
    return recovery->history.last_seq == 0 && seq <= AFTER_MAX;
}

/* A node that holds commands back may have to exit, so the sequencer also waits for a copy of the store. */
static bool has_heard_all(const struct sequencer_recovery *recovery)
{
    return recovery->members.length > 0 && sequencer_recovery_list_absent(recovery, NULL) == 0 &&
           recovery->checkpoint.summary.skipped == 0;
}

bool sequencer_recovery_tick(struct sequencer_recovery *recovery, uint64_t now_ms)
{
    bool is_overdue = now_ms >= recovery->connected_at_ms + RECONNECT_MS;

    if (!recovery->awaits_nodes || !(is_overdue || has_heard_all(recovery))) {
        return false;
    }
    recovery->awaits_nodes = false;
    return true;
}

/* ---- repairing the checkpoint ---- */

bool sequencer_recovery_wants_store(struct sequencer_recovery *recovery, uint64_t now_ms,
                                    struct store_summary *to_beat)
{
    if (recovery->checkpoint.summary.skipped == 0 || now_ms < recovery->repair_at_ms) {
        return false;
    }
    recovery->repair_at_ms = now_ms + REPAIR_MS;
    *to_beat = recovery->checkpoint.summary;
    return true;
}

bool sequencer_recovery_take_store(struct sequencer_recovery *recovery, int64_t seq,
                                   struct store_summary summary, struct text snapshot)
{
    return seq < recovery->rule->next_seq &&
           checkpoint_repair(&recovery->checkpoint, &recovery->history, seq, summary, snapshot);
}

void sequencer_recovery_take_ids(struct sequencer_recovery *recovery, struct text ids)
{
    checkpoint_add_earlier_ids(&recovery->checkpoint, ids);
}

/* ---- helping a node ---- */

struct message *sequencer_recovery_next(const struct sequencer_recovery *recovery, int64_t seq)
{
    struct message *message = history_find(&recovery->history, seq);

    return message != NULL ? message
                           : history_find(&recovery->history, history_next(&recovery->history, seq));
}

struct message *sequencer_recovery_find(const struct sequencer_recovery *recovery,
                                        const struct message *command)
{
    int64_t seq;
    bool has_number = ids_find(&recovery->rule->ordered, command, &seq);

    return has_number ? history_find(&recovery->history, seq) : NULL;
}

struct message *sequencer_recovery_find_unsafe(const struct sequencer_recovery *recovery,
                                               const struct message *command)
{
    struct message *numbered = sequencer_recovery_find(recovery, command);

    return numbered != NULL && !history_is_safe(&recovery->history, numbered->seq) ? numbered : NULL;
}

/* Records a request. Returns true if the node's previous request was for the same number. */
static bool asks_again(struct sequencer_recovery *recovery, struct text node, int64_t from_seq)
{
    struct last_ask *last = &recovery->last_asks[random_hash(node) % LAST_ASKS_MAX];
    bool again = last->seq == from_seq && text_is(node, last->name);

    last->seq = again ? 0 : from_seq;
    text_copy(last->name, sizeof last->name, node);
    return again;
}

/* All commands wait while the sequencer answers. So it leaves a node's first request to the peers. */
enum sequencer_answer sequencer_recovery_answer(struct sequencer_recovery *recovery, struct text node,
                                                int64_t from_seq, struct store_summary to_beat)
{
    const struct checkpoint *checkpoint = &recovery->checkpoint;

    if (from_seq != REPAIR_SEQ && !asks_again(recovery, node, from_seq)) {
        return ANSWER_NOTHING;
    }
    if (history_find(&recovery->history, from_seq) != NULL) {
        return ANSWER_REPLAY;
    }
    bool is_useful = checkpoint->summary.skipped == 0 || summary_is_better(checkpoint->summary, to_beat);
    return is_useful && checkpoint->seq >= from_seq ? ANSWER_CHECKPOINT : ANSWER_NOTHING;
}

void sequencer_recovery_free(struct sequencer_recovery *recovery)
{
    history_free(&recovery->history);
    checkpoint_free(&recovery->checkpoint);
}
