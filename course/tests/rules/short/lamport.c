/* Lamport's totally ordered multicast: a node delivers the oldest command once all have acknowledged it. */
#include "common/short/short.h"

#include <string.h>
#include <sys/param.h>

static int logical_time;
static cJSON *held;
static cJSON *acks; /* by id: how many */

static int number(const cJSON *object, const char *field)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, field);

    return item != nullptr ? item->valueint : 0;
}

static bool is_older(const cJSON *one, const cJSON *other)
{
    if (number(one, "time") != number(other, "time")) {
        return number(one, "time") < number(other, "time");
    }
    return strcmp(command_string(one, "sender_id"), command_string(other, "sender_id")) < 0;
}

static void deliver_in_order(void)
{
    while (held->child != nullptr) {
        cJSON *oldest = held->child;
        for (cJSON *each = oldest; each != nullptr; each = each->next) {
            oldest = is_older(each, oldest) ? each : oldest;
        }
        bool lacks_ack = node_member(number(acks, command_string(oldest, "message_uuid"))) != nullptr;
        if (lacks_ack) {
            return;
        }
        node_deliver(oldest);
        cJSON_Delete(cJSON_DetachItemViaPointer(held, oldest));
    }
}

static void submit(cJSON *command)
{
    command_set_number(command, "time", ++logical_time);
    broker_broadcast(command);
}

static void receive(cJSON *command)
{
    cJSON *ack = control_new("ack");

    logical_time = MAX(logical_time, number(command, "time"));
    cJSON_AddItemToArray(held, cJSON_Duplicate(command, true));
    cJSON_AddStringToObject(ack, "id", command_string(command, "message_uuid"));
    broker_broadcast(ack);
    cJSON_Delete(ack);
}

static void on_ack(cJSON *ack)
{
    const char *id = command_string(ack, "id");

    command_set_number(acks, id, number(acks, id) + 1);
    deliver_in_order();
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    broker_connect("kv_commands");
    held = cJSON_CreateArray();
    acks = cJSON_CreateObject();
    broker_subscribe(receive);
    control_listen(on_ack);
    keyboard_open(submit);
    return node_run();
}
