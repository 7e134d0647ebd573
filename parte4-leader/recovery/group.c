/* A log from another group must not replace this group's data. So each log has a random group id, which
 * travels with each state.
 *
 * A leader that starts with updates on its disk is "unconfirmed" until it hears its own id from a peer. A
 * peer that has updates under another id ignores such a leader, and turns it away. The leader then exits,
 * unless both have the same history: a log from before version 2.0.0 gets a new id when it is opened.
 *
 * A leader with an empty log is never turned away, and a node without updates turns no leader away. */
#include "../node.h"
#include "common/base/min_max.h"
#include "common/base/random.h"

static struct recovery *notes_of(struct node *node)
{
    return &node->replica.links.recovery;
}

static void set_id(struct node *node, int64_t id)
{
    notes_of(node)->group = id;
    node->log.group = id; /* it goes to the disk with the next epoch or state */
}

void group_open(struct node *node)
{
    const struct uuid random = uuid_new();
    int64_t new_id = 1 + summary_add(0, random_hash(text_of(random.text)));

    set_id(node, node->log.group != 0 ? node->log.group : new_id);
    notes_of(node)->unconfirmed_seq = node->log.seq;
}

void group_install(struct node *node, const struct recovery_note *state)
{
    if (state->group != 0) { /* the followers of a short leader have none */
        set_id(node, state->group);
    }
    notes_of(node)->unconfirmed_seq = 0;
}

/* ---- an unconfirmed leader ---- */

/* True if one history continues the other. The note has the peer's update at the end of the shorter one. */
static bool shares_history(struct node *node, const struct recovery_note *note)
{
    int64_t own_seq = notes_of(node)->unconfirmed_seq;
    bool would_erase = own_seq < note->seq && node->order.epoch > note->epoch;
    struct recent theirs = {0};
    int64_t seq = MESSAGE_NO_SEQ;

    recent_restore(&theirs, note->recent);
    if (recent_count(&theirs) > 0) {
        const struct uuid id = recent_at(&theirs, 0, &(int64_t){0});
        uint32_t digest = recent_digest(&node->replica.applied, text_of(id.text));
        uint32_t their_digest = recent_digest(&theirs, text_of(id.text));
        if (digest == their_digest || digest == 0 || their_digest == 0) {
            (void)recent_find(&node->replica.applied, text_of(id.text), &seq);
        }
    }
    recent_free(&theirs);
    return seq == MIN(own_seq, note->seq) && !would_erase;
}

static void on_turned_away(struct node *node, const struct recovery_note *note)
{
    struct error error;

    if (!shares_history(node, note)) {
        error_set(&error, ERROR_CONFIG,
                  "%.80s has the log of another group than %.*s: to start afresh, move that folder away; to "
                  "continue its log, first stop all other nodes",
                  node->log.folder, (int)note->node.length, note->node.bytes);
        shell_die(&node->replica.shell, &error);
    }
    group_install(node, note);
    leader_await_answers(node);
    catch_up_ask(node); /* the peers have ignored the first request */
}

/* ---- all nodes ---- */

bool group_admits(struct node *node, const struct recovery_note *note)
{
    struct recovery *notes = notes_of(node);
    bool is_unconfirmed = notes->unconfirmed_seq > 0;
    bool has_updates = notes->group != 0 && node->replica.applied_seq > 0;

    if (note->type == NOTE_ECHO) {
        return true;
    }
    if (note->group == notes->group) {
        notes->unconfirmed_seq = 0;
        return true;
    }
    if (note->type == NOTE_STRANGER) {
        if (is_unconfirmed) {
            on_turned_away(node, note);
        }
        return false;
    }
    if (note->unconfirmed_seq > 0 && has_updates) {
        /* Of two unconfirmed leaders, one that is only starting must not end one that leads. */
        if (!is_unconfirmed || node->order.leading) {
            recovery_turn_away(notes, note, node->order.epoch, node->replica.applied_seq);
        }
        return false;
    }
    /* Such a peer turns this leader away when it gets its request or its announcement. */
    bool is_of_another_group = note->group != 0 && note->type != NOTE_ASK && note->seq > 0;
    return !(is_unconfirmed && is_of_another_group);
}
