/* Queries on the state of the simulated chat, for the checks, the servers and the faults. */
#include "lab/try/chat/chat_world.h"

uint64_t chat_local_ms(const struct chat_world *world, const struct chat_server *server)
{
    int64_t now_ms = (int64_t)world->now_ms;

    return (uint64_t)(now_ms + now_ms * server->drift_ppm / 1000000);
}

/* True if the server runs, and by its own clock holds the lease or has won the election. */
bool chat_may_serve(const struct chat_world *world, const struct chat_server *server)
{
    uint64_t now_ms = chat_local_ms(world, server);

    if (!server->up) {
        return false;
    }
    if (world->options.leased) {
        return lease_may_serve(&server->lease, now_ms);
    }
    return candidacy_stage(&server->candidacy, now_ms) >= CANDIDACY_ELECTED;
}

bool chat_accepts_writes(const struct chat_world *world, const struct chat_server *server)
{
    return chat_may_serve(world, server) && replication_leads(&server->replication);
}

bool chat_server_runs(const struct chat_server *server)
{
    return server->up && !server->paused && !server->cut;
}

bool chat_any_server_is_cut(const struct chat_world *world)
{
    bool cut = false;

    for (unsigned i = 1; i <= world->options.servers; i++) {
        cut |= world->servers[i].cut;
    }
    return cut;
}

/* Returns the primary, or nullptr if another running server also leads or is taking over. */
const struct chat_server *chat_sole_primary(const struct chat_world *world)
{
    const struct chat_server *leader = nullptr;

    for (unsigned i = 1; i <= world->options.servers; i++) {
        const struct chat_server *server = &world->servers[i];
        if (chat_server_runs(server) && server->replication.role != ROLE_BACKUP) {
            if (leader != nullptr || !replication_leads(&server->replication) ||
                server->replication.epoch < world->last_epoch) {
                return nullptr;
            }
            leader = server;
        }
    }
    return leader;
}

/* True while the chat is new, or a server is recovering. A takeover may then wait for all servers. */
bool chat_may_need_all_servers(const struct chat_world *world)
{
    bool needs_all = false;

    for (unsigned i = 1; i <= world->options.servers; i++) {
        const struct replication *replication = &world->servers[i].replication;
        needs_all |= replication->recovery.is_active || replication_mode(replication) == MODE_CHANGING;
    }
    return needs_all;
}

/* With two primaries, only the end of the run shows which writes are kept. */
bool chat_may_have_two_primaries(const struct chat_world *world)
{
    return world->options.split || world->parted_ms > 0;
}

/* True if the chat promises to survive a crash now. Without a lease or a required majority, it makes no such
 * promise while a server is cut off (see bully.c). */
bool chat_tolerates_crash(const struct chat_world *world)
{
    if (world->options.partition != PARTITION_NONE) {
        return false; /* chat_cause_fault chooses the only crash */
    }
    return world->options.leased || world->options.majority ||
           (!chat_any_server_is_cut(world) && world->now_ms >= world->cut_until_ms);
}
