/* A sequencer inside a node: the first node publishes all commands. */
#include "common/short/short.h"

static void submit(cJSON *command)
{
    broker_send(node_member(0), command);
}

static void publish(cJSON *command)
{
    broker_broadcast(command);
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    broker_connect("kv_commands");
    broker_subscribe(node_deliver);
    broker_consume(node_name(), publish);
    keyboard_open(submit);
    return node_run();
}
