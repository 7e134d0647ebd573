/* The log events that show a person who leads, who is gone, and that a server is at work. */
#include "parte5-chat/server/server.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/net/bind_host.h"

#include <inttypes.h>

#define SUMMARY_BUSY_MS 5000  /* the pause before the first summary, and before one that has changes */
#define SUMMARY_IDLE_MS 60000 /* the pause before one that has only heartbeats, and under Compose */

/* ---- epochs ---- */

/* An elected epoch encodes a count and a server (coordination.h): 130 is also logged as "2/server2". */
void server_add_epoch(struct server *server, int64_t epoch)
{
    struct log *log = &server->process.log;
    int64_t number = epoch % EPOCHS_APART;

    log_int(log, "epoch", epoch);
    if (server->mode->epochs_name_leaders && number >= 1 && number <= server->members.count) {
        const char *primary = server->members.items[number].name;
        log_string(log, "term", STRING_OF("%" PRId64 "/%s", epoch / EPOCHS_APART, primary));
    }
}

void server_log_epoch(struct server *server, const char *event, const char *state, int64_t epoch,
                      const char *message)
{
    if (log_begin(&server->process.log, LOG_INFO, event)) {
        log_string(&server->process.log, "state", state);
        server_add_epoch(server, epoch);
        log_string(&server->process.log, "message", message);
        log_end(&server->process.log);
    }
}

void server_log_leader(struct server *server, const char *event, const char *state, int64_t epoch,
                       const char *leader)
{
    if (epoch != server->followed) {
        server->followed = epoch;
        text_copy(server->leader, sizeof server->leader, text_of(leader));
        server->watches.leader = (struct peer_watch){.was_reached = true}; /* this line ends an absence */
        server_log_epoch(server, event, state, epoch, STRING_OF(N_("follows %s"), leader));
    }
}

/* A leader on the shared volume connects to the broker only now. server_watch_relays logs when it has. */
void server_log_leading(struct server *server)
{
    server->watches.awaits_broker = !server->broker_link.is_up;
    server_log_epoch(server, "elect", "leads", server->replication.epoch,
                     server->watches.awaits_broker ? N_("leads, and connects to the broker")
                                                   : N_("accepts writes now"));
}

/* ---- the broker and the proxy ---- */

/* A paused process keeps its connections, and neither of the two owes a server an answer. So a server notices
 * only that one has ended, or that its machine is unreachable. */
void server_watch_relays(struct server *server, uint64_t passed_ms)
{
    struct log *log = &server->process.log;

    if (server->broker_link.is_up) {
        peer_watch_hear(&server->watches.broker, log, N_("the broker"));
        if (server->watches.awaits_broker && replication_leads(&server->replication)) {
            log_say(log, LOG_INFO, "connect", "accepts writes now");
        }
        server->watches.awaits_broker = false;
    } else if (server->broker_link.is_wanted) {
        bool is_remote = bind_host_is_needed_at(config_text("BROKER", SERVER_BROKER));
        peer_watch_miss(&server->watches.broker, log, passed_ms, PROCESS_CONNECT_MS,
                        is_remote ? N_("the broker, which must run with BIND_HOST=0.0.0.0")
                                  : N_("the broker"),
                        N_("the broker is gone: no client reaches this server"));
    }
    if (zmq_socket_connections(&server->publisher).is_up) {
        peer_watch_hear(&server->watches.proxy, log, N_("the proxy"));
    } else {
        bool is_remote = bind_host_is_needed_at(config_text("PROXY", SERVER_PROXY));
        peer_watch_miss(&server->watches.proxy, log, passed_ms, PROCESS_CONNECT_MS,
                        is_remote ? N_("the proxy, which must run with BIND_HOST=0.0.0.0") : N_("the proxy"),
                        N_("the proxy is gone: posts are stored, but not published"));
    }
}

/* ---- summaries ---- */

/* No level logs single heartbeats, so only the summary shows them. */
void server_tick_summary(struct server *server, uint64_t now_ms)
{
    struct server_summary *summary = &server->summary;
    struct log *log = &server->process.log;
    bool has_news = summary->changes > 0 || summary->clock_rounds > 0 || !summary->has_logged;
    /* Under Compose the bots write all the time, and all servers share one screen with the guide. */
    bool hurries = has_news && log->options.group == nullptr;

    if (summary->since_ms == 0) {
        summary->since_ms = now_ms;
    }
    if (now_ms - summary->since_ms < (hurries ? SUMMARY_BUSY_MS : SUMMARY_IDLE_MS)) {
        return;
    }
    if (log_begin(log, LOG_INFO, "summary")) {
        log_int(log, "changes", summary->changes);
        log_int(log, "heartbeats", summary->heartbeats);
        log_int(log, "clock_rounds", summary->clock_rounds);
        log_end(log);
    }
    *summary = (struct server_summary){.since_ms = now_ms, .has_logged = true};
}
