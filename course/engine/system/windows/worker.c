/* worker.h and processors.h on Windows, which has no fork. A worker is a thread. Each one starts its own
 * programs for the solution and the checker, as a forked worker does. */
#include "course/engine/system/worker.h"

#include "common/memory.h"
#include "lab/base/processors.h"

#include <errno.h>
#include <process.h>
#include <stdlib.h>
#include <windows.h>

struct worker_thread {
    HANDLE handle;
    worker_task *task;
    void *context;
    volatile sig_atomic_t is_cancelled;
    struct buffer result;
};

static unsigned WINAPI work(void *argument)
{
    struct worker_thread *thread = argument;

    thread->task(thread->context, &thread->is_cancelled, &thread->result);
    return 0;
}

/* The thread gets a stack as large as that of the main thread, which windows.mk sets. */
int worker_start(struct worker *worker, worker_task *task, void *context)
{
    struct worker_thread *thread = memory_new(sizeof *thread);
    unsigned id;

    *thread = (struct worker_thread){.task = task, .context = context};
    thread->handle = (HANDLE)_beginthreadex(nullptr, 0, work, thread, 0, &id);
    if (thread->handle == nullptr) {
        int reason = errno;
        free(thread);
        return reason;
    }
    *worker = (struct worker){.id = (int)id, .thread = thread};
    return 0;
}

void worker_finish(struct worker *worker, struct buffer *out)
{
    struct worker_thread *thread = worker->thread;

    WaitForSingleObject(thread->handle, INFINITE);
    CloseHandle(thread->handle);
    buffer_add_text(out, buffer_text(&thread->result));
    buffer_free(&thread->result);
    free(thread);
    *worker = (struct worker){};
}

void worker_cancel(struct worker *worker)
{
    struct buffer out = {};

    if (worker->id != 0) {
        worker->thread->is_cancelled = true;
        worker_finish(worker, &out);
    }
    buffer_free(&out);
}

/* The mask is empty if the process may use more than 64 processors. */
int processors_available(int most)
{
    DWORD_PTR allowed = 1, all;

    GetProcessAffinityMask(GetCurrentProcess(), &allowed, &all);
    int count = __builtin_popcountll(allowed);
    return count > 0 && count < most ? count : most;
}
