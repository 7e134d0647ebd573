/* The servers of the simulated chat. Each calls the real rules, and carries out their actions in memory. */
#include "lab/try/chat/chat_world.h"

#include "common/invariant.h"

#include <assert.h>
#include <sys/param.h>

#define HOPS_MAX   2   /* how often a request is forwarded */
#define RESTART_MS 700 /* after a crash between two actions */

/* ---- the reference server ---- */

/* A heartbeat is answered with the list, as if the server had asked for both at once. */
static void handle_heartbeat(struct chat_world *world, const struct chat_server *server)
{
    if (!world->reference_down) {
        reference_tick(&world->reference, world->now_ms);
        if (candidacy_stage(&server->candidacy, chat_local_ms(world, server)) != CANDIDACY_WITHDRAWN) {
            reference_heartbeat(&world->reference, text_of(server->name));
        }
        const struct coordination_message list = {.type = MESSAGE_LIST,
                                                  .servers = reference_list(&world->reference),
                                                  .timeout_ms = reference_list_timeout(&world->reference)};
        chat_send(world, CHAT_REFERENCE, server->number,
                  &(struct chat_event){.kind = EVENT_COORDINATION, .coordination = list});
    }
}

/* ---- servers: the election or the lease ---- */

static void do_coordination(struct chat_world *world, struct chat_server *server, struct coordinations *list);
static void do_replication(struct chat_world *world, struct chat_server *server,
                           struct replication_actions *list);
static void start_replication(struct chat_world *world, struct chat_server *server);

static void handle_coordination(struct chat_world *world, struct chat_server *server,
                                const struct coordination_message *message)
{
    struct coordinations list = {};
    uint64_t now_ms = chat_local_ms(world, server);

    if (world->options.leased) {
        lease_hear(&server->lease, message, now_ms, &list);
    } else {
        candidacy_hear(&server->candidacy, message, now_ms, &list);
    }
    do_coordination(world, server, &list);
}

static void do_coordination(struct chat_world *world, struct chat_server *server, struct coordinations *list)
{
    for (size_t i = 0; i < list->count && server->up && !server->full; i++) {
        const struct coordination *action = &list->items[i];
        struct replication_actions actions = {};
        switch (action->type) {
        case COORDINATION_SEND:
            chat_send(world, server->number, action->to,
                      &(struct chat_event){.kind = EVENT_COORDINATION, .coordination = action->message});
            break;
        case COORDINATION_READ_LOCK:
        case COORDINATION_SWAP_LOCK:
            chat_send(world, server->number, CHAT_VOLUME,
                      &(struct chat_event){.kind = EVENT_LOCK, .on_lock = *action});
            break;
        case COORDINATION_LEAD:
            RECORD(RECORD_MESSAGE, _("server%u starts to take over, in epoch %lld"), server->number,
                   (long long)action->epoch);
            if (world->options.leased) {
                chat_volume_load(world, server);
                start_replication(world, server);
            }
            replication_lead(&server->replication, action->epoch, &actions);
            do_replication(world, server, &actions);
            break;
        case COORDINATION_STEP_DOWN:
            RECORD(RECORD_MAIN, _("server%u steps down"), server->number);
            replication_step_down(&server->replication);
            break;
        }
    }
    coordination_free(list);
}

/* ---- servers: the replication ---- */

static void answer(struct chat_world *world, const struct chat_server *server, const struct change *change,
                   bool refused)
{
    struct chat_request request;

    if (!chat_request_of(change, &request)) {
        return;
    }
    if (!refused && !world->acknowledged[request.client][request.number]) {
        RECORD(RECORD_MAIN, _("server%u acknowledges request %u of client%u"), server->number, request.number,
               request.client);
        world->acknowledged[request.client][request.number] = true;
        chat_count_writer(world, server);
        world->acknowledged_seq = MAX(change->seq, world->acknowledged_seq);
        for (unsigned i = 1; i <= world->options.servers; i++) {
            chat_check_reader(world, &world->servers[i]);
        }
    }
    world->refused[request.client][request.number] |= refused;
    chat_send(world, server->number, CHAT_CLIENT + request.client,
              &(struct chat_event){.kind = EVENT_ANSWER, .request = request});
}

