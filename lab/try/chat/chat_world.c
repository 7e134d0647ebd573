/* A run of the simulated chat: its start, the dispatch of its events, and its end. */
#include "lab/try/chat/chat_world.h"

#include <assert.h>
#include <utlist.h>

#define FAULTY_MS     7000
#define HEALED_MS     40000 /* the time in which clients must finish after the faults */
#define LATE_MS       3000  /* the longest time that a firewall delays a message */
#define LAST_REQUESTS 10    /* of each client: they wait for a lasting fault */

/* ---- dispatching events ---- */

/* A cut blocks messages between servers. A split also blocks those of the reference server. */
static bool is_cut(const struct chat_world *world, unsigned from, unsigned to)
{
    bool sender_is_cut = chat_is_server(from) && world->servers[from].cut;
    bool receiver_is_cut = chat_is_server(to) && world->servers[to].cut;
    bool between_servers = chat_is_server(from) && chat_is_server(to);
    bool with_reference = from == CHAT_REFERENCE || to == CHAT_REFERENCE;

    return (sender_is_cut || receiver_is_cut) &&
           (between_servers || (world->options.split && with_reference));
}

/* Returns false if the event is delayed, or waits in the server's inbox. ZeroMQ keeps the messages of other
 * servers until a restart. */
static bool deliver(struct chat_world *world, struct chat_event *event)
{
    struct chat_server *server = chat_is_server(event->to) ? &world->servers[event->to] : nullptr;

    if (event->clock > 0) {
        bool is_down = chat_link_is_down(world, event->from, event->to);
        if (is_down && world->options.partition == PARTITION_FIREWALL && chat_once_in(world, 2)) {
            chat_enqueue(world, event, 1 + random_below(&world->random, LATE_MS));
            return false;
        }
        if (is_down || is_cut(world, event->from, event->to)) {
            return true;
        }
        chat_check_lamport(world, event);
        event->clock = 0;
    }
    if (server == nullptr) {
        chat_handle(world, event);
        return true;
    }
    bool is_lost = event->incarnation != server->incarnation || (!server->up && !chat_is_server(event->from));
    if (is_lost) {
        return true;
    }
    if (server->up && !server->paused) {
        chat_handle(world, event);
        return true;
    }
    if (event->kind == EVENT_TICK) {
        DL_PREPEND(server->inbox, event);
    } else {
        DL_APPEND(server->inbox, event);
    }
    return false;
}

static bool has_receiver(const struct chat_event *event)
{
    return event->kind < EVENT_FAULT;
}

static void run_event(struct chat_world *world, struct chat_event *event)
{
    if (has_receiver(event) && !deliver(world, event)) {
        return;
    }
    if (event->kind == EVENT_STALL) {
        chat_stall(world);
    } else if (event->kind == EVENT_FAULT && world->faulty) {
        chat_cause_fault(world);
    } else if (event->kind == EVENT_RETURN && world->faulty) {
        chat_bring_back(world, &world->servers[event->from]);
    }
    event->next = nullptr;
    chat_free_events(event);
}

void chat_run_for(struct chat_world *world, uint64_t time_ms)
{
    uint64_t end_ms = world->now_ms + time_ms;

    while (!recorder.failed && world->events != nullptr && world->now_ms < end_ms) {
        struct chat_event *event = world->events;
        /* Events run in the order of time. */
        assert(event->next == nullptr || event->at_ms <= event->next->at_ms);
        DL_DELETE(world->events, event);
        if (event->at_ms > world->now_ms) { /* a stall may have moved the clock past this event */
            world->now_ms = event->at_ms;
        }
        run_event(world, event);
        chat_check_lease(world);
    }
}

/* ---- a run ---- */

#define OLD_EPOCH   EPOCHS_APART /* belongs to no current server */
#define OLD_HISTORY 5            /* requests of each client */

/* Puts the change on the disks of all servers but server1. Takes over the caller's reference to it. */
static void record_old(struct chat_world *world, struct change *change, int64_t seq)
{
    change->seq = seq;
    change->epoch = OLD_EPOCH;
    for (unsigned i = 2; i <= world->options.servers; i++) {
        change_list_add(&world->servers[i].folder.changes, change);
    }
    change_unref(change);
}

/* Starts from data in format 1, which does not name the in-sync servers. server1 has lost its disk and starts
 * first. */
static void load_old_data(struct chat_world *world)
{
    int64_t seq = 1;

    record_old(world, change_new(&(struct change){.type = CHANGE_IN_SYNC_SET}), seq++);
    for (unsigned number = 0; number < OLD_HISTORY; number++) {
        for (unsigned client = 0; client < CHAT_CLIENTS; client++) {
            record_old(world, chat_request_change(world, &(struct chat_request){client, number}), seq++);
            world->acknowledged[client][number] = true;
            world->clients[client].number = number + 1;
        }
    }
}

/* With `uneven_timeouts`, returns up to `factor` times the usual timeout. */
static uint64_t choose_timeout(struct chat_world *world, uint64_t usual_ms, unsigned factor)
{
    return usual_ms +
           (world->options.uneven_timeouts ? random_below(&world->random, (factor - 1) * usual_ms) : 0);
}

