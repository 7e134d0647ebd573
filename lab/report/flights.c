/* The logs give a transmission no id, so this file has to infer which lines belong to one message.
 *
 * An event continues a flight if it has that flight's number in NET_NEXT, or is about the same copy of the
 * same command at the same process (find_flight). Any other event about a message begins a flight. Its start
 * is the first of these that exists (add_flight):
 *
 *     1. the line that logs the send; of equal sends, the oldest one without a flight to this receiver
 *     2. for an answer of Paxos, the call that it answers
 *     3. for `copy`, `learn` and `prepare`, whose sends are in no log, the event that causes the send
 *     4. the event itself
 *
 * A flight ends when its message arrives, is lost, or waits in a process that is killed. */
#include "lab/report/flights.h"

#include "common/memory.h"

/* The latest event of that type at that process, up to event `at`; or FLIGHT_NONE. */
static size_t find_latest(const struct traffic *traffic, size_t at, enum traffic_type type, const char *node)
{
    for (size_t i = at + 1; i-- > 0;) {
        if (traffic->events[i].type == type && traffic_same(traffic->events[i].node, node)) {
            return i;
        }
    }
    return FLIGHT_NONE;
}

static bool is_down(const struct traffic *traffic, size_t at, const char *node)
{
    size_t killed = find_latest(traffic, at, TRAFFIC_KILL, node);
    size_t restarted = find_latest(traffic, at, TRAFFIC_RESTART, node);

    return killed != FLIGHT_NONE && (restarted == FLIGHT_NONE || restarted < killed);
}

static bool is_send_of(const struct traffic_event *send, const struct traffic_event *event)
{
    return traffic_is_command(event) && send->type == TRAFFIC_SEND &&
           traffic_same(send->message.uuid, event->message.uuid) &&
           send->message.number == event->message.number && send->copy == event->copy;
}

/* The event at which the message of event `at` left. That is `at` itself if the logs do not show it. */
static size_t find_start(const struct traffic *traffic, size_t at)
{
    const struct traffic_event *event = &traffic->events[at];

    for (size_t i = at; i-- > 0;) {
        const struct traffic_event *earlier = &traffic->events[i];
        bool asks_for_it = event->is_answer && earlier->is_going && earlier->type != TRAFFIC_HOLD &&
                           traffic_same(earlier->node, event->node) &&
                           traffic_same(earlier->peer, event->peer);
        if (is_send_of(earlier, event) || asks_for_it) {
            return i;
        }
    }
    return at;
}

static bool has_flight(const struct flights *flights, size_t start, const char *receiver)
{
    for (size_t i = flights->count; i-- > 0;) {
        if (flights->items[i].start == start && traffic_same(flights->items[i].to, receiver)) {
            return true;
        }
    }
    return false;
}

/* A rule may relay a command, or send equal acknowledgements. Such copies look alike, so an arrival belongs
 * to the oldest send that has no arrow to this receiver yet. */
static size_t find_oldest_copy(const struct flights *flights, size_t latest, const char *receiver)
{
    const struct traffic_event *events = flights->traffic->events;
    size_t oldest = latest;

    for (size_t i = latest; i-- > 0;) {
        if (!is_send_of(&events[i], &events[latest])) {
            continue;
        }
        bool is_retry = !events[i].is_between_rules && traffic_same(events[i].node, events[oldest].node);
        if (is_retry || has_flight(flights, i, receiver)) {
            break;
        }
        oldest = i;
    }
    return oldest;
}

/* True if `cause` makes its process send the protocol message of `event`. */
static bool is_cause(const struct traffic_event *cause, const struct traffic_event *event)
{
    const struct log_message *message = &event->message;
    bool has_number = cause->message.number == message->number;

    if (traffic_same(message->kind, "copy")) {
        return cause->type == TRAFFIC_DELIVER && traffic_same(cause->node, event->peer) && has_number;
    }
    if (traffic_same(message->kind, "learn")) {
        return cause->type == TRAFFIC_ARRIVAL && traffic_same(cause->message.kind, "accept") &&
               traffic_same(cause->peer, event->node) && traffic_same(cause->message.label, message->label) &&
               has_number;
    }
    return traffic_same(message->kind, "prepare") && cause->type == TRAFFIC_TIMEOUT &&
           traffic_same(cause->node, event->node);
}

/* Finds the start of an arrow whose send is in no log. Only its arrival, the event `at`, is logged. The arrow
 * starts at the latest event that makes its sender send such a message. Returns `at` if there is no such
 * event, or if an arrow of this kind to this receiver starts there already. */
static size_t find_cause(const struct flights *flights, size_t at, const char *receiver)
{
    const struct traffic_event *events = flights->traffic->events;
    size_t cause = at;

    while (cause > 0 && !is_cause(&events[cause], &events[at])) {
        cause--;
    }
    for (size_t i = 0; i < flights->count; i++) {
        const struct flight *other = &flights->items[i];
        if (other->start == cause && traffic_same(other->to, receiver) &&
            traffic_same(other->line->message.kind, events[at].message.kind)) {
            return at;
        }
    }
    return is_cause(&events[cause], &events[at]) ? cause : at;
}

