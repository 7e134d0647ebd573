/* The question: without a common clock, which message may have caused which?
 *
 * The rule: a process increments its clock at each event. A message carries the time at which it was sent.
 * Its receipt is an event, too, and gets a time above that one (Lamport 1978, IR1 and IR2).
 *
 * It guarantees: if message a may have caused message b, then the time of a is below that of b.
 *
 * It does not guarantee the reverse. Different processes may use equal times, so a total order also needs the
 * name of the process.
 *
 * To break it: in lamport_receive, leave the clock alone. An answer may then have a smaller time than its
 * request. */
#include "parte5-chat/rules/lamport.h"

#include "common/invariant.h"

#include <stddef.h>
#include <sys/param.h>

int64_t lamport_send(struct lamport *clock)
{
    INVARIANT(clock->time >= 0); /* no received time can set the clock back, or make it overflow */
    return ++clock->time;
}

static void put_forward(struct lamport *clock, int64_t received, int64_t *when)
{
    clock->time = MAX(clock->time, received) + 1;
    if (when != NULL) {
        *when = clock->time;
    }
}

/* Bounded jumps keep a hostile client from overflowing the clock. */
static bool is_near(const struct lamport *clock, int64_t received)
{
    return received >= 0 && received - clock->time <= LAMPORT_JUMP_MAX &&
           received <= INT64_MAX - LAMPORT_JUMP_MAX;
}

bool lamport_receive(struct lamport *clock, int64_t received, int64_t *when)
{
    if (!is_near(clock, received)) {
        return false;
    }
    put_forward(clock, received, when);
    return true;
}

void lamport_follow(struct lamport *clock, int64_t received, int64_t *when)
{
    bool far = received > LAMPORT_FAR && !is_near(clock, received);

    put_forward(clock, far ? LAMPORT_FAR : received, when);
}
