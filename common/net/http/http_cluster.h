/* A client of several proposers. It follows redirects to the leader. If a proposer does not answer or knows
 * no leader, the client pauses and tries the next one, until its deadline. Every attempt has the same
 * clientId and timestamp, so a command takes effect at most once. */
#ifndef ORDEM_HTTP_CLUSTER_H
#define ORDEM_HTTP_CLUSTER_H

#include "common/net/http/http_client.h"

#define CLUSTER_GIVEN_MAX   31                      /* configured targets */
#define CLUSTER_TARGETS_MAX (2 * CLUSTER_GIVEN_MAX) /* including those learned from redirects */

struct http_cluster {
    uv_loop_t *loop;
    struct http_client targets[CLUSTER_TARGETS_MAX];
    size_t given, count;   /* the numbers of configured and of all targets; configured ones come first */
    size_t turn;           /* the next configured target to try */
    size_t leader;         /* the target to try first */
    uint64_t try_ms;       /* the time-out of one attempt */
    uint64_t pause_max_ms; /* the longest pause between attempts */
    bool is_confined;      /* a redirect adds no target */
    struct alarm pauses;   /* wakes the commands that wait for a retry */
    bool closing;
};

/* The outcome of a command. Valid during on_done. */
struct cluster_answer {
    int status;                /* a proposer's HTTP status; 503 or 504 if none answered in time */
    struct text body;          /* the proposer's JSON; absent if `error` is set */
    const struct error *error; /* nullptr if a proposer answered */
    const char *cause;         /* with `error`: only why the attempts failed; may be empty */
    const char *silent;        /* the address of a proposer, if the cause is that it did not answer */
    const char *proposer;      /* the address of the proposer that answered, or nullptr */
    unsigned tries;
    uint64_t latency_us;
};

/* A command in progress. The caller owns it, zeroes it before its first use, and keeps it until on_done. */
struct cluster_ask {
    bool any_proposer; /* any proposer may answer, not only the leader */

    /* The command has ended. The callback may reuse or free it. */
    void (*on_done)(struct cluster_ask *, const struct cluster_answer *);

    /* Private. */

    struct http_cluster *cluster;
    struct http_call call;
    struct deadline pause;
    struct buffer body;
    const char *path;
    size_t target; /* the proposer of the current attempt */
    unsigned tries, redirects;
    bool maybe_done; /* a proposer may have executed the command */
    uint64_t started_ns, timeout_ms, deadline_ms, pause_ms;
    struct error last_failure; /* why the attempts failed; see record_failure */
    char cause[241];           /* of that failure, as the proposer or the connection gave it */
    const char *silent;        /* as in the answer */
    bool was_refused;          /* that failure is a proposer's own refusal */
};

/* `targets` is "host:port,host:port…". ERROR_CONFIG names the setting `variable`; the cluster need not be
 * closed then. Afterwards the owner may change try_ms, pause_max_ms and is_confined. */
int http_cluster_open(struct http_cluster *cluster, uv_loop_t *loop, const char *targets,
                      const char *variable, struct error *error);

/* Posts the command in `body` (copied) to `path` (static). ask->on_done runs after this function has
 * returned. */
void http_cluster_ask(struct http_cluster *cluster, struct cluster_ask *ask, const char *path,
                      struct text body, uint64_t timeout_ms);

/* Frees the buffers of a command that has ended. */
void cluster_ask_free(struct cluster_ask *ask);

/* The address that the next command tries first. */
const char *http_cluster_leader(const struct http_cluster *cluster);

/* Fails the pending commands and closes the connections. */
void http_cluster_close(struct http_cluster *cluster);

/* Call it after the loop has run the close callbacks. */
void http_cluster_free(struct http_cluster *cluster);

#endif
