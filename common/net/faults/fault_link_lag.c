/* The last stage of a fault_link. A command from another node waits for LAG_MS, and then reaches this node.
 * All such commands wait in one queue, so they keep their order. */
#include "common/net/faults/fault_link_stages.h"

#include "common/base/container_of.h"
#include "common/log/event.h"
#include "common/memory.h"

#include <stdlib.h>

struct lagging_message {
    struct stalled stalled;
    struct message *message; /* holds a reference */
    struct receipt receipt;
};

static void free_queued(struct lagging_message *queued)
{
    message_unref(queued->message);
    free(queued);
}

static void on_lag_over(struct stalls *lagging, struct stalled *stalled)
{
    struct fault_link *link = container_of(lagging, struct fault_link, lagging);
    struct lagging_message *queued = container_of(stalled, struct lagging_message, stalled);

    link->on_message(link, queued->message, queued->receipt);
    free_queued(queued);
}

/* Passes a message that has crossed the network to the node: at once, or after LAG_MS. */
void lag_stage_receive(struct fault_link *link, struct message *message, struct receipt receipt)
{
    if (link->lag_ms == 0 || text_equal(message_last_sender(message), link->faults.self)) {
        link->on_message(link, message, receipt);
        return;
    }
    struct lagging_message *queued = memory_new(sizeof *queued);
    *queued = (struct lagging_message){.message = message_ref(message), .receipt = receipt};
    event_fault(link->log, message, "delay", link->lag_ms);
    /* The stream has this node's name, so that no partition stalls it. */
    stalls_add(&link->lagging, link->faults.self, &queued->stalled,
               uv_now(link->loop) + (uint64_t)link->lag_ms);
}

/* First hands over the commands that wait. So no later command overtakes them, and no command waits longer
 * than fault_link_longest_delay_ms says. */
void lag_stage_change(struct fault_link *link, int64_t lag_ms)
{
    struct stalled *stalled;

    while (lag_ms != link->lag_ms && (stalled = stalls_take(&link->lagging)) != nullptr) {
        on_lag_over(&link->lagging, stalled);
    }
    link->lag_ms = lag_ms;
}

void lag_stage_open(struct fault_link *link)
{
    link->lagging.on_due = on_lag_over;
    stalls_open(&link->lagging, link->loop, &link->faults);
}

void lag_stage_drop(struct fault_link *link)
{
    struct stalled *stalled;

    while ((stalled = stalls_take(&link->lagging)) != nullptr) {
        free_queued(container_of(stalled, struct lagging_message, stalled));
    }
}
