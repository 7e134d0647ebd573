/* The functions of common/short/broker.c and common/short/multicast.c, on the engine's network. */
#include "lab/try/short/inside/inside.h"

#include "common/short/multicast.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One of the two is set. */
struct handler {
    command_handler *of_commands;
    datagram_handler *of_bytes;
};

static void on_message(void *context, const char *bytes, size_t length, unsigned)
{
    const struct handler *handler = context;

    if (handler->of_bytes != nullptr) {
        handler->of_bytes(bytes, length);
    } else {
        network_arrive(bytes, length, handler->of_commands);
    }
}

static void listen_at(const char *address, struct handler handler)
{
    struct handler *context = allocate(sizeof *context);

    *context = handler;
    inside_listen(address, on_message, context);
}

static void send_to(const char *address, const cJSON *message)
{
    char *json = inside_print(message);
    struct act act = {ACT_SEND, .length = strlen(json)};

    snprintf(act.address, sizeof act.address, "%s", address);
    inside_output(act, json);
    free(json);
}

/* ---- broker.c ---- */

static bool is_connected;

static void check_connection(void)
{
    if (!is_connected) {
        inside_refuse(_("Call broker_connect before any other function of the broker."));
    }
}

static const char *queue_address(const char *queue)
{
    static char address[ADDRESS_SIZE];

    snprintf(address, sizeof address, ADDRESS_QUEUE "%s", queue);
    return address;
}

void broker_connect(const char *)
{
    if (is_connected) {
        inside_refuse(_("Call broker_connect only once: a process has one exchange."));
    }
    is_connected = true;
}

void broker_broadcast(const cJSON *command)
{
    check_connection();
    node_report_send(command);
    send_to(ADDRESS_EXCHANGE, command);
}

void broker_subscribe(command_handler *handler)
{
    check_connection();
    listen_at(ADDRESS_EXCHANGE, (struct handler){.of_commands = handler});
}

void broker_send(const char *queue, const cJSON *command)
{
    check_connection();
    node_report_send(command);
    send_to(queue_address(queue), command);
}

void broker_consume(const char *queue, command_handler *handler)
{
    check_connection();
    listen_at(queue_address(queue), (struct handler){.of_commands = handler});
}

/* ---- multicast.c ---- */

static bool has_joined;

void multicast_open(int, datagram_handler *handler)
{
    has_joined = true;
    listen_at(ADDRESS_MULTICAST, (struct handler){.of_bytes = handler});
}

void multicast_join(command_handler *handler)
{
    has_joined = true;
    listen_at(ADDRESS_MULTICAST, (struct handler){.of_commands = handler});
}

void multicast_send_json(const cJSON *message)
{
    if (!has_joined) {
        inside_refuse(_("Join the group before you send to it."));
    }
    send_to(ADDRESS_MULTICAST, message);
}

void multicast_send(const cJSON *command)
{
    node_report_send(command);
    multicast_send_json(command);
}
