/* A private RabbitMQ: this machine's rabbitmq-server as one node or a cluster, on free ports, with its files
 * in a scratch folder. It is independent of other brokers on the machine. No process or file of it outlives
 * the lab.
 *
 * Node K is rabbit@127.0.0.K. All nodes accept Erlang connections on the same port, each on its own address.
 * So they find each other without epmd, a daemon that would keep running. */
#ifndef ORDEM_BROKER_H
#define ORDEM_BROKER_H

#include "lab/run/child.h"
#include "lab/run/ports.h"
#include "lab/run/stopwatch.h"

#include <limits.h>
#include <stdio.h>

#define BROKER_NODES_MAX 7

struct broker_options {
    unsigned nodes;
    const char *directory; /* the parent of the scratch folder; "": the system's temporary folder */
    const char *host;      /* RabbitMQ listens there, with a password; nullptr: on 127.0.0.1, for "guest" */
    unsigned port;         /* of the first node; 0: any free port */
};

enum broker_node_state {
    BROKER_NODE_DOWN,
    BROKER_NODE_STARTING,
    BROKER_NODE_UP,    /* running or paused */
    BROKER_NODE_ENDING /* killed, but not yet exited */
};

struct broker_node {
    struct rabbitmq *broker;
    struct child child;
    int probe;                  /* a socket that waits for the node's greeting; 0: not open */
    uv_timer_t turn;            /* repeats the probe */
    struct stopwatch stopwatch; /* for the greeting */
    uint16_t port;
    unsigned number; /* from 1 */
    enum broker_node_state state;
    bool started; /* it was started at least once */
};

struct rabbitmq {
    uv_loop_t *loop;
    char scratch[PATH_MAX]; /* the absolute path of the folder */
    uv_process_t sweeper;   /* a shell that removes the folder when the lab ends, even by SIGKILL */
    uv_pipe_t sweeper_input;
    struct broker_node nodes[BROKER_NODES_MAX];
    unsigned count; /* 0 until broker_start */
    struct ports ports;
    uint16_t erlang_port;
    struct in_addr address; /* of the AMQP listeners */
    const char *user;
    char password[20];
    char program[PATH_MAX];          /* rabbitmq-server */
    char url[BROKER_NODES_MAX * 64]; /* AMQP_URL, with all nodes */
    bool ready;                      /* all nodes have answered once */
    bool stopping;
    struct error error; /* the first failure of a node */

    void (*on_change)(struct broker_node *); /* a node has answered, exited or failed; may be nullptr */
};

bool broker_is_installed(void);

/* Starts the nodes of a zeroed `broker`. It is `ready` some seconds later, or has an `error`. Call
 * broker_stop in any case. */
int broker_start(struct rabbitmq *broker, uv_loop_t *loop, const struct broker_options *options,
                 struct error *error);

/* Sends SIGKILL, SIGSTOP or SIGCONT to a node. Fails if the node is down. */
int broker_signal(struct rabbitmq *broker, unsigned number, int signal_number, struct error *error);

/* Starts a killed node with its old files and port. */
int broker_restart(struct rabbitmq *broker, unsigned number, struct error *error);

/* Evaluates an Erlang expression on the first node, in a child process that exits with 0 on success. */
int broker_evaluate(const struct rabbitmq *broker, struct child *child, const char *expression,
                    struct error *error);

/* The number of nodes in that state. */
unsigned broker_count(const struct rabbitmq *broker, enum broker_node_state state);

/* Prints the last log lines of the nodes that failed. */
void broker_print_log(const struct rabbitmq *broker, FILE *out);

/* Kills the nodes and removes the scratch folder. The loop runs until both are done. */
void broker_stop(struct rabbitmq *broker);

#endif
