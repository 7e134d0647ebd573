/* COORDINATION=bully: what a server logs about the others, and what a leader tells its clients while some are
 * missing. */
#include "parte5-chat/server/server_replicated.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/net/bind_host.h"

#include <stdio.h>

/* ---- the primary, the backups, and the reference server ---- */

void server_hear_primary(struct server *server, unsigned from)
{
    const struct replication *replication = &server->replication;

    if (replication->role == ROLE_BACKUP && from == replication->as_backup.primary &&
        server_is_peer(server, from)) {
        const char *name = server->members.items[from].name;
        server_log_leader(server, "follow", "backup", replication->epoch, name);
        peer_watch_hear(&server->watches.leader, &server->process.log, name);
    }
}

/* The primary drops a backup only when a write waits for it, and then logs that. In an idle chat, this
 * function logs that a backup is silent. */
static void watch_backup(struct server *server, unsigned peer, uint64_t passed_ms)
{
    struct server_link *link = &server->replicated->links[peer];
    uint64_t half_timeout_ms = server->replicated->timeout_ms / 2;
    const char *name = server->members.items[peer].name;

    if (!replication_leads(&server->replication) ||
        server->replication.as_primary.members[peer].state == MEMBER_OUT) {
        link->backup = (struct peer_watch){};
    } else if (link->quiet_ms < half_timeout_ms) {
        peer_watch_hear(&link->backup, &server->process.log, name);
    } else {
        peer_watch_miss(&link->backup, &server->process.log, passed_ms, half_timeout_ms, name,
                        STRING_OF(N_("the backup %s is silent"), name));
    }
}

static void add_names(const struct server *server, uint64_t servers, struct buffer *names)
{
    for (unsigned number = 1; number <= server->members.count; number++) {
        if (servers & SERVER_BIT(number)) {
            buffer_add_string(names, names->length > 0 ? ", " : "");
            buffer_add_string(names, server->members.items[number].name);
        }
    }
}

static void log_recovery_wait(struct server *server, uint64_t peers)
{
    struct log *log = &server->process.log;
    struct buffer names = {};

    add_names(server, peers, &names);
    if (log_begin(log, LOG_INFO, "elect")) {
        log_string(log, "state", "waits");
        log_text(log, "server", buffer_text(&names));
        log_string(log, "reason",
                   N_("may have writes that this server lacks: start it, or give it up (parte5 give-up)"));
        log_sentence(log, "may have incomplete data, and does not count yet: waiting for %s",
                     buffer_string(&names));
        log_end(log);
    }
    buffer_free(&names);
}

/* A backup that follows a primary is copying its log, and a candidate reports its own wait. */
static void watch_recovery(struct server *server, uint64_t passed_ms)
{
    struct replicated_state *state = server->replicated;
    const struct replication *replication = &server->replication;
    uint64_t needed = replication_recovery_needs(replication);
    bool is_stuck =
        needed != 0 && replication->role == ROLE_BACKUP && replication->as_backup.primary == server->self;

    state->recovery_wait_ms = is_stuck ? state->recovery_wait_ms + passed_ms : 0;
    if (state->recovery_wait_ms >= state->timeout_ms && needed != state->recovery_reported) {
        state->recovery_reported = needed;
        log_recovery_wait(server, needed);
    } else if (state->recovery_reported != 0 && !replication->recovery.is_active) {
        state->recovery_reported = 0;
        log_say(&server->process.log, LOG_INFO, "connect", "this server has the chat's data, and counts now");
    }
}

/* Returns the servers that keep this one or a peer from recovering. */
static uint64_t recovery_misses(const struct server *server, unsigned number)
{
    return number == server->self ? server_recovery_misses(server)
                                  : server->replicated->links[number].waits_for;
}

/* Prepares the refusal for clients while a running server cannot recover. */
static void explain_recovery(struct server *server)
{
    struct replicated_state *state = server->replicated;
    uint64_t running = server_describe_links(server).in_touch | SERVER_BIT(server->self);
    struct buffer names = {};
    const char *waiting = nullptr;

    for (unsigned number = 1; number <= server->members.count && names.length == 0; number++) {
        if (running & SERVER_BIT(number)) {
            waiting = server->members.items[number].name;
            add_names(server, recovery_misses(server, number), &names);
        }
    }
    if (names.length == 0) {
        state->recovery_refusal[0] = '\0';
    } else if (replication_is_quorum(&server->replication, running)) {
        snprintf(state->recovery_refusal, sizeof state->recovery_refusal, CHAT_RECOVERING, waiting,
                 buffer_string(&names));
        text_make_printable(state->recovery_refusal); /* a name may have been cut */
    } else {
        text_copy(state->recovery_refusal, sizeof state->recovery_refusal, text_of(CHAT_NO_MAJORITY));
    }
    buffer_free(&names);
}

/* A mute server neither asks nor listens. A backup misses its primary a little before the election does, so
 * that the log has the cause before the effect. */
void server_watch_members(struct server *server, uint64_t passed_ms)
{
    struct replicated_state *state = server->replicated;
    struct log *log = &server->process.log;

    if (server_is_mute(server)) {
        return;
    }
    bool is_remote = bind_host_is_needed_at(config_text("REFERENCE", ""));
    peer_watch_miss(&state->reference_watch, log, passed_ms, state->timeout_ms,
                    is_remote ? N_("the reference server, which must run with BIND_HOST=0.0.0.0")
                              : N_("the reference server"),
                    N_("the reference server is silent: the servers elect a primary among themselves"));
    if (server->replication.role == ROLE_BACKUP) {
        peer_watch_miss(&server->watches.leader, log, passed_ms, state->timeout_ms * 3 / 4, N_("a primary"),
                        STRING_OF(N_("the primary, %s, is silent: writes wait for a takeover"),
                                  server->leader));
    }
    watch_recovery(server, passed_ms);
    explain_recovery(server);
    for (unsigned peer = 1; peer <= server->members.count; peer++) {
        if (peer != server->self) {
            watch_backup(server, peer, passed_ms);
        }
    }
}

