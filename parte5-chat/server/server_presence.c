/* COORDINATION=bully: when a running server stands back, and what it then logs.
 *
 *     its machine has lost its address       it acts as if it were paused (own_address.h)
 *     it holds the data of another chat      the same; after a while it exits (identity.c)
 *     it has lost the broker or its peers    it does not lead, or leaves the broker (fitness.c) */
#include "parte5-chat/server/server_replicated.h"

#include "common/system/clock.h"

#define FIRST_CONNECT_MS 1000 /* after the start, a connection that works is up by then */

/* ---- another chat ---- */

static void update_identity(struct server *server)
{
    struct identity *own = &server->replicated->identities[server->self];
    bool has_writes = server->chat.users != NULL || server->chat.channels != NULL;

    text_copy(own->id.text, sizeof own->id.text, identity_of(&server->chat));
    if (server->replication.in_sync) {
        own->standing = STANDING_SERVED;
    } else if (own->standing == STANDING_BLANK && has_writes) {
        own->standing = STANDING_STORED;
    }
}

/* Returns true if the chat of a peer prevails. Servers that start a little later may still change that. */
static bool yields_to_another_chat(struct server *server, uint64_t passed_ms)
{
    struct replicated_state *state = server->replicated;
    const struct identity *own = &state->identities[server->self];
    unsigned winner = identity_choose(state->identities, server->members.count);
    struct error error;

    if (!identity_differs(text_of(own->id.text), text_of(state->identities[winner].id.text))) {
        state->foreign_ms = 0;
        return false;
    }
    state->foreign_ms += passed_ms;
    if (own->standing == STANDING_BLANK) {
        server_start_afresh(server);
    } else if (state->foreign_ms >= state->timeout_ms + state->patience_ms) {
        error_set(&error, ERROR_CONFIG,
                  "%.120s holds another chat's data. To join the chat of %s, start afresh: move that folder "
                  "away, and restart this server",
                  server->store.folder, server->members.items[winner].name);
        server_exit(server, &error);
    }
    return true;
}

/* A server that has just started takes no clients until it has compared its chat with that of a peer. If the
 * peers are down or send no greetings, it waits only a moment. */
static bool has_met_peers(const struct server *server)
{
    for (unsigned peer = 1; peer <= server->members.count; peer++) {
        if (server->replicated->links[peer].greetings > 0) {
            return true;
        }
    }
    return server->members.count == 1 || server->replication.in_sync ||
           server->replicated->awake_ms >= FIRST_CONNECT_MS;
}

/* ---- lost links ---- */

static void log_cut_off(struct server *server)
{
    const struct replicated_state *state = server->replicated;

    for (unsigned peer = 1; peer <= server->members.count; peer++) {
        if (!(state->fitness.unreachable & SERVER_BIT(peer))) {
            continue;
        }
        if (!state->links[peer].is_up) {
            server_log_unreachable(server, server->self, peer);
        }
        if (state->links[peer].quiet_ms >= state->timeout_ms) {
            server_log_unreachable(server, peer, server->self);
        }
    }
    log_say(&server->process.log, LOG_WARNING, "unreachable",
            "this server is cut off from live servers, so it stops answering clients");
}

static void check_fitness(struct server *server)
{
    struct replicated_state *state = server->replicated;
    struct fitness_links links = server_describe_links(server);
    enum fitness_verdict before = state->fitness.verdict;

    fitness_tick(&state->fitness, &links, server_rules_ms(server));
    if (state->fitness.verdict == before) {
        return;
    }
    if (!fitness_may_answer(&state->fitness)) {
        log_cut_off(server);
    } else if (state->fitness.verdict == FITNESS_FIT) {
        log_say(&server->process.log, LOG_INFO, "connect", "this server resumes normal service");
    } else {
        server_log_no_broker(server);
    }
}

/* ---- the verdict ---- */

bool server_check_presence(struct server *server, uint64_t passed_ms)
{
    struct replicated_state *state = server->replicated;
    const struct broker_link *broker = &server->broker_link;

    state->awake_ms += passed_ms;
    if (state->address.target != NULL) {
        (void)own_address_check(&state->address, &server->process.log, clock_monotonic_ms());
    }
    if (broker->was_lost || broker->down_ms >= FIRST_CONNECT_MS) {
        replication_miss_broker(&server->replication);
    }
    if (state->address.is_lost) {
        server_use_broker(server, false);
        return false;
    }
    update_identity(server);
    server_tick_links(server, passed_ms);
    if (yields_to_another_chat(server, passed_ms)) {
        server_use_broker(server, false);
        return false;
    }
    check_fitness(server);
    server_use_broker(server, fitness_may_answer(&state->fitness) && has_met_peers(server));
    return true;
}
