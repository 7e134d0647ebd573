/* The events of a diagram: diagram.c records them, and diagram_html.c draws them. */
#ifndef ORDEM_DIAGRAM_EVENTS_H
#define ORDEM_DIAGRAM_EVENTS_H

#include "lab/base/diagram/diagram.h"

/* The `process` of a mark that applies to all processes, such as the end of a partition. */
#define DIAGRAM_ALL SIZE_MAX

struct diagram_message {
    size_t from, to; /* processes */
    size_t sent;     /* the event at which the arrow starts */
    bool has_ended;  /* it has arrived, or is lost */
    bool has_arrived;
    unsigned owner; /* see diagram_set_owner */
    char *text;
    char *write; /* see diagram_set_write; or nullptr */
};

enum diagram_event_type {
    DRAWN_SENDING,
    DRAWN_ARRIVAL,
    DRAWN_LOSS,
    DRAWN_MARK,
    DRAWN_TRANSIT, /* the layout adds one at the end for each message that is still in transit */
};

struct diagram_event {
    enum diagram_event_type type;
    size_t process;
    size_t message;         /* of an arrival, a loss, or a message in transit */
    enum diagram_mark mark; /* of DRAWN_MARK */
    char *text;             /* of DRAWN_MARK */
    char margin[24];
    bool is_cited;
    bool is_again; /* of an arrival: the message has arrived before */
};

#endif
