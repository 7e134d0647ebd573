/* An acceptor stores its promise and the values that it has accepted. See acceptor.c for its rules. */
#ifndef ORDEM_PAXOS_ACCEPTOR_H
#define ORDEM_PAXOS_ACCEPTOR_H

#include "paxos/rules/kept.h"
#include "paxos/rules/paxos_actions.h"

struct acceptor {
    uint32_t id;
    uint32_t identity;          /* of its disk; not 0 */
    enum standing standing;     /* the state of `members` */
    struct membership *members; /* a counted reference, or NULL */
    unsigned learners;
    uint64_t patience;      /* a learner more instances behind is not awaited */
    size_t patience_bytes;  /* above this size, only the most advanced learner is awaited */
    struct ballot promised; /* in all instances at once */
    struct kept accepted;   /* per instance, the highest ballot that was accepted and its value */
    uint64_t checkpoints[PAXOS_MEMBERS_MAX + 1]; /* the last instance on each learner's disk */
};

/* Defaults; the caller may change them after acceptor_init. */
#define ACCEPTOR_PATIENCE       65536
#define ACCEPTOR_PATIENCE_BYTES (PAXOS_KEPT_BYTES / 2)

/* `learners` is how many there are, at most PAXOS_MEMBERS_MAX. `standing` is STANDING_NEW, or STANDING_OLD. */
void acceptor_init(struct acceptor *acceptor, uint32_t id, unsigned learners, uint32_t identity,
                   enum standing standing);

/* Replays a record. Call it for each, in order, after acceptor_init. */
void acceptor_restore(struct acceptor *acceptor, const struct paxos_record *record);

/* Handles a message. Ignores invalid ones, and types that acceptors do not use. */
void acceptor_receive(struct acceptor *acceptor, const struct paxos_message *message,
                      struct paxos_actions *out);

void acceptor_free(struct acceptor *acceptor);

#endif
