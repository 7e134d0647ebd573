/* Ballots, values, and the messages between the roles. A request on the wire is one message, and may cover
 * several instances.
 *
 *   PREPARE       proposer → acceptors           ballot, first instance
 *   PROMISE       acceptor → proposer            ballot, last forgotten instance, accepted proposals
 *   ACCEPT        proposer → acceptors           ballot, proposals
 *   ACCEPTED      acceptor → proposer, learners  last forgotten instance, proposals with their ballots
 *   NACK          acceptor → proposer            the promised ballot, which is higher
 *   CONFIRM       proposer → acceptors           ballot, number of the round of confirmations
 *   CONFIRMED     acceptor → proposer            the same ballot and number: no higher ballot is promised
 *   HEARTBEAT     leader → proposers, learners   ballot, first instance that is not known to be decided
 *   FETCH         learner → all roles            first instance that the learner misses
 *   CHECKPOINT    learner → acceptors            last instance whose result is on the learner's disk
 *   LIST_REQUEST  proposer → acceptors           a proposed member list, or none
 *   LIST_REPLY    acceptor → proposer            its identity, its member list, its last instance
 *   STRANGER      acceptor → proposer            as LIST_REPLY; refuses a request that names another list
 *
 * A proposer's messages name their member list, and messages to learners carry its size. Any acceptor handles
 * a message without a name (from curl, or in a cluster whose disks have no list yet).
 */
#ifndef ORDEM_PAXOS_MESSAGES_H
#define ORDEM_PAXOS_MESSAGES_H

#include "paxos/rules/membership.h"

#include <stddef.h>

/* ---- ballots ---- */

/* The largest integer that JSON readers represent exactly. A higher round can only come from a faulty sender,
 * and is refused. */
#define BALLOT_ROUND_MAX (UINT64_C(1) << 53)

/* Rounds grow by one for each election. A larger jump than this is refused, so that a faulty sender cannot
 * use up all rounds. */
#define BALLOT_STEP_MAX (UINT64_C(1) << 32)

/* Rounds order attempts, and the proposer's number breaks ties. So no two proposers own the same ballot
 * (Lamport 2001, section 2.2: proposers choose their numbers from disjoint sets). A proposer records its
 * round before it uses it, and so never owns the same ballot twice. */
struct ballot {
    uint64_t round;    /* from 1; round 0 means "no ballot", and is lower than all ballots */
    uint32_t proposer; /* from 1 */
};

/* Negative, zero or positive, as a is lower than, the same as or higher than b. */
int ballot_compare(struct ballot a, struct ballot b);

/* True if a proposer could own the ballot. */
bool ballot_is_valid(struct ballot ballot);

/* True if the ballot is valid and at most BALLOT_STEP_MAX above round `seen`. */
bool ballot_may_follow(struct ballot ballot, uint64_t seen);

/* ---- values ---- */

/* (client, timestamp) identifies a command across retries. The rules never read its bytes. */
struct client_command {
    uint64_t client, timestamp;
    const char *bytes;
    size_t length;
};

/* The value that an instance decides: an ordered batch of commands, or NULL for a no-op. It is immutable. */
struct value {
    unsigned references;
    size_t count;
    struct client_command commands[]; /* their bytes follow in the same allocation */
};

/* Copies `count` commands, at least one. The caller holds one reference. */
struct value *value_create(const struct client_command *commands, size_t count);

/* Both accept NULL. */
struct value *value_keep(struct value *value);
void value_release(struct value *value);

/* The total size of the commands; 0 for NULL. */
size_t value_bytes(const struct value *value);

/* True if both have the same commands, byte for byte. Accepts NULL. */
bool value_is_same(const struct value *a, const struct value *b);

/* ---- messages ---- */

enum paxos_type {
    PAXOS_PREPARE,
    PAXOS_PROMISE,
    PAXOS_ACCEPT,
    PAXOS_ACCEPTED,
    PAXOS_NACK,
    PAXOS_CONFIRM,
    PAXOS_CONFIRMED,
    PAXOS_HEARTBEAT,
    PAXOS_FETCH,
    PAXOS_CHECKPOINT,
    PAXOS_LIST_REQUEST,
    PAXOS_LIST_REPLY,
    PAXOS_STRANGER,
};

/* A value in an instance under a ballot (van Renesse and Altinbuken 2015 call it a pvalue). */
struct proposal {
    uint64_t instance; /* from 1 */
    struct ballot ballot;
    struct value *value; /* a counted reference; NULL is a no-op */
    uint32_t accepted;   /* at a leader or a learner: the set of acceptors that have accepted it */
};

struct paxos_message {
    unsigned references;
    enum paxos_type type;
    uint32_t from; /* the sender's number in its role, from 1 */
    struct ballot ballot;
    uint64_t instance; /* its meaning depends on the type: see the table above */
    /* CONFIRM: its round. PROMISE: the first instance. ACCEPTED: the number of members, or 0. LIST_REPLY: the
     * highest checkpoint. */
    uint64_t number;
    uint64_t membership;       /* the name of the member list, or 0 */
    struct membership members; /* LIST_REQUEST, LIST_REPLY, STRANGER: the list itself; it may be empty */
    uint32_t identity;         /* LIST_REPLY, STRANGER: the sender's identity */
    enum standing standing;    /* LIST_REPLY, STRANGER: the state of the sender's list */
    struct proposal *proposals;
    size_t count, capacity;
};

/* A message without proposals; the caller holds one reference. */
struct paxos_message *paxos_message_create(enum paxos_type type, uint32_t from, struct ballot ballot,
                                           uint64_t instance);

/* Adds a proposal and keeps a reference to the value. The message must not be shared yet. */
void paxos_message_add(struct paxos_message *message, uint64_t instance, struct ballot ballot,
                       struct value *value);

struct paxos_message *paxos_message_keep(struct paxos_message *message);
void paxos_message_release(struct paxos_message *message);

#endif
