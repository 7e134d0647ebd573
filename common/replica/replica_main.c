/* A replica's start and end: it connects the shell and the links to the gRPC service and to the part. */
#include "common/replica/replica.h"

#include "common/base/container_of.h"

/* ---- starting ---- */

/* In a group without recovery, a node also needs the names of the other members' queues. */
static int read_members(struct replica *replica, struct error *error)
{
    const struct links_group *group = &replica->links.group;
    struct text id = text_of(replica->shell.id);

    if (config_members("MEMBERS", id, replica->members, &replica->member_count, error) != 0) {
        return error->code;
    }
    for (size_t i = 0; i < replica->member_count && group->control == nullptr; i++) {
        char name[sizeof replica->shell.id];
        text_copy(name, sizeof name, replica->members[i]);
        if (links_queue(replica->member_queues[i], name, group->queue, error) != 0) {
            return error->code;
        }
    }
    return 0;
}

static int on_start(struct shell *shell, struct error *error)
{
    struct replica *replica = container_of(shell, struct replica, shell);

    if (read_members(replica, error) != 0 ||
        kv_service_open(&replica->service, &shell->runtime.loop, &shell->log, text_of(shell->id),
                        replica->port, error) != 0) {
        return error->code;
    }
    return replica->on_start(replica, error);
}

static void on_ready(struct links *links)
{
    const struct replica *replica = container_of(links, struct replica, links);

    if (log_begin(links->log, LOG_INFO, "ready")) {
        log_int(links->log, "port", replica->service.server.tcp.port);
        log_end(links->log);
    }
}

/* ---- running ---- */

static void on_state(struct links *links, const struct amqp_connection_state *state)
{
    struct replica *replica = container_of(links, struct replica, links);

    /* This node would acknowledge writes that it never gets. */
    replica->service.refusal = state->is_queue_taken ? replica->queue_conflict : nullptr;
    if (state->is_queue_taken) {
        text_copy(replica->queue_conflict, sizeof replica->queue_conflict, text_of(state->reason));
    }
    if (state->own_host != nullptr) {
        kv_service_set_host(&replica->service, state->own_host);
    }
    if (state->connected && replica->on_connected != nullptr) {
        replica->on_connected(replica, state->queue_made);
    }
}

static void on_tick(struct shell *shell, uint64_t now_ms)
{
    struct replica *replica = container_of(shell, struct replica, shell);

    requests_fail_calls(&replica->requests, now_ms, GRPC_DEADLINE_EXCEEDED,
                        "not done in time: it may or may not be done later");
    replica->on_tick(replica, now_ms);
}

/* ---- shutting down, in this order ---- */

static void on_leave(struct shell *shell)
{
    kv_service_close(&container_of(shell, struct replica, shell)->service);
}

static bool is_busy(struct shell *shell)
{
    return container_of(shell, struct replica, shell)->requests.count > 0;
}

static void on_closing(struct links *links)
{
    struct replica *replica = container_of(links, struct replica, links);

    requests_fail_calls(&replica->requests, UINT64_MAX, GRPC_UNAVAILABLE,
                        "the node is shutting down: the command may or may not be done");
}

static void on_closed(struct links *links)
{
    struct replica *replica = container_of(links, struct replica, links);

    if (replica->on_closed != nullptr) {
        replica->on_closed(replica);
    }
    shell_close(&replica->shell, replica->store.ordem_local, kv_store_count(&replica->store));
}

static void on_stop(struct shell *shell)
{
    struct replica *replica = container_of(shell, struct replica, shell);

    kv_service_free(&replica->service);
    kv_store_free(&replica->store);
    recent_free(&replica->applied);
    recent_free(&replica->reads);
    recent_free(&replica->submitted);
    recent_free(&replica->copies);
    buffer_free(&replica->snapshot);
    replica->on_stop(replica);
}

int replica_main(struct replica *replica, int argc, char **argv)
{
    struct shell *shell = &replica->shell;
    struct links *links = &replica->links;

    replica->requests.store = &replica->store;

    links->on_ready = on_ready;
    links->on_state = on_state;
    links->on_closing = on_closing;
    links->on_closed = on_closed;

    shell->links = links;
    shell->address = replica->service.address;
    shell->on_start = on_start;
    shell->on_tick = on_tick;
    shell->on_leave = on_leave;
    shell->is_busy = is_busy;
    shell->on_stop = on_stop;
    return shell_main(shell, argc, argv);
}
