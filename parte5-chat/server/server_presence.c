/* COORDINATION=bully: when a running server stands back, and what it then logs.
 *
 *     its machine has lost its address       it acts as if it were paused (own_address.h)
 *     it holds the data of another chat      the same; it exits once the other chat is served (identity.c)
 *     it has lost the broker or its peers    it does not lead, or leaves the broker (fitness.c) */
#include "parte5-chat/server/server_replicated.h"

#include "common/system/clock.h"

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

static void log_other_chat(struct server *server, unsigned peer)
{
    struct log *log = &server->process.log;

    if (log_begin(log, LOG_WARNING, "elect")) {
        log_string(log, "state", "waits");
        log_string(log, "server", server->members.items[peer].name);
        log_string(log, "reason", "holds another chat's data, and neither chat is served yet");
        log_string(log, "message",
                   "start the other servers, or let the one with the unwanted data start afresh: stop it, "
                   "move its DATA_DIR away, and restart it");
        log_end(log);
    }
}

/* Returns true if the chat of a peer prevails. Until that chat is served, servers that start later may still
 * change the choice, so this server only waits. */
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
    uint64_t patience_ms = state->timeout_ms + state->patience_ms;
    bool was_due = state->foreign_ms >= patience_ms;

    state->foreign_ms += passed_ms;
    bool is_due = state->foreign_ms >= patience_ms;
    if (own->standing == STANDING_BLANK) {
        server_start_afresh(server);
    } else if (is_due && state->identities[winner].standing == STANDING_SERVED) {
        error_set(&error, ERROR_CONFIG,
                  "%.120s holds another chat's data. To join the chat of %s, start afresh: move that folder "
                  "away, and restart this server",
                  server->store.folder, server->members.items[winner].name);
        server_exit(server, &error);
    } else if (is_due && !was_due) {
        log_other_chat(server, winner);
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
           server->replicated->awake_ms >= PROCESS_CONNECT_MS;
}

/* ---- lost links ---- */

static void log_cut_off(struct server *server)
{
    const struct replicated_state *state = server->replicated;

    for (unsigned peer = 1; peer <= server->members.count; peer++) {
        if (!(state->candidacy.fitness.unreachable & SERVER_BIT(peer))) {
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

void server_tick_candidacy(struct server *server, uint64_t now_ms, struct coordinations *out)
{
    struct candidacy *candidacy = &server->replicated->candidacy;
    const struct fitness *fitness = &candidacy->fitness;
    enum fitness_verdict before = fitness->verdict;
    bool was_cut_off = !fitness_may_answer(fitness);

    candidacy_tick(candidacy, server_describe_links(server), now_ms, out);
    bool is_cut_off = !fitness_may_answer(fitness);
    server_use_broker(server, !is_cut_off && has_met_peers(server));
    if (fitness->verdict == before || (was_cut_off && is_cut_off)) {
        return;
    }
    if (is_cut_off) {
        log_cut_off(server);
    } else if (fitness->verdict == FITNESS_FIT) {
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
    if (broker->was_lost || broker->down_ms >= PROCESS_CONNECT_MS) {
        replication_miss_broker(&server->replication);
    }
    bool is_present = !state->address.is_lost;
    if (is_present) {
        update_identity(server);
        server_tick_links(server, passed_ms);
        is_present = !yields_to_another_chat(server, passed_ms);
    }
    if (is_present) {
        server_watch_members(server, passed_ms);
    } else {
        server_use_broker(server, false);
    }
    state->candidacy.is_disabled = !is_present || server_is_mute(server);
    return is_present;
}
