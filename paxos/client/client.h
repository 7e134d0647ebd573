/* A client of the cluster. It sends operations and logs them. Its prompt reads commands from a terminal, a pipe or a
 * file, sends them one at a time, and prints one line for each answer. */
#ifndef ORDEM_PAXOS_CLIENT_H
#define ORDEM_PAXOS_CLIENT_H

#include "common/net/http/http_cluster.h"
#include "common/term/command_prompt.h"
#include "paxos/wire/client_request.h"

struct paxos_client {
    struct http_cluster cluster; /* opened and closed by the owner */
    struct client_identity identity;
    struct log *log;
    uint64_t timeout_ms; /* of one operation, including retries */

    /* The prompt. */
    struct command_prompt commands;        /* closed by the owner */
    bool json;                             /* answers are JSON, not text for people */
    void (*on_end)(struct paxos_client *); /* after EXIT, or the answer to the last line */
    void (*on_answer)(struct paxos_client *, const struct client_operation *,
                      const struct client_result *); /* may be NULL */

    /* Private. */

    struct buffer key; /* of the command under way */
    struct buffer request, output;
    struct json_object object;
};

/* An operation under way. The bytes of its texts follow this struct. */
struct client_call {
    struct paxos_client *client;
    struct client_identity *identity;
    struct client_operation operation;
    void (*on_done)(const struct client_call *, const struct client_result *);
    void *context; /* for on_done */

    /* Set by client_send. */
    struct cluster_ask ask;
    const char *failure; /* the result's `error` in the user's language */
};

/* Sends the operation of a call. The call and its texts are copied, and on_done receives the copy. */
void client_send(const struct client_call *call);

/* Starts reading standard input; set the public fields first. `name` is shown before "> ". Without standard input
 * the source is PROMPT_NONE. ERROR_PROCESS. */
int client_prompt_open(struct paxos_client *client, uv_loop_t *loop, const char *name, struct error *error);

#endif
