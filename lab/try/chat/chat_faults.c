/* The faults of the simulated chat: crashes, pauses, cuts and stalls, and the healing at the end. */
#include "lab/try/chat/chat_world.h"

#include <utlist.h>

#define STALL_MS         150 /* the shortest stall */
#define ABSENCE_MIN_MS   100 /* how long a server stays crashed, paused or cut off */
#define ABSENCE_RANGE_MS 2500
#define SPLIT_MS         3000

/* True if the chat promises to survive a cut of this server. Without a required majority, the server must be
 * a backup that has seen the primary in the reference server's list. */
static bool may_be_cut(const struct chat_world *world, const struct chat_server *server)
{
    const struct chat_server *primary = chat_sole_primary(world);

    if (world->options.majority) {
        return true;
    }
    if (world->options.leased || world->reference_down || primary == nullptr ||
        primary->number >= server->number) {
        return false;
    }
    return (reference_list(&world->reference) & server->candidacy.bully.alive &
            SERVER_BIT(primary->number)) != 0;
}

enum server_fault { FAULT_CRASH, FAULT_PAUSE, FAULT_CUT, FAULT_KINDS };

void chat_pause(struct chat_server *server)
{
    RECORD(RECORD_MAIN, _("server%u is paused"), server->number);
    server->paused = true;
}

/* Stops the server, and empties its disk. */
void chat_erase(struct chat_server *server)
{
    chat_server_crash(server);
    chat_folder_empty(&server->folder);
}

/* Stops the server. It will start in its other folder, which is empty the first time. */
void chat_swap_folders(struct chat_server *server)
{
    struct chat_folder left = server->folder;

    chat_server_crash(server);
    server->folder = server->other_folder;
    server->other_folder = left;
}

static void inflict(struct chat_world *world, struct chat_server *server, enum server_fault fault)
{
    bool is_allowed = chat_tolerates_crash(world) && (fault != FAULT_CUT || may_be_cut(world, server));

    if (!chat_server_runs(server) || !is_allowed) {
        return;
    }
    if (fault == FAULT_CRASH) {
        chat_server_crash(server);
    } else if (fault == FAULT_PAUSE) {
        chat_pause(server);
    } else {
        RECORD(RECORD_MAIN, _("server%u is cut off from the other servers"), server->number);
        recorder_mark(server->name, DIAGRAM_CUT);
        server->cut = true;
    }
    chat_return_later(world, server, ABSENCE_MIN_MS + random_below(&world->random, ABSENCE_RANGE_MS));
}

/* Cuts the primary off from the other servers and from the reference server. The replicated chat does not
 * promise to survive this fault (see bully.c). */
static void split(struct chat_world *world)
{
    for (unsigned i = 1; i <= world->options.servers; i++) {
        struct chat_server *server = &world->servers[i];
        if (server->up && replication_leads(&server->replication)) {
            RECORD(RECORD_MAIN, _("server%u is cut off, also from the reference server"), i);
            recorder_mark(server->name, DIAGRAM_CUT);
            server->cut = true;
            chat_return_later(world, server, SPLIT_MS);
            return;
        }
    }
}

/* The first call begins the partition, and the second restarts a server that it has cut off. */
static void partition(struct chat_world *world)
{
    if (world->parted_ms > 0) {
        struct chat_server *server = &world->servers[__builtin_ctzll(world->away)];
        chat_server_crash(server);
        chat_return_later(world, server, ABSENCE_MIN_MS);
        return;
    }
    uint64_t length_ms = chat_partition(world);
    if (world->options.restarts) {
        chat_later(world, random_below(&world->random, length_ms), &(struct chat_event){.kind = EVENT_FAULT});
    }
}

void chat_cause_fault(struct chat_world *world)
{
    struct chat_server *victim = &world->servers[1 + random_below(&world->random, world->options.servers)];

    if (world->options.split) {
        split(world);
        return; /* a run has only one split */
    }
    if (world->options.partition != PARTITION_NONE) {
        partition(world);
        return;
    }
    if (!world->options.leased && chat_once_in(world, 6)) {
        if (world->reference_down || !chat_any_server_is_cut(world)) {
            world->reference_down = !world->reference_down;
            RECORD(RECORD_MAIN, world->reference_down ? _("the reference server crashes")
                                                      : _("the reference server restarts"));
        }
    } else if (!world->options.leased && chat_once_in(world, 12) && chat_tolerates_crash(world)) {
        /* All servers crash and return one by one, so that one may be alone for long. */
        for (unsigned i = 1; i <= world->options.servers; i++) {
            inflict(world, &world->servers[i], FAULT_CRASH);
        }
    } else {
        inflict(world, victim, random_below(&world->random, FAULT_KINDS));
    }
    chat_later(world, 50 + random_below(&world->random, world->fault_gap_ms),
               &(struct chat_event){.kind = EVENT_FAULT});
}

