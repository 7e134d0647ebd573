/* Is the leader of use to clients?
 *
 * Heartbeats alone do not show that. Behind a firewall that drops incoming connections, a leader still sends
 * them, and a follower receives none although the leader works.
 *
 * Rule: a follower follows a leader as long as it can reach it. It probes the sender of heartbeats, and
 * ignores them if the probes get no answer. If no heartbeats arrive, it asks the other proposers for one.
 *
 * Guarantees: a proposer that the others cannot reach displaces no working leader, and is replaced if it
 * leads. Safety does not depend on this rule. Does not guarantee: a stable leader if no proposer can be
 * reached by all others.
 *
 * See "Why followers call their leader" in paxos/how-it-works.md.
 *
 * To break it: let contact_admit return true, however many probes are unanswered. */
#include "paxos/rules/contact.h"

#include "paxos/rules/proposer_parts.h"

#define UNANSWERED_MAX       3 /* probes, one per time-out; so an answer may take this many time-outs */
#define UNREACHABLE_TIMEOUTS 8 /* a leader may need several time-outs to notice that a follower is back */

/* A follower asks for a heartbeat after half a time-out, so that the answer comes before its election. */
enum contact_probe contact_tick(struct contact *contact, const struct proposer *proposer)
{
    const struct proposer_options *options = &proposer->options;
    uint64_t now_ms = proposer->now_ms;
    bool hears_leader = now_ms - contact->heard_ms <= options->timeout_ms / 2;
    uint64_t pause_ms = hears_leader ? options->timeout_ms : options->heartbeat_ms;

    if (proposer->phase == PROPOSER_LEADS || now_ms - contact->probed_ms < pause_ms) {
        return PROBE_NONE;
    }
    contact->probed_ms = now_ms;
    if (!hears_leader) {
        return PROBE_ALL;
    }
    contact->unanswered++;
    return PROBE_LEADER;
}

void contact_answered(struct contact *contact, uint32_t from, bool leads)
{
    if (from == contact->leader.proposer) {
        contact->unanswered = 0;
    }
    if (leads) {
        contact->fetched++;
    }
}

bool contact_admit(struct contact *contact, const struct proposer *proposer, struct ballot ballot)
{
    if (ballot_compare(ballot, proposer->highest) < 0) {
        return false; /* its sender has been replaced */
    }
    if (ballot_compare(ballot, contact->leader) != 0) {
        contact->leader = ballot;
        contact->unanswered = 0;
    }
    contact->heard_ms = proposer->now_ms;
    contact->fetched = 0;
    return !contact_misses_leader(contact);
}

bool contact_misses_leader(const struct contact *contact)
{
    return contact->unanswered > UNANSWERED_MAX;
}

bool contact_is_unreachable(const struct contact *contact, const struct proposer *proposer)
{
    const struct proposer_options *options = &proposer->options;

    return contact->fetched > UNREACHABLE_TIMEOUTS * options->timeout_ms / options->heartbeat_ms;
}

/* On a slow link, long promises outlast any time-out. While they keep arriving, the candidate waits for them,
 * and its heartbeats keep the other proposers from starting over. */
void contact_await_promises(struct proposer *proposer, uint64_t draw, struct paxos_actions *out)
{
    if (proposer->phase != PROPOSER_PREPARES) {
        return;
    }
    proposer_wait(proposer, draw);
    if (proposer->now_ms >= proposer->heartbeat_at_ms) {
        proposer->heartbeat_at_ms = proposer->now_ms + proposer->options.heartbeat_ms;
        /* Instance 1 claims no decision: only the promises will confirm `first`. */
        paxos_send(out, TO_PROPOSERS, 0,
                   paxos_message_create(PAXOS_HEARTBEAT, proposer->options.id, proposer->ballot, 1));
    }
}
