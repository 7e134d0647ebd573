/* The question: a server has lost its network, and takes the others for dead. Why does it erase none of their
 * writes when it returns?
 *
 * The rule has two parts. If a server has not answered the takeover, the new primary is *idle*: its epoch
 * enters the log only with the first write of a client. Until then, its log cannot displace another (see also
 * replication_idle.c). And a server that has lost the broker may be the isolated one. A client may reach it
 * before its peers do, so it accepts no write without them until they have had time to reconnect.
 *
 * It guarantees: an acknowledged write is lost only if clients wrote on both sides of a partition.
 *
 * The cost: if a server dies while the broker is down, its successor leads only `reconnect_ms` after the
 * broker is back. */
#include "parte5-chat/rules/replication_parts.h"

/* The next takeover needs a new epoch: within one, the backups rely on a log that only grows. */
void replication_resign(struct replication *replication, struct replication_actions *out)
{
    replication_step_down(replication);
    replication_add(out, REPLICATION_DEPOSED, NULL)->epoch = replication->epoch;
}

/* Without this wait:
 *
 *     server2 loses all its links, and elects itself; server1 acknowledges a post
 *     the broker reconnects to server2 before server1 does
 *     server2 accepts a write, and its log of the later epoch displaces the post
 *
 * A peer that fell silent long before the broker did is missing for another reason. */
void replication_miss_broker(struct replication *replication)
{
    const struct replication_options *options = &replication->options;

    if (!uses_in_sync_sets(replication)) {
        return; /* a volume or a majority already excludes a second primary */
    }
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        if (replication->quiet_ms[peer] < options->reconnect_ms + options->patience_ms) {
            replication->awaited |= SERVER_BIT(peer);
        }
    }
    replication->awaiting_ms = options->reconnect_ms;
}

void replication_tick_awaited(struct replication *replication, uint64_t passed_ms)
{
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        replication->quiet_ms[peer] += passed_ms;
    }
    replication->awaiting_ms -= MIN(passed_ms, replication->awaiting_ms);
    if (replication->awaiting_ms == 0) {
        replication->awaited = 0;
    }
}
