/* activity.h on macOS, which has no /proc. */
#include "lab/base/activity.h"

#include <libproc.h>
#include <mach/mach_time.h>

#define CHILDREN_MAX 64

/* The kernel counts in ticks of its clock. A tick is a nanosecond only on Intel's processors. */
static int64_t milliseconds_of(uint64_t ticks)
{
    mach_timebase_info_data_t nanoseconds = {1, 1};

    mach_timebase_info(&nanoseconds);
    return (int64_t)(ticks * nanoseconds.numer / nanoseconds.denom / 1000000);
}

void activity_add(struct activity *activity, int pid)
{
    struct proc_taskinfo task;
    pid_t children[CHILDREN_MAX] = {};

    if (proc_pidinfo(pid, PROC_PIDTASKINFO, 0, &task, sizeof task) == sizeof task) {
        activity->used_ms += milliseconds_of(task.pti_total_user + task.pti_total_system);
        activity->is_runnable = activity->is_runnable || task.pti_numrunning > 0;
    }
    proc_listchildpids(pid, children, sizeof children);
    for (int i = 0; i < CHILDREN_MAX && children[i] != 0; i++) {
        activity_add(activity, children[i]);
    }
}
