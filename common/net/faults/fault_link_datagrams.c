/* The faults of a fault_link that carries datagrams. Each datagram is lost, duplicated or delayed on its own,
 * and each delayed copy has its own timer. So datagrams may overtake each other.
 *
 * A datagram that NET_REORDER chooses also waits for the sender's next one, for at most
 * FAULT_LINK_OVERTAKEN_MS. */
#include "common/net/faults/fault_link_stages.h"

#include "common/base/container_of.h"
#include "common/log/event.h"
#include "common/memory.h"

#include <stdlib.h>
#include <utlist.h>

struct delayed_datagram {
    uv_timer_t timer;
    struct fault_link *link;
    struct message *message; /* holds a reference */
    bool awaits_next;        /* the sender's next message is to overtake this one */
    struct delayed_datagram *prev, *next;
};

static void on_timer_closed(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct delayed_datagram, timer));
}

static void delayed_end(struct delayed_datagram *delayed)
{
    DL_DELETE(delayed->link->delayed, delayed);
    delayed->link->delayed_count--;
    message_unref(delayed->message);
    uv_close((uv_handle_t *)&delayed->timer, on_timer_closed);
}

static void on_due(uv_timer_t *timer)
{
    struct delayed_datagram *delayed = container_of(timer, struct delayed_datagram, timer);

    if (delayed->awaits_next) { /* no message overtook it in time */
        event_fault(delayed->link->log, delayed->message, "delay", FAULT_LINK_OVERTAKEN_MS);
    }
    lag_stage_receive(delayed->link, delayed->message, (struct receipt){});
    delayed_end(delayed);
}

static void start_timer(struct delayed_datagram *delayed, uint32_t delay_ms)
{
    /* libuv counts from the start of this turn of the loop, which may have been a while ago. */
    uv_update_time(delayed->link->loop);
    uv_timer_start(&delayed->timer, on_due, delay_ms, 0);
}

static void deliver_later(struct fault_link *link, struct message *message, uint32_t delay_ms,
                          bool awaits_next)
{
    if (link->delayed_count >= FAULT_LINK_DELAYED_MAX) {
        event_fault(link->log, message, "loss", -1);
        return;
    }
    struct delayed_datagram *delayed = memory_new(sizeof *delayed);
    delayed->link = link;
    delayed->message = message_ref(message);
    delayed->awaits_next = awaits_next;
    DL_APPEND(link->delayed, delayed);
    link->delayed_count++;
    uv_timer_init(link->loop, &delayed->timer);
    start_timer(delayed, awaits_next ? delay_ms + FAULT_LINK_OVERTAKEN_MS : delay_ms);
}

/* `next` arrives in `delay_ms`. Schedules the datagrams that it overtakes right after it: timers with equal
 * deadlines fire in the order in which they were started. */
static void release_overtaken(struct fault_link *link, const struct message *next, uint32_t delay_ms)
{
    struct delayed_datagram *other;

    for (struct delayed_datagram *delayed = link->delayed; delayed != nullptr; delayed = other) {
        other = delayed->next;
        if (delayed->awaits_next &&
            text_equal(message_last_sender(delayed->message), message_last_sender(next))) {
            delayed->awaits_next = false;
            event_fault(link->log, delayed->message, "reorder", -1);
            if (delay_ms > 0) {
                start_timer(delayed, delay_ms);
            } else {
                on_due(&delayed->timer);
            }
        }
    }
}

void datagram_stage_receive(struct fault_link *link, struct text sender, struct message *message)
{
    struct fault_plan plan = faults_plan(&link->faults, sender);
    if (plan.cut || plan.lost) {
        event_fault(link->log, message, plan.cut ? "partition" : "loss", -1);
    }
    for (unsigned copy = 0; copy < plan.copies; copy++) {
        uint32_t delay_ms = plan.delay_ms[copy];
        if (copy > 0) {
            event_fault(link->log, message, "duplicate", delay_ms);
        } else if (delay_ms > 0) {
            event_fault(link->log, message, "delay", delay_ms);
        }
        if (delay_ms > 0 || plan.overtaken) {
            deliver_later(link, message, delay_ms, plan.overtaken);
        } else {
            lag_stage_receive(link, message, (struct receipt){});
        }
    }
    if (link->faults.settings.reorder > 0 && plan.copies > 0 && !plan.overtaken) {
        release_overtaken(link, message, plan.delay_ms[0]);
    }
}

void datagram_stage_drop(struct fault_link *link)
{
    while (link->delayed != nullptr) {
        delayed_end(link->delayed);
    }
}
