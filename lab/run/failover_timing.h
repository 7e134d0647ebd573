/* Decides when a failover test goes on. Its clock stops until the group has given the evidence that the next
 * event needs, so a slow machine only makes the test longer:
 *
 *   before the kill      every replica has delivered a command, and so has something to lose
 *   before the restart   the clients have their answers, unless the part is known to stop
 *
 * A group that could work, and gives no answer for ten seconds, has stopped. The test then goes on. */
#ifndef ORDEM_FAILOVER_TIMING_H
#define ORDEM_FAILOVER_TIMING_H

#include "lab/run/clients.h"

/* Zeroed at first. */
struct failover_timing {
    bool is_waiting;
    unsigned answered;        /* the clients' count at the beginning of `silence` */
    struct stopwatch silence; /* since the wait began, or since its latest answer */
    bool is_down;             /* between the kill and the restart */
    struct stopwatch outage;  /* since the kill */
    bool is_stalled;          /* the result of group_is_stalled at `sampled_ms` */
    uint64_t sampled_ms;
    bool has_stopped; /* the group left the clients without an answer, although it could work */
};

/* Call it in each turn until the last event. `next` is the first that has not happened, due in `in_ms`. */
void failover_observe(struct failover_timing *timing, struct clients *clients,
                      const struct schedule_event *next, int64_t in_ms);

/* True if the failover test's clock must stand still, so that no event happens and no command becomes due. */
bool failover_must_wait(const struct failover_timing *timing);

/* True if the machine may be the reason why commands failed while the member was down. */
bool failover_was_slow(const struct failover_timing *timing);

#endif