/* Adds the flight whose first line is the event `at`. Each step needs the result of the one before: the send
 * names the sender, a cause replaces only a missing send, and a message cannot leave a dead sender, so it
 * left at the kill. */
static struct flight *add_flight(struct flights *flights, size_t at)
{
    const struct traffic_event *event = &flights->traffic->events[at];
    struct flight flight = {.line = event,
                            .from = event->peer,
                            .to = event->node,
                            .start = find_start(flights->traffic, at),
                            .end = FLIGHT_NONE};

    if (event->is_going) {
        flight.from = event->node;
        flight.to = event->peer;
    } else if (traffic_is_command(event) && flight.start != at) {
        flight.start = find_oldest_copy(flights, flight.start, flight.to);
        flight.from = flights->traffic->events[flight.start].node;
    } else if (event->peer[0] == '\0') {
        flight.from = event->message.from;
    }
    if (flight.start == at && event->type == TRAFFIC_ARRIVAL) {
        flight.start = find_cause(flights, at, flight.to);
    }
    if (is_down(flights->traffic, flight.start, flight.from)) {
        flight.start = find_latest(flights->traffic, flight.start, TRAFFIC_KILL, flight.from);
    }
    struct flight *added = memory_add(flights->items, flights->count, flights->capacity);
    *added = flight;
    return added;
}

/* The message in transit that an event is about. A line about a command that was released has no number. */
static struct flight *find_flight(struct flights *flights, const struct traffic_event *event)
{
    for (size_t i = flights->count; i-- > 0;) {
        struct flight *flight = &flights->items[i];
        bool is_same_command = traffic_is_command(event) && !flight->is_held &&
                               traffic_same(flight->line->message.uuid, event->message.uuid) &&
                               flight->line->copy == event->copy;
        bool has_number = flight->line->held_as == event->held_as;
        bool is_same_message = event->held_as > 0 ? has_number : is_same_command;
        if (flight->end == FLIGHT_NONE && traffic_same(flight->line->node, event->node) && is_same_message) {
            return flight;
        }
    }
    return nullptr;
}

/* The broker delivers a command again if its receiver was killed while it held the command. Returns the
 * flight that the hold at `at` continues, or nullptr. */
static struct flight *find_redelivered(struct flights *flights, size_t at)
{
    const struct traffic_event *events = flights->traffic->events;
    const struct traffic_event *event = &events[at];
    size_t killed = find_latest(flights->traffic, at, TRAFFIC_KILL, event->node);

    if (!traffic_is_command(event) || killed == FLIGHT_NONE) {
        return nullptr;
    }
    for (size_t i = flights->count; i-- > 0;) {
        struct flight *flight = &flights->items[i];
        bool was_held_at_kill = flight->end == FLIGHT_NONE && traffic_same(flight->to, event->node) &&
                                flight->line < &events[killed];
        if (was_held_at_kill && traffic_same(flight->line->message.uuid, event->message.uuid)) {
            return flight;
        }
    }
    return nullptr;
}

static void follow_hold(struct flights *flights, size_t at)
{
    struct flight *flight = find_redelivered(flights, at);

    if (flight == nullptr) {
        flight = add_flight(flights, at);
    }
    flight->line = &flights->traffic->events[at];
    flight->is_held = true;
}

/* Marks the messages that the killed process held as lost, except those that the broker will deliver
 * again. */
static void follow_kill(struct flights *flights, size_t at)
{
    for (size_t i = 0; i < flights->count; i++) {
        struct flight *flight = &flights->items[i];
        bool is_at_broker = traffic_is_command(flight->line) && !flights->traffic->has_datagrams;
        if (flight->end == FLIGHT_NONE && !is_at_broker &&
            traffic_same(flight->line->node, flights->traffic->events[at].node)) {
            flight->end = at;
            flight->is_lost = true;
        }
    }
}

static void follow_message(struct flights *flights, size_t at)
{
    const struct traffic *traffic = flights->traffic;
    const struct traffic_event *event = &traffic->events[at];
    struct flight *flight = find_flight(flights, event);
    bool is_release_or_drop = event->type == TRAFFIC_RELEASE || event->type == TRAFFIC_DROP;
    /* In these cases, a later line shows whether the message arrives. */
    bool goes_on = event->type == TRAFFIC_STALL || (is_release_or_drop && traffic_is_command(event)) ||
                   (event->type == TRAFFIC_RELEASE && traffic->is_traced);

    if (flight == nullptr) {
        flight = add_flight(flights, at);
    }
    flight->is_held = false;
    if (!goes_on) {
        flight->end = at;
        flight->is_lost =
            event->type == TRAFFIC_DROP || event->type == TRAFFIC_LOSS || is_down(traffic, at, flight->to);
    }
}

void flights_follow_all(struct flights *flights)
{
    for (size_t at = 0; at < flights->traffic->count; at++) {
        enum traffic_type type = flights->traffic->events[at].type;
        if (type == TRAFFIC_HOLD) {
            follow_hold(flights, at);
        } else if (traffic_moves_message(type)) {
            follow_message(flights, at);
        } else if (type == TRAFFIC_KILL) {
            follow_kill(flights, at);
        }
    }
}
