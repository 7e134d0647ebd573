/* The kept broker. RabbitMQ needs several seconds of processor time to start, so runs share one. A
 * background process, the keeper (`lab keep`), owns it and exits after some idle minutes.
 *
 * A run connects to the keeper and receives the URL of a new virtual host. The keeper deletes that virtual
 * host when the connection closes, even if the run was killed.
 *
 * The keeper's socket has an abstract name (unix(7)) instead of a file. Like 127.0.0.1, such a name belongs
 * to one network namespace of one machine, so a shared home directory causes no confusion, and a crash leaves
 * no stale lock. Both ends check that the other belongs to the same user. */
#ifndef ORDEM_KEEPER_H
#define ORDEM_KEEPER_H

#include "common/base/error.h"

#include <stdbool.h>
#include <uv.h>

/* A run's connection to the keeper. Zeroed at first. */
struct keeper_lease {
    int connection; /* open if above 0 */
    uv_process_t keeper;
    bool started_keeper;
    char url[200]; /* "" until the keeper has sent it */
};

/* Asks the keeper for a virtual host, and starts the keeper if necessary. The lease stays closed if that is
 * impossible, or if LAB_BROKER_IDLE is 0. An invalid LAB_BROKER_IDLE is an error. */
int keeper_lease_open(struct keeper_lease *lease, uv_loop_t *loop, struct error *error);

/* Receives the URL if it has arrived. Returns false if the keeper has failed or was stopped. */
bool keeper_lease_poll(struct keeper_lease *lease);

void keeper_lease_close(struct keeper_lease *lease);

/* Stops the keeper and waits until its broker is gone. Returns false if none was running. */
bool keeper_stop(void);

/* `lab keep`. Its standard input is the listening socket. */
int keeper_command(int argc, char **argv);

#endif
