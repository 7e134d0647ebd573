/* COORDINATION=lease: the servers share a volume, and the holder of the lease leads (lease.c, volume.h). Only
 * the leader connects to the broker. Servers do not contact each other.
 *
 * server_replicated.c has the same functions in the same order. */
#include "parte5-chat/server/server_shared.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/system/clock.h"

#define DRIFT_PPM 1000 /* tolerates a drift of 86 seconds a day */

/* If the broker itself is down, each new leader copies the files in vain. So after a server has given up the
 * lease once, it keeps the next one for this many leases. */
#define LEASES_WITHOUT_BROKER 10

/* ---- starting ---- */

static void read_settings(struct server *server)
{
    static struct shared_state state;
    int64_t lease_ms = process_read_int(&server->process, "LEASE_MS", 300, 3600000, 3000);
    struct lease_options options = {.self = server->self,
                                    .lease_ms = (uint64_t)lease_ms,
                                    .drift_ppm = DRIFT_PPM};

    server->shared = &state;
    lease_init(&state.lease, &options, clock_boottime_ms());
}

/* Replication without peers: the volume has the only copy. */
static void start_replication(struct server *server)
{
    replication_init(&server->replication,
                     &(struct replication_options){.self = server->self, .promised = server->store.promised},
                     &server->chat, clock_monotonic_ms());
}

/* ---- the lease ---- */

/* Logs `count` only if it is not 0. */
static void log_problem(struct server *server, const char *state, const char *reason, uint64_t count)
{
    if (log_begin(&server->process.log, LOG_ERROR, "elect")) {
        log_string(&server->process.log, "state", state);
        log_string(&server->process.log, "reason", reason);
        if (count > 0) {
            log_int(&server->process.log, "count", (int64_t)count);
        }
        if (count > 0 || !log_condition_changes(&server->shared->problem, reason)) {
            log_mark_repeat(&server->process.log);
        }
        log_end(&server->process.log);
    }
}

/* Logs a failure of the volume, with a rate limit. */
static void log_failure(struct server *server, const struct error *error)
{
    if (log_limit_admit(&server->shared->lock_failures, clock_monotonic_ms())) {
        log_problem(server, server->shared->lease.leading ? "leads" : "waits", error->text, 0);
    }
}

/* Reads or swaps leader.lock, and passes the result to the lease. If a renewal fails, the next tick repeats
 * it, which also repairs a damaged file. If another operation fails, the next tick reads the lock to learn
 * the outcome. */
static void ask_lock(struct server *server, const struct coordination *action)
{
    struct shared_state *state = server->shared;
    struct coordination_message message = {.type = MESSAGE_LOCK};
    struct error error;
    int code;
    bool is_renewal = action->type == COORDINATION_SWAP_LOCK && action->wanted.owner == server->self &&
                      action->wanted.epoch == action->found.epoch;

    if (action->type == COORDINATION_READ_LOCK) {
        code = lock_file_read(&state->lock, &message.lock, &error);
    } else {
        code = lock_file_swap(&state->lock, &action->found, &action->wanted, &message.lock, &error);
    }
    if (code == 0 && state->lock_failed) {
        log_condition_end(&server->process.log, &state->problem, "connect", "leader.lock can be used again");
    }
    state->lock_failed = code != 0;
    if (code != 0) {
        state->lock_retry = is_renewal ? *action : (struct coordination){.type = COORDINATION_READ_LOCK};
        log_failure(server, &error);
    } else {
        server_hear_coordination(server, &message);
    }
}

static bool may_serve(const struct server *server)
{
    return lease_may_serve(&server->shared->lease, clock_boottime_ms());
}

/* The fencing: lease_admits for the real volume. */
static bool owns_epoch(const struct server *server)
{
    int64_t highest;

    return may_serve(server) && lock_file_last(&server->shared->lock, &highest, nullptr) == 0 &&
           highest == server->shared->lock.epoch;
}

/* The leader repeats this once in each lease, in case an operator has removed a link. */
static void update_links(struct server *server)
{
    struct shared_state *state = server->shared;
    struct error error;

    state->next_links_ms = server_rules_ms(server) + state->lease.options.lease_ms;
    if (volume_show_epoch(state->lock.folder, state->lock.epoch, &error) != 0) {
        log_failure(server, &error);
    }
}

/* The leader renews its lock three times in each lease. A follower misses it a little before the lease
 * expires, so that the log has the cause before the takeover. */
