/* activity.h on Windows. Only the system's list of all processes has the states of threads. */
#include "lab/base/activity.h"

#include "common/base/buffer.h"

#include <windows.h>
#include <winternl.h>

#define LIST_FIRST_SIZE (1024 * 1024)
#define LIST_MAX        (64 * 1024 * 1024)
#define TICKS_PER_MS    10000

/* The states of a thread that runs, or waits for a processor or for its stack. */
enum { READY = 1, RUNNING = 2, STANDBY = 3, TRANSITION = 6, DEFERRED_READY = 7 };

/* Returns the first process, or nullptr. */
static const SYSTEM_PROCESS_INFORMATION *list_processes(struct buffer *room)
{
    for (ULONG size = LIST_FIRST_SIZE; size <= LIST_MAX; size *= 2) {
        void *list = buffer_reserve(room, size);
        if (NT_SUCCESS(NtQuerySystemInformation(SystemProcessInformation, list, size, nullptr))) {
            return list;
        }
    }
    return nullptr;
}

static const SYSTEM_PROCESS_INFORMATION *next_of(const SYSTEM_PROCESS_INFORMATION *process)
{
    const void *next = (const char *)process + process->NextEntryOffset;

    return process->NextEntryOffset != 0 ? next : nullptr;
}

/* The threads of a process follow it in the list. */
static bool has_runnable_thread(const SYSTEM_PROCESS_INFORMATION *process)
{
    const SYSTEM_THREAD_INFORMATION *threads = (const void *)(process + 1);

    for (ULONG i = 0; i < process->NumberOfThreads; i++) {
        ULONG state = threads[i].ThreadState;
        if (state == READY || state == RUNNING || state == STANDBY || state == TRANSITION ||
            state == DEFERRED_READY) {
            return true;
        }
    }
    return false;
}

/* Windows reuses the id of a parent that has ended. So a true child must also be younger. */
static bool is_child(const SYSTEM_PROCESS_INFORMATION *process, const SYSTEM_PROCESS_INFORMATION *parent)
{
    return process->InheritedFromUniqueProcessId == parent->UniqueProcessId &&
           process->CreateTime.QuadPart > parent->CreateTime.QuadPart;
}

static void add_tree(struct activity *activity, const SYSTEM_PROCESS_INFORMATION *first,
                     const SYSTEM_PROCESS_INFORMATION *root)
{
    activity->used_ms += (root->UserTime.QuadPart + root->KernelTime.QuadPart) / TICKS_PER_MS;
    activity->is_runnable = activity->is_runnable || has_runnable_thread(root);
    for (const SYSTEM_PROCESS_INFORMATION *process = first; process != nullptr; process = next_of(process)) {
        if (is_child(process, root)) {
            add_tree(activity, first, process);
        }
    }
}

void activity_add(struct activity *activity, int pid)
{
    struct buffer room = {};
    const SYSTEM_PROCESS_INFORMATION *first = list_processes(&room);

    for (const SYSTEM_PROCESS_INFORMATION *process = first; process != nullptr; process = next_of(process)) {
        if ((intptr_t)process->UniqueProcessId == pid) {
            add_tree(activity, first, process);
        }
    }
    buffer_free(&room);
}
