#include "common/actions.h"

#include "common/memory.h"

#include <stdlib.h>

/* Takes over the caller's reference. */
static void append(struct actions *actions, enum action_type type, struct message *message)
{
    *memory_add(actions->items, actions->count, actions->capacity) = (struct action){type, message};
}

void actions_add(struct actions *actions, enum action_type type, struct message *message)
{
    if (message == nullptr) {
        append(actions, type, nullptr);
    } else if (type == ACTION_SEND && message->route.receiver_id.bytes != nullptr) {
        append(actions, type, message_address(message, (struct text){})); /* it came by unicast */
    } else {
        append(actions, type, message_ref(message));
    }
}

void actions_send_to(struct actions *actions, struct message *message, struct text node)
{
    /* An absent name, such as the one after the last member, must not turn into a broadcast. */
    append(actions, ACTION_SEND, message_address(message, node.bytes != nullptr ? node : text_of("")));
}

void actions_clear(struct actions *actions)
{
    for (size_t i = 0; i < actions->count; i++) {
        message_unref(actions->items[i].message);
    }
    actions->count = 0;
}

void actions_free(struct actions *actions)
{
    actions_clear(actions);
    free(actions->items);
    *actions = (struct actions){};
}