static void watch_leader(struct server *server, uint64_t passed_ms)
{
    const struct lease *lease = &server->shared->lease;
    struct log *log = &server->process.log;
    unsigned owner = lease->lock.owner;
    bool is_namesake = strcmp(server->shared->lock.owner, server->process.id) == 0; /* as after a restart */
    const char *name = is_namesake ? N_("another process with this name") : server->shared->lock.owner;

    if (owner == NO_SERVER || owner == server->self || server->shared->lock_failed) {
        return;
    }
    server_log_leader(server, "elect", "follows", lease->lock.epoch, name);
    if (clock_boottime_ms() - lease->seen_ms < lease->options.lease_ms / 2) {
        peer_watch_hear(&server->watches.leader, log, name);
    } else {
        peer_watch_miss(
            &server->watches.leader, log, passed_ms, lease->options.lease_ms / 3, name,
            STRING_OF(N_("the leader, %s, does not renew its lease: requests wait for a takeover"), name));
    }
}

/* A server with the volume of another chat must not lead. */
static bool check_presence(struct server *server, uint64_t passed_ms)
{
    struct coordinations list = {};

    if (server_confirm_volume(server, passed_ms)) {
        watch_leader(server, passed_ms);
        return true;
    }
    lease_leave(&server->shared->lease, clock_boottime_ms(), &list);
    server_do_coordination(server, &list);
    return false;
}

/* No client reaches a leader that has lost the broker, so it releases the lock. Returns true if it has. */
static bool yield_without_broker(struct server *server, struct coordinations *out)
{
    struct shared_state *state = server->shared;
    uint64_t leases = state->yielded_epoch == 0 ? 1 : LEASES_WITHOUT_BROKER;

    if (server->broker_link.is_up) {
        state->yielded_epoch = 0;
    }
    if (!state->lease.leading || server->broker_link.down_ms < leases * state->lease.options.lease_ms) {
        return false;
    }
    server_log_no_broker(server);
    state->yielded_epoch = state->lease.lock.epoch;
    lease_leave(&state->lease, clock_boottime_ms(), out);
    return true;
}

/* A server that has yielded lets the others take a free lock first. The last one to yield waits longest. */
static bool lets_others_go_first(const struct server *server)
{
    const struct shared_state *state = server->shared;
    const struct lease *lease = &state->lease;
    uint64_t wait_ms = lease->options.lease_ms / (state->yielded_epoch == lease->lock.epoch ? 3 : 6);

    return state->yielded_epoch != 0 && lease->lock.owner == NO_SERVER &&
           clock_boottime_ms() - lease->seen_ms < wait_ms;
}

static void tick(struct server *server, uint64_t now_ms, struct coordinations *out)
{
    struct shared_state *state = server->shared;
    uint64_t unlogged = log_limit_take_suppressed(&state->lock_failures, clock_monotonic_ms(), false);

    if (unlogged > 0) {
        log_problem(server, state->lease.leading ? "leads" : "waits",
                    N_("further attempts to use the volume have failed"), unlogged);
    }
    if (state->lock_failed) {
        struct coordination retry = state->lock_retry;
        ask_lock(server, &retry);
    }
    if (now_ms >= state->next_links_ms && replication_leads(&server->replication) && owns_epoch(server)) {
        update_links(server);
    }
    if (!yield_without_broker(server, out) && !lets_others_go_first(server)) {
        lease_tick(&state->lease, clock_boottime_ms(), out);
    }
}

static void hear(struct server *server, const struct coordination_message *message, struct coordinations *out)
{
    lease_hear(&server->shared->lease, message, clock_boottime_ms(), out);
}

/* ---- leading ---- */

/* Runs in another thread, and reads only settings of the server. */
static void take_over(uv_work_t *work)
{
    struct server *server = work->data;
    struct takeover *takeover = &server->shared->takeover;
    struct log log; /* the server's own log is not thread-safe */

    (void)log_open(&log, &server->process.log.options, nullptr); /* on failure it logs to the screen only */
    takeover->code = volume_open_epoch(&takeover->store, server->shared->lock.folder, takeover->epoch, &log,
                                       &takeover->chat, &takeover->error);
    log_close(&log);
}

static void fail_to_lead(struct server *server, const struct error *why)
{
    log_problem(server, "cannot lead", why->text, 0);
    server_hear_coordination(server, &(struct coordination_message){.type = MESSAGE_DEPOSED});
}