/* A server that was paused during its takeover may lead after its successor has started. The other
 * servers then reject it. */
static void begin_leading(struct chat_world *world, const struct chat_server *server)
{
    RECORD(RECORD_MAIN, _("%s is the primary"), server->name);
    world->takeovers++;
    if (server->replication.epoch > world->last_epoch && chat_may_serve(world, server)) {
        world->last_epoch = server->replication.epoch;
        if (!chat_may_have_two_primaries(world)) {
            chat_check_requests(world, server);
        }
    }
}

static void do_action(struct chat_world *world, struct chat_server *server, struct replication_action *action)
{
    const char *name = server->name;

    switch (action->type) {
    case REPLICATION_SEND:
        chat_send_replication(world, server->number, action);
        break;
    case REPLICATION_CUT:
        RECORD(RECORD_MAIN, _("%s discards its changes after number %lld"), name, (long long)action->seq);
        while (server->folder.changes.count > (size_t)action->seq) {
            change_unref(server->folder.changes.items[--server->folder.changes.count]);
        }
        break;
    case REPLICATION_WAITING:
        RECORD(RECORD_MAIN, _("%s waits for servers that may have newer changes"), name);
        break;
    case REPLICATION_PROMISE:
        /* A promise survives a crash. With a lease, the volume keeps the epoch instead. */
        INVARIANT(world->options.leased || action->epoch > server->folder.promised);
        server->folder.promised = action->epoch;
        break;
    case REPLICATION_IDLE_SET:
        change_unref(server->folder.idle_set);
        server->folder.idle_set = change_ref(action->change);
        break;
    case REPLICATION_GENERATION:
        server->folder.generations[action->to] = action->generation;
        break;
    case REPLICATION_MEMBERSHIP:
        server->folder.servers = world->listed;
        break;
    case REPLICATION_RECORD:
        INVARIANT(action->change->seq == (int64_t)server->folder.changes.count + 1); /* the disk has no gap */
        change_list_add(&server->folder.changes, action->change);
        break;
    case REPLICATION_ANSWER:
        /* A server flushes a change before it acknowledges the change. */
        INVARIANT(action->change->seq <= (int64_t)server->folder.changes.count);
        answer(world, server, action->change, false);
        break;
    case REPLICATION_PUBLISH:
        chat_send(world, server->number, CHAT_SUBSCRIBER,
                  &(struct chat_event){.kind = EVENT_PUBLICATION, .change = change_ref(action->change)});
        break;
    case REPLICATION_LEADING:
        begin_leading(world, server);
        break;
    case REPLICATION_DEPOSED:
        RECORD(RECORD_DETAIL, _("%s learns of epoch %lld"), name, (long long)action->epoch);
        handle_coordination(world, server,
                            &(struct coordination_message){.type = MESSAGE_DEPOSED, .epoch = action->epoch});
        break;
    case REPLICATION_DROPPED:
        RECORD(RECORD_DETAIL, _("%s stops waiting for server%u"), name, action->to);
        break;
    case REPLICATION_RETURNED:
        RECORD(RECORD_DETAIL, _("%s counts server%u as in sync"), name, action->to);
        break;
    }
}

static bool tells_clients(const struct replication_action *action)
{
    return action->type == REPLICATION_ANSWER || action->type == REPLICATION_PUBLISH;
}

