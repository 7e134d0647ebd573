/* The question: the primary has died, and it is in the last in-sync set. Why need its successor not wait?
 *
 * The rule: a server that has stayed in sync has all acknowledged changes. It *vouches* for that, and its
 * answer alone is enough for a takeover. The primary's pings tell a backup that it is in sync (hear_ping in
 * replication.c). This file says when a server stops vouching.
 *
 * The cost: vouching trusts the network. A backup beyond a partition does not learn that it was dropped. */
#include "parte5-chat/rules/replication_parts.h"

/* A ping that was sent before `since_ms` must not undo this:
 *
 *     server1 pings server2: "you are in sync", and that ping is delayed
 *     server2 restarts, or learns that it was dropped
 *     server1 acknowledges a post alone, and stops
 *     the old ping arrives; server2 vouches, and leads without the post */
void replication_stop_vouching(struct replication *replication, uint64_t now_ms)
{
    replication->in_sync = false;
    replication->since_ms = now_ms;
}

/* The exception is a primary that this server has dropped, too, and that lacks acknowledged writes. */
bool replication_is_dropped_by(const struct replication *replication,
                               const struct replication_message *message)
{
    if (message->type != MESSAGE_PING || message->ping.gets_changes ||
        message->epoch < chat_last_epoch(replication->chat)) {
        return false;
    }
    uint64_t logged = replication_set_of(replication, replication->chat->last_set, NULL);
    bool is_dropped_too = !(logged & SERVER_BIT(message->from));
    bool lacks_writes = message->seq < replication->committed && !replication_is_behind(replication, message);

    return !(is_dropped_too && lacks_writes);
}

/* ---- pauses ---- */

/* True for a primary that no peer can replace: those that are stopped or paused no longer vouch. */
static bool leads_alone(const struct replication *replication)
{
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        if (!replication_has_lost(replication, peer)) {
            return false;
        }
    }
    return replication->role == ROLE_PRIMARY;
}

/* A long pause counts as a restart, because the news of a drop may never arrive:
 *
 *     server3 is paused
 *     server1 restarts, cannot connect to server3, and acknowledges a post without it
 *     server1 and server2 stop
 *     server3 resumes, vouches, and leads without the post
 *
 * A short pause must not count: with a slow disk, the flush of each takeover would cause the next one. After
 * a short pause, this server only reads the queued pings before it vouches again. */
void replication_check_pause(struct replication *replication, uint64_t now_ms,
                             struct replication_actions *out)
{
    const struct replication_options *options = &replication->options;
    uint64_t paused_ms = now_ms - replication->last_tick_ms;
    bool is_long = paused_ms >= MAX(options->reconnect_ms, options->patience_ms);

    if (paused_ms >= options->patience_ms / 2) {
        replication->doubt_ms = options->patience_ms / 2;
    }
    if (is_long && uses_in_sync_sets(replication) && !leads_alone(replication)) {
        replication_stop_vouching(replication, now_ms);
        if (replication->role == ROLE_PRIMARY) {
            replication_resign(replication, out);
        }
    }
}
