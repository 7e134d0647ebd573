/* How a node catches up after a restart or a gap: it asks its peers for their store, and answers their
 * requests.
 *
 * A node has a gap if it knows of a number that it has not delivered. It asks for the missing commands again
 * and again. After GIVE_UP_MS it skips them, and from then on looks for a peer that has them. A gap ages only
 * while the sequencer runs, so this file also watches the sequencer.
 *
 * Suppose that a node has delivered 1 to 4, has received 7, and has then heard the sequencer announce 9:
 *
 *     order.next_seq    5   the next number to deliver
 *     last_seq()        4   the last number in the store, which this node offers to its peers
 *     gap_seq           5   the gap whose age is gap_ms; progress starts a new one
 *     seen_seq          7   the highest number that has arrived with a command or a store
 *     order.known_seq   9   the highest number that the rule has heard of
 *     latest_seq        9   the number in the sequencer's latest message, which need not be the highest */
#include "../node.h"
#include "checkpoint.h"
#include "common/base/min_max.h"
#include "common/base/random.h"
#include "common/base/words.h"

#define SILENCE_MS   4000  /* a sequencer that is silent for this long counts as down */
#define GIVE_UP_MS   30000 /* an older gap is skipped; noticing a dead connection takes less time */
#define LAST_CALL_MS 3000  /* for this long before that, a node also accepts an incomplete store */

#define NO_SEQUENCER N_("no sequencer answers: commands wait until you start one")

/* ---- watching the sequencer ---- */

static bool sequencer_is_down(const struct node *node)
{
    return node->silent_ms >= SILENCE_MS;
}

static void mark_sequencer_alive(struct node *node)
{
    if (sequencer_is_down(node)) {
        log_say(&node->replica.shell.log, LOG_INFO, "connect", "the sequencer answers");
    }
    node->silent_ms = 0;
    node->is_called = false;
}

static void watch_sequencer(struct node *node)
{
    if (node->replica.links.consumer.connected && !sequencer_is_down(node)) {
        node->silent_ms += RUNTIME_TICK_MS;
        if (sequencer_is_down(node)) {
            log_say(&node->replica.shell.log, LOG_WARNING, "connect", "%s", NO_SEQUENCER);
        }
    }
}

bool catch_up_sequencer_waits(const struct node *node)
{
    return node->is_called && !sequencer_is_down(node) && node->replica.links.consumer.connected;
}

const char *catch_up_warning(const struct node *node)
{
    return sequencer_is_down(node) ? NO_SEQUENCER : NULL;
}

/* ---- the age of a gap ---- */

static void restart_gap(struct node *node)
{
    node->gap_seq = node->order.next_seq;
    node->gap_ms = 0;
}

/* A sequencer that is down may still bring the missing commands, and so may a state that is arriving. A gap
 * does not age meanwhile. */
static void watch_gap(struct node *node)
{
    bool has_gap = node->order.known_seq >= node->order.next_seq;
    bool is_paused = sequencer_is_down(node) || recovery_is_under_way(&node->replica.links.recovery) ||
                     fault_watch_clock_is_stopped(&node->replica.links.faults.watch);

    if (!has_gap || node->order.next_seq != node->gap_seq || !node->replica.links.consumer.connected) {
        restart_gap(node);
    } else if (!is_paused) {
        node->gap_ms += RUNTIME_TICK_MS;
    }
}

static bool gap_has_lasted(const struct node *node, uint64_t ms)
{
    return node->gap_seq == node->order.next_seq && node->gap_ms >= node->order.delay_ms + ms;
}

/* ---- reads at a store that lacks commands ---- */

/* A command that is only late makes a read stale, and that is no error. So a gap must have lasted. An empty
 * node has already let its reads wait. */
static bool is_stuck(const struct node *node)
{
    bool has_gap = node->order.known_seq >= node->order.next_seq;
    bool is_held = fault_watch_clock_is_stopped(&node->replica.links.faults.watch);

    return has_gap && !is_held && gap_has_lasted(node, node->order.next_seq == 1 ? 0 : REQUESTS_READ_MS);
}

