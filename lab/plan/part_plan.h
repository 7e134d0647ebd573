/* The lab's description of a part: its processes, its clients and its guarantees. */
#ifndef ORDEM_PART_PLAN_H
#define ORDEM_PART_PLAN_H

#include "lab/plan/abilities.h"
#include "lab/plan/schedule.h"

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
    PROMISE_COORDINATOR, /* survives the coordinator's crash */
    PROMISE_TABLE_COUNT, /* the table omits the following promises */
    PROMISE_NO_CREATION = PROMISE_TABLE_COUNT,
    PROMISE_GAP_FREE,
    PROMISE_COUNT
};

/* A part starts its members in this order. Clients call the members of its first kind. */
enum member_kind {
    MEMBER_NODE,
    MEMBER_SEQUENCER,
    MEMBER_PROPOSER,
    MEMBER_ACCEPTOR,
    MEMBER_LEARNER,
    MEMBER_STORE,
    MEMBER_BROKER, /* the chat's broker, not RabbitMQ */
    MEMBER_PROXY,
    MEMBER_REFERENCE,
    MEMBER_SERVER,
    MEMBER_CLIENT, /* only in the short chat; other clients are no members */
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
    const char *variable, *default_name; /* the variable that sets its name, and the default */
    bool is_exchange;
};

struct part_plan {
    const char *name;
    const char *folder;  /* of its order.c; nullptr if it has none */
    const char *next;    /* the part that a student runs after it, or nullptr */
    const char *title;   /* in the demo; nullptr if the demo leaves the part out */
    const char *heading; /* the title in one word */
    const char *route;   /* of a write, with an arrow for each link; a part with a title has one */
    const char *program; /* nullptr: the same as `name` */
    const char *first_role, *other_role; /* of node1 and of the other nodes; nullptr: "node" */
    unsigned abilities;                  /* of a part with an order.c: its line in abilities.h */
    unsigned keeps;                      /* its promises, as bits: 1 << PROMISE_… */
    unsigned breaks;                     /* the guarantees that runs violate */
    unsigned must_break;                 /* those of `breaks` without whose violation `lab demo` fails */
    unsigned keeps_with_wait;            /* those of `breaks` that it keeps if all clients use --wait */
    unsigned kinds;                      /* its members, as bits: 1 << MEMBER_… */
    unsigned named_roles; /* the kinds whose first argument is the member's name, such as node2; as bits */
    enum part_users users;
    enum member_kind elects;  /* the members that elect a leader */
    enum member_kind applies; /* the replicas */
    bool shares;              /* replicas share one data folder */
    bool in_epochs;           /* seq is comparable only within an epoch */
    bool agrees;              /* replicas catch up after any failure */
    bool has_broker;          /* needs RabbitMQ */
    bool first_takes_sets;    /* only node1 accepts SET */
    bool is_short;            /* it describes a short program (short_program.h) */
    unsigned reconnect_ms;    /* the longest time until peers call a restarted member again */
    struct {
        unsigned operations, rate;
        uint32_t timeout_ms;
    } pace;                           /* the defaults of --ops, --rate and --timeout, or zeros */
    const char *leader_alias;         /* the name for the current leader; nullptr: no election */
    const char *follower_alias;       /* the name for the first non-leader, or nullptr */
    const char *setting;              /* "NAME=value" for all members, or nullptr */
    const char *failover_node;        /* the members to kill for "survives a node" */
    const char *failover_coordinator; /* the member to kill for "survives the coordinator", or nullptr */
    const char *write_kind;   /* for NET_HOLD: the messages that bring a write to a replica; nullptr: all */
    const char *leader_side;  /* the members that a demo's partition leaves with the leader, or nullptr */
    const char *queue_ending; /* follows a node's name in the name of its queue */
    struct part_queue queues[4];
};

struct part_member {
    enum member_kind kind;
    unsigned number; /* among its kind, from 1 */
    char name[32];
    const char *role; /* the program's first argument; static */
};

/* The names and environment variables of the members of one kind. A variable that the kind lacks is nullptr.
 */
struct member_settings {
    const char *role;
    const char *port;        /* the variable for the port at which it serves clients */
    const char *addresses;   /* the variable that lists all members of this kind */
    const char *inner_port;  /* the variable for a separate port that other members call */
    const char *clock_drift; /* the variable for the offset of its clock */
    bool numbered_id;        /* the name has a hyphen, as in acceptor-1, and NODE_ID is only the number */
    bool is_one;             /* there is one such member, and its name has no number */
    bool named;              /* the list of addresses includes names: "server1=127.0.0.1:5560" */
    bool only_forwards;      /* it cannot be partitioned */
};

extern const struct member_settings member_settings[MEMBER_KINDS];

/* All parts, from weak to strong. An entry without a name ends the list. */
extern const struct part_plan part_plans[];

/* Finds a part by its name, or by its folder as a shell completes it: "./parte3-sequencer/". nullptr if there
 * is no such part. */
const struct part_plan *part_plan_find(const char *name);

/* True if the part with this name has one of these abilities (abilities.h). False for an unknown name. */
bool part_has(struct text name, unsigned abilities);

static inline bool part_is_chat(const struct part_plan *plan)
{
    return plan->applies == MEMBER_SERVER;
}

static inline bool part_is_paxos(const struct part_plan *plan)
{
    return plan->applies == MEMBER_LEARNER;
}

static inline bool part_plan_keeps(const struct part_plan *plan, enum promise promise)
{
    return (plan->keeps & 1U << promise) != 0;
}

static inline bool part_plan_breaks(const struct part_plan *plan, enum promise promise, bool clients_wait)
{
    unsigned mended = clients_wait ? plan->keeps_with_wait : 0;

    return (plan->breaks & ~mended & 1U << promise) != 0;
}

/* The folder of the part's sources: "parte3-sequencer". */
const char *part_plan_folder(const struct part_plan *plan);

/* The name of the part's program: "parte3". */
const char *part_plan_program(const struct part_plan *plan);

/* A static string: "parte1, parte2, …". */
const char *part_plan_names(void);

/* Describes member `index` (from 0). Returns false after the last one. */
bool part_plan_member(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], size_t index,
                      struct part_member *member);

/* Writes a name such as "node2" or "acceptor-1". */
void part_plan_name(enum member_kind kind, unsigned number, char *out, size_t size);

/* In a part with a first_role, the nodes also have the names of its Compose file: leader is node1, and
 * follower1 is node2. Returns the number of that node, or 0 if none of the `nodes` has this alias. */
unsigned part_plan_find_alias(const struct part_plan *plan, unsigned nodes, struct text name);

/* Replaces such an alias by the node's name, and in the chat both leader and primary by leader_alias. */
void part_plan_resolve(const struct part_plan *plan, unsigned nodes, char name[SCHEDULE_TARGET_MAX]);

/* Resolves fixed aliases in the schedule, sorts it, and checks it against the members. */
int part_plan_complete(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], unsigned brokers,
                       struct schedule *schedule, struct error *error);

/* The number (from 1) in a name such as "broker2"; 1 for "broker", 0 if it is another name. */
unsigned part_plan_broker(const char *target);

#endif