/* The thread has loaded all changes that earlier leaders acknowledged. */
static void begin_to_lead(struct server *server)
{
    struct takeover *takeover = &server->shared->takeover;
    struct replication_actions actions = {};

    server->store = takeover->store;
    server->chat = takeover->chat;
    server_check_accounts(server);
    if (log_begin(&server->process.log, LOG_INFO, "recover")) {
        log_int(&server->process.log, "seq", chat_last_seq(&server->chat));
        log_int(&server->process.log, "epoch", chat_last_epoch(&server->chat));
        log_string(&server->process.log, "from", "volume");
        log_end(&server->process.log);
    }
    server_restore_clock(server);
    update_links(server);
    start_replication(server);
    replication_lead(&server->replication, takeover->epoch, &actions);
    server_do_replication(server, &actions);
    server_use_broker(server, replication_leads(&server->replication));
}

static void on_taken_over(uv_work_t *work, int status)
{
    struct takeover *takeover = container_of(work, struct takeover, work);
    struct server *server = work->data;
    bool wanted = !server->process.leaving && may_serve(server);

    (void)status; /* the work is never cancelled */
    takeover->busy = false;
    if (wanted && takeover->epoch == server->shared->lock.epoch && takeover->code == 0) {
        begin_to_lead(server);
    } else if (takeover->code == 0) { /* the lease expired meanwhile */
        store_close(&takeover->store);
        chat_free(&takeover->chat);
    }
    if (wanted && takeover->epoch != server->shared->lock.epoch) {
        server->mode->lead(server, server->shared->lock.epoch);
    } else if (wanted && takeover->code != 0) {
        fail_to_lead(server, &takeover->error);
    }
}

static void lead(struct server *server, int64_t epoch)
{
    struct takeover *takeover = &server->shared->takeover;

    if (!takeover->busy) { /* otherwise on_taken_over calls this function again */
        takeover->busy = true;
        takeover->epoch = epoch;
        takeover->chat = (struct chat){};
        takeover->work.data = server;
        uv_queue_work(&server->process.runtime.loop, &takeover->work, take_over, on_taken_over);
    }
}

static const char *reason_to_step_down(const struct server *server)
{
    if (server->process.leaving) {
        return N_("leads no more: it is stopping");
    }
    if (clock_boottime_ms() >= server->shared->lease.valid_until_ms) {
        return N_("leads no more: its lease has expired");
    }
    return N_("leads no more: it cannot serve");
}

/* Frees the chat. The next takeover reads it from the volume. */
static void step_down(struct server *server)
{
    server_log_epoch(server, "step_down", "follows", server->shared->lock.epoch, reason_to_step_down(server));
    server_forget_pending_writes(server, true);
    server_drop_outgoing(server);
    server_use_broker(server, false);
    store_close(&server->store);
    chat_free(&server->chat);
    memory_give_back(); /* the next takeover may use another thread's malloc arena */
    start_replication(server);
    server->disk = DISK_WRITABLE; /* the next epoch has files of its own */
}

/* On a full volume the leader stays, because no other server has more space. After any other failure it steps
 * down, and the next leader copies the readable data. */
static void suspend(struct server *server)
{
    bool begun = chat_last_epoch(&server->chat) == server->replication.epoch;

    if (server->disk == DISK_FULL && begun) {
        replication_rewind(&server->replication);
    } else {
        server_hear_coordination(server, &(struct coordination_message){.type = MESSAGE_DEPOSED});
    }
}

/* ---- leaving ---- */

static void leave(struct server *server, struct coordinations *out)
{
    lease_leave(&server->shared->lease, clock_boottime_ms(), out);
}

/* ---- no peers ---- */

static void ignore_action(struct server *, const struct replication_action *)
{
}

static void send_nothing(struct server *, unsigned, struct chat_message *, enum chat_direction)
{
}

static bool forward_nothing(struct server *, const struct text *, size_t)
{
    return false;
}

static const char *never_waits(const struct server *)
{
    return nullptr;
}

static void no_batches(struct server *)
{
}

const struct server_mode server_shared = {
    .read_settings = read_settings,
    .open_data = server_open_volume,
    .start = start_replication,
    .check_presence = check_presence,
    .tick = tick,
    .hear = hear,
    .may_serve = may_serve,
    .owns_epoch = owns_epoch,
    .lead = lead,
    .step_down = step_down,
    .coordinate = ask_lock,
    .suspend = suspend,
    .leave = leave,
    .do_member_action = ignore_action,
    .send_to_peer = send_nothing,
    .forward = forward_nothing,
    .waiting_reason = never_waits,
    .send_batches = no_batches,
    .drop_batches = no_batches,
};