/* Time passes while no process runs, as on an overloaded host. A stall is longer than a tick and shorter than
 * the servers' timeout. Stalls continue after healing. */
void chat_stall(struct chat_world *world)
{
    world->now_ms += STALL_MS + random_below(&world->random, CHAT_PATIENCE_MS - STALL_MS);
    chat_later(world, CHAT_PATIENCE_MS / 2 + random_below(&world->random, CHAT_PATIENCE_MS / 2),
               &(struct chat_event){.kind = EVENT_STALL});
}

/* Queues the server's inbox again. The overdue tick comes before or after the messages. */
static void wake(struct chat_world *world, struct chat_server *server)
{
    bool tick_first = chat_once_in(world, 2);

    server->paused = false;
    while (server->inbox != nullptr) {
        struct chat_event *event = server->inbox;
        DL_DELETE(server->inbox, event);
        bool comes_last = event->kind == EVENT_TICK && !tick_first;
        chat_enqueue(world, event, comes_last ? 1 : 0);
    }
}

/* A message to a server that is down waits at its sender, and is lost if that server crashes, too. */
static void drop_orphans(const struct chat_world *world, struct chat_server *server)
{
    for (struct chat_event *event = server->inbox, *next; event != nullptr; event = next) {
        next = event->next;
        if (chat_is_server(event->from) &&
            event->sender_incarnation != world->servers[event->from].incarnation) {
            DL_DELETE(server->inbox, event);
            event->next = nullptr;
            chat_free_events(event);
        }
    }
}

void chat_bring_back(struct chat_world *world, struct chat_server *server)
{
    if (!server->up) {
        RECORD(RECORD_MAIN, _("server%u restarts"), server->number);
        recorder_mark(server->name, DIAGRAM_RESTART);
        drop_orphans(world, server);
        chat_server_start(world, server);
        wake(world, server);
    } else if (server->paused) {
        RECORD(RECORD_MAIN, _("server%u resumes"), server->number);
        wake(world, server);
    } else if (server->cut) {
        RECORD(RECORD_MAIN, _("server%u is reconnected"), server->number);
        recorder_mark(server->name, DIAGRAM_HEAL);
        server->cut = false;
        world->cut_until_ms = world->now_ms + CHAT_PATIENCE_MS;
    }
}

/* True if a backup is in sync, and both it and the primary know that. */
static bool has_synced_backup(const struct chat_world *world, const struct chat_server *leader)
{
    for (unsigned i = 1; i <= world->options.servers; i++) {
        const struct chat_server *server = &world->servers[i];
        bool backup_knows = server->replication.in_sync && server->replication.doubt_ms == 0;
        bool primary_knows = leader->replication.as_primary.members[i].state == MEMBER_IN_SYNC;
        if (server != leader && chat_server_runs(server) && backup_knows && primary_knows) {
            return true;
        }
    }
    return false;
}

/* Ends all faults. In half of the runs the primary then crashes for good, so that another server must replace
 * it. */
void chat_heal(struct chat_world *world)
{
    RECORD(RECORD_DETAIL, _("the faults stop"));
    world->faulty = false;
    world->reference_down = false;
    for (unsigned i = 1; i <= world->options.servers; i++) {
        chat_bring_back(world, &world->servers[i]);
        if (world->servers[i].cut) {
            RECORD(RECORD_DETAIL, _("server%u is reconnected"), i);
            recorder_mark(world->servers[i].name, DIAGRAM_HEAL);
        }
        world->servers[i].cut = false;
    }
    const struct chat_server *primary = chat_sole_primary(world);
    bool has_other_plan = chat_may_have_two_primaries(world) || world->options.lasting != LASTING_NONE;
    if (world->options.calm || has_other_plan || !chat_once_in(world, 2) || primary == nullptr) {
        return;
    }
    bool is_replaceable =
        world->options.leased || world->options.majority || has_synced_backup(world, primary);
    if (is_replaceable && !chat_may_need_all_servers(world)) {
        chat_server_crash(&world->servers[primary->number]);
    }
}

/* Gives the lasting fault to a random minority of the largest size. The clients then make their remaining
 * requests. */
void chat_cause_lasting_fault(struct chat_world *world)
{
    unsigned servers = world->options.servers;
    uint64_t minority = 0;

    while ((unsigned)__builtin_popcountll(minority) < (servers - 1) / 2) {
        minority |= SERVER_BIT(1 + random_below(&world->random, servers));
    }
    for (unsigned i = 1; i <= servers; i++) {
        if ((minority & SERVER_BIT(i)) && world->options.lasting == LASTING_CRASH) {
            chat_server_crash(&world->servers[i]);
        } else if (minority & SERVER_BIT(i)) {
            RECORD(RECORD_MAIN, _("server%u loses some of its links for good"), i);
        }
    }
    chat_lose_links(world, minority);
    for (unsigned i = 0; i < CHAT_CLIENTS; i++) {
        world->clients[i].requests = CHAT_REQUESTS;
        chat_client_ask(world, i);
    }
}
