/* The first stage of a fault_link. A command of a kind that NET_HOLD names waits here, until NET_NEXT
 * releases, drops or duplicates it, or until the hold ends. fault_watch.h keeps the list and the numbers. */
#include "common/net/faults/fault_link_stages.h"

#include "common/base/container_of.h"
#include "common/log/event.h"
#include "common/memory.h"

#include <stdlib.h>

struct held_command {
    struct held_message held;
    struct message *message; /* holds a reference */
    struct receipt receipt;
    struct text sender; /* the bytes follow this struct */
};

static void free_held(struct held_command *command)
{
    message_unref(command->message);
    free(command);
}

static void describe_held(struct held_message *held, struct log *log)
{
    const struct held_command *command = container_of(held, struct held_command, held);

    log_text(log, "peer", command->sender);
    event_add_command(log, command->message);
}

static void on_order(struct fault_watch *watch, struct held_message *held, enum fault_order order)
{
    struct fault_link *link = container_of(watch, struct fault_link, watch);
    struct held_command *command = container_of(held, struct held_command, held);

    if (order == FAULT_DUPLICATE) { /* the copy is held under a new number */
        hold_stage_receive(link, command->sender, command->message, (struct receipt){});
    }
    if (order == FAULT_DROP) {
        event_fault(link->log, command->message, "loss", -1);
    } else {
        network_stage_receive(link, command->sender, command->message, command->receipt);
    }
    free_held(command);
}

void hold_stage_receive(struct fault_link *link, struct text sender, struct message *message,
                        struct receipt receipt)
{
    const char *kind = command_traits(message->command_type).kind;

    if (!link->watch.active || !fault_watch_holds(&link->watch, kind)) {
        network_stage_receive(link, sender, message, receipt);
        return;
    }
    struct held_command *command = memory_new(sizeof *command + sender.length);
    *command = (struct held_command){.held = {kind, describe_held, on_order},
                                     .message = message_ref(message),
                                     .receipt = receipt};
    texts_copy(&command->sender, (char *)(command + 1), &sender, 1);
    fault_watch_hold(&link->watch, &command->held);
}

void hold_stage_drop(struct fault_link *link)
{
    struct held_message *held;

    while ((held = fault_watch_take(&link->watch)) != nullptr) {
        free_held(container_of(held, struct held_command, held));
    }
}
