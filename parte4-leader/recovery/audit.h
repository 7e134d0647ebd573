/* Notices what replacing a leader does to the stores; see audit.c. */
#ifndef ORDEM_AUDIT_H
#define ORDEM_AUDIT_H

#include "common/replica/replica.h"

/* Initialise with zeros, and set `replica`. */
struct audit {
    struct replica *replica;
    int64_t epoch; /* of the store */

    bool has_claim; /* the leader has announced a digest for a number that the store has not reached */
    int64_t claimed_seq, claimed_digest;
    int64_t verified_seq; /* up to here, the store has the same updates as the leader's */

    struct unapplied *unapplied; /* updates that this node has received, but its store lacks; owned */
    size_t unapplied_count, unapplied_capacity;
};

/* The store is a leader's own: it was read from the log, or a new epoch begins with it. */
void audit_own_state(struct audit *audit, int64_t epoch);

/* A peer's state has replaced the store. `earlier` has the ids of the replaced store. */
void audit_peer_state(struct audit *audit, const struct recovery_note *state, const struct recent *earlier);

/* The store has applied this update. */
void audit_applied(struct audit *audit, const struct message *update);

/* This update has arrived, and the rule gets it next. */
void audit_received(struct audit *audit, const struct message *update);

/* The leader has announced its last number and its digest. */
void audit_announcement(struct audit *audit, const struct recovery_note *note);

/* Logs the unapplied updates that have turned out to be lost. */
void audit_tick(struct audit *audit);

void audit_free(struct audit *audit);

#endif
