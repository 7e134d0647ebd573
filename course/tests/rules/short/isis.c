/* ISIS: all nodes propose a time, and the writer announces the largest. */
#include "common/short/short.h"

#include <string.h>
#include <sys/param.h>

#define TICK 100 /* a time ends with the index of the node that has proposed it */

static int latest;
static cJSON *held, *proposals, *largest; /* each by id */

static int number(const cJSON *object, const char *field)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, field);

    return item != nullptr ? item->valueint : 0;
}

static int own_index(void)
{
    int index = 0;

    while (strcmp(node_member(index), node_name()) != 0) {
        index++;
    }
    return index;
}

static cJSON *time_new(const char *kind, const char *id, int time)
{
    cJSON *message = control_new(kind);

    cJSON_AddStringToObject(message, "id", id);
    command_set_number(message, "time", time);
    return message;
}

static void submit(cJSON *command)
{
    broker_broadcast(command);
}

static void receive(cJSON *command)
{
    const char *id = command_string(command, "message_uuid");

    latest = (latest / TICK + 1) * TICK + own_index();
    command_set_number(command, "time", latest);
    cJSON_AddItemToObject(held, id, cJSON_Duplicate(command, true));
    cJSON *proposal = time_new("propose", id, latest);
    broker_send(command_string(command, "sender_id"), proposal);
    cJSON_Delete(proposal);
}

static void on_proposal(const char *id, int time)
{
    command_set_number(proposals, id, number(proposals, id) + 1);
    command_set_number(largest, id, MAX(number(largest, id), time));
    if (node_member(number(proposals, id)) == nullptr) {
        cJSON *final = time_new("final", id, number(largest, id));
        broker_broadcast(final);
        cJSON_Delete(final);
    }
}

static void on_final(const char *id, int time)
{
    latest = MAX(latest, time);
    command_set_number(cJSON_GetObjectItem(held, id), "time", time);
    command_set_number(cJSON_GetObjectItem(held, id), "final", 1);
    while (held->child != nullptr) {
        cJSON *oldest = held->child;
        for (cJSON *each = oldest; each != nullptr; each = each->next) {
            oldest = number(each, "time") < number(oldest, "time") ? each : oldest;
        }
        if (number(oldest, "final") == 0) {
            return;
        }
        node_deliver(oldest);
        cJSON_Delete(cJSON_DetachItemViaPointer(held, oldest));
    }
}

static void on_control(cJSON *message)
{
    if (control_is(message, "propose")) {
        on_proposal(command_string(message, "id"), number(message, "time"));
    } else {
        on_final(command_string(message, "id"), number(message, "time"));
    }
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    broker_connect("kv_commands");
    held = cJSON_CreateObject();
    proposals = cJSON_CreateObject();
    largest = cJSON_CreateObject();
    broker_subscribe(receive);
    broker_consume(node_name(), nullptr);
    control_listen(on_control);
    keyboard_open(submit);
    return node_run();
}
