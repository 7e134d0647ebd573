/* The contact between the leader and its followers. See contact.c for its rule. */
#ifndef ORDEM_PAXOS_CONTACT_H
#define ORDEM_PAXOS_CONTACT_H

#include "paxos/rules/proposer.h"

/* Initialise with zeros. Times are on the proposer's clock. */
struct contact {
    struct ballot leader; /* the ballot of the last heartbeat */
    uint64_t heard_ms;    /* when that heartbeat arrived */
    uint64_t probed_ms;   /* when the last probe was sent */
    unsigned unanswered;  /* probes of the leader since its last answer */
    unsigned fetched;     /* heartbeats that probes have fetched since the last one that arrived by itself */
};

enum contact_probe {
    PROBE_NONE,
    PROBE_LEADER, /* probe the owner of `leader` on a new connection, as a new client would */
    PROBE_ALL,    /* probe all other proposers */
};

/* Call it after proposer_tick. Every proposer answers a probe, and a leader answers with a heartbeat. */
enum contact_probe contact_tick(struct contact *contact, const struct proposer *proposer);

/* Handles the answer to a probe. If the sender `leads`, pass its heartbeat to proposer_receive. */
void contact_answered(struct contact *contact, uint32_t from, bool leads);

/* Handles a heartbeat that arrives by itself. Returns true if proposer_receive may get it. */
bool contact_admit(struct contact *contact, const struct proposer *proposer, struct ballot ballot);

/* True if heartbeats arrive, but their sender answers no probe. */
bool contact_misses_leader(const struct contact *contact);

/* True if this proposer reaches the leader, but the leader has not reached it for a long time. */
bool contact_is_unreachable(const struct contact *contact, const struct proposer *proposer);

/* Call it before proposer_tick if a part of a long answer has arrived from an acceptor. */
void contact_await_promises(struct proposer *proposer, uint64_t draw, struct paxos_actions *out);

#endif
