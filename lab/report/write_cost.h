/* The messages and the delays of one write, from the logs of EXPERIMENT_COST. The writes of that run do not
 * overlap, so no message serves two of them, and the machine's speed does not change the counts.
 *
 * A message counts once for each receiver, and a broker is a receiver too. Clients' requests, heartbeats and
 * the transport's own confirmations do not count. */
#ifndef ORDEM_WRITE_COST_H
#define ORDEM_WRITE_COST_H

#include "common/base/words.h"
#include "lab/plan/run_options.h"
#include "lab/report/report.h"

enum cost_state {
    COST_UNMEASURED,
    COST_KNOWN,
    COST_INCOMPLETE, /* the receipts do not match the sends, so another run may tell */
    COST_TIMED,      /* a delivery waits for the rule's timer */
    COST_UNSENT,     /* the rule has sent no message at all */
    COST_UNFINISHED  /* a write was not delivered, or its messages did not end */
};

/* The way of a write, as far as the logs show it. */
enum cost_route {
    ROUTE_OTHER,
    ROUTE_OF_PART,    /* as in the part's design */
    ROUTE_BROADCASTS, /* each hop goes from a node through the part's transport to all nodes */
    ROUTE_UNICASTS    /* some messages go to one process */
};

/* The figures are 0 unless the cost is known. The messages are the mean of the run's writes. */
struct write_cost {
    enum cost_state state;
    double messages;
    double sent, received; /* by the members. In Paxos: the leader's accepts, and the acceptors' votes */
    int hops;              /* the longest chain of messages that a delivery has waited for */
    int delays;            /* the links that this chain crosses: a hop through a broker has two */
    enum cost_route route;
    bool bypasses_broker; /* a short program sends datagrams in a part with a broker */
    bool has_heartbeats;  /* the rule also sends on a timer; those messages are not counted */
};

struct write_cost write_cost_of(const struct run_options *run, const struct report *report);

/* A translated sentence that says why the cost is unknown. */
const char *write_cost_obstacle(const struct write_cost *cost);

/* Writes "6", or "6.7" for a mean that is not a whole number. Returns `room`. */
const char *write_cost_number(char room[WORDS_NUMBER_MAX], double count);

#endif