/* Between any two actions the server may crash, or its disk may be full. */
static void do_replication(struct chat_world *world, struct chat_server *server,
                           struct replication_actions *list)
{
    for (size_t i = 0; i < list->count && server->up && !server->full; i++) {
        if (world->options.leased && tells_clients(&list->items[i])) {
            continue; /* see finish_commit */
        }
        if (!chat_fails(world, 1000) || !chat_tolerates_crash(world)) {
            do_action(world, server, &list->items[i]);
        } else if (!world->options.leased && chat_fails(world, 2)) {
            server->full = true;
        } else {
            chat_server_crash(server);
            chat_return_later(world, server, RESTART_MS);
        }
    }
    if (world->options.leased && server->up) {
        chat_volume_commit(world, server, list);
    }
    replication_actions_free(list);
}

/* The volume has stored the changes of this commit. */
static void finish_commit(struct chat_world *world, struct chat_server *server, struct chat_commit *commit)
{
    for (size_t i = 0; i < commit->actions.count; i++) {
        if (tells_clients(&commit->actions.items[i])) {
            do_action(world, server, &commit->actions.items[i]);
        }
    }
}

static void record_copy(const struct chat_world *world, const struct chat_server *server,
                        const struct replication_message *message, size_t sent)
{
    struct chat_request request;
    char text[80];

    if (recorder.on &&
        chat_request_of(message->changes.list.items[message->changes.list.count - 1], &request)) {
        snprintf(text, sizeof text, _("copy of request %u of client%u"), request.number, request.client);
        recorder_message(RECORD_MESSAGE, world->servers[message->from].name, server->name, text_of(text),
                         sent);
    }
}

static void handle_replication(struct chat_world *world, struct chat_server *server,
                               const struct chat_event *event)
{
    struct replication_actions actions = {};
    struct replication_message message = event->replication; /* the event still owns the changes */

    if (world->options.variant == CHAT_SKIPS_FETCH && message.type == MESSAGE_ANSWER) {
        message.seq = message.last_epoch = 0;
    }
    if (world->options.variant == CHAT_TRUSTS_PINGS && message.type == MESSAGE_PING &&
        message.ping.gets_changes) {
        message.ping.in_sync_at_ms = (int64_t)server->replication.last_tick_ms;
    }
    if (message.changes.list.count > 0) {
        if (world->loses_copies) {
            return;
        }
        record_copy(world, server, &message, event->moment);
    }
    replication_hear(&server->replication, &message, chat_local_ms(world, server), &actions);
    do_replication(world, server, &actions);
    if (server->up && message.type == MESSAGE_PING) {
        handle_coordination(world, server,
                            &(struct coordination_message){.type = MESSAGE_COORDINATOR,
                                                           .from = message.from,
                                                           .epoch = message.epoch});
    }
}

/* ---- servers: requests ---- */

static void submit(struct chat_world *world, struct chat_server *server, const struct chat_request *request)
{
    struct replication_actions actions = {};
    struct change *change = chat_request_change(world, request);
    int code = replication_submit(&server->replication, change, &actions, nullptr);

    RECORD(RECORD_MESSAGE, _("server%u gets request %u of client%u"), server->number, request->number,
           request->client);
    chat_check_sole_writer(world, server);
    if (code == 0) {
        chat_count_writer(world, server);
    }
    if (code != 0 || world->options.variant == CHAT_ANSWERS_EARLY) {
        answer(world, server, change, code != 0);
    }
    do_replication(world, server, &actions);
    change_unref(change);
}

/* A server that does not lead forwards the request. */
static void handle_request(struct chat_world *world, struct chat_server *server,
                           const struct chat_request *request)
{
    bool serves = chat_may_serve(world, server) || world->options.variant == CHAT_CHECKS_LEASE_LATE;
    unsigned leader = world->options.leased ? server->lease.lock.owner : server->candidacy.bully.coordinator;
    if (serves && replication_leads(&server->replication)) {
        submit(world, server, request);
    } else if (leader != NO_SERVER && leader != server->number && request->hops < HOPS_MAX) {
        struct chat_request forwarded = *request;
        forwarded.hops++;
        chat_send(world, server->number, leader,
                  &(struct chat_event){.kind = EVENT_REQUEST, .request = forwarded});
    }
}

