/* Holds a failover test's clock until the group is ready for the next event. failover_timing.h has the
 * rule. */
#include "lab/run/failover_timing.h"

#define SILENCE_MS 10000
#define SAMPLE_MS  25 /* between two looks at the members' states in /proc, which are expensive */

/* The wait for deliveries comes this long before the kill. The replicas need that time to acknowledge them to
 * the broker, which would otherwise deliver them again. */
#define BEFORE_KILL_MS 250

/* If the machine delays the members this long, their own timeouts may make a command fail. */
#define SLOW_MS 1000

static bool is_under_way(struct clients *clients)
{
    struct group *group = clients->group;

    if (!group_is_ready(group) || clients->done == 0) {
        return false;
    }
    for (size_t i = 0; i < group->count; i++) {
        if (group->members[i].kind == group->plan->applies && group->members[i].seq == 0) {
            return false;
        }
    }
    return true;
}

static bool lacks_evidence(const struct failover_timing *timing, struct clients *clients, int64_t in_ms)
{
    if (timing->is_down) {
        return in_ms <= 0 && run_expects_answers(clients->options) && clients_await_answer(clients);
    }
    return in_ms <= BEFORE_KILL_MS && !is_under_way(clients);
}

/* Measures the time in which the member is down, beginning anew with each kill. */
static void follow_outage(struct failover_timing *timing, bool is_down, uint64_t now_ms, bool is_stalled)
{
    if (is_down && !timing->is_down) {
        *timing = (struct failover_timing){.outage = stopwatch_start(now_ms)};
    }
    timing->is_down = is_down;
    if (is_down) {
        stopwatch_update(&timing->outage, now_ms, is_stalled);
    }
}

/* Measures the time without an answer, while the failover test waits. Each answer begins it anew. */
static void follow_silence(struct failover_timing *timing, bool waits, unsigned answered, uint64_t now_ms,
                           bool is_stalled)
{
    if (!timing->is_waiting || answered != timing->answered) {
        timing->silence = stopwatch_start(now_ms);
        timing->answered = answered;
    }
    timing->is_waiting = waits;
    if (waits) {
        stopwatch_update(&timing->silence, now_ms, is_stalled);
        timing->has_stopped = timing->silence.counted_ms > SILENCE_MS;
    }
}

void failover_observe(struct failover_timing *timing, struct clients *clients,
                      const struct schedule_event *next, int64_t in_ms)
{
    /* The members' time-outs also run while the lab is paused, so this is not the host's clock. */
    uint64_t now_ms = uv_now(&clients->group->host->loop);

    if (now_ms >= timing->sampled_ms + SAMPLE_MS) {
        timing->is_stalled = group_is_stalled(clients->group);
        timing->sampled_ms = now_ms;
    }
    bool is_stalled = timing->is_stalled;
    follow_outage(timing, next->action == SCHEDULE_RESTART, now_ms, is_stalled);
    follow_silence(timing, lacks_evidence(timing, clients, in_ms), clients->answered, now_ms, is_stalled);
}

bool failover_must_wait(const struct failover_timing *timing)
{
    return timing->is_waiting && !stopwatch_has_reached(&timing->silence, SILENCE_MS);
}

bool failover_was_slow(const struct failover_timing *timing)
{
    double delay_ms = (double)stopwatch_elapsed_ms(&timing->outage) - timing->outage.counted_ms;

    return delay_ms > SLOW_MS && !timing->has_stopped;
}
