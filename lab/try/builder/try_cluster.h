/* `lab try` for Paxos and the chat: the tasks, and the rules that the exercises leave incomplete.
 * The simulations are in lab/try/cluster_search. */
#ifndef ORDEM_TRY_CLUSTER_H
#define ORDEM_TRY_CLUSTER_H

#include "common/base/buffer.h"

enum paxos_property {
    PAXOS_AGREEMENT,
    PAXOS_PROMISES_KEPT,
    PAXOS_VALUES_KEPT,
    PAXOS_VALIDITY,
    PAXOS_ONCE,
    PAXOS_LINEARIZABLE,
    PAXOS_ANSWERS,
    PAXOS_STORES,
    PAXOS_LIVENESS
};
enum chat_property {
    CHAT_KEPT,
    CHAT_EQUAL,
    CHAT_ONCE,
    CHAT_IN_ORDER,
    CHAT_FRESH_READS,
    CHAT_ONE_LEADER,
    CHAT_CLOCKS,
    CHAT_LAMPORT,
    CHAT_LIVENESS
};

#define CLUSTER_PROPERTIES 9 /* of each part */

struct cluster_property {
    const char *name, *title; /* the title is in English; pass it to _() */
};

struct cluster_task {
    const char *name;
    const char *part;  /* "paxos" or "parte5" */
    const char *rules; /* the folder of the rules */
    const struct cluster_property *properties;

    /* An exercise replaces some functions of one rule. A whole part leaves these fields empty. */
    const char *file;
    const char *functions; /* the names of these functions, separated by spaces */
    const char *helpers;   /* functions that only `functions` call; they are removed too */
};

/* Returns NULL if `name` is not a task of Paxos or the chat. */
const struct cluster_task *cluster_task_find(const char *name);

/* Appends an exercise's rule from the sources in `top`, without the functions that students write. The
 * result includes the file `solution` in their place. */
void cluster_task_source(const struct cluster_task *task, const char *top, const char *solution,
                         struct buffer *out);

#endif
