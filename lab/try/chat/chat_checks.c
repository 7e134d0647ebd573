/* The checks of the simulated chat. */
#include "lab/try/chat/chat_world.h"

/* Call it when a server accepts or acknowledges a write. Adds the server to `writers` if it acts without some
 * server on the other side of the partition. */
void chat_count_writer(struct chat_world *world, const struct chat_server *server)
{
    uint64_t other_side = world->away & SERVER_BIT(server->number) ? ~world->away : world->away;
    bool is_apart = false;

    for (unsigned i = 1; i <= world->options.servers; i++) {
        bool is_linked = chat_are_linked(world, server->number, i);
        bool is_in_sync = server->replication.as_primary.members[i].state == MEMBER_IN_SYNC;
        is_apart |= (other_side & SERVER_BIT(i)) && !(is_linked && is_in_sync);
    }
    if (is_apart) {
        world->writers |= SERVER_BIT(server->number);
    }
}

/* True if clients could reach both sides of a partition, and wrote on both. Only then may an acknowledged
 * write be lost. */
static bool had_split_brain(const struct chat_world *world)
{
    return world->options.partition == PARTITION_ANY && !world->options.majority &&
           (world->writers & world->away) && (world->writers & ~world->away);
}

/* Checks that the server has each acknowledged request, and no request twice. */
void chat_check_requests(const struct chat_world *world, const struct chat_server *server)
{
    unsigned counts[CHAT_CLIENTS][CHAT_REQUESTS] = {};
    struct chat_request request;

    for (size_t i = 0; i < server->chat.changes.count; i++) {
        if (chat_request_of(server->chat.changes.items[i], &request)) {
            counts[request.client][request.number]++;
        }
    }
    for (unsigned client = 0; client < CHAT_CLIENTS; client++) {
        for (unsigned number = 0; number < CHAT_REQUESTS; number++) {
            if (world->acknowledged[client][number] && counts[client][number] == 0 &&
                !had_split_brain(world)) {
                recorder_violation(CHAT_KEPT, _("%s lacks request %u of client%u, which was acknowledged"),
                                   server->name, number, client);
            }
            if (counts[client][number] > 1) {
                recorder_violation(CHAT_ONCE, _("request %u of client%u took effect %u times at %s"), number,
                                   client, counts[client][number], server->name);
            }
        }
    }
}

/* The server must have the requests of each client in their order. */
static void check_order(const struct chat_world *world, const struct chat_server *server)
{
    unsigned next[CHAT_CLIENTS] = {};
    struct chat_request request;

    for (size_t i = 0; i < server->chat.changes.count; i++) {
        if (chat_request_of(server->chat.changes.items[i], &request) &&
            !world->refused[request.client][request.number]) {
            if (request.number < next[request.client]) {
                recorder_violation(CHAT_IN_ORDER, _("%s has request %u of client%u after a later one"),
                                   server->name, request.number, request.client);
            }
            next[request.client] = request.number + 1;
        }
    }
}

/* By their own clocks, at most one server holds the lease at any instant. */
void chat_check_lease(const struct chat_world *world)
{
    unsigned serving = NO_SERVER;

    for (unsigned i = 1; i <= world->options.servers && world->options.leased; i++) {
        if (chat_may_serve(world, &world->servers[i])) {
            if (serving != NO_SERVER) {
                recorder_violation(CHAT_ONE_LEADER, _("server%u and server%u both hold the lease"), serving,
                                   i);
            }
            serving = i;
        }
    }
}

/* A server that considers itself current must have all acknowledged changes, except after a split. */
void chat_check_reader(const struct chat_world *world, const struct chat_server *server)
{
    bool is_behind = chat_last_seq(&server->chat) < world->acknowledged_seq;

    if (!server->up || server->paused || chat_may_have_two_primaries(world) || !is_behind) {
        return;
    }
    if (world->options.lasting != LASTING_NONE && world->options.majority &&
        !chat_are_linked(world, server->number, (unsigned)(world->last_epoch % EPOCHS_APART))) {
        return; /* it follows a primary that has not yet noticed the loss of its majority */
    }
    if (replication_is_current(&server->replication, chat_local_ms(world, server))) {
        recorder_violation(CHAT_FRESH_READS,
                           _("server%u serves reads without change %lld, which was acknowledged"),
                           server->number, (long long)world->acknowledged_seq);
    }
}

