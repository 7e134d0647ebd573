/* Chain replication: a command enters at the first node, and each node passes it to the next. */
#include "common/short/short.h"

#include <string.h>

static void submit(cJSON *command)
{
    broker_send(node_member(0), command);
}

static void receive(cJSON *command)
{
    node_deliver(command);
    for (int i = 1; node_member(i) != nullptr; i++) {
        if (strcmp(node_member(i - 1), node_name()) == 0) {
            broker_send(node_member(i), command);
        }
    }
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    broker_connect("kv_commands");
    broker_consume(node_name(), receive);
    keyboard_open(submit);
    return node_run();
}
