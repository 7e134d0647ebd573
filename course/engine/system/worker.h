/* A computation that runs beside the caller, and returns bytes. It is a forked process, or on Windows a
 * thread. So until the worker has ended, neither side may change memory that the other uses, except for
 * symbols. */
#ifndef ORDEM_ENGINE_WORKER_H
#define ORDEM_ENGINE_WORKER_H

#include "common/base/buffer.h"

#include <signal.h>

/* Initialise it with zeros. */
struct worker {
    int id;                       /* 0 if it does not run */
    int results;                  /* of a process: its pipe */
    struct worker_thread *thread; /* of a thread */
};

/* Appends its result to `out`. It should return soon after `*is_cancelled` is set. */
typedef void worker_task(void *context, const volatile sig_atomic_t *is_cancelled, struct buffer *out);

/* Returns 0 or an errno. The caller must not rely on what the task changes in memory. */
int worker_start(struct worker *worker, worker_task *task, void *context);

/* Waits for the end of the task, and appends its result. The result is cut short if the worker died. */
void worker_finish(struct worker *worker, struct buffer *out);

/* Ends the task, if it runs, and drops its result. */
void worker_cancel(struct worker *worker);

#endif
