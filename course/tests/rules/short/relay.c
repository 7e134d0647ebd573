/* Eager reliable broadcast, for Parte 1: each node relays a command when it first gets it. */
#include "common/short/multicast.h"
#include "common/short/short.h"

#include <string.h>

static cJSON *seen;

static void submit(cJSON *command)
{
    multicast_send(command);
}

static void receive(cJSON *command)
{
    const char *id = command_string(command, "message_uuid");

    if (cJSON_HasObjectItem(seen, id)) {
        return;
    }
    cJSON_AddTrueToObject(seen, id);
    if (strcmp(command_string(command, "sender_id"), node_name()) != 0) {
        multicast_send(command);
    }
    node_deliver(command);
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    seen = cJSON_CreateObject();
    multicast_join(receive);
    keyboard_open(submit);
    return node_run();
}