static void add_server(struct chat_world *world, unsigned number, bool starts_late)
{
    struct chat_server *server = &world->servers[number];
    int64_t direction = (int64_t)random_below(&world->random, 3) - 1; /* its clock is slow, exact or fast */

    server->number = number;
    server->drift_ppm = direction * CHAT_DRIFT_PPM;
    server->timeout_ms = choose_timeout(world, CHAT_TIMEOUT_MS, 2);
    server->patience_ms = choose_timeout(world, CHAT_PATIENCE_MS, 2);
    snprintf(server->name, sizeof server->name, "server%u", number);
    reference_register(&world->reference, text_of(server->name), nullptr);
    if (starts_late) {
        chat_return_later(world, server, random_below(&world->random, 5 * CHAT_PATIENCE_MS));
    } else {
        chat_server_start(world, server);
    }
}

void chat_world_begin(struct chat_world *world, const struct chat_options *options)
{
    static const unsigned fault_gaps_ms[] = {200, 800, 3200};

    *world = (struct chat_world){.options = *options,
                                 .random = {random_mix(options->seed, 0xB40CE4)},
                                 .now_ms = 1000,
                                 .faulty = !options->calm};
    world->listed = chat_all_servers(world);
    world->fault_gap_ms = fault_gaps_ms[random_below(&world->random, COUNT_OF(fault_gaps_ms))];
    world->quick_lock = chat_once_in(world, 2);
    reference_init(&world->reference, choose_timeout(world, CHAT_TIMEOUT_MS, 8), world->now_ms);
    bool has_one_fault = options->split || options->partition != PARTITION_NONE;
    bool is_old = !options->leased && !has_one_fault && chat_fails(world, 3);
    if (is_old) {
        load_old_data(world);
    }
    for (unsigned i = 1; i <= options->servers; i++) {
        add_server(world, i, is_old && i > 1);
    }
    unsigned requests = CHAT_REQUESTS - (options->lasting != LASTING_NONE ? LAST_REQUESTS : 0);
    for (unsigned i = 0; i < CHAT_CLIENTS; i++) {
        world->clients[i].requests = options->scripted ? 0 : requests;
        chat_client_ask(world, i);
    }
    if (!options->calm) {
        chat_later(world, has_one_fault ? 2500 : 1000, &(struct chat_event){.kind = EVENT_FAULT});
    }
    if (chat_fails(world, 3)) {
        chat_later(world, 1000, &(struct chat_event){.kind = EVENT_STALL});
    }
}

static bool has_waiting_client(const struct chat_world *world)
{
    bool waits = false;

    for (unsigned i = 0; i < CHAT_CLIENTS; i++) {
        waits |= world->clients[i].number < world->clients[i].requests;
    }
    return waits;
}

/* True while a backup fetches changes. With a small `fetch_max`, that takes many round trips. */
static bool is_catching_up(const struct chat_world *world)
{
    bool fetches = false;

    for (unsigned i = 1; i <= world->options.servers; i++) {
        fetches |=
            chat_server_runs(&world->servers[i]) && world->servers[i].replication.as_backup.fetching_ms > 0;
    }
    return fetches;
}

static bool all_are_in_sync(const struct chat_world *world)
{
    const struct chat_server *primary = chat_sole_primary(world);
    bool all = primary != nullptr && primary->number == 1;

    for (unsigned i = 2; i <= world->options.servers && all; i++) {
        all = primary->replication.as_primary.members[i].state == MEMBER_IN_SYNC &&
              world->servers[i].replication.in_sync;
    }
    return all;
}

/* A new chat needs all its servers, so the fault waits until it has begun. Without a required majority or a
 * volume, it also waits until all servers are in sync. Otherwise it could hit the whole in-sync set. */
static void begin_lasting_fault(struct chat_world *world)
{
    bool uses_sets = !world->options.leased && !world->options.majority;
    bool must_wait = uses_sets || chat_may_need_all_servers(world);

    for (unsigned i = 0; must_wait && i < HEALED_MS / CHAT_SETTLE_MS; i++) {
        chat_run_for(world, CHAT_SETTLE_MS);
        must_wait = chat_may_need_all_servers(world) || (uses_sets && !all_are_in_sync(world));
    }
    chat_cause_lasting_fault(world);
}

/* Heals the chat, gives its clients up to `timeout_ms` to finish, checks it, and frees it. */
void chat_world_finish(struct chat_world *world, uint64_t timeout_ms)
{
    bool stays_idle = chat_once_in(world, 8); /* only some runs wait the whole time, because that is slow */

    if (!recorder.failed) {
        chat_heal(world);
        if (world->options.lasting != LASTING_NONE) {
            begin_lasting_fault(world);
        }
        if (world->options.fetch_max > 0) {
            timeout_ms *= 2;
            chat_run_for(world, CHAT_SETTLE_MS); /* the servers that have just returned begin to fetch */
        }
        while (timeout_ms >= CHAT_SETTLE_MS &&
               (stays_idle || has_waiting_client(world) || is_catching_up(world))) {
            chat_run_for(world, CHAT_SETTLE_MS);
            timeout_ms -= CHAT_SETTLE_MS;
        }
        chat_run_for(world, 2 * CHAT_SETTLE_MS);
        chat_check_end(world);
    }
    for (unsigned i = 1; i <= world->options.servers; i++) {
        chat_free_events(world->servers[i].inbox);
        chat_free(&world->servers[i].chat);
        chat_folder_empty(&world->servers[i].folder);
        chat_folder_empty(&world->servers[i].other_folder);
    }
    chat_free(&world->volume.chat);
    chat_free_events(world->events);
}

bool chat_world_run(const struct chat_options *options)
{
    static struct chat_world world;

    chat_world_begin(&world, options);
    chat_run_for(&world, FAULTY_MS);
    chat_world_finish(&world, HEALED_MS - 2 * CHAT_SETTLE_MS);
    return world.two_primaries;
}