/* ---- servers: ticks, starts and crashes ---- */

static void tick_later(struct chat_world *world, const struct chat_server *server, uint64_t delay_ms)
{
    chat_later(world, delay_ms,
               &(struct chat_event){.kind = EVENT_TICK,
                                    .to = server->number,
                                    .incarnation = server->incarnation});
}

static void tick_candidacy(struct chat_world *world, struct chat_server *server, struct coordinations *out)
{
    struct fitness_links links = chat_describe_links(world, server);
    uint64_t now_ms = chat_local_ms(world, server);

    if (chat_misses_broker(world, server->number) && world->options.variant != CHAT_IGNORES_BROKER) {
        replication_miss_broker(&server->replication);
    }
    if (world->options.variant == CHAT_ALWAYS_FIT) {
        links.in_touch = links.with_broker = chat_all_servers(world);
    }
    candidacy_tick(&server->candidacy, links, now_ms, out);
}

static void tick(struct chat_world *world, struct chat_server *server)
{
    struct coordinations list = {};
    struct replication_actions actions = {};
    uint64_t now_ms = chat_local_ms(world, server);

    if (world->options.leased) {
        lease_tick(&server->lease, now_ms, &list);
    } else {
        tick_candidacy(world, server, &list);
        chat_send(world, server->number, CHAT_REFERENCE, &(struct chat_event){.kind = EVENT_HEARTBEAT});
    }
    do_coordination(world, server, &list);
    if (server->up && !server->full) {
        replication_tick(&server->replication, now_ms, &actions);
        if (world->options.variant == CHAT_RECORDS_IDLE && server->replication.as_primary.idle) {
            const struct change no_write = {.type = CHANGE_IN_SYNC_SET,
                                            .request_id = text_of("ffffffff-0000-4000-8000-000000000000")};
            (void)replication_submit(&server->replication, &no_write, &actions, nullptr);
        }
        do_replication(world, server, &actions);
    }
    if (server->up) {
        tick_later(world, server, CHAT_TICK_MS);
    }
}

static const struct text names[SERVERS_MAX + 1] = {{"", 0},        {"server1", 7}, {"server2", 7},
                                                   {"server3", 7}, {"server4", 7}, {"server5", 7}};

static void add_list(uint64_t servers, struct buffer *list)
{
    for (unsigned i = 1; i <= CHAT_SERVERS_MAX; i++) {
        if (servers & SERVER_BIT(i)) {
            buffer_add_string(list, list->length > 0 ? "," : "");
            buffer_add_text(list, names[i]);
        }
    }
}

static enum membership_change compare_members(const struct chat_world *world,
                                              const struct chat_server *server)
{
    struct buffer stored = {};
    struct buffer current = {};

    add_list(server->folder.servers, &stored);
    add_list(world->listed, &current);
    enum membership_change change = membership_compare(buffer_text(&stored), buffer_text(&current));
    buffer_free(&stored);
    buffer_free(&current);
    return change;
}

void chat_folder_empty(struct chat_folder *folder)
{
    change_list_free(&folder->changes);
    change_unref(folder->idle_set);
    *folder = (struct chat_folder){};
}

/* As in server_start_afresh and store_open: a promise needs a log, and the rest of epoch.json needs a
 * promise. */
static void open_folder(struct chat_folder *folder)
{
    if (folder->changes.count == 0 || folder->promised == 0) {
        *folder = (struct chat_folder){folder->changes, .idle_set = folder->idle_set};
    }
}

