/* How a node catches up after a restart, a gap or a new epoch: it asks its peers for their store, and answers
 * their requests. Until then its reads wait. It also watches the leader. */
#include "../node.h"

#define SILENCE_MS 4000 /* a leader that is silent for this long counts as down */

/* ---- watching the leader ---- */

static bool is_follower(const struct node *node)
{
    return !node->order.leading && !leader_is_starting(node);
}

bool catch_up_misses_leader(const struct node *node)
{
    return is_follower(node) && node->silent_ms >= SILENCE_MS;
}

static void log_leader(struct node *node, int64_t epoch)
{
    struct log *log = &node->replica.shell.log;

    node->followed_epoch = epoch;
    if (log_begin(log, LOG_INFO, "follow")) {
        if (epoch != MESSAGE_NO_EPOCH) {
            log_int(log, "epoch", epoch);
        }
        log_sentence(log, "follows %s", node->leader_name);
        log_end(log);
    }
}

/* Remembers the leader for replies to clients. Its announcements have an address, but its updates do not. */
static void remember_leader(struct node *node, int64_t epoch, struct text name, struct text address)
{
    if (epoch < node->order.known_epoch) {
        return;
    }
    bool is_another = !text_is(name, node->leader_name);
    if (address.length > 0 || is_another) {
        text_copy(node->leader_name, sizeof node->leader_name, name);
        text_copy(node->leader_address, sizeof node->leader_address, address);
    }
    if (is_follower(node) && (is_another || epoch != node->followed_epoch || catch_up_misses_leader(node))) {
        log_leader(node, epoch);
    }
    node->silent_ms = 0;
}

/* A short leader has no epoch and sends no announcements, so its silence means nothing. */
static void watch_leader(struct node *node)
{
    struct log *log = &node->replica.shell.log;
    bool knows_leader = node->leader_name[0] != '\0';
    bool follows_short_leader = knows_leader && node->followed_epoch == MESSAGE_NO_EPOCH;

    if (!is_follower(node) || !node->replica.links.consumer.connected || follows_short_leader ||
        catch_up_misses_leader(node)) {
        return;
    }
    node->silent_ms += RUNTIME_TICK_MS;
    if (catch_up_misses_leader(node) && knows_leader) {
        log_say(log, LOG_WARNING, "connect",
                "no leader answers (the last was %s): SET fails until you start one", node->leader_name);
    } else if (catch_up_misses_leader(node)) {
        log_say(log, LOG_INFO, "connect", "waiting for a leader");
    }
}

/* ---- recovering missing updates ---- */

/* A node that lags behind a newer epoch accepts any state of that epoch. */
void catch_up_ask(struct node *node)
{
    bool lags = node->order.known_epoch > node->order.epoch;
    int64_t epoch = lags ? node->order.known_epoch : node->order.epoch;
    int64_t from_seq = lags ? 0 : node->order.next_seq;

    if (log_begin(&node->replica.shell.log, LOG_INFO, "recover")) {
        log_int(&node->replica.shell.log, "from_seq", from_seq);
        log_int(&node->replica.shell.log, "epoch", epoch);
        log_end(&node->replica.shell.log);
    }
    recovery_ask(&node->replica.links.recovery, epoch, from_seq, node->replica.links.recovery.store);
}

void catch_up_fill_gap(struct node *node)
{
    if (!recovery_is_under_way(&node->replica.links.recovery) && !histories_ignore_newest_epoch(node)) {
        catch_up_ask(node);
    }
}

/* ---- events ---- */

static void send_state(struct node *node, const struct recovery_note *note)
{
    recovery_answer(&node->replica.links.recovery, note, node->order.epoch, node->replica.applied_seq,
                    replica_snapshot(&node->replica));
}

/* A peer asks for a state. This node answers if it has a newer epoch, or the requested number. With an older
 * epoch, it still helps a leader that starts from an old copy. */
static void on_ask(struct node *node, const struct recovery_note *note)
{
    bool newer = node->order.epoch > note->epoch;
    bool has_number =
        node->replica.applied_seq >= note->seq && (node->order.epoch == note->epoch || note->seq > 0);

    leader_check_peer(node, note->epoch, note->seq - 1);
    order_hear(&node->order, note->epoch, 0, &node->actions);
    if (node->order.known_epoch > node->order.epoch && node->order.known_epoch > note->epoch) {
        catch_up_ask(node); /* tells the sender about the newer epoch */
    }
    if (newer || has_number) {
        recovery_report(&node->replica.links.recovery, note, node->order.epoch, node->replica.applied_seq);
        send_state(node, note);
    }
}

