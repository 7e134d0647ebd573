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
    COST_INCOMPLETE, /* a message was lost, late or repeated, so another run may tell */
    COST_TIMED,      /* a delivery waits for the rule's timer */
    COST_UNSENT,     /* the rule has sent no message at all */
    COST_UNFINISHED  /* a write was not delivered, or its messages did not end */
};

/* The figures are 0 unless the cost is known. The messages are the mean of the run's writes. */
struct write_cost {
    enum cost_state state;
    double messages;
    double sent, received; /* by the members. In Paxos: the leader's accepts, and the acceptors' votes */
    int hops;              /* the longest chain of messages that a delivery has waited for */
    int delays;            /* the links that this chain crosses: a hop through a broker has two */
    bool has_unicasts;
    bool has_heartbeats; /* the rule also sends on a timer; those messages are not counted */
};

struct write_cost write_cost_of(const struct run_options *run, const struct report *report);

/* A translated sentence that says why the cost is unknown. */
const char *write_cost_obstacle(const struct write_cost *cost);

/* Writes "6", or "6.7" for a mean that is not a whole number. Returns `room`. */
const char *write_cost_number(char room[WORDS_NUMBER_MAX], double count);

#endif
