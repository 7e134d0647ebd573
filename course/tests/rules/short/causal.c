/* Causal broadcast, with vector clocks. */
#include "common/short/short.h"

static cJSON *delivered, *held;

static int number(const cJSON *object, const char *field)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, field);

    return item != nullptr ? item->valueint : 0;
}

static void submit(cJSON *command)
{
    static int sent;
    cJSON *clock = cJSON_Duplicate(delivered, true);

    command_set_number(clock, node_name(), sent++);
    cJSON_AddItemToObject(command, "after", clock);
    broker_broadcast(command);
}

static bool is_ready(const cJSON *command)
{
    for (int i = 0; node_member(i) != nullptr; i++) {
        if (number(cJSON_GetObjectItem(command, "after"), node_member(i)) >
            number(delivered, node_member(i))) {
            return false;
        }
    }
    return true;
}

static void receive(cJSON *command)
{
    cJSON_AddItemToArray(held, cJSON_Duplicate(command, true));
    for (cJSON *next = held->child; next != nullptr;) {
        if (!is_ready(next)) {
            next = next->next;
            continue;
        }
        const char *sender = command_string(next, "sender_id");
        command_set_number(delivered, sender, number(delivered, sender) + 1);
        node_deliver(next);
        cJSON_Delete(cJSON_DetachItemViaPointer(held, next));
        next = held->child;
    }
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    broker_connect("kv_commands");
    delivered = cJSON_CreateObject();
    held = cJSON_CreateArray();
    broker_subscribe(receive);
    keyboard_open(submit);
    return node_run();
}
