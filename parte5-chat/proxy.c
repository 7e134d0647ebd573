/* The proxy forwards publications, so servers need not know the subscribers.
 *
 *     server (PUB) ---> XSUB [topic][publication] ---> XPUB ---> the clients (SUB) of that topic
 *             [1] <---                                      <--- [1 topic] or [0 topic]
 *
 * The proxy subscribes to everything. It does not forward the clients' subscriptions, because they could fill
 * the servers' memory. libzmq keeps them at the proxy, without a limit, while the client is connected.
 *
 * A slow subscriber may lose publications once more than ZMQ_HIGH_WATER of them are queued for it. Other
 * subscribers are not affected. Our client fetches the missed messages from the history (rules/reader.c).
 *
 * The proxy also remembers the id of a shared volume, for servers that start (server/server_volume.c). */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "parte5-chat/process/file_limit.h"
#include "parte5-chat/rules/names.h"
#include "parte5-chat/wire/volume_message.h"

#include <stdlib.h>

#define SUBSCRIPTION_MAX  (NAME_MAX_LENGTH + 64) /* bytes: a topic or a ZeroMQ command */
#define VOLUME_HOLD_TICKS 40 /* two seconds: after this silence, another volume may replace the known one */

struct proxy {
    struct chat_process process;
    struct zmq_socket servers, clients;
    struct file_limit file_limit;
    char volume_id[UUID_LENGTH + 1]; /* that of the chat's volume, or empty */
    uint64_t volume_quiet_ticks;     /* since a server last repeated it */
};

/* Remembers an id. Answers the question for it, and contradicts a server of another volume. An XSUB socket
 * sends the answer to all servers. */
static void handle_volume_message(struct proxy *proxy, struct text id)
{
    bool is_held = proxy->volume_id[0] != '\0' && proxy->volume_quiet_ticks < VOLUME_HOLD_TICKS;

    if (id.length > 0 && (!is_held || text_is(id, proxy->volume_id))) {
        text_copy(proxy->volume_id, sizeof proxy->volume_id, id);
        proxy->volume_quiet_ticks = 0;
        return;
    }
    struct volume_message answer = volume_message_of(proxy->volume_id);
    struct text frame = text_of(answer.text);
    (void)zmq_socket_send(&proxy->servers, &frame, 1, nullptr); /* a server repeats its question */
}

static void on_publication(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct proxy *proxy = container_of(socket, struct proxy, servers);
    struct text id;

    if (volume_message_read(frames[0], &id)) {
        handle_volume_message(proxy, id);
    } else {
        (void)zmq_socket_send(&proxy->clients, frames, count, nullptr); /* on_tick logs the losses */
    }
}

static void on_tick(struct chat_process *process, uint64_t)
{
    struct proxy *proxy = container_of(process, struct proxy, process);
    struct zmq_socket *clients = &proxy->clients;

    proxy->volume_quiet_ticks++;
    process_watch_servers(process, &proxy->servers, N_("no server is connected: nothing is published"));
    if (clients->overflows > 0 && log_begin(&process->log, LOG_WARNING, "discard")) {
        log_string(&process->log, "reason", N_("a subscriber does not read as fast as others publish"));
        log_int(&process->log, "times", (int64_t)clients->overflows);
        log_end(&process->log);
    }
    clients->overflows = 0;
}

static void on_leave(struct chat_process *process)
{
    file_limit_stop(&container_of(process, struct proxy, process)->file_limit);
}

int proxy_main(void)
{
    static struct proxy proxy = {.process = {.role = "proxy", .on_tick = on_tick, .on_leave = on_leave},
                                 .servers = {.on_message = on_publication}};
    const struct zmq_options servers = {.type = ZMQ_XSUB, .is_watched = true};
    const struct zmq_options clients = {.type = ZMQ_XPUB,
                                        .linger_ms = PROCESS_LINGER_MS,
                                        .frame_max = SUBSCRIPTION_MAX};
    const struct text subscribe_to_all = {"\1", 1};
    const struct text subscription = text_of(VOLUME_SUBSCRIPTION);
    struct chat_process *process = &proxy.process;
    struct error error;

    process_open(process);
    process_listen(process, &proxy.servers, servers, "SERVERS_PORT", 5557);
    process_require(process, zmq_socket_send(&proxy.servers, &subscribe_to_all, 1, &error), &error);
    process_require(process, zmq_socket_send(&proxy.servers, &subscription, 1, &error), &error);
    process_listen(process, &proxy.clients, clients, "CLIENTS_PORT", 5558);
    file_limit_watch(&proxy.file_limit, process, &proxy.clients);
    process_run(process);
    return EXIT_SUCCESS;
}
