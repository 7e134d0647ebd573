/* The state of the current run, and simple operations on it. Only the files of this folder use
 * them. */
#ifndef ORDEM_SIMULATED_PAXOS_STATE_H
#define ORDEM_SIMULATED_PAXOS_STATE_H

#include "lab/judge/linearizability.h"
#include "lab/try/paxos/paxos_world.h"
#include "paxos/rules/acceptor.h"
#include "paxos/rules/contact.h"
#include "paxos/rules/coordinator.h"
#include "paxos/rules/learner.h"
#include "paxos/rules/outcomes.h"
#include "paxos/rules/proposer.h"
#include "paxos/rules/succession.h"

/* A run may use fewer acceptors and resources. */
#define WORLD_PROPOSERS  5
#define WORLD_ACCEPTORS  5
#define WORLD_LEARNERS   2
#define WORLD_STORES     3 /* a run has this many stores, or none */
#define WORLD_CLIENTS    5
#define WORLD_MEMBERS    (WORLD_PROPOSERS + WORLD_ACCEPTORS + WORLD_LEARNERS + WORLD_STORES)
#define WORLD_RESOURCES  2
#define WORLD_PACKETS    512
#define WORLD_OPERATIONS 1024
#define WORLD_TIMEOUT    80

enum step_kind {
    STEP_DELIVER,
    STEP_FLUSH,
    STEP_TICK,
    STEP_CLIENT,
    STEP_CHECKPOINT,
    STEP_FAULT,
    STEP_KINDS,
};

/* The mix of faults in one run. Runs leave some kinds out, because faults hide each other (Groce et al. 2012,
 * "Swarm Testing"). */
struct fault_mix {
    unsigned weights[STEP_KINDS]; /* the frequency of each kind of step */
    unsigned loss, again;         /* the chances in 64 that a packet is lost, and that it is duplicated */
    unsigned reach;               /* the next packet is chosen among this many of the oldest packets */
    unsigned pace;                /* milliseconds in a step */
    unsigned proposers;           /* the number of proposers that compete for the lead */
    unsigned target;              /* the role that all faults hit, or ANY_ROLE */
    bool heals_minimum;           /* healing restarts only the necessary members */
    unsigned eager;               /* the chance in 8 that a crashed member restarts at once */
    bool bootstraps;              /* acceptors do not know one another yet */
    unsigned resources;
};

/* Write n is the nth write that learners apply. A range includes both ends. */
struct write_range {
    uint64_t first, last;
};

/* Messages between coordinators and stores, each with its fields. */
enum store_message_type {
    STORES_PREPARE,   /* coordinator → store: `batch` */
    STORES_COMMIT,    /* coordinator → store: `batch` */
    STORES_ANSWER,    /* store → coordinator: `answer`, to the request with this `batch` */
    STORES_COMPARE,   /* coordinator → store: `complete` */
    STORES_COMPLETE,  /* store → coordinator: `complete`, `answers_state` */
    STORES_STATE,     /* learner or store → store: `versions`, `complete` */
    STORES_COPY,      /* learner → store: ask the store `source` for its state */
    STORES_GET_STATE, /* store → store: asks for the receiver's state */
    STORES_DOUBT,     /* store → learners: asks for the outcome of `write` */
    STORES_OUTCOME,   /* learner → store: `write` is committed */
    STORES_READ,      /* learner → store: operation `token` reads, and must see the writes up to `complete` */
    STORES_VALUE,     /* store → learner: `answer`; operation `token` reads `write` */
};

struct store_message {
    enum store_message_type type;
    enum store_answer answer;
    struct write_range batch;
    uint64_t write;
    uint64_t complete;                  /* the sender has all writes up to this one */
    uint64_t versions[WORLD_RESOURCES]; /* the last write of each resource, or 0 */
    uint32_t source;                    /* the id of a store */
    unsigned token;
    bool answers_state; /* the store has just received a STORES_STATE */
};

/* A call that changed a store. Replaying the calls restores it. */
struct store_call {
    enum { CALL_PREPARE, CALL_COMMIT, CALL_ABORT, CALL_FETCH, CALL_COMPLETED } type;
    uint64_t write;               /* of all calls except CALL_COMPLETED */
    struct write_range completed; /* of CALL_COMPLETED */
};

struct paxos_packet {
    struct paxos_member *from, *to;
    struct paxos_message *message; /* a reference; nullptr for a message about stores */
    struct store_message stores;
    bool again;  /* a copy of it was delivered before */
    size_t sent; /* see recorder_now */
};

/* The state of a learner. All learners apply the same writes, so the count of applied writes identifies the
 * data. */
struct world_snapshot {
    uint64_t instance;
    size_t applied;
    struct sessions sessions;
};

