/* Follows each message of a run from its sending to its end: it arrives, is lost, or is still in transit.
 *
 * No log line describes that whole flight. The sender, the network and the receiver each log their own event,
 * and some log none. So this module reads the events in the order of their times. An event either continues
 * a flight, or begins a new one, whose start is then searched among the earlier events. */
#ifndef ORDEM_FLIGHTS_H
#define ORDEM_FLIGHTS_H

#include "lab/report/traffic.h"
#include "lab/report/traffic_event.h"

#define FLIGHT_NONE SIZE_MAX /* in place of the index of an event or an arrow */

/* One message on its way. `start` and `end` are indexes of events. */
struct flight {
    const struct traffic_event *line; /* the first line about it; of a redelivered one, the latest hold */
    const char *from, *to;
    size_t start, end; /* `end` is FLIGHT_NONE while it is in transit */
    bool is_held, is_lost;
    size_t arrow; /* its number in the diagram */
};

struct flights {
    const struct traffic *traffic;
    struct flight *items;
    size_t count, capacity;
};

/* Adds the flights of `flights->traffic`, whose events must be sorted by time. The caller frees `items`. */
void flights_follow_all(struct flights *flights);

#endif