/* ---- servers that are missing, dropped or back ---- */

static void log_member(struct server *server, unsigned number, enum log_level level, const char *event,
                       const char *reason)
{
    if (log_begin(&server->process.log, level, event)) {
        log_text(&server->process.log, "server", server->replicated->names[number]);
        log_string(&server->process.log, "reason", reason);
        log_end(&server->process.log);
    }
}

/* A primary that loses its majority stays the primary, but refuses writes. */
static void count_majority(struct server *server)
{
    struct replicated_state *state = server->replicated;

    if (!state->majority) {
        return;
    }
    if (replication_leads(&server->replication)) {
        state->waits_since_ms = 0;
    } else if (state->waits_since_ms == 0) {
        state->waits_since_ms = server_rules_ms(server);
        state->waits_for_majority = true;
    }
}

/* Appends " (reading files: server2, server3)" if any peers are loading. */
static void add_loading_peers(const struct server *server, struct buffer *names)
{
    const char *between = " (reading files: ";

    for (unsigned i = 1; i <= server->members.count; i++) {
        if (server->replicated->loading_peers & SERVER_BIT(i)) {
            buffer_add_string(names, between);
            buffer_add_string(names, server->members.items[i].name);
            between = ", ";
        }
    }
    if (server->replicated->loading_peers != 0) {
        buffer_add_char(names, ')');
    }
}

static const char *reason_to_wait(const struct server *server)
{
    if (replication_lacks_majority(&server->replication)) {
        return N_("writes must wait until a majority of the servers is available");
    }
    if (server->replication.awaited & ~server->replication.as_candidate.answered) {
        return N_("the link to the broker or to a peer was lost, so this server may be the isolated one");
    }
    return N_("may have the latest acknowledged writes: start it, or give it up (parte5 give-up)");
}

/* Logs the servers that the takeover waits for, and prepares the refusal for clients. */
static void report_missing_servers(struct server *server)
{
    struct replicated_state *state = server->replicated;
    bool is_new = server->chat.changes.count == 0; /* the others may only be starting */
    struct buffer names = {};

    (void)replication_missing(&server->replication, &names);
    add_loading_peers(server, &names);
    if (state->waits_since_ms == 0) {
        state->waits_since_ms = server_rules_ms(server);
    }
    state->waits_for_majority = replication_lacks_majority(&server->replication);
    snprintf(state->wait_refusal, sizeof state->wait_refusal, CHAT_MISSING_SERVERS "%.200s",
             buffer_string(&names));
    text_make_printable(state->wait_refusal); /* a name may have been cut */
    if (log_begin(&server->process.log, is_new ? LOG_INFO : LOG_WARNING, "elect")) {
        log_string(&server->process.log, "state", "waits");
        log_text(&server->process.log, "server", buffer_text(&names));
        log_string(&server->process.log, "reason", reason_to_wait(server));
        log_sentence(&server->process.log, "accepts no writes yet: waiting for %s", buffer_string(&names));
        log_end(&server->process.log);
    }
    buffer_free(&names);
}

void server_do_member_action(struct server *server, const struct replication_action *action)
{
    switch (action->type) {
    case REPLICATION_SEND:
        server_send_replication(server, action->to, &action->message);
        break;
    case REPLICATION_WAITING:
        report_missing_servers(server);
        break;
    case REPLICATION_DROPPED:
        count_majority(server);
        log_member(server, action->to, LOG_WARNING, "disconnect",
                   server->replicated->waits_since_ms == 0
                       ? N_("does not answer: writes continue without it")
                       : N_("does not answer: writes must wait for a majority"));
        break;
    case REPLICATION_RETURNED:
        count_majority(server);
        log_member(server, action->to, LOG_INFO, "connect", N_("has caught up, and is in sync again"));
        break;
    case REPLICATION_LEADING:
        server->replicated->waits_since_ms = 0;
        break;
    default: /* server.c carries out the others */
        break;
    }
}

const char *server_waiting_reason(const struct server *server)
{
    const struct replicated_state *state = server->replicated;
    uint64_t now_ms = server_rules_ms(server);
    uint64_t takeover_ms = 2 * state->timeout_ms; /* a takeover that succeeds is over by then */
    /* A client must learn of a missing majority before it gives up, even if the primary has died first. */
    uint64_t patience_ms = state->waits_for_majority ? state->timeout_ms : takeover_ms;
    bool is_stuck = state->waits_since_ms > 0 && now_ms - state->waits_since_ms >= patience_ms;
    bool just_fell_silent = server_is_mute(server) && now_ms - server->disk_since_ms < takeover_ms;
    bool is_held_up = is_stuck || state->recovery_wait_ms >= state->timeout_ms;

    if (is_held_up && state->recovery_refusal[0] != '\0') {
        return state->recovery_refusal;
    }
    if (is_stuck && server->replication.awaited == 0) { /* the wait for a reconnect ends by itself */
        return state->waits_for_majority ? CHAT_NO_MAJORITY : state->wait_refusal;
    }
    if (just_fell_silent && server->members.count > 1) {
        return CHAT_NO_PRIMARY; /* another server will take over */
    }
    return nullptr;
}
