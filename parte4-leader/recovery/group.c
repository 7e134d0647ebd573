/* Each log has a random *group id*, which travels with each note and each update. Epochs and numbers count
 * only within one group, so another group's leader must not replace this group's data.
 *
 * A node that has updates ignores all other groups, and turns their leaders away. A node without updates has
 * nothing to lose, so it joins the other group. A leader that has updates and is turned away exits. */
#include "../node.h"
#include "common/base/words.h"

static struct recovery *notes_of(struct node *node)
{
    return &node->replica.links.recovery;
}

static bool has_updates(const struct node *node)
{
    return node->order.next_seq > 1;
}

/* A short leader has no id, and so its followers have none. */
static bool is_other_group(struct node *node, int64_t group)
{
    int64_t own = notes_of(node)->group;

    return group != 0 && group != own && (own != 0 || !has_updates(node));
}

static void set_id(struct node *node, int64_t id)
{
    notes_of(node)->group = id;
    node->log.group = id; /* it goes to the disk with the next epoch or state */
}

void group_open(struct node *node)
{
    set_id(node, node->log.group != 0 ? node->log.group : recovery_new_group());
}

void group_install(struct node *node, const struct recovery_note *state)
{
    if (state->group != 0) {
        set_id(node, state->group);
    }
}

/* ---- a node without updates ---- */

/* The node forgets the epochs of its earlier group. Its reads wait for the new group's store. */
static void join(struct node *node, int64_t group)
{
    set_id(node, group);
    node_reset_order(node);
    node->has_recovered = false;
    leader_listen_again(node);
}

/* A follower joins no leader that only asks, because the group may still turn that leader away. */
static bool empty_follower_admits(struct node *node, const struct recovery_note *note)
{
    if (note->type == NOTE_ASK) {
        return note->epoch <= node->order.known_epoch;
    }
    join(node, note->group);
    return true;
}

/* Between two empty leaders, the higher epoch decides, as within one group. */
static bool empty_leader_admits(struct node *node, const struct recovery_note *note)
{
    if (recovery_last_seq(note) > 0) {
        join(node, note->group);
        order_hear(&node->order, note->epoch, recovery_last_seq(note), &node->actions);
    }
    return true;
}

/* ---- a node that has updates ---- */

/* A log from before version 2.0.0 gets a new id when it is opened. Its history shows if it is the group's. */
static void on_turned_away(struct node *node, const struct recovery_note *note)
{
    struct error error;

    if (leader_is_starting(node) && histories_agree(node, note)) {
        set_id(node, note->group);
        leader_listen_again(node);
        catch_up_ask(node); /* the peers have ignored the first request */
        return;
    }
    error_set(
        &error, ERROR_CONFIG,
        "%.70s has the log of another group than %.*s, and one must give up its writes. To keep this log, "
        "stop that node and its peers. To continue with their store, stop the followers of this log, and set "
        "another DATA_DIR",
        node->log.folder, (int)note->node.length, note->node.bytes);
    shell_die(&node->replica.shell, &error);
}

static void keep_apart(struct node *node, const struct recovery_note *note)
{
    bool may_be_leader = note->type == NOTE_LEADER || note->type == NOTE_ASK;

    if (note->type == NOTE_STRANGER && node->starts_leading) {
        on_turned_away(node, note);
    } else if (may_be_leader && !leader_is_starting(node)) { /* it must not end a leader that leads already */
        recovery_turn_away(notes_of(node), note, node->order.epoch, node->replica.applied_seq);
    }
}

/* ---- all nodes ---- */

bool group_admits(struct node *node, const struct recovery_note *note)
{
    if (note->type == NOTE_ECHO || !is_other_group(node, note->group)) {
        return true;
    }
    if (has_updates(node)) {
        keep_apart(node, note);
        return false;
    }
    return node->starts_leading ? empty_leader_admits(node, note) : empty_follower_admits(node, note);
}

bool group_admits_update(struct node *node, const struct message *update)
{
    int64_t group = update->route.group;

    if (!is_other_group(node, group)) {
        return true;
    }
    if (!has_updates(node)) {
        join(node, group);
        return true;
    }
    if (group != node->stranger_group) {
        node->stranger_group = group;
        replica_log_loss(&node->replica, LOG_ERROR,
                         STRING_OF(N_("%.*s has accepted writes for another group: this node ignores them, "
                                      "and keeps its store"),
                                   (int)update->sender_id.length, update->sender_id.bytes));
    }
    return false;
}