bool catch_up_lacks_commands(const struct node *node, struct error *why)
{
    int64_t skipped = node->replica.links.recovery.store.skipped;

    if (skipped > 0) {
        error_set(why, ERROR_NETWORK,
                  "this replica has lost %lld of the commands, so it may lack keys: write the key again, or "
                  "give up all keys and start afresh: stop all processes and restart `lab broker`, or run "
                  "`docker compose down -v`",
                  (long long)skipped);
        return true;
    }
    if (is_stuck(node)) {
        error_set(why, ERROR_NETWORK,
                  "this replica lacks the commands from %lld on, so it may lack keys: try again when it has "
                  "caught up; it waits 30 s for a process that has them",
                  (long long)node->order.next_seq);
        return true;
    }
    return false;
}

/* ---- recovering missing commands ---- */

/* The number of the last command in the store. A wrong rule may count further than the numbers that exist.
 * The sequencer would continue from there, and the gap would remain after the rule is corrected. */
static int64_t last_seq(const struct node *node)
{
    return MIN(node->order.next_seq - 1, node->seen_seq);
}

/* A node takes no store that lacks more commands than its own. Shortly before it skips a gap, it counts that
 * gap as lost. So a store that has a part of the gap becomes acceptable. */
static struct store_summary summary_to_beat(const struct node *node)
{
    struct store_summary own = node->replica.links.recovery.store;
    int64_t first = node->order.next_seq;

    if (gap_has_lasted(node, GIVE_UP_MS - LAST_CALL_MS)) {
        int64_t held = hold_back_first(&node->order.held, first);
        int64_t end = held > first ? held : node->latest_seq + 1;
        own.skipped += MAX(end - first, 0);
    }
    return own;
}

void catch_up_ask(struct node *node)
{
    if (log_begin(&node->replica.shell.log, LOG_INFO, "recover")) {
        log_int(&node->replica.shell.log, "from_seq", node->order.next_seq);
        log_end(&node->replica.shell.log);
    }
    recovery_ask(&node->replica.links.recovery, MESSAGE_NO_EPOCH, node->order.next_seq,
                 summary_to_beat(node));
}

/* Moves the rule on to its first held-back command. If it holds none, the next new command follows. */
static void advance_past_gap(struct node *node)
{
    struct order *order = &node->order;
    int64_t first = order->next_seq;

    order_give_up(order, &node->actions);
    if (order->next_seq == first && node->latest_seq >= first) {
        order_install(order, node->latest_seq, &node->actions);
    }
}

static void skip_gap(struct node *node)
{
    int64_t first = node->order.next_seq;
    size_t earlier_actions = node->actions.count;

    advance_past_gap(node);
    restart_gap(node);
    node->seen_seq = MAX(node->seen_seq, node->latest_seq);

    int64_t skipped = node->order.next_seq - first;
    uint64_t digest = random_mix((uint64_t)first, (uint64_t)skipped);
    for (size_t i = earlier_actions; i < node->actions.count; i++) {
        if (node->actions.items[i].type == ACTION_DELIVER) {
            skipped--;
            digest = random_mix(digest, (uint64_t)node->actions.items[i].message->seq);
        }
    }
    if (skipped > 0) {
        summary_skip(&node->replica.links.recovery.store, skipped, digest);
        replica_log_loss(&node->replica, LOG_ERROR,
                         STRING_OF(N_("no process has the commands from %lld on: skipping %lld of them"),
                                   (long long)first, (long long)skipped));
    }
}

void catch_up_fill_gap(struct node *node)
{
    if (recovery_is_under_way(&node->replica.links.recovery)) {
        return;
    }
    if (gap_has_lasted(node, GIVE_UP_MS)) {
        skip_gap(node);
    } else {
        catch_up_ask(node);
    }
}

