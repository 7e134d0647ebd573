/* A proposer puts clients' commands into instances. See proposer.c for the election, proposer_lead.c for the
 * leader's proposals, and proposer_read.c for reads. */
#ifndef ORDEM_PAXOS_PROPOSER_H
#define ORDEM_PAXOS_PROPOSER_H

#include "paxos/rules/kept.h"
#include "paxos/rules/paxos_actions.h"

enum proposer_phase { PROPOSER_FOLLOWS, PROPOSER_PREPARES, PROPOSER_LEADS };

/* The reason why the acceptors cannot decide together (proposer_meet.c). */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_SILENT, /* no majority answers; in a new cluster, not all do */
    OBSTACLE_OTHERS, /* an acceptor has a different member list */
    OBSTACLE_EMPTY,  /* some have a history, and others new disks */
    OBSTACLE_LOST,   /* all disks are empty, but decisions are known */
};

struct proposer_options {
    uint32_t id;
    unsigned acceptors;
    unsigned window, batch; /* `batch` at most PAXOS_BATCH */
    unsigned heartbeat_ms;  /* the interval of heartbeats and retransmissions */
    unsigned timeout_ms;    /* a proposer tries to lead after one to two of these without a leader */
};

/* An instance under way. */
struct slot {
    struct value *value; /* NULL also once it is decided */
    uint32_t accepted;   /* the set of acceptors that accepted it in the leader's ballot */
    bool decided;
};

struct pending_read {
    uint64_t token, instance; /* it must see all up to this instance */
    uint64_t round;           /* the CONFIRM round that releases it; 0: the next one */
};

struct proposer {
    struct proposer_options options;
    enum proposer_phase phase;
    uint64_t round;        /* the highest that it has used: on its disk before it is used */
    struct ballot ballot;  /* its own, when it prepares or leads */
    struct ballot highest; /* the highest seen; its owner is the presumed leader */
    bool leader_in_sight;

    /* phase 0: checking the member list */
    bool meets;                                           /* waits for MET, and then starts phase 1 */
    bool named;                                           /* the last MEET proposed a list */
    struct paxos_message *answers[PAXOS_MEMBERS_MAX + 1]; /* the last of each acceptor; counted references */
    enum obstacle obstacle;                               /* why phase 1 cannot start */
    struct membership *members; /* of this ballot, a counted reference; NULL: any acceptor counts */

    unsigned duels; /* ballots lost in a row without hearing a leader */

    /* phase 1 */
    uint32_t promises;
    struct kept found;   /* from promises: per instance, the highest ballot and its value */
    bool first_is_known; /* an acceptor has heard of the instance before `first` */

    /* phase 2 */
    uint64_t first, next; /* all before `first` is decided; `next` is free */
    uint64_t resumed;     /* `first` as read from disk */
    struct slot *slots;   /* instance `first` is at index slots_gone */
    size_t slots_gone, slots_capacity;
    uint64_t sent_before;  /* instances below it were sent before the last heartbeat */
    uint64_t repair_at_ms; /* a learner's fetch is ignored before this time */
    /* Commands that wait for an instance, from queue_first on. Their bytes are owned. */
    struct client_command *queue;
    size_t queue_first, queue_count, queue_capacity;
    size_t queue_bytes;

    /* reads */
    struct pending_read *reads;
    size_t reads_count, reads_capacity;
    uint64_t confirm_round; /* 0: none is under way */
    uint64_t confirmed_ms;  /* when a majority last said that this one leads */
    uint64_t confirm_last;
    uint32_t confirms;

    /* The clock may jump, so now_ms advances by at most one time-out for each tick. */
    uint64_t clock_ms, now_ms, deadline_ms, heartbeat_at_ms;
    bool has_clock;
};

void proposer_init(struct proposer *proposer, const struct proposer_options *options);
void proposer_restore(struct proposer *proposer, const struct paxos_record *record);
void proposer_free(struct proposer *proposer);

/* After proposer_init: all instances before `first` are known to be decided. */
void proposer_resume(struct proposer *proposer, uint64_t first);

/* Copies a command into the queue for proposer_propose. Refuses it if this proposer does not lead or the queue is
 * full. */
void proposer_submit(struct proposer *proposer, const struct client_command *command,
                     struct paxos_actions *out);

/* Starts instances for the queued commands, and a CONFIRM round for the queued reads. Call it after each group of
 * events, so that they share messages. */
void proposer_propose(struct proposer *proposer, struct paxos_actions *out);

/* Queues a read for proposer_propose. The caller chooses the token. */
void proposer_read(struct proposer *proposer, uint64_t token, struct paxos_actions *out);

/* Handles a message. `draw` is a random number, for the length of time-outs. */
void proposer_receive(struct proposer *proposer, struct paxos_message *message, uint64_t draw,
                      struct paxos_actions *out);

/* Call it several times per heartbeat_ms. */
void proposer_tick(struct proposer *proposer, uint64_t clock_ms, uint64_t draw, struct paxos_actions *out);

/* Makes the next tick fire the time-out: a follower tries to lead, a leader sends a heartbeat. */
void proposer_expire(struct proposer *proposer);

/* Returns the answer of an acceptor with a different member list, or NULL. */
const struct paxos_message *proposer_find_other(const struct proposer *proposer);

/* The slot of an instance that is under way. */
static inline struct slot *proposer_slot(const struct proposer *proposer, uint64_t instance)
{
    return &proposer->slots[proposer->slots_gone + (size_t)(instance - proposer->first)];
}

#endif
