/* Keeps the data of different clusters apart.
 *
 * The id of a cluster is the name of its first member list (paxos/rules/membership.h). A member stores it
 * beside its data, as in DATA_DIR/learner.cluster. At its start, it asks the acceptors for their id until a
 * majority agrees. If its data has another id, it exits. A member without data, or with data from a version
 * without ids, adopts the majority's id. It then keeps asking, less often, because the acceptors may start
 * afresh while it runs.
 *
 * Guarantees: no new cluster starts at an acceptor that a learner or store with data has asked for its id,
 * until that member asks again without data, or the acceptor restarts. Such a question changes no acceptor's
 * disk.
 *
 * A running member may also be named in another cluster's lists. So requests between members carry the id in
 * a header, and the receiver refuses a different one. It serves requests without that header. */
#ifndef ORDEM_PAXOS_CLUSTER_ID_H
#define ORDEM_PAXOS_CLUSTER_ID_H

#include "common/log/log_condition.h"
#include "common/net/http/http_client.h"
#include "paxos/rules/membership.h"

#define CLUSTER_ID_UNCONFIRMED                                                                               \
    "this member is waiting for a majority of the acceptors to confirm its cluster id"

struct paxos_process;

/* Describes a member's stored data, which cluster_id_check compares with the acceptors' answers. */
struct cluster_claim {
    bool has_data;
    const struct membership *members; /* an acceptor's list, not copied; nullptr for other roles */
    uint64_t applied;                 /* the last instance in a learner's checkpoint or a store's backup */
};

/* An acceptor, and its last answer. */
struct cluster_witness {
    struct paxos_process *process;
    struct http_client client;
    struct http_call call;
    bool is_asked;     /* the call is under way */
    uint64_t id;       /* 0 if it has reported none */
    uint64_t instance; /* its last instance */
};

struct cluster_id {
    uint64_t value; /* 0 while it is unknown */

    /* Private. */

    struct cluster_claim claim;
    bool is_asking, has_joined;
    struct log_condition quarantine;
    uv_timer_t timer;
    struct cluster_witness witnesses[PAXOS_MEMBERS_MAX];
    unsigned witness_count;
    uint32_t waiting_learners, waiting_stores; /* at an acceptor: the sets that have asked with data */
};

/* Reads the stored id, and begins to ask the acceptors if ACCEPTORS is set. Call it after the role has read
 * its disk. On an error it calls process_refuse_start. */
void cluster_id_check(struct paxos_process *process, struct cluster_claim claim);

/* Stops asking. */
void cluster_id_close(struct cluster_id *cluster);

/* True if a request has that header, and so comes from a member. */
bool cluster_id_is_sent(struct text headers);

/* True if the headers of a request name another cluster. */
bool cluster_id_differs(const struct cluster_id *cluster, struct text headers);

/* True if the request could copy data between a replica that has an id, and one that does not know its own
 * yet. The latter sends 0 as its id. */
bool cluster_id_may_differ(const struct paxos_process *process, struct text headers);

/* An acceptor without a member list passes each request for that list to the first function. The second is
 * then true if a replica with data has asked for the id of its cluster. */
void cluster_id_note_question(struct cluster_id *cluster, struct text body);
bool cluster_id_is_awaited(const struct cluster_id *cluster);

/* Reads the id of the acceptor in `folder`, which has this list: 0 if the list is empty. ERROR_FILE. */
int cluster_id_of_acceptor(const char *folder, const struct membership *members, uint64_t *id,
                           struct error *error);

/* Stores the id of a member of that role. ERROR_FILE. */
int cluster_id_write(const char *folder, const char *role, uint64_t id, struct error *error);

#endif
