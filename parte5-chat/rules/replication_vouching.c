/* The question: the primary has died, and it is in the last in-sync set. Why need its successor not wait?
 *
 * The rule: a server that has stayed in sync has all acknowledged changes. It *vouches* for that, and its
 * answer alone is enough for a takeover. The primary's pings tell a backup that it is in sync (hear_ping in
 * replication.c). This file says when a server stops vouching.
 *
 * The cost: vouching trusts the network. A backup beyond a partition does not learn that it was dropped. */
#include "parte5-chat/rules/replication_parts.h"

/* Only a ping that repeats an ACK from after `since_ms` undoes this. Otherwise:
 *
 *     server3 is paused, and the pings that call it in sync queue up
 *     the others continue without it, and stop
 *     server3 resumes, stops vouching, and reads those pings
 *     it vouches again, and leads beside the last in-sync set */
void replication_stop_vouching(struct replication *replication, uint64_t now_ms)
{
    replication->in_sync = false;
    replication->since_ms = now_ms;
}

/* A ping does not count if this server has dropped its sender, too, and has writes that the sender lacks.
 * Otherwise:
 *
 *     server2 is cut off, and leads alone
 *     server1 drops it, and acknowledges a post; server3 stops
 *     the link returns, and each of the two gets a ping that drops it
 *     neither vouches, so both wait for server3 */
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

/* True for a primary that no peer can replace: those that were stopped or paused no longer vouch. */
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
