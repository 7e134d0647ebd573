/* The surroundings of a run: the event loop, its clock, the signals that interrupt it, and RabbitMQ.
 *
 * The commands of the lab are sequential. They wait for something by calling run_host_turn until it has
 * happened. */
#ifndef ORDEM_RUN_HOST_H
#define ORDEM_RUN_HOST_H

#include "lab/base/progress.h"
#include "lab/run/broker.h"
#include "lab/run/broker_daemon.h"

/* The usual wait of one run_host_turn. The lab then reacts to a key or a signal without a visible delay. */
#define RUN_HOST_TURN_MS 20

struct run_host {
    uv_loop_t loop;
    uv_signal_t signals[3];
    uv_timer_t turn;
    uint64_t turned_ms; /* the loop's time after the latest turn */
    /* Does not advance while the lab is paused. A suspended machine therefore causes no time-outs. */
    uint64_t time_ms;
    const char *directory; /* for the files of a private broker */
    struct broker_lease lease;
    struct rabbitmq broker;
    const char *url; /* AMQP_URL; nullptr until a broker is ready */
    unsigned interrupts;
    struct error error; /* ends the run */

    /* Called before the host prints the log of a failed broker. May be nullptr. */
    void (*before_broker_log)(struct run_host *);
};

void run_host_open(struct run_host *host, const char *directory);

/* Runs the loop for `turn_ms`. Returns false after an interrupt or an error. A callback must not call it. */
bool run_host_turn(struct run_host *host, unsigned turn_ms);

/* Uses the broker in AMQP_URL, or else starts a private one with that many nodes. With 0 nodes it prefers the
 * kept broker, which the caller must not kill or pause. Does nothing once a broker is ready. A failure sets
 * `host->error`. */
void run_host_find_broker(struct run_host *host, unsigned private_nodes);

/* Runs one turn with a progress bar. Returns false once the broker is ready, and after an interrupt or an
 * error. */
bool run_host_await_broker(struct run_host *host);

/* Stops a private broker and closes the loop. */
void run_host_close(struct run_host *host);

#endif
