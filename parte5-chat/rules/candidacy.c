/* The question: which server may lead?
 *
 * The rule: one that passes three tests, in this order. It is able to serve (fitness.c). It has won the
 * election (bully.c). It has taken over, and enough servers follow it (replication.c). candidacy_stage says
 * how far a server has come. It *may serve* from the second test on, and accepts writes after the third.
 *
 * A server that recovers into an existing chat needs the answers of all servers for a takeover. So it fails
 * the first test while it misses one of them, and while it hears a primary.
 *
 * It guarantees: a server that fails the first test does not keep another from passing the second. */
#include "parte5-chat/rules/candidacy.h"

enum candidacy_stage candidacy_stage(const struct candidacy *candidacy, uint64_t now_ms)
{
    if (candidacy->is_disabled || candidacy->defers || !fitness_may_lead(&candidacy->fitness)) {
        return CANDIDACY_WITHDRAWN;
    }
    if (!bully_may_serve(&candidacy->bully, now_ms)) {
        return CANDIDACY_ELIGIBLE;
    }
    return replication_leads(candidacy->replication) ? CANDIDACY_LEADING : CANDIDACY_ELECTED;
}

/* Returns this server if it accepts writes; else the one that pings it, or NO_SERVER. */
static unsigned known_primary(const struct candidacy *candidacy)
{
    const struct bully *bully = &candidacy->bully;

    if (replication_leads(candidacy->replication)) {
        return bully->options.self;
    }
    return bully->coordinator_quiet_ms < bully->options.timeout_ms / 2 ? bully->coordinator : NO_SERVER;
}

void candidacy_tick(struct candidacy *candidacy, struct fitness_links links, uint64_t now_ms,
                    struct coordinations *out)
{
    struct replication *replication = candidacy->replication;

    links.primary = known_primary(candidacy);
    links.is_in_sync = replication->in_sync;
    fitness_tick(&candidacy->fitness, &links, now_ms);
    candidacy->defers = replication_joins_a_chat(replication) &&
                        (links.primary != NO_SERVER || links.in_touch != replication->options.peers);

    /* A stronger live server may be leading, and cannot tell this one that it has dropped it. */
    if (candidacy->fitness.verdict == FITNESS_NO_PRIMARY) {
        replication_stop_vouching(replication, now_ms);
    }
    /* The empty list keeps this server from starting an election. */
    if (candidacy_stage(candidacy, now_ms) == CANDIDACY_WITHDRAWN) {
        bully_leave(&candidacy->bully, now_ms, out);
        bully_hear(&candidacy->bully, &(struct coordination_message){.type = MESSAGE_LIST}, now_ms, out);
    }
    bully_tick(&candidacy->bully, now_ms, out);
}

void candidacy_hear(struct candidacy *candidacy, const struct coordination_message *message, uint64_t now_ms,
                    struct coordinations *out)
{
    bool ignores = candidacy->defers && message->type == MESSAGE_ELECTION;

    if (fitness_hear(&candidacy->fitness, message) && !ignores) {
        bully_hear(&candidacy->bully, message, now_ms, out);
    }
}