/* Loads the disk. With a lease, the replication has no peers. */
static void start_replication(struct chat_world *world, struct chat_server *server)
{
    struct replication_options options = {.self = server->number,
                                          .patience_ms = server->patience_ms,
                                          .majority = world->options.majority,
                                          .reconnect_ms = CHAT_RECONNECT_MS,
                                          .fetch_max = world->options.fetch_max};

    if (!world->options.leased) {
        open_folder(&server->folder);
        options.peers = world->listed & ~SERVER_BIT(server->number);
        options.names = names;
        options.promised = server->folder.promised;
        options.idle_set = server->folder.idle_set;
        memcpy(options.generations, server->folder.generations, sizeof options.generations);
        options.membership = compare_members(world, server);
        options.list_digest = (int64_t)world->listed;
    }
    chat_free(&server->chat);
    for (size_t i = 0; i < server->folder.changes.count; i++) {
        chat_apply(&server->chat, server->folder.changes.items[i]);
    }
    replication_init(&server->replication, &options, &server->chat, chat_local_ms(world, server));
    server->replication.in_sync = world->options.variant == CHAT_IGNORES_IN_SYNC;
}

/* Starts the rules from the state on the disk. */
static void start_rules(struct chat_world *world, struct chat_server *server)
{
    uint64_t now_ms = chat_local_ms(world, server);
    bool ignores_drift = world->options.variant == CHAT_IMPATIENT_LEASE;
    struct bully_options bully = {server->number, world->listed, server->timeout_ms,
                                  .answer_ms = server->patience_ms};
    struct lease_options lease = {server->number, CHAT_LEASE_MS, ignores_drift ? 0 : CHAT_DRIFT_PPM};
    struct fitness_options fitness = {server->number, (unsigned)__builtin_popcountll(world->listed),
                                      world->options.majority, server->timeout_ms};

    server->candidacy = (struct candidacy){.fitness = {fitness}, .replication = &server->replication};
    bully_init(&server->candidacy.bully, &bully, now_ms);
    lease_init(&server->lease, &lease, now_ms);
    start_replication(world, server);
    server->full = false;
}

void chat_server_start(struct chat_world *world, struct chat_server *server)
{
    assert(!server->up);
    if (!(world->listed & SERVER_BIT(server->number)) ||
        compare_members(world, server) == MEMBERSHIP_REFUSED) {
        RECORD(RECORD_MAIN, _("server%u exits, because SERVERS contradicts its data"), server->number);
        return;
    }
    server->up = true;
    start_rules(world, server);
    tick_later(world, server, random_below(&world->random, CHAT_TICK_MS));
}

void chat_server_crash(struct chat_server *server)
{
    if (server->up) {
        RECORD(RECORD_MAIN, _("server%u crashes"), server->number);
        recorder_mark(server->name, DIAGRAM_CRASH);
        server->up = server->paused = false;
        server->incarnation++;
        chat_free(&server->chat);
    }
}

/* ---- events ---- */

static void handle_at_server(struct chat_world *world, struct chat_server *server, struct chat_event *event)
{
    assert(server->up && !server->paused && event->incarnation == server->incarnation);
    if (event->kind == EVENT_TICK) {
        tick(world, server);
    } else if (event->kind == EVENT_REPLICATION) {
        handle_replication(world, server, event);
    } else if (event->kind == EVENT_COORDINATION) {
        handle_coordination(world, server, &event->coordination);
    } else if (event->kind == EVENT_COMMIT) {
        finish_commit(world, server, &event->commit);
    } else {
        handle_request(world, server, &event->request);
    }
    if (server->up && server->full) { /* The real server also reloads its state from the disk. */
        RECORD(RECORD_MAIN, _("server%u has a full disk for a moment"), server->number);
        start_rules(world, server);
    }
    chat_check_reader(world, server);
}

void chat_handle(struct chat_world *world, struct chat_event *event)
{
    if (event->to >= CHAT_CLIENT) {
        chat_client_handle(world, event);
    } else if (event->to == CHAT_SUBSCRIBER) {
        chat_subscriber_handle(world, event->change);
    } else if (event->to == CHAT_REFERENCE) {
        handle_heartbeat(world, &world->servers[event->from]);
    } else if (event->to == CHAT_VOLUME) {
        chat_volume_handle(world, event);
    } else {
        handle_at_server(world, &world->servers[event->to], event);
    }
}
