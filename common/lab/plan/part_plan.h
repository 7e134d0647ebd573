/* The lab's description of a part: its processes, its clients and its guarantees. */
#ifndef ORDEM_PART_PLAN_H
#define ORDEM_PART_PLAN_H

#include "common/lab/plan/schedule.h"

/* The columns of the guarantee matrix. */
enum promise {
    PROMISE_DELIVERY,
    PROMISE_NO_DUPLICATES,
    PROMISE_FIFO,
    PROMISE_CAUSAL,
    PROMISE_TOTAL,
    PROMISE_CONVERGENCE,
    PROMISE_LINEARIZABLE,
    PROMISE_NODE,        /* survives a node's crash */
    PROMISE_COORDINATOR, /* survives the coordinator's */
    PROMISE_TABLE_COUNT, /* the following appear below the table */
    PROMISE_NO_CREATION = PROMISE_TABLE_COUNT,
    PROMISE_GAP_FREE,
    PROMISE_COUNT
};

enum member_kind {
    MEMBER_NODE,      /* node1, node2, … */
    MEMBER_SEQUENCER, /* sequencer */
    MEMBER_PROPOSER,  /* proposer-1, proposer-2, … and so on */
    MEMBER_ACCEPTOR,
    MEMBER_LEARNER,
    MEMBER_STORE,
    MEMBER_BROKER, /* of the chat: broker, proxy, reference, server1, server2, … */
    MEMBER_PROXY,
    MEMBER_REFERENCE,
    MEMBER_SERVER,
    MEMBER_KINDS
};

/* How users give their commands to a part. */
enum part_users {
    USERS_TYPE, /* at the nodes' prompts */
    USERS_GRPC, /* as clients of a node */
    USERS_HTTP, /* as clients of any proposer */
    USERS_ZMQ   /* through the chat's broker and proxy */
};

/* A queue or an exchange on the broker that all members share. */
struct part_queue {
    const char *variable, *standard; /* the variable for its name, and the default */
    bool is_exchange;
};

/* The members of one kind, and the program's first argument for them. */
struct part_group {
    enum member_kind kind;
    const char *role;       /* NULL ends the list */
    const char *first_role; /* if the first member has another role */
};

struct part_plan {
    const char *name;
    const char *title;   /* for the matrix; NULL: it has no row */
    unsigned keeps;      /* its promises, as bits: 1 << PROMISE_… */
    unsigned breaks;     /* the demo must show these violated */
    const char *program; /* NULL: the same as `name` */
    struct part_group groups[5];
    enum part_users users;
    enum member_kind asked;   /* the members that clients call: the first of `groups` */
    enum member_kind elects;  /* the members that elect a leader */
    enum member_kind applies; /* the replicas */
    bool shares;              /* replicas share one data folder */
    bool in_epochs;           /* seq is comparable only within an epoch */
    bool agrees;              /* replicas catch up after any failure */
    bool has_broker;          /* needs RabbitMQ */
    bool first_takes_sets;    /* only node1 accepts SET */
    unsigned hush_ms;         /* the longest pause before peers retry a returned member */
    struct {
        unsigned operations, rate;
        uint32_t timeout_ms;
    } pace;                        /* of the clients; zero for the default */
    const char *first_alias;       /* another name for node1, or NULL */
    const char *leader_alias;      /* the name for the current leader; NULL: no election */
    const char *leader_other;      /* a synonym of it, or NULL */
    const char *follower_alias;    /* the name for the first non-leader, or NULL */
    const char *const *settings;   /* "NAME=value" for all members; ends with NULL */
    const char *drill_node;        /* the members to kill for "survives a node" */
    const char *drill_coordinator; /* the same for "survives the coordinator", or NULL */
    const char *queue_ending;      /* follows a node's name in the name of its queue */
    struct part_queue queues[4];   /* shared by all members */
};

struct part_member {
    enum member_kind kind;
    unsigned number; /* among its kind, from 1 */
    char name[32];
    const char *role; /* static */
};

/* The variables for the members of one kind. Unused ones are NULL. */
struct member_settings {
    const char *host, *port; /* its address for clients */
    const char *addresses;   /* lists all members of this kind */
    bool numbered_id;        /* NODE_ID is its number, else its name */
    const char *inner_port;  /* a separate port for other members */
    const char *clock_drift; /* the offset of its clock */
    bool named;              /* each of `addresses` has its name before it: "server1=127.0.0.1:5560" */
    bool only_forwards;      /* it cannot be partitioned */
};

/* All parts, from weak to strong. An entry without a name ends the list. */
extern const struct part_plan part_plans[];

/* NULL if there is no such part. */
const struct part_plan *part_plan_find(const char *name);

/* A static string: "parte1, parte2, …". */
const char *part_plan_names(void);

/* Describes member `index` (from 0). Returns false after the last one. */
bool part_plan_member(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], size_t index,
                      struct part_member *member);

/* Writes a name such as "node2" or "acceptor-1". */
void part_plan_name(enum member_kind kind, unsigned number, char *out, size_t size);

const struct member_settings *part_plan_settings(enum member_kind kind);

/* Resolves fixed aliases in the schedule, sorts it, and checks it against the members. */
int part_plan_complete(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], unsigned brokers,
                       struct schedule *schedule, struct error *error);

/* The number (from 1) in a name such as "broker2"; 1 for "broker", 0 if it is another name. */
unsigned part_plan_broker(const char *target);

#endif
