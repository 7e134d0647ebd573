#include "parte5-chat/process/file_limit.h"

#include "common/base/container_of.h"
#include "common/system/clock.h"

#include <sys/resource.h>
#include <sys/socket.h>

#define SPARE_FILES 16      /* for the servers' connections, and for turning clients away */
#define CALM_MS     3000    /* a client that still waits has tried again within this time */
#define EVENTS_MAX  1000000 /* a full queue of events would block libzmq's thread */

static const char events_endpoint[] = "inproc://accepted-clients";

/* The first frame of an event has its type in two bytes, and then the descriptor. The kernel assigns the
 * lowest free descriptor, so all lower ones were in use. */
static void on_accepted(struct zmq_socket *socket, const struct text *frames, size_t)
{
    struct file_limit *limit = container_of(socket, struct file_limit, events);
    struct log *log = &limit->process->log;
    uint64_t now_ms = clock_monotonic_ms();
    struct rlimit files;
    uint32_t descriptor;

    memcpy(&descriptor, frames[0].bytes + sizeof(uint16_t), sizeof descriptor);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && descriptor + SPARE_FILES >= files.rlim_cur) {
        (void)shutdown((int)descriptor, SHUT_RDWR); /* libzmq then closes it */
        limit->reached_ms = now_ms;
        log_condition_say(log, &limit->reached, LOG_WARNING, "disconnect",
                          "too many clients for the limit of %llu open files: new ones must wait (ulimit -n)",
                          (unsigned long long)files.rlim_cur);
    } else if (now_ms - limit->reached_ms >= CALM_MS) {
        log_condition_end(log, &limit->reached, "connect", "accepts new clients again");
    }
}

void file_limit_watch(struct file_limit *limit, struct chat_process *process, struct zmq_socket *clients)
{
    *limit = (struct file_limit){.process = process, .clients = clients, .events.on_message = on_accepted};
    process_open_socket(process, &limit->events,
                        (struct zmq_options){.type = ZMQ_PAIR, .high_water = EVENTS_MAX});
    if (zmq_socket_monitor(clients->raw, events_endpoint, ZMQ_EVENT_ACCEPTED) == 0) {
        (void)zmq_connect(limit->events.raw, events_endpoint); /* it cannot fail within one process */
    }
}

/* Without a receiver, the next event would block libzmq's thread. */
void file_limit_stop(struct file_limit *limit)
{
    (void)zmq_socket_monitor(limit->clients->raw, nullptr, 0);
}