/* The ids are replaced too, because the new state may lack updates that this node had. */
static void install(struct node *node, const struct recovery_note *state)
{
    struct recent earlier = node->replica.applied;

    replica_install(&node->replica, state);
    node->replica.applied = (struct recent){0};
    recent_restore(&node->replica.applied, state->recent);
    audit_peer_state(&node->audit, state, &earlier);
    group_install(node, state);
    histories_record_state(node, &earlier);
    leader_listen_again(node); /* another peer may be further ahead */
    recent_free(&earlier);
}

static void on_state(struct node *node, const struct recovery_note *note)
{
    struct recovery_note state = *note;

    leader_check_peer(node, note->epoch, note->seq);
    if (histories_prefer_state(node, note)) {
        state.epoch = node->order.epoch; /* its next epoch must still be higher than its last */
        node_reset_order(node);
    } else if (histories_keep_store(node, note)) {
        order_hear(&node->order, note->epoch, note->seq, &node->actions);
        send_state(node, note); /* if the sender is the leader, it takes this store */
        return;
    }
    if (order_install(&node->order, state.epoch, state.seq, &node->actions)) {
        install(node, &state);
        reads_release(node);
    }
}

/* Removes each ACTION_RECOVER from the list. */
static void drop_recovery(struct actions *actions)
{
    size_t kept = 0;

    for (size_t i = 0; i < actions->count; i++) {
        if (actions->items[i].type != ACTION_RECOVER) {
            actions->items[kept++] = actions->items[i];
        }
    }
    actions->count = kept;
}

/* A peer reports its epoch and its last update. A follower gets a report only in answer to its request, and
 * the peer's state comes next. So it does not ask again now; if that state is lost, order_tick asks. */
static void on_report(struct node *node, const struct recovery_note *note)
{
    leader_check_peer(node, note->epoch, note->seq);
    order_hear(&node->order, note->epoch, note->seq, &node->actions);
    if (!node->starts_leading) {
        drop_recovery(&node->actions);
    }
}

/* A leader announces its epoch and its last update. */
static void on_leader(struct node *node, const struct recovery_note *note)
{
    bool is_second_leader = !node->order.leading && note->epoch == node->order.epoch &&
                            node->leader_name[0] != '\0' && !text_is(note->node, node->leader_name);

    leader_break_tie(node, note);
    remember_leader(node, note->epoch, note->node, note->address);
    order_hear(&node->order, note->epoch, note->seq, &node->actions);
    if (note->epoch < node->order.known_epoch || is_second_leader) {
        catch_up_ask(node); /* tells that leader about the conflict */
    } else if (!node->order.leading && note->epoch == node->order.epoch &&
               note->seq < node->replica.applied_seq) {
        /* The leader is behind this node: later updates have overtaken its announcement, or it has lost its
         * log. */
        recovery_report(&node->replica.links.recovery, note, node->order.epoch, node->replica.applied_seq);
    } else if (!node->order.leading) {
        audit_announcement(&node->audit, note);
    }
}

void catch_up_receive(struct node *node, const struct recovery_note *note)
{
    if (!group_admits(node, note)) {
        return;
    }
    switch (note->type) {
    case NOTE_ASK:
        on_ask(node, note);
        break;
    case NOTE_STATE:
        on_state(node, note);
        break;
    case NOTE_REPORT:
        on_report(node, note);
        break;
    case NOTE_LEADER:
        on_leader(node, note);
        break;
    case NOTE_DIFFERS:
        leader_settle_dispute(node, note);
        break;
    case NOTE_ECHO: /* this node's request has reached all connected peers */
        leader_await_answers(node);
        break;
    case NOTE_STRANGER: /* this node has joined the sender's group */
    case NOTE_CALL:     /* only in Parte 3 */
        break;
    }
}

void catch_up_hear(struct node *node, const struct message *message)
{
    remember_leader(node, message->epoch, message->sender_id, text_of(""));
    audit_received(&node->audit, message);
}

void catch_up_tick(struct node *node, uint64_t now_ms)
{
    watch_leader(node);
    leader_tick(node, now_ms);
    audit_tick(&node->audit);
}

/* ---- reads at an empty replica ---- */

/* An empty replica would report every key as unset. Its reads wait until it has a peer's state or the first
 * update, or until it leads. After REQUESTS_READ_MS they are refused. */

void reads_defer(struct node *node, struct grpc_call *call, struct message *message)
{
    struct request *request = requests_add(&node->replica.requests, call, message, true);

    if (request != NULL) {
        request_keep_local(request);
        request_defer_read(request);
    }
}

void reads_release(struct node *node)
{
    if (!node->has_recovered) {
        node->has_recovered = true;
        requests_answer_reads(&node->replica.requests, UINT64_MAX, kv_ok("read here", NULL));
    }
}
