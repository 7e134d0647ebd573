/* A token that moves on request, by broadcast. Its holder numbers and publishes its own commands. */
#include "common/short/short.h"

#include <string.h>

static cJSON *waiting;
static cJSON *asked; /* by node: its requests */
static cJSON *token; /* or nullptr; it has the last number and, by node, the requests that it has served */

static int number(const cJSON *object, const char *field)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, field);

    return item != nullptr ? item->valueint : 0;
}

static void pass_token(const char *to)
{
    cJSON *message = control_new("token");

    command_set_number(token, to, number(token, to) + 1);
    cJSON_AddStringToObject(message, "to", to);
    cJSON_AddItemToObject(message, "token", token);
    token = nullptr;
    broker_broadcast(message);
    cJSON_Delete(message);
}

static void use_token(void)
{
    while (token != nullptr && waiting->child != nullptr) {
        command_set_number(token, "seq", command_seq(token) + 1);
        command_set_number(waiting->child, "seq", command_seq(token));
        broker_broadcast(waiting->child);
        cJSON_DeleteItemFromArray(waiting, 0);
    }
    for (int i = 0; token != nullptr && node_member(i) != nullptr; i++) {
        if (number(asked, node_member(i)) > number(token, node_member(i))) {
            pass_token(node_member(i));
        }
    }
}

static void submit(cJSON *command)
{
    if (token == nullptr && waiting->child == nullptr) {
        cJSON *request = control_new("ask");
        broker_broadcast(request);
        cJSON_Delete(request);
    }
    cJSON_AddItemToArray(waiting, cJSON_Duplicate(command, true));
    use_token();
}

static void on_control(cJSON *message)
{
    const char *sender = command_string(message, "sender_id");

    if (control_is(message, "ask")) {
        command_set_number(asked, sender, number(asked, sender) + 1);
    } else if (strcmp(command_string(message, "to"), node_name()) == 0) {
        token = cJSON_DetachItemFromObject(message, "token");
    }
    use_token();
}

static void receive(cJSON *command)
{
    static cJSON *held[SEQ_MAX + 2];
    static int next_seq = 1;

    command_replace(&held[command_seq(command)], command);
    while (held[next_seq] != nullptr) {
        node_deliver(held[next_seq++]);
    }
}

int main(int argc, char **argv)
{
    static const char *const roles[] = {"node", nullptr};

    node_start(argc, argv, roles);
    broker_connect("kv_commands");
    waiting = cJSON_CreateArray();
    asked = cJSON_CreateObject();
    token = strcmp(node_name(), node_member(0)) == 0 ? cJSON_CreateObject() : nullptr;
    broker_subscribe(receive);
    control_listen(on_control);
    keyboard_open(submit);
    return node_run();
}
