/* A proposer puts clients' commands into instances. See proposer.c for the election, proposer_lead.c for the
 * leader's proposals, and proposer_read.c for reads. */
#ifndef ORDEM_PAXOS_PROPOSER_H
#define ORDEM_PAXOS_PROPOSER_H

#include "paxos/rules/paxos_actions.h"
#include "paxos/rules/proposal_map.h"

enum proposer_phase { PROPOSER_FOLLOWS, PROPOSER_PREPARES, PROPOSER_LEADS };

/* The reason why the acceptors cannot decide together (proposer_meet.c). */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_SILENT, /* no majority answers, or an acceptor of a new cluster is silent */
    OBSTACLE_OTHERS, /* an acceptor has a different member list */
    OBSTACLE_EMPTY,  /* some acceptors have a history, and others have new disks */
    OBSTACLE_LOST,   /* all disks are empty, but decisions are known */
};

struct proposer_options {
    uint32_t id;
    unsigned acceptors;
    unsigned window;       /* the most instances under way */
    unsigned batch;        /* the most commands in one instance, up to PAXOS_BATCH */
    unsigned heartbeat_ms; /* the interval of heartbeats and retransmissions */
    unsigned timeout_ms;   /* a proposer tries to lead after one to two time-outs without a heartbeat */
};

/* A command that waits for an instance. */
struct queued_command {
    struct client_command command;
    struct queued_command *next;
    char bytes[];
};

struct pending_read {
    uint64_t token;
    uint64_t instance; /* the read must see all instances up to this one */
};

struct proposer {
    struct proposer_options options;
    enum proposer_phase phase;
    uint64_t round;        /* the highest round that it has used; a round is on disk before it is used */
    struct ballot ballot;  /* its own ballot, while it prepares or leads */
    struct ballot highest; /* the highest ballot seen; its owner is the presumed leader */
    bool knows_leader;     /* the owner of `highest` is known to lead */
    unsigned duels;        /* ballots lost in a row without a heartbeat of a leader */

    /* phase 0: checking the member list */
    bool checks_list;   /* waits for LIST_REPLY, and then starts phase 1 */
    bool proposed_list; /* the last LIST_REQUEST proposed a list */
    /* Each acceptor's last LIST_REPLY, as a counted reference. */
    struct paxos_message *answers[PAXOS_MEMBERS_MAX + 1];
    enum obstacle obstacle;    /* why phase 1 cannot start */
    struct membership members; /* the list that this ballot names; if it is empty, any acceptor counts */

    /* phase 1 */
    uint32_t promises;         /* the set of acceptors that have promised */
    bool first_is_known;       /* an acceptor knows the instance before `first` */
    struct proposal_map found; /* per instance: the highest ballot that a promise reported, and its value */

    /* phase 2 */
    uint64_t first;                            /* all instances before this one are decided */
    uint64_t next;                             /* the first unused instance */
    uint64_t resumed;                          /* `first` as read from disk */
    struct proposal_map slots;                 /* the leader's proposals from `first` on, with their votes */
    uint64_t unsent;                           /* the first instance that was not sent yet */
    uint64_t sent_before;                      /* instances below it were sent before the last heartbeat */
    uint64_t repair_at_ms;                     /* a learner's fetch is ignored before this time */
    struct queued_command *queue, *queue_last; /* a list, oldest first; owned */
    size_t queue_count, queue_bytes;

    /* reads */
    struct pending_read *reads; /* oldest first */
    size_t reads_count, reads_capacity;
    uint64_t confirm_round; /* the number of the latest CONFIRM round */
    size_t confirm_reads;   /* that round releases this many of the oldest reads */
    uint32_t confirms;      /* the set of acceptors that have confirmed it */
    bool confirming;        /* that round is under way */
    uint64_t confirmed_ms;  /* when a majority last confirmed that this proposer leads */

    /* The clock may jump, so now_ms advances by at most one time-out for each tick. */
    uint64_t clock_ms, now_ms, deadline_ms, heartbeat_at_ms;
    bool has_clock;
};

void proposer_init(struct proposer *proposer, const struct proposer_options *options);
void proposer_restore(struct proposer *proposer, const struct paxos_record *record);
void proposer_free(struct proposer *proposer);

/* Call it after proposer_init if all instances before `first` are known to be decided. */
void proposer_resume(struct proposer *proposer, uint64_t first);

/* Copies a command into the queue for proposer_propose. Refuses it if this proposer does not lead or the
 * queue is full. */
void proposer_submit(struct proposer *proposer, const struct client_command *command,
                     struct paxos_actions *out);

/* Starts instances for the queued commands, and a CONFIRM round for the queued reads. Call it after each
 * group of events, so that they share messages. */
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

#endif
