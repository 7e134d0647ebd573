/* worker.h in a browser. A second web worker gets a copy of this module's memory, as a forked process does.
 * The page reports at most two processors, so there is one worker at a time. */
#include "course/page/port/imports.h"

int worker_start(struct worker *worker, worker_task *task, void *context)
{
    page_fork(task, context);
    worker->id = 1;
    return 0;
}

/* The page cancels a task by dropping its module, so the flag is never set. */
void page_work(worker_task *task, void *context)
{
    static const sig_atomic_t is_cancelled = false;
    struct buffer result = {};

    task(context, &is_cancelled, &result);
    page_give(result.bytes, result.length);
    buffer_free(&result);
}

void worker_finish(struct worker *worker, struct buffer *out)
{
    page_add_result(out, page_join());
    worker->id = 0;
}

void worker_cancel(struct worker *worker)
{
    if (worker->id != 0) {
        page_cancel();
    }
    worker->id = 0;
}
