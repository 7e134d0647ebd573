/* The messages of a run according to its logs, as a sequence diagram. `lab live`, `lab try` and `lab report`
 * use it for real and simulated runs of all parts.
 *
 * Parts 1 to 4 log every message that they send and receive. Paxos and the chat log a message only if
 * NET_HOLD holds it, or with NET_TRACE. The lines may be added in any order: their times order them, so all
 * processes must have run on one machine. */
#ifndef ORDEM_TRAFFIC_H
#define ORDEM_TRAFFIC_H

#include "lab/base/diagram/diagram.h"

#define TRAFFIC_EVENTS_MAX 3000 /* then the older half is forgotten */

/* Initialise it with zeros. */
struct traffic {
    int64_t until_us;  /* later lines are ignored, unless it is 0 */
    int64_t changes;   /* counts the lines that the diagram shows */
    bool has_messages; /* the diagram has an arrow */
    bool is_partial;   /* events were forgotten */

    /* The other fields are private. */
    struct traffic_event *events; /* owned */
    size_t count, capacity;
    bool is_traced, has_datagrams;
};

/* Adds a log line of a process, or of the lab. It ignores lines that the diagram does not show. */
void traffic_add_line(struct traffic *traffic, struct text text);

/* Puts a text, such as the number of a step, into the margin of the first event after that time. */
void traffic_add_margin(struct traffic *traffic, int64_t wall_us, const char *text);

/* Adds all events to a diagram, in the current language. */
void traffic_draw(struct traffic *traffic, struct diagram *diagram);

void traffic_free(struct traffic *traffic);

#endif
