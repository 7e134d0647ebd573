/* The libuv event loop of every long-running process. It handles the stop signals, gives the rules a periodic
 * tick, and flushes the log before each wait. */
#ifndef ORDEM_RUNTIME_H
#define ORDEM_RUNTIME_H

#include "common/log.h"

#include <uv.h>

#define RUNTIME_TICK_MS 200

struct runtime {
    uv_loop_t loop;
    uv_signal_t signals[3];
    uv_prepare_t before_wait;
    uv_timer_t tick;
    struct log *log;

    /* SIGINT, SIGTERM or SIGHUP has asked the process to stop. */
    void (*on_signal)(struct runtime *, const char *name);
    /* Called every RUNTIME_TICK_MS with the monotonic time; may be nullptr. */
    void (*on_tick)(struct runtime *, uint64_t now_ms);
};

/* Creates the loop, and ignores SIGPIPE. Set the callbacks first. ERROR_PROCESS. */
int runtime_open(struct runtime *runtime, struct log *log, struct error *error);

/* Runs the loop until the caller has called runtime_close and has closed its own handles. Then frees the
 * loop. */
void runtime_run(struct runtime *runtime);

/* Closes the runtime's handles. */
void runtime_close(struct runtime *runtime);

#endif
