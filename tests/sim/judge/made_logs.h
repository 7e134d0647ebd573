/* Scripted logs of nodes, clients and the lab, for runs that a simulation does not produce on demand. Each
 * line is one millisecond later than the one before. */
#ifndef ORDEM_MADE_LOGS_H
#define ORDEM_MADE_LOGS_H

#include "lab/judge/judge.h"

#include <stdint.h>

#define MADE_LOGS_MAX 8

/* A log as lines, so that tests can swap, drop, double and alter them. */
struct sim_log {
    char **lines; /* without line breaks, NUL-terminated, owned */
    size_t count, capacity;
};

/* A command of a client. */
struct made_command {
    unsigned number;    /* determines the UUID */
    const char *sender; /* the node that the client calls */
    const char *key;
    const char *value; /* nullptr for a GET */
    int64_t seq;       /* 0 for none */
};

/* The names of simulated nodes, for their rules. */
#define MADE_MEMBERS_MAX 8
extern const struct text made_members[MADE_MEMBERS_MAX];

struct made_logs {
    struct sim_log logs[MADE_LOGS_MAX]; /* one for each node, one for all clients, one for the lab */
    char names[MADE_LOGS_MAX][16];
    unsigned ordem_local[MADE_LOGS_MAX];
    size_t count;
    int64_t now_us;
    int64_t epoch;       /* the epoch of further commands; 0 for none */
    unsigned latency_us; /* the latency of further completions */

    struct history history; /* the history that was judged last */
    struct judgement judgement;
};

void made_begin(struct made_logs *made);

/* Advances the time. */
void made_wait_ms(struct made_logs *made, unsigned ms);

/* A line of a node: `rest` are further fields, each with a comma in front. */
void made_line(struct made_logs *made, const char *node, const char *event, const char *rest, ...)
    __attribute__((format(printf, 4, 5)));

/* Logs start and ready. A second start begins a new incarnation of the node. */
void made_start(struct made_logs *made, const char *node, const char *part, const char *role);
void made_stop(struct made_logs *made, const char *node);
void made_send(struct made_logs *made, const char *node, const struct made_command *command);
void made_deliver(struct made_logs *made, const char *node, const struct made_command *command);
void made_leave(struct made_logs *made, const char *node, const struct made_command *command);
void made_install(struct made_logs *made, const char *node, int64_t seq, const char *from);

/* The same for three nodes. They stop so late that no command can be in transit. */
#define MADE_NODES 3
extern const char *const made_nodes[MADE_NODES]; /* node1, node2, node3 */
void made_start_all(struct made_logs *made, const char *part);
void made_stop_all(struct made_logs *made);
void made_deliver_at_all(struct made_logs *made, const struct made_command *command);

/* Clients are called client1 and so on. The `status` "ok" also logs the seq. `read` is JSON, or nullptr if
 * the command is no GET. */
void made_invoke(struct made_logs *made, const char *client, const struct made_command *command);
void made_complete(struct made_logs *made, const char *client, const struct made_command *command,
                   const char *status, const char *read);

/* Logs the invoke and the completion, with no line in between. */
void made_call(struct made_logs *made, const char *client, const struct made_command *command,
               const char *status, const char *read);

/* client1 asks the command's sender to set a key, and gets an acknowledgement. */
void made_set_safely(struct made_logs *made, const struct made_command *command);

/* `action` is kill or restart. */
void made_lab(struct made_logs *made, const char *action, const char *target);

/* The log of a node, of the "clients" or of the "lab". */
struct sim_log *made_log(struct made_logs *made, const char *name);

/* Reads and judges all logs. Frees the previous judgement. */
const struct judgement *made_judge(struct made_logs *made);

void made_end(struct made_logs *made);

#endif
