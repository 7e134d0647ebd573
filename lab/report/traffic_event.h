/* One log line that the sequence diagram shows. traffic.c reads and draws these events, and flights.c finds
 * the events that belong to one message. */
#ifndef ORDEM_TRAFFIC_EVENT_H
#define ORDEM_TRAFFIC_EVENT_H

#include "lab/judge/logs/log_message.h"

#include <string.h>

enum traffic_type {
    TRAFFIC_IGNORED,
    TRAFFIC_MARGIN,

    /* The events of a message. */
    TRAFFIC_SEND,
    TRAFFIC_HOLD,    /* the network holds it */
    TRAFFIC_RELEASE, /* the network releases it; a partition may still stop it */
    TRAFFIC_DROP,    /* NET_NEXT drops it */
    TRAFFIC_LOSS,    /* a command is lost */
    TRAFFIC_STALL,   /* a command waits at a partition */
    TRAFFIC_ARRIVAL,

    /* The events of a process. */
    TRAFFIC_DELIVER,
    TRAFFIC_HOLD_BACK,
    TRAFFIC_RECOVER,
    TRAFFIC_TIMEOUT,
    TRAFFIC_ELECT,
    TRAFFIC_STEP_DOWN,

    /* The lab's interventions. */
    TRAFFIC_KILL,
    TRAFFIC_RESTART,
    TRAFFIC_CUT,
    TRAFFIC_HEAL,
};

/* The next three functions compare ranges of the enum. */
static_assert(TRAFFIC_HOLD + 1 == TRAFFIC_RELEASE && TRAFFIC_ARRIVAL + 1 == TRAFFIC_DELIVER &&
                  TRAFFIC_STEP_DOWN + 1 == TRAFFIC_KILL && TRAFFIC_RESTART + 1 == TRAFFIC_CUT,
              "a new type at the edge of a range needs a change of these functions");

static inline bool traffic_is_intervention(enum traffic_type type)
{
    return type >= TRAFFIC_KILL;
}

/* True if the event says what became of a message after it was sent or held. */
static inline bool traffic_moves_message(enum traffic_type type)
{
    return type >= TRAFFIC_RELEASE && type <= TRAFFIC_ARRIVAL;
}

/* True if the event is a mark on the line of its `node`: an event of a process, a kill or a restart. */
static inline bool traffic_marks_process(enum traffic_type type)
{
    return type >= TRAFFIC_DELIVER && type <= TRAFFIC_RESTART;
}

struct traffic_event {
    int64_t wall_us, order; /* `order` separates equal times */
    enum traffic_type type;
    char node[MESSAGE_NAME_MAX], peer[MESSAGE_NAME_MAX];
    bool is_going;  /* `node` sends the message to `peer`; otherwise it receives it */
    bool is_answer; /* to a call of Paxos */
    bool is_between_rules;
    uint64_t copy;              /* tells the sends of one command apart: a hash of the stamp and the route */
    int held_as;                /* its number in NET_NEXT, or 0 */
    struct log_message message; /* for a cut or a margin, only the text */
};

static inline bool traffic_same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static inline bool traffic_is_command(const struct traffic_event *event)
{
    return event->message.uuid[0] != '\0';
}

#endif
