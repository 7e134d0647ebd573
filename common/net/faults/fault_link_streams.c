/* The faults of a fault_link that carries streams. Each sender has one queue (stalls.h). A fault delays a
 * message and all that follow it in that queue, so the stream keeps its order.
 *
 * NET_REORDER is the exception. A message that it chooses waits for at most FAULT_LINK_OVERTAKEN_MS longer.
 * If the sender's next message is due within that time, the two swap places. */
#include "common/net/faults/fault_link_stages.h"

#include "common/base/container_of.h"
#include "common/log/event.h"
#include "common/memory.h"

#include <stdlib.h>
#include <sys/param.h>

/* A message on a stalled stream. */
struct stalled_message {
    struct stalled stalled;
    struct message *message; /* holds a reference */
    struct receipt receipt;
    uint64_t alone_ms; /* the due time without the wait for an overtaking message; 0 if it does not wait */
};

static void free_queued(struct stalled_message *queued)
{
    message_unref(queued->message);
    free(queued);
}

static void on_stream_due(struct stalls *stalls, struct stalled *stalled)
{
    struct fault_link *link = container_of(stalls, struct fault_link, stalls);
    struct stalled_message *queued = container_of(stalled, struct stalled_message, stalled);

    if (queued->alone_ms > 0) { /* no message overtook it in time */
        event_fault(link->log, queued->message, "delay", FAULT_LINK_OVERTAKEN_MS);
    }
    lag_stage_receive(link, queued->message, queued->receipt);
    free_queued(queued);
}

/* Swaps the two messages if `earlier` is to be overtaken and `next` is due in time. */
static void overtake(struct fault_link *link, struct stalled_message *earlier, struct stalled_message *next,
                     uint64_t *due_ms)
{
    if (earlier->alone_ms == 0 || *due_ms > earlier->stalled.due_ms) {
        return;
    }
    const struct stalled_message overtaken = *earlier;

    event_fault(link->log, overtaken.message, "reorder", -1);
    earlier->message = next->message;
    earlier->receipt = next->receipt;
    earlier->alone_ms = 0;
    earlier->stalled.due_ms = *due_ms;
    next->message = overtaken.message;
    next->receipt = overtaken.receipt;
    *due_ms = MAX(*due_ms, overtaken.alone_ms);
}

void stream_stage_receive(struct fault_link *link, struct text sender, struct message *message,
                          struct receipt receipt)
{
    struct stall stall;
    bool must_queue = stalls_decide(&link->stalls, sender, &stall);

    if (stall.fault != nullptr) {
        event_fault(link->log, message, stall.fault, stall.delay_ms);
    }
    if (link->keeps_order) {
        stall.overtaken = false;
    }
    if (!must_queue && !stall.overtaken) {
        lag_stage_receive(link, message, receipt);
        return;
    }
    struct stalled *before = stalls_last(&link->stalls, sender);
    struct stalled_message *queued = memory_new(sizeof *queued);
    *queued = (struct stalled_message){.message = message_ref(message), .receipt = receipt};
    if (stall.overtaken) {
        queued->alone_ms = before != nullptr ? MAX(before->due_ms, stall.due_ms) : stall.due_ms;
        stall.due_ms = queued->alone_ms + FAULT_LINK_OVERTAKEN_MS;
    } else if (before != nullptr) {
        overtake(link, container_of(before, struct stalled_message, stalled), queued, &stall.due_ms);
    }
    stalls_add(&link->stalls, sender, &queued->stalled, stall.due_ms);
}

void stream_stage_open(struct fault_link *link)
{
    link->stalls.on_due = on_stream_due;
    stalls_open(&link->stalls, link->loop, &link->faults);
}

void stream_stage_drop(struct fault_link *link)
{
    struct stalled *stalled;

    while ((stalled = stalls_take(&link->stalls)) != nullptr) {
        free_queued(container_of(stalled, struct stalled_message, stalled));
    }
}