enum { STORE_ROLE = TO_LEARNERS + 1 };

/* A fault that outlasts the healing. A firewall drops requests, and lets the answers to others pass. */
enum firewall { FIREWALL_NONE, FIREWALL_INCOMING, FIREWALL_OUTGOING };

struct paxos_member {
    unsigned role;  /* an enum paxos_to, or STORE_ROLE */
    uint32_t id;    /* from 1, within its role */
    unsigned place; /* its index in the world */
    char name[24];
    bool up;
    int64_t jump_ms;                   /* the error of its clock */
    unsigned cut_until[WORLD_MEMBERS]; /* for each receiver, the step before which no packet passes */
    enum firewall firewall;

    /* The member has written `written` records (a store: calls), and the first `durable` are on its disk. Its
     * messages wait until all are. */
    size_t written, durable, capacity;
    struct paxos_record *records;
    struct paxos_actions waiting;
    struct world_snapshot saved; /* a learner's checkpoint, or a store's backup of one */

    struct proposer proposer;
    struct outcomes outcomes; /* used only with `reuses_ids` */
    struct contact contact;   /* used only while healing: before, needless elections help to find bugs */
    uint64_t decided;         /* its disk says that all instances up to this one are decided */
    bool knows_one;           /* its settings name only acceptor 1 */

    struct acceptor acceptor;
    uint32_t identity;      /* the identity of its disk */
    bool is_new;            /* its disk was replaced */
    struct ballot promised; /* the highest promise that it has sent */

    struct learner learner;
    struct coordinator coordinator;
    size_t applied; /* the number of writes that it has applied */

    struct store store;
    struct store_call *calls;
    struct paxos_packet *answers; /* answers that wait for the disk */
    size_t answers_count, answers_capacity;
    uint64_t voted;     /* the last write that it voted for */
    size_t lost_writes; /* the number of applied writes at the time when it lost its disk */
};

/* A client's request. Its token is its index; a write's value is the index plus 1. */
struct world_operation {
    unsigned client, resource;
    struct register_operation judged;
    uint32_t timestamp;           /* of a write: its value, or that of the write whose id it reuses */
    struct world_operation *twin; /* the later write that reuses its id, or nullptr */
    bool has_clashed;             /* a leader has refused it because of its id */
    struct paxos_member *learner; /* nullptr unless a read waits until this learner has applied `instance` */
    uint64_t instance;
    unsigned asked, refused; /* how often it was sent to a proposer, and refused */
    uint32_t owing;          /* the set of proposers that owe an answer */
    bool decided, applied;   /* a proposer has reported the decision; a learner has applied the write */
};

/* A proposal that a member has sent. */
struct sent_proposal {
    struct proposal proposal; /* `accepted` holds the acceptors that have acknowledged it */
    uint32_t forgotten;       /* the set of acceptors that have lost their disks since they acknowledged it */
};

/* The current run. */
extern struct paxos_world {
    struct world_options options;
    struct fault_mix mix;
    struct paxos_member members[WORLD_MEMBERS];
    unsigned count;
    struct paxos_member *proposers, *acceptors, *learners, *stores; /* within `members` */
    struct paxos_actions actions;
    uint64_t clock_ms;
    unsigned step;
    bool healing;
    unsigned work; /* steps and packets so far */
    struct world_counts counts;

    struct world_operation *current[WORLD_CLIENTS]; /* the operation that each client waits for, or nullptr */
    uint32_t moment;                                /* orders the starts and ends of operations */
    struct sent_proposal *sent;
    size_t sent_count, sent_capacity;

    size_t packets_count, operations_count, writes_count;

    /* A new run does not clear these arrays. */
    struct paxos_packet packets[WORLD_PACKETS];
    struct world_operation operations[WORLD_OPERATIONS];
    unsigned writes[WORLD_OPERATIONS]; /* the operations that learners have applied, in their order */
} world;

const struct world_operation *world_write(uint64_t number);
uint32_t world_value_of(const struct client_command *command); /* 0 if no client has written it */
unsigned world_token(const struct world_operation *operation);
bool stores_is_live(const struct paxos_member *learner, const struct paxos_member *store);
struct paxos_member *stores_with_latest_backup(void);
unsigned acceptors_with_new_disks(void);
const char *paxos_type_name(enum paxos_type type);
bool network_connects(const struct paxos_member *from, const struct paxos_member *to);
void network_post(struct paxos_packet packet);
void stores_post(struct paxos_member *from, struct paxos_member *to, struct store_message message);

/* The last write to a resource among the first `writes` ones, or 0. */
uint64_t world_version(unsigned resource, uint64_t writes);

#endif
