/* The log events that show a person who leads, and that a server is at work. */
#include "parte5-chat/server/server.h"

#include <inttypes.h>

#define SUMMARY_BUSY_MS 5000  /* the pause before the first summary, and before one that has changes */
#define SUMMARY_IDLE_MS 60000 /* the pause before one that has only heartbeats, and under Compose */

/* ---- epochs ---- */

/* An elected epoch encodes a count and a server (coordination.h): 130 is the term "2/server2". */
void server_add_epoch(struct server *server, int64_t epoch)
{
    struct log *log = &server->process.log;
    int64_t number = epoch % EPOCHS_APART;

    log_int(log, "epoch", epoch);
    if (server->mode == &server_replicated && number >= 1 && number <= server->members.count) {
        const char *primary = server->members.items[number].name;
        log_string(log, "term", STRING_OF("%" PRId64 "/%s", epoch / EPOCHS_APART, primary));
    }
}

void server_log_epoch(struct server *server, const char *event, const char *state, int64_t epoch)
{
    if (log_begin(&server->process.log, LOG_INFO, event)) {
        log_string(&server->process.log, "state", state);
        server_add_epoch(server, epoch);
        log_end(&server->process.log);
    }
}

void server_log_primary(struct server *server)
{
    const struct replication *replication = &server->replication;
    bool follows = replication->role == ROLE_BACKUP && replication->primary != NO_SERVER &&
                   replication->primary != server->self;

    if (follows && replication->epoch != server->followed) {
        server->followed = replication->epoch;
        server_log_epoch(server, "follow", "backup", replication->epoch);
    }
}

/* ---- summaries ---- */

/* Level debug has an event for each change, heartbeat and clock round, and so needs no summary. */
void server_tick_summary(struct server *server, uint64_t now_ms)
{
    struct server_summary *summary = &server->summary;
    struct log *log = &server->process.log;
    bool has_news = summary->changes > 0 || summary->clock_rounds > 0 || !summary->has_logged;
    /* Under Compose the bots write all the time, and all servers share one screen with the guide. */
    bool hurries = has_news && log->options.group == NULL;

    if (summary->since_ms == 0) {
        summary->since_ms = now_ms;
    }
    if (now_ms - summary->since_ms < (hurries ? SUMMARY_BUSY_MS : SUMMARY_IDLE_MS)) {
        return;
    }
    if (log->options.level == LOG_INFO && log_begin(log, LOG_INFO, "summary")) {
        log_int(log, "changes", summary->changes);
        log_int(log, "heartbeats", summary->heartbeats);
        log_int(log, "clock_rounds", summary->clock_rounds);
        log_end(log);
    }
    *summary = (struct server_summary){.since_ms = now_ms, .has_logged = true};
}
