/* Whether a running server should lead and answer clients; see fitness.c. */
#ifndef ORDEM_FITNESS_H
#define ORDEM_FITNESS_H

#include "parte5-chat/rules/coordination.h"

enum fitness_verdict {
    FITNESS_FIT,
    FITNESS_NO_BROKER,   /* this server has lost the broker, and a peer has not */
    FITNESS_NO_PRIMARY,  /* it is cut off from a stronger live server, and follows no primary */
    FITNESS_NO_MAJORITY, /* it is cut off from the live servers that a takeover needs */
};

struct fitness_options {
    unsigned self;
    unsigned servers;    /* how many there are */
    bool majority;       /* QUORUM=majority */
    uint64_t timeout_ms; /* HEARTBEAT_TIMEOUT_MS */
};

/* The state of a server's connections. */
struct fitness_links {
    uint64_t in_touch;    /* the set of peers with which messages flow in both directions */
    uint64_t with_broker; /* the set of servers, including this one, that are connected to the broker */
    unsigned primary;     /* this server if it accepts writes; else the one that pings it, or NO_SERVER */
    bool is_in_sync;      /* this server could take over alone */
};

/* Initialise with the options, and zeros. */
struct fitness {
    struct fitness_options options;
    enum fitness_verdict verdict;
    uint64_t unreachable; /* the set of live peers with which this server is not in touch */

    uint64_t alive, stronger; /* sets of servers, by the reference server's last list */
    uint64_t list_age_ms;
    uint64_t list_timeout_ms;       /* how long a dead server may stay on the list */
    enum fitness_verdict suspicion; /* it becomes the verdict if it lasts */
    uint64_t suspected_ms;
    uint64_t last_tick_ms;
};

/* Reads a message. Returns false if the election must not get it. */
bool fitness_hear(struct fitness *fitness, const struct coordination_message *message);

/* Updates `verdict`. `now_ms` comes from a monotonic clock. */
void fitness_tick(struct fitness *fitness, const struct fitness_links *links, uint64_t now_ms);

/* Returns false if this server must send no heartbeats, and take no part in elections. */
bool fitness_may_lead(const struct fitness *fitness);

/* Returns false if this server must leave the broker. */
bool fitness_may_answer(const struct fitness *fitness);

#endif
