/* The kept broker. RabbitMQ needs several seconds of processor time to start, so runs share one. A daemon,
 * `lab keep`, owns it and exits after some idle minutes.
 *
 * A run connects to the daemon and receives the URL of a new virtual host. The daemon deletes that virtual
 * host when the connection closes, even if the run was killed.
 *
 * The daemon's socket has an abstract name (unix(7)) instead of a file. Like 127.0.0.1, such a name belongs
 * to one network namespace of one machine, so a shared home directory causes no confusion, and a crash leaves
 * no stale lock. Both ends check that the other belongs to the same user. */
#ifndef ORDEM_BROKER_DAEMON_H
#define ORDEM_BROKER_DAEMON_H

#include "common/base/error.h"

#include <uv.h>

/* A run's connection to the daemon. Zeroed at first. */
struct broker_lease {
    int connection; /* open if above 0 */
    uv_process_t daemon;
    bool started_daemon;
    char url[200]; /* "" until the daemon has sent it */
};

/* Asks the daemon for a virtual host, and starts the daemon if necessary. The lease stays closed if that is
 * impossible, or if LAB_BROKER_IDLE is 0. An invalid LAB_BROKER_IDLE is an error. */
int broker_lease_open(struct broker_lease *lease, uv_loop_t *loop, struct error *error);

/* Receives the URL if it has arrived. Returns false if the daemon has failed or was stopped. */
bool broker_lease_poll(struct broker_lease *lease);

void broker_lease_close(struct broker_lease *lease);

/* Stops the daemon and waits until its broker is gone. Returns false if none was running. */
bool broker_daemon_stop(void);

/* `lab keep`. Its standard input is the listening socket. */
int broker_daemon_command(int argc, char **argv);

#endif
