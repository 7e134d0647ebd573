#include "lab/plan/fault_defaults.h"

#include "common/base/min_max.h"

#define TAIL_MS 1000 /* the planned time of sending after the last event */

#define CHAT_TIMEOUT_MS       3000 /* the servers' default of HEARTBEAT_TIMEOUT_MS */
#define CHAT_TIMEOUT_LEAST_MS 300  /* below it, a busy machine would cause elections */

/* A takeover needs up to two timeouts. Both primaries then get as long to accept posts. */
#define TIMEOUTS_PER_PARTITION 4

void fault_defaults_set_pace(struct run_options *options)
{
    const struct schedule *schedule = &options->schedule;

    if (schedule->count == 0) {
        return;
    }
    uint64_t duration_ms = (uint64_t)schedule->events[schedule->count - 1].at_ms + TAIL_MS;
    uint64_t rate = (uint64_t)(options->operations / options->writers) * 1000 / duration_ms;

    options->rate = (unsigned)MIN(MAX(rate, 1), options->rate);
    options->outlasts_faults = true;
}

/* Returns UINT32_MAX without a partition. */
static uint32_t shortest_partition_ms(const struct schedule *schedule)
{
    uint32_t shortest_ms = UINT32_MAX;

    for (size_t i = 0; i < schedule->count; i++) {
        size_t end = schedule_find_end(schedule, i);
        if (schedule->events[i].action == SCHEDULE_PARTITION && end < schedule->count) {
            shortest_ms = MIN(shortest_ms, schedule->events[end].at_ms - schedule->events[i].at_ms);
        }
    }
    return shortest_ms;
}

void fault_defaults_set_chat_timeout(struct run_options *options)
{
    const struct part_plan *plan = part_plan_find(options->part);

    if (!part_is_chat(plan) || plan->shares || options->is_short) {
        return;
    }
    /* The network's delay alone must cause no timeout. */
    uint64_t least_ms = MAX(CHAT_TIMEOUT_LEAST_MS, CHAT_HEARTBEAT_PER_REPLICATION * run_attempt_ms(options));
    uint64_t timeout_ms = MAX(shortest_partition_ms(&options->schedule) / TIMEOUTS_PER_PARTITION, least_ms);

    if (timeout_ms < CHAT_TIMEOUT_MS) {
        options->chat_timeout_ms = (uint32_t)timeout_ms;
    }
}
