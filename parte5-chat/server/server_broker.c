/* A server's connection to the broker. The broker sends requests to every connected server, so a server that
 * must not answer clients disconnects. */
#include "common/base/words.h"
#include "parte5-chat/server/server.h"

void server_open_broker(struct server *server)
{
    const struct zmq_options options = {.type = ZMQ_DEALER,
                                        .linger_ms = PROCESS_LINGER_MS,
                                        .outage_ms = SERVER_OUTAGE_MS,
                                        .is_watched = true};

    process_read_endpoint(&server->process, "BROKER", SERVER_BROKER, server->broker_link.endpoint);
    process_open_socket(&server->process, &server->clients, options);
}

void server_use_broker(struct server *server, bool is_wanted)
{
    struct broker_link *link = &server->broker_link;
    struct error error;

    if (is_wanted && !link->is_wanted) {
        process_require(&server->process, zmq_socket_connect(&server->clients, link->endpoint, &error),
                        &error);
    } else if (!is_wanted && link->is_wanted) {
        zmq_socket_disconnect(&server->clients, link->endpoint);
    }
    link->is_wanted = is_wanted;
}

void server_watch_broker(struct server *server, uint64_t passed_ms)
{
    struct broker_link *link = &server->broker_link;
    struct zmq_connections now = zmq_socket_connections(&server->clients);

    link->is_up = link->is_wanted && now.is_up;
    link->was_lost = now.losses > link->losses || (link->was_lost && !link->is_up);
    link->losses = now.losses;
    link->down_ms = link->is_wanted && !link->is_up ? link->down_ms + passed_ms : 0;
}

void server_log_no_broker(struct server *server)
{
    if (log_begin(&server->process.log, LOG_WARNING, "unreachable")) {
        log_string(&server->process.log, "reason",
                   STRING_OF(N_("cannot connect to the broker at %s"), server->broker_link.endpoint));
        log_string(&server->process.log, "message", N_("this server lets another one lead"));
        log_end(&server->process.log);
    }
}