/* A peer with the skipped commands may still return. */
static void repair(struct node *node, uint64_t now_ms)
{
    struct recovery *recovery = &node->replica.links.recovery;

    if (recovery->store.skipped > 0 && now_ms >= node->repair_at_ms && !recovery_is_under_way(recovery)) {
        node->repair_at_ms = now_ms + REPAIR_MS;
        recovery_ask(recovery, MESSAGE_NO_EPOCH, REPAIR_SEQ, recovery->store);
    }
}

/* ---- events ---- */

/* True if the `offered` store helps a node that has `own`, and needs the commands from `from_seq` on. */
static bool is_useful(struct store_summary offered, struct store_summary own, int64_t from_seq)
{
    if (offered.skipped == 0) {
        return true;
    }
    if (from_seq == REPAIR_SEQ) {
        return summary_is_better(offered, own);
    }
    bool is_empty = from_seq == 1;
    return is_empty || !summary_is_better(own, offered);
}

/* A peer asks for the commands from `note->seq` on. This node answers with its state, if it has them. */
static void on_ask(struct node *node, const struct recovery_note *note)
{
    struct recovery *recovery = &node->replica.links.recovery;

    if (last_seq(node) >= note->seq && is_useful(recovery->store, note->store, note->seq)) {
        recovery_answer(recovery, note, MESSAGE_NO_EPOCH, last_seq(node), replica_snapshot(&node->replica));
    }
}

/* Installs a peer's state if it is newer, or if it has commands that this node skipped. */
static void on_state(struct node *node, const struct recovery_note *note)
{
    struct store_summary *own = &node->replica.links.recovery.store;
    struct store_summary offered = note->store;
    bool repairs = summary_is_better(offered, *own) && note->seq == node->order.next_seq - 1;

    node->seen_seq = MAX(node->seen_seq, note->seq);
    if (!is_useful(offered, summary_to_beat(node), node->order.next_seq)) {
        return;
    }
    if (repairs || order_install(&node->order, note->seq, &node->actions)) {
        *own = offered;
        replica_install(&node->replica, note);
        recent_merge(&node->replica.applied, note->recent);
        replica_answer_installed(&node->replica, note->seq);
        if (offered.skipped > 0) {
            replica_log_loss(
                &node->replica, LOG_WARNING,
                STRING_OF(N_("the installed store lacks %lld of the commands, because no process had them"),
                          (long long)offered.skipped));
        }
    }
}

/* The sequencer announces its last number. */
static void on_leader(struct node *node, const struct recovery_note *note)
{
    mark_sequencer_alive(node);
    node->latest_seq = note->seq;
    order_hear(&node->order, note->seq);
    /* The note is behind this node. Usually later commands have overtaken it. */
    if (note->seq < last_seq(node)) {
        recovery_report(&node->replica.links.recovery, note, MESSAGE_NO_EPOCH, last_seq(node));
    }
}

/* The sequencer has no history. Its note has the highest number that a node has reported so far. */
static void on_call(struct node *node, const struct recovery_note *note)
{
    struct recovery *recovery = &node->replica.links.recovery;

    mark_sequencer_alive(node);
    node->is_called = true;
    if (recovery_may_share_group(recovery, note->group)) {
        order_hear(&node->order, note->seq);
    }
    recovery_report(recovery, note, MESSAGE_NO_EPOCH, last_seq(node));
}

void catch_up_receive(struct node *node, const struct recovery_note *note)
{
    switch (note->type) {
    case NOTE_ASK:
        on_ask(node, note);
        break;
    case NOTE_STATE:
        on_state(node, note);
        break;
    case NOTE_LEADER:
        on_leader(node, note);
        break;
    case NOTE_CALL:
        on_call(node, note);
        break;
    default: /* not used by the nodes of this part */
        break;
    }
}

void catch_up_hear(struct node *node, const struct message *message)
{
    mark_sequencer_alive(node);
    node->latest_seq = message->seq;
    node->seen_seq = MAX(node->seen_seq, message->seq);
}

void catch_up_tick(struct node *node, uint64_t now_ms)
{
    watch_gap(node);
    watch_sequencer(node);
    repair(node, now_ms);
}
