#include "parte5-chat/roll_call.h"

#include "common/base/min_max.h"

bool roll_call_update(struct roll_call *roll, struct zmq_connections now)
{
    int64_t arrived = (int64_t)(now.handshakes - roll->seen.handshakes);
    int64_t left = (int64_t)(now.closed - roll->seen.closed);

    if (arrived == 0 && left == 0 && now.accepted == roll->seen.accepted) {
        return false;
    }
    /* Assume the worst: each server that has left was confirmed, and each new one is still connected. */
    int64_t connected = (int64_t)(now.accepted - now.closed);
    int64_t confirmed = MIN(roll->confirmed - left, connected - arrived);

    *roll = (struct roll_call){.seen = now,
                               .connected = connected,
                               .confirmed = MAX(confirmed, 0),
                               .number = roll->number + 1};
    return left > 0 && roll->confirmed == 0;
}

void roll_call_count(struct roll_call *roll, uint64_t number, bool is_reply_to_call)
{
    if (number != roll->number || roll->connected == 0) {
        return; /* its sender may have left */
    }
    if (is_reply_to_call) {
        roll->replies++;
        roll->confirmed = MAX(roll->confirmed, roll->replies);
    } else {
        roll->confirmed = MAX(roll->confirmed, 1); /* so a single server needs no roll call */
    }
}

bool roll_call_is_complete(const struct roll_call *roll)
{
    return roll->connected > 0 && roll->confirmed >= roll->connected;
}
