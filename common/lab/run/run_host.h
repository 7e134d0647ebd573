/* The surroundings of a run: the event loop, the signals that interrupt it, and RabbitMQ. */
#ifndef ORDEM_RUN_HOST_H
#define ORDEM_RUN_HOST_H

#include "common/lab/children/broker.h"
#include "common/lab/children/keeper.h"
#include "common/term/progress.h"

/* Replaces a number of nodes: the caller will not kill or pause the broker, so the kept one will do. */
#define RUN_HOST_ANY_BROKER UINT_MAX

struct run_host {
    uv_loop_t loop;
    uv_signal_t signals[3];
    uv_timer_t draw; /* shows progress while RabbitMQ starts */
    struct progress progress;
    const char *directory;
    struct keeper_lease lease;
    struct rabbitmq broker;
    bool has_broker; /* `broker` was started */
    bool awaits_broker;
    const char *url; /* AMQP_URL; NULL until a broker is ready */
    unsigned interrupts;
    struct error error; /* why the broker failed */

    /* Optional; set it after run_host_begin. */
    void (*on_broker_failed)(struct run_host *, const struct error *);
};

/* Opens the loop. If `brokers` is above 0, uses the broker in AMQP_URL, or else starts a private one with that many nodes
 * and its files in `directory`. Nothing is open after an error. */
int run_host_begin(struct run_host *host, const char *directory, unsigned brokers, struct error *error);

/* Finds a broker as for RUN_HOST_ANY_BROKER, unless the host has one. */
int run_host_need_broker(struct run_host *host, const char *directory, struct error *error);

/* Starts a private broker on a host that has none. */
int run_host_start_broker(struct run_host *host, const struct broker_options *options, struct error *error);

/* Runs the loop until the broker is ready or fails, or the user interrupts. */
int run_host_wait_for_broker(struct run_host *host, struct error *error);

/* Stops a private broker and closes the loop. */
void run_host_close(struct run_host *host);

#endif