static void check_equal(const struct chat *a, const struct chat_server *server)
{
    const struct chat *b = &server->chat;

    if (a->changes.count != b->changes.count) {
        recorder_violation(CHAT_EQUAL, _("%s has %zu changes, another server has %zu"), server->name,
                           b->changes.count, a->changes.count);
        return;
    }
    for (size_t i = 0; i < a->changes.count; i++) {
        const struct change *x = a->changes.items[i];
        const struct change *y = b->changes.items[i];
        if (x->seq != y->seq || x->epoch != y->epoch || !text_equal(x->request_id, y->request_id)) {
            recorder_violation(CHAT_EQUAL, _("%s has a different change in position %lld"), server->name,
                               (long long)y->seq);
            return;
        }
    }
}

static void check_disk(const struct chat_server *server)
{
    bool same = server->folder.changes.count == server->chat.changes.count;

    for (size_t i = 0; i < server->folder.changes.count && same; i++) {
        same = server->folder.changes.items[i] == server->chat.changes.items[i];
    }
    if (!same) {
        recorder_violation(CHAT_EQUAL, _("the disk of %s differs from its memory"), server->name);
    }
}

/* After the faults have stopped, exactly one server must lead, and every client must have finished. */
static void check_service(const struct chat_world *world)
{
    unsigned leaders = 0;

    for (unsigned i = 1; i <= world->options.servers; i++) {
        leaders += chat_accepts_writes(world, &world->servers[i]);
    }
    if (leaders != 1) {
        recorder_violation(CHAT_LIVENESS, _("the faults have stopped, but %u servers lead"), leaders);
    }
    for (unsigned i = 0; i < CHAT_CLIENTS; i++) {
        if (world->clients[i].number < world->clients[i].requests) {
            recorder_violation(CHAT_LIVENESS,
                               _("the faults have stopped, but client%u still waits for request %u"), i,
                               world->clients[i].number);
        }
    }
}

/* A server that stays cut off from the primary must not answer clients. */
static void check_stands_back(const struct chat_server *server)
{
    if (fitness_may_answer(&server->candidacy.fitness)) {
        recorder_violation(CHAT_FRESH_READS, _("%s is cut off from the primary, but still serves reads"),
                           server->name);
    }
}

void chat_check_end(const struct chat_world *world)
{
    const struct chat *expected = world->options.leased ? &world->volume.chat : nullptr;
    const struct chat_server *primary = chat_sole_primary(world);

    check_service(world);
    for (unsigned i = 1; i <= world->options.servers; i++) {
        const struct chat_server *server = &world->servers[i];
        if (!server->up || (world->options.leased && !replication_leads(&server->replication))) {
            continue; /* a follower reads the volume when it takes over */
        }
        if (primary != nullptr && !chat_are_linked(world, i, primary->number)) {
            check_stands_back(server);
            continue;
        }
        if (expected == nullptr) {
            expected = &server->chat;
        }
        chat_check_requests(world, server);
        if (!had_split_brain(world)) { /* after one, a late retry may bring back a lost request */
            check_order(world, server);
        }
        check_disk(server);
        check_equal(expected, server);
    }
}

/* The server has just accepted a write. No other server may hold the lease now. */
void chat_check_sole_writer(struct chat_world *world, const struct chat_server *server)
{
    for (unsigned i = 1; i <= world->options.servers; i++) {
        const struct chat_server *other = &world->servers[i];
        if (other != server && world->options.leased && chat_may_serve(world, other)) {
            recorder_violation(CHAT_ONE_LEADER, _("server%u accepted a write while server%u held the lease"),
                               server->number, i);
        }
        world->two_primaries |= other != server && !other->paused && chat_accepts_writes(world, other);
    }
}

/* Checks that a message is received at a later Lamport time than it was sent. */
void chat_check_lamport(struct chat_world *world, const struct chat_event *event)
{
    struct lamport *clock = &world->clocks[event->to];
    struct lamport before = *clock;
    int64_t when = 0;

    if (!lamport_receive(clock, event->clock, &when)) {
        recorder_violation(CHAT_LAMPORT, _("the valid Lamport time %lld is refused"),
                           (long long)event->clock);
    }
    if (world->options.variant == CHAT_CLOCK_STAYS) {
        *clock = before;
        when = clock->time + 1;
    }
    if (when <= event->clock || when <= before.time) {
        RECORD(RECORD_MAIN, _("a process at Lamport time %lld receives a message"), (long long)before.time);
        recorder_violation(CHAT_LAMPORT, _("a message sent at Lamport time %lld is received at time %lld"),
                           (long long)event->clock, (long long)when);
    }
}
